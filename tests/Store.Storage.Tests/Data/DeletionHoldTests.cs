using Store.Raft;
using Store.Storage.Wal;
using Xunit;

namespace Store.Storage.Tests;

public sealed class DeletionHoldTests : IDisposable
{
    readonly TemporaryDirectory directory = new();
    readonly StoredMember member;
    ulong last;

    public DeletionHoldTests() => member = new(directory["m"], StoredMember.One);

    [Fact]
    public async Task Every_listed_name_exists_until_the_hold_is_released()
    {
        WriteSegments(1);
        var snapshot = member.Data.Snapshots.Create(member.Engine, StoredMember.Describe);
        member.Data.Hold.Begin();
        member.Engine.HoldDeletions();
        List<string> listed = [];
        member.Engine.Save(Chunks());
        snapshot.Dispose();
        WriteSegments(2);
        member.Storage.Log.Compact(new(last));
        member.Engine.Compact();

        Assert.Contains(listed, path => Path.GetFileName(path) == "index.tmp");
        Assert.All(listed, path => Assert.True(File.Exists(path), path));
        Assert.True(File.Exists(directory["m/member/wal/next.tmp"]));
        Assert.Equal(4, Segments().Count);
        Assert.True(member.Engine.ObsoleteBytes > 0);

        member.Data.Hold.Release();
        // The next hold does not keep these files again.
        member.Data.Hold.Begin();

        Assert.Equal(0, member.Engine.ObsoleteBytes);
        Assert.False(Directory.Exists(snapshot.DirectoryPath));
        await Wait.UntilAsync(() => Segments() is [_]);

        IEnumerable<ReadOnlyMemory<byte>> Chunks()
        {
            listed.AddRange(Directory.GetFiles(directory["m"], "*", SearchOption.AllDirectories));
            yield return new byte[10];
        }
    }

    [Fact]
    public async Task A_hold_keeps_a_limited_number_of_segments_and_the_member_can_restart_with_them()
    {
        var limit = WalTestHelpers.SmallSegments.MaxHeldSegments;
        member.Data.Hold.Begin();
        WriteSegments(limit + 3);
        member.Engine.Flush();
        member.Storage.Log.Compact(new(last));

        await Wait.UntilAsync(() => Segments().Count == limit + 1);
        TemporaryDirectory.Copy(directory["m"], directory["crashed"]);

        using var restarted = new StoredMember(directory["crashed"], StoredMember.One);
        Assert.Equal(new LogIndex(last), restarted.Storage.Content.Entries[^1].Index);
    }

    void WriteSegments(int count)
    {
        for (var i = 0; i < count; i++)
        {
            last++;
            member.Append(last, last, term: 1);
            member.Apply(last, term: 1);
            member.Storage.Log.StartNewSegment();
        }
    }

    List<(ulong Number, string Path)> Segments() => Segment.List(directory["m/member/wal"]);

    public void Dispose()
    {
        member.Data.Hold.Release();
        member.Dispose();
        directory.Dispose();
    }
}
