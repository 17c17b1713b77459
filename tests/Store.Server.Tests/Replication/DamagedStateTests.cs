using Store.Node;
using Store.Node.Configuration;
using Store.State;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

/// <summary>Files of a running member become corrupt. Whatever finds that, the member heals without exiting.</summary>
public sealed class DamagedStateTests
{
    const int Values = 20;

    static readonly IntegrityOptions NoScrubbing = new() { ScrubInterval = TimeSpan.Zero };

    static readonly IntegrityOptions FastScrubbing = new()
    {
        ScrubInterval = TimeSpan.FromMilliseconds(200),
        ScrubBytesPerSecond = 1 << 30,
    };

    public enum Finder
    {
        ContentComparison,
        MvccCompaction,
        Scrubber,
    }

    [Theory]
    [InlineData(Finder.ContentComparison, false)]
    [InlineData(Finder.ContentComparison, true)]
    [InlineData(Finder.MvccCompaction, false)]
    [InlineData(Finder.Scrubber, true)]
    public async Task A_member_with_a_corrupt_state_is_rebuilt(Finder finder, bool leads)
    {
        await using var cluster = await StartAsync(
            3,
            integrity: finder == Finder.Scrubber ? FastScrubbing : NoScrubbing
        );
        var (leader, follower) = await cluster.RolesAsync();
        var victim = leads ? leader : follower;
        var node = cluster[victim];
        await FillAsync(cluster[leader], node);
        var corrupt = FlipBit(Largest(cluster, victim, "*.sst"), offset: 100);

        // An election on a busy machine can swallow one attempt.
        for (var attempt = 0; attempt < 600 && IsHealthy(node) && !IsReplaced(corrupt); attempt++)
        {
            await ProvokeAsync(node, finder);
            await Task.Delay(50, Cancellation);
        }
        await UntilAsync(() => cluster.Running.All(IsHealthy) && IsReplaced(corrupt), "all members are healthy", 60);

        Assert.Equal(StoreError.None, (await PutAsync(node, "after", "v")).Error);
        Assert.Equal(StoreError.None, node.Loop.View.HashKv(default).Error);
        Assert.Equal(Values + 1, Count(node));
        Assert.DoesNotContain(cluster.Running, member => member.Ended.IsCompleted);
    }

    /// <summary>A single member has no other copy than the one in its memory.</summary>
    [Fact]
    public async Task The_scrubber_repairs_the_log_and_the_small_files_for_the_next_start()
    {
        await using var cluster = await StartAsync(1, integrity: FastScrubbing);
        await FillAsync(await cluster.LeaderAsync(), cluster[0]);
        await PutAsync(cluster[0], "only in the log", "v");
        foreach (var name in new[] { "identity", "current", "CURRENT", "MANIFEST-*" })
            FlipBit(Largest(cluster, 0, name), offset: 12);
        var segment = FlipBit(Largest(cluster, 0, "*.wal"), offset: 1_100);

        await UntilAsync(() => !File.Exists(segment), "the corrupt segment is deleted");
        // The pass that found the segment may have checked the other files too early.
        var second = FlipBit(Largest(cluster, 0, "*.wal"), offset: 20);
        await UntilAsync(() => !File.Exists(second), "the next pass has ended");
        await cluster.StopAsync(0);
        await cluster.StartAsync(0);

        Assert.Equal(StoreError.None, (await PutAsync(cluster[0], "after", "v")).Error);
        Assert.Equal(Values + 2, Count(cluster[0]));
        Assert.True(IsHealthy(cluster[0]));
    }

    /// <summary>Leaves the values in one SST file of the target, and in none of RocksDB's caches.</summary>
    static async Task FillAsync(StoreNode leader, StoreNode target)
    {
        for (var i = 0; i < Values; i++)
            await PutAsync(leader, $"k{i}", string.Concat(Enumerable.Range(0, 100).Select(_ => Guid.NewGuid())));
        await UntilAsync(() => Count(target) == Values, "the member has all values");
        target.Defragment();
    }

    static async Task ProvokeAsync(StoreNode node, Finder finder)
    {
        switch (finder)
        {
            case Finder.ContentComparison:
                await node.Loop.CompareContentAtLeaderAsync(Cancellation);
                break;
            case Finder.MvccCompaction:
                var compaction = new Protocol.Etcdserverpb.CompactionRequest { Revision = Values };
                await node.Loop.ProposeAsync(new() { Compaction = compaction });
                break;
        }
    }

    static bool IsHealthy(StoreNode node) =>
        node.Loop is { Condition: StateCondition.Healthy, View.Cluster.Alarms.IsEmpty: true };

    static bool IsReplaced(string file)
    {
        var engine = Directory.GetParent(file)!;
        var pointer = File.ReadAllText(Path.Combine(engine.Parent!.FullName, "current"));
        return !pointer.Contains(engine.Name, StringComparison.Ordinal);
    }

    static string Largest(NodeCluster cluster, int member, string pattern) =>
        new DirectoryInfo(cluster.Options(member, []).DataDirectory)
            .GetFiles(pattern, SearchOption.AllDirectories)
            .MaxBy(file => file.Length)!
            .FullName;

    static string FlipBit(string path, long offset)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        Span<byte> content = stackalloc byte[1];
        Assert.Equal(1, RandomAccess.Read(file, content, offset));
        content[0] ^= 0x80;
        RandomAccess.Write(file, content, offset);
        return path;
    }
}
