using System.Security.Cryptography;
using Google.Protobuf;
using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.Salvage;
using Store.State.StateMachines;
using Store.Storage.Data;
using Store.Storage.Salvage;
using Store.Storage.Wal;
using Xunit;

namespace Store.Storage.Tests;

/// <summary>
/// Damages real data directories and compares the salvaged data and the reported losses with a model.
/// </summary>
public sealed class SalvageTests : IDisposable
{
    readonly TemporaryDirectory directory = new();

    string Source => directory["source"];

    public static TheoryData<int> Cases =>
        [
            .. Seeds.For(
                fixedCount: 5,
                newCount: 5,
                soakCount: 300,
                147883409,
                147883428,
                147883464,
                147883515,
                648323150
            ),
        ];

    [Theory]
    [MemberData(nameof(Cases))]
    [AlsoInSoak(Shard.Models)]
    public void Every_difference_from_the_model_is_reported(int seed)
    {
        var random = new Random(seed);
        var member = new RandomMember(random);
        member.Write(Source, compactsLog: random.Next(4) > 0, savesIndex: random.Next(2) == 0);
        for (var left = random.Next(1, 4); left > 0; left--)
            Damage(random, random.GetItems(["*.wal", "*.wal", "*.sst", "*.sst", "*.sst", "MANIFEST-*", "*"], 1)[0]);

        Salvage(member);
    }

    [Theory]
    [InlineData("CURRENT")]
    [InlineData("current")]
    [InlineData("identity")]
    [InlineData("index")]
    public void Losing_a_metadata_file_loses_no_data(string pattern)
    {
        var member = WriteMember(compactsLog: true);
        Overwrite(Files(pattern)[0], 10, 8);
        Assert.True(Salvage(member).IsEmpty);

        File.Delete(Files(pattern)[0]);
        Assert.True(Salvage(member).IsEmpty);
    }

    [Fact]
    public void Without_the_file_list_all_keys_are_recovered_and_the_metadata_is_reported_as_uncertain()
    {
        var member = WriteMember(compactsLog: true);
        File.Delete(Files("MANIFEST-*")[0]);

        var losses = Salvage(member);

        Assert.Equal(0, losses.Entries.Count + losses.Revisions.Count + losses.LostKeys.Count);
        using var output = InspectedDirectory.Read(Directory.GetDirectories(directory[""], "output-*").Single());
        var salvaged = StateMachine.Open(output.State!, new());
        Assert.Equal(RandomMember.KeysOf(member.Model.View), RandomMember.KeysOf(salvaged.View));
        Assert.Equal(LostMetadata.Leases | LostMetadata.Authentication | LostMetadata.Other, losses.Metadata);
    }

    [Fact]
    public void A_complete_log_is_enough_to_rebuild_the_whole_state()
    {
        var member = WriteMember(compactsLog: false);
        Files("*.sst").ForEach(file => Overwrite(file, 100, 8));
        Assert.True(Salvage(member).IsEmpty);

        Directory.Delete(Path.Combine(Source, "member", "state"), recursive: true);
        Assert.True(Salvage(member).IsEmpty);
    }

    [Fact]
    public void A_lost_segment_header_or_appended_zeros_cause_no_data_loss()
    {
        var member = WriteMember(compactsLog: true);
        File.AppendAllBytes(Files("*.wal")[^1], new byte[1000]);
        WriteAheadLog.Open(Path.Combine(Source, "member", "wal"), new()).Log.Dispose();
        Assert.True(Salvage(member).IsEmpty);

        Files("*.wal").ForEach(file => Overwrite(file, 0, Frame.Sector));
        Assert.True(Salvage(member).IsEmpty);
    }

    [Fact]
    public void The_blocks_of_a_table_file_are_found_without_its_index_and_footer()
    {
        var member = WriteMember(compactsLog: true);
        var largest = Files("*.sst").MaxBy(file => new FileInfo(file).Length)!;
        var records = new SstFile(largest).Records().Count();
        Truncate(largest, new FileInfo(largest).Length - 500);

        Assert.Equal(records, new SstFile(largest).Records().Count());
        Assert.True(Salvage(member).IsEmpty);
    }

    [Fact]
    public void Keys_are_recovered_and_checked_without_the_log_and_all_metadata()
    {
        var member = new RandomMember(new(3));
        member.Write(Source, compactsLog: true, savesIndex: false, unflushed: 0);
        Directory.Delete(Path.Combine(Source, "member", "wal"), recursive: true);
        Files("MANIFEST-*").ForEach(File.Delete);
        Files("*.sst").FindAll(file => new SstFile(file).Table == Table.Meta).ForEach(File.Delete);
        Files("*.sst").ForEach(file => Overwrite(file, new FileInfo(file).Length / 2, 8));

        var losses = Salvage(member);

        Assert.Equal(LostMetadata.Leases | LostMetadata.Authentication | LostMetadata.Other, losses.Metadata);
        Assert.True(Assert.Single(losses.Entries).AfterRevision > Revision.Initial);
        Assert.NotEmpty(losses.Revisions);
    }

    [Fact]
    public void The_saved_index_identifies_the_keys_in_a_corrupt_block()
    {
        var member = WriteMember(compactsLog: true);
        Directory.Delete(Path.Combine(Source, "member", "wal"), recursive: true);
        foreach (var file in Files("*.sst").Where(file => new SstFile(file).Table == Table.Revisions))
            Overwrite(file, new FileInfo(file).Length / 2, 8);

        var losses = Salvage(member);

        Assert.NotEmpty(losses.LostKeys);
        Assert.Empty(losses.UnverifiedKeys);
        Assert.All(losses.Revisions, lost => Assert.True(lost.AreKeysKnown));
    }

    [Theory]
    [InlineData("source", "link/new/deeper")]
    [InlineData("link", "source/new")]
    [InlineData("source", "empty")]
    public void An_output_directory_that_resolves_into_the_source_through_a_symbolic_link_is_rejected(
        string source,
        string output
    )
    {
        Directory.CreateDirectory(Path.Combine(Source, "member", "empty"));
        Directory.CreateSymbolicLink(directory["link"], "source");
        Directory.CreateSymbolicLink(directory["empty"], "link/member/empty");

        var error = Assert.Throws<StorageException>(() =>
            DirectorySalvage.Read(directory[source], null, directory[output])
        );

        Assert.Contains("--output-dir must be outside", error.Message, StringComparison.Ordinal);
    }

    public void Dispose() => directory.Dispose();

    RandomMember WriteMember(bool compactsLog)
    {
        var member = new RandomMember(new(3));
        member.Write(Source, compactsLog, savesIndex: true);
        return member;
    }

    SalvageLosses Salvage(RandomMember member)
    {
        var (before, output) = (Hashes(), directory[$"output-{Guid.NewGuid():N}"]);
        SalvageLosses losses;
        using (var salvage = DirectorySalvage.Read(Source, null, output))
        {
            losses = salvage.State.Losses;
            salvage.WriteMember(
                RandomMember.Identity,
                RandomMember.BootstrapRequest(),
                new(0, MarkCompacted: !losses.IsEmpty)
            );
            TestContext.Current.TestOutputHelper!.WriteLine(
                string.Join('\n', [.. salvage.Damage, .. losses.Entries, .. losses.Revisions, (object)losses.Metadata])
            );
        }
        Assert.Equal(before, Hashes());
        using var inspected = InspectedDirectory.Read(output);
        Assert.Empty(inspected.Problems);
        Compare(member, StateMachine.Open(inspected.State!, new()), losses);
        return losses;
    }

    static void Compare(RandomMember member, StateMachine salvaged, SalvageLosses losses)
    {
        var (expected, found) = (RandomMember.KeysOf(member.Model.View), RandomMember.KeysOf(salvaged.View));
        if (losses.IsEmpty)
        {
            Assert.Equal(expected, found);
            Assert.Equal(member.Model.View.HashKv(default).Hash, salvaged.View.HashKv(default).Hash);
        }
        if (losses is { Entries: [], Metadata: LostMetadata.None })
        {
            Assert.Equal(member.Model.Leases.Select(lease => lease.Id), salvaged.Leases.Select(lease => lease.Id));
            Assert.Equal(member.Model.View.Auth.Users.Keys.Order(), salvaged.View.Auth.Users.Keys.Order());
        }
        Assert.DoesNotContain(losses.LostKeys, key => found.ContainsKey(key.ToStringUtf8()));
        Assert.Empty(
            from key in expected.Keys.Union(found.Keys, StringComparer.Ordinal)
            where expected.GetValueOrDefault(key)?.Value != found.GetValueOrDefault(key)?.Value
            where !IsReported(member, losses, key, isPresent: found.ContainsKey(key))
            select (key, member.LastChanges.GetValueOrDefault(key), found.GetValueOrDefault(key)?.ModRevision)
        );
    }

    /// <summary>
    /// Returns whether the reported losses explain why a key differs from the model. A report of lost revisions can
    /// explain only a missing key. A key with a stale value must be reported by name.
    /// </summary>
    static bool IsReported(RandomMember member, SalvageLosses losses, string key, bool isPresent)
    {
        var (index, revision, isRevoke) = member.LastChanges.GetValueOrDefault(key);
        return losses.LostKeys.Concat(losses.UnverifiedKeys).Contains(ByteString.CopyFromUtf8(key))
            || losses.Entries.Any(lost =>
                lost.First <= index
                && (isRevoke || !(index > lost.Last))
                && !(lost.Last is null && losses.Entries.Count == 1 && revision <= lost.AfterRevision)
            )
            || (isRevoke && losses.Metadata.HasFlag(LostMetadata.Leases))
            || (
                !isPresent
                && losses.Revisions.Any(lost => !lost.AreKeysKnown && lost.First <= revision && revision <= lost.Last)
            );
    }

    void Damage(Random random, string pattern)
    {
        if (Files(pattern) is not { Count: > 0 } files)
            return;
        var file = files[random.Next(files.Count)];
        var used = File.ReadAllBytes(file).AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        var offset = random.Next(used);
        switch (random.Next(5))
        {
            case 0 when Files("*.wal").Count > 1:
                TestContext.Current.TestOutputHelper!.WriteLine($"Deleted {file}");
                File.Delete(file);
                break;
            case 1:
                Truncate(file, offset);
                break;
            // A WAL whose last record is entirely zero is indistinguishable from one that ends before that record.
            case 2
                when offset + 5000 < used && !file.EndsWith(".wal", StringComparison.Ordinal)
                    || (offset + 9000 < used && file != Files("*.wal").LastOrDefault()):
                Overwrite(file, offset, 4096);
                break;
            default:
                Overwrite(file, offset, 8, 0x5A);
                break;
        }
    }

    static void Overwrite(string file, long offset, int count, byte value = 0)
    {
        using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.Write);
        RandomAccess.Write(handle, Enumerable.Repeat(value, count).ToArray(), offset);
    }

    static void Truncate(string file, long length)
    {
        using var handle = File.OpenHandle(file, FileMode.Open, FileAccess.Write);
        RandomAccess.SetLength(handle, length);
    }

    List<string> Files(string pattern) =>
        [.. Directory.GetFiles(Source, pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

    List<string> Hashes() =>
        Files("*").ConvertAll(file => file + Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file))));
}
