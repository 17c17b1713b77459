using System.Security.Cryptography;
using Google.Protobuf;
using Store.Protocol.Mvccpb;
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

    /// <summary>The keys and the damaged files that the latest salvage found.</summary>
    Dictionary<string, KeyValue> salvagedKeys = [];
    IReadOnlyList<FileDamage> damage = [];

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
        var database = Hashes().FindAll(IsDatabaseFile);
        for (var left = random.Next(1, 4); left > 0; left--)
            Damage(random, random.GetItems(["*.wal", "*.wal", "*.sst", "*.sst", "*.sst", "MANIFEST-*", "*"], 1)[0]);

        var losses = Salvage(member);

        if (database.SequenceEqual(Hashes().FindAll(IsDatabaseFile), StringComparer.Ordinal))
            Assert.False(losses.UsesRepairedDatabase);

        static bool IsDatabaseFile(string path) => path.Contains("/engine-", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CURRENT")]
    [InlineData("current")]
    [InlineData("identity")]
    [InlineData("index")]
    [Tier2]
    public void Losing_a_metadata_file_loses_no_data(string pattern)
    {
        var member = WriteMember(compactsLog: true);
        Overwrite(Files(pattern)[0], 10, 8);
        Assert.True(Salvage(member).IsEmpty);

        File.Delete(Files(pattern)[0]);
        Assert.True(Salvage(member).IsEmpty);
    }

    [Fact]
    public void Without_the_file_list_all_keys_are_recovered_but_none_is_reported_as_verified()
    {
        var member = WriteMember(compactsLog: true);
        File.Delete(Files("MANIFEST-*")[0]);

        var losses = Salvage(member);

        Assert.Empty(losses.Entries);
        Assert.Null(losses.UnverifiedKeys);
        Assert.Equal(RandomMember.KeysOf(member.Model.View), salvagedKeys);
    }

    [Fact]
    [Tier2]
    public void A_complete_log_is_enough_to_rebuild_the_whole_state()
    {
        var member = WriteMember(compactsLog: false);
        Files("*.sst").ForEach(file => Overwrite(file, 100, 8));
        Assert.True(Salvage(member).IsEmpty);

        Directory.Delete(Path.Combine(Source, "member", "state"), recursive: true);
        Assert.True(Salvage(member).IsEmpty);
    }

    [Fact]
    [Tier2]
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
    [Tier2]
    public void Every_damaged_table_file_is_reported_and_leaves_no_key_verified()
    {
        var member = WriteMember(compactsLog: true);
        foreach (var file in Files("*.sst"))
        {
            var intact = File.ReadAllBytes(file);
            Overwrite(file, intact.Length / 2, 8, 0x5A);

            Assert.Null(Salvage(member).UnverifiedKeys);
            Assert.Contains(damage, each => each.Path == file);
            File.WriteAllBytes(file, intact);
        }
    }

    [Fact]
    [Tier2]
    public void The_files_that_a_truncated_file_list_omits_are_recovered()
    {
        var member = new RandomMember(new(3));
        member.Write(Source, compactsLog: true, savesIndex: false, unflushed: 0);
        Directory.Delete(Path.Combine(Source, "member", "wal"), recursive: true);
        var manifest = Files("MANIFEST-*")[0];
        var length = new FileInfo(manifest).Length;
        for (var eighths = 7; eighths >= 0; eighths--)
        {
            Truncate(manifest, length * eighths / 8);

            Salvage(member);

            Assert.Equal(RandomMember.KeysOf(member.Model.View), salvagedKeys);
        }
    }

    [Fact]
    [Tier2]
    public void The_incomplete_file_of_an_interrupted_flush_causes_no_data_loss()
    {
        var member = WriteMember(compactsLog: true);
        File.WriteAllBytes(Path.Combine(Path.GetDirectoryName(Files("*.sst")[0])!, "999999.sst"), new byte[100]);

        Assert.True(Salvage(member).IsEmpty);
    }

    [Fact]
    public void Keys_are_recovered_without_the_log_and_all_metadata()
    {
        var member = new RandomMember(new(3));
        member.Write(Source, compactsLog: true, savesIndex: false, unflushed: 0);
        Directory.Delete(Path.Combine(Source, "member", "wal"), recursive: true);
        Files("MANIFEST-*").ForEach(File.Delete);
        // The properties of a table file contain the name of its column family.
        Files("*.sst")
            .FindAll(file => File.ReadAllBytes(file).AsSpan().IndexOf("revisions"u8) < 0)
            .ForEach(File.Delete);

        var losses = Salvage(member);

        Assert.Null(losses.UnverifiedKeys);
        Assert.Equal(member.Model.View.Revision, Assert.Single(losses.Entries).AfterRevision);
        Assert.Equal(RandomMember.KeysOf(member.Model.View), salvagedKeys);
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
            damage = salvage.Damage;
            salvage.WriteMember(
                RandomMember.Identity,
                RandomMember.BootstrapRequest(),
                new(0, MarkCompacted: !losses.IsEmpty)
            );
            TestContext.Current.TestOutputHelper!.WriteLine(
                string.Join(
                    '\n',
                    [.. salvage.Damage, .. losses.Entries, (object)$"Repaired: {losses.UsesRepairedDatabase}"]
                )
            );
        }
        Assert.Equal(before, Hashes());
        using var inspected = InspectedDirectory.Read(output);
        Assert.Empty(inspected.Problems);
        var salvaged = StateMachine.Open(inspected.State!, new());
        salvagedKeys = RandomMember.KeysOf(salvaged.View);
        Compare(member, salvaged, losses);
        Assert.True(losses.IsEmpty || damage.Count > 0 || losses.Entries.Count > 0);
        return losses;
    }

    static void Compare(RandomMember member, StateMachine salvaged, SalvageLosses losses)
    {
        var (expected, found) = (RandomMember.KeysOf(member.Model.View), RandomMember.KeysOf(salvaged.View));
        // A value may be stale, but damage must never produce one that no client wrote to the key.
        Assert.All(found, each => Assert.Contains((each.Key, each.Value.Value), member.ProposedPuts));
        if (losses.UnverifiedKeys is null)
            return;
        if (losses.IsEmpty)
        {
            Assert.Equal(expected, found);
            Assert.Equal(member.Model.View.HashKv(default).Hash, salvaged.View.HashKv(default).Hash);
        }
        if (losses.Entries.Count == 0)
        {
            Assert.Equal(member.Model.Leases.Select(lease => lease.Id), salvaged.Leases.Select(lease => lease.Id));
            Assert.Equal(member.Model.View.Auth.Users.Keys.Order(), salvaged.View.Auth.Users.Keys.Order());
        }
        Assert.Empty(
            from key in expected.Keys.Union(found.Keys, StringComparer.Ordinal)
            where expected.GetValueOrDefault(key)?.Value != found.GetValueOrDefault(key)?.Value
            where !IsReported(member, losses, key)
            select (key, member.LastChanges.GetValueOrDefault(key), found.GetValueOrDefault(key)?.ModRevision)
        );
    }

    /// <summary>Returns whether the reported losses explain why a key differs from the model.</summary>
    static bool IsReported(RandomMember member, SalvageLosses losses, string key)
    {
        var (index, revision, isRevoke) = member.LastChanges.GetValueOrDefault(key);
        return losses.UnverifiedKeys!.Contains(ByteString.CopyFromUtf8(key))
            || losses.Entries.Any(lost =>
                lost.First <= index
                && (isRevoke || !(index > lost.Last))
                && !(lost.Last is null && losses.Entries.Count == 1 && revision <= lost.AfterRevision)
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
