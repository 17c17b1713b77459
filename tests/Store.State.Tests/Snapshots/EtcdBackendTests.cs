using Store.Raft.Membership;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Xunit;

namespace Store.State.Tests;

/// <summary>Tests exporting the state to etcd's buckets and restoring it from them.</summary>
public class EtcdBackendTests
{
    static readonly RestoreOptions KeepHistory = new(0, MarkCompacted: false);

    [Fact]
    public void A_restored_state_matches_the_original_at_every_uncompacted_revision()
    {
        var machine = CreateHistory();
        machine.Compact(6);
        machine.CompactAll();
        var restored = Restore(machine, KeepHistory, out _);
        for (var revision = 6; revision <= machine.View.Revision.Value; revision++)
            Assert.Equal(machine.Dump(revision), restored.Dump(revision));
        Assert.Equal("Compacted", restored.Dump(5));
        Assert.Equal(machine.Events(6), restored.Events(6));
        Assert.Equal(
            (machine.View.LiveBytes, machine.View.KeyCount),
            (restored.View.LiveBytes, restored.View.KeyCount)
        );
        Assert.Equal(machine.View.HashKv(default), restored.View.HashKv(default));
    }

    [Fact]
    public void A_snapshot_does_not_depend_on_the_progress_of_physical_compaction()
    {
        var (pending, done) = (CreateHistory(), CreateHistory());
        pending.Compact(7);
        done.Compact(7);
        done.CompactAll();
        Assert.Equal(Text(done), Text(pending));
        Assert.NotEqual(Text(CreateHistory()), Text(pending));
    }

    [Fact]
    public void A_snapshot_of_a_restored_state_equals_the_original_snapshot()
    {
        var machine = CreateHistory();
        machine.Compact(7);
        var restored = Restore(machine, KeepHistory, out _);
        // Ignore the member and meta buckets, because membership and log positions are specific to a cluster.
        static string ComparableText(Machine machine) =>
            string.Join(
                '\n',
                Text(machine).Split('\n').Where(line => !line.StartsWith("me", StringComparison.Ordinal))
            );
        Assert.Equal(ComparableText(machine), ComparableText(restored));
    }

    [Fact]
    public void By_default_a_restore_bumps_the_revision_and_compacts_all_earlier_revisions()
    {
        var machine = CreateHistory();
        var before = machine.View.Revision.Value;
        var restored = Restore(machine, RestoreOptions.Default, out var summary);
        Assert.Equal(
            (new Revision(before + 1_000_000_000), new Revision(before)),
            (summary.Revision, summary.SnapshotRevision)
        );
        Assert.Equal(summary.Revision, restored.View.Revision);
        Assert.Equal(summary.Revision, restored.View.Compacted);
        Assert.Equal(machine.Dump(), restored.Dump());
        Assert.Equal("Compacted", restored.Dump(before));
        restored.CompactAll();
        Assert.Equal(machine.Dump(), restored.Dump());
        // Only the latest value of each key counts toward the size of the live data.
        machine.Compact(before);
        Assert.Equal(machine.View.LiveBytes, restored.View.LiveBytes);
        Assert.Equal(summary.Revision.Value + 1, restored.Put("after").Revision.Value);
        Assert.Equal(StoreError.None, restored.Compact(summary.Revision.Value + 1).Error);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(5_000_000_000)]
    public void The_restored_revision_exceeds_both_the_snapshot_revision_and_AboveRevision(long above)
    {
        var machine = CreateHistory();
        var restored = Restore(machine, RestoreOptions.Default with { AboveRevision = above }, out var summary);
        Assert.Equal(new Revision(Math.Max(machine.View.Revision.Value, above) + 1_000_000_000), summary.Revision);
        Assert.Equal((summary.Revision, summary.Revision), (restored.View.Revision, restored.View.Compacted));
        Assert.Equal(machine.Dump(), restored.Dump());
    }

    /// <summary>Depending on its size, the in-memory event buffer contains all, some or none of the rows.</summary>
    [Theory]
    [InlineData(1 << 20)]
    [InlineData(1_000)]
    [InlineData(0)]
    public void Exported_rows_are_the_same_whether_they_are_read_from_memory_or_from_the_engine(long eventTailBytes)
    {
        var (machine, other) = (CreateHistory(new() { EventTailBytes = eventTailBytes }), CreateHistory());
        Assert.Equal(Text(other), Text(machine));
        machine.Compact(6);
        other.Compact(6);
        other.CompactAll();
        Assert.Equal(Text(other), Text(machine));
        using var view = machine.View.Pin();
        for (var after = 6; after <= machine.View.Revision.Value; after++)
            Assert.Equal(
                Bucket(machine, "key")
                    .Where(pair => Main(pair) > after)
                    .Select(pair => Convert.ToHexString(pair.Key.Span)),
                EtcdBackend
                    .Buckets(view, new(after))
                    .Single(bucket => bucket.Name == "key")
                    .Pairs.Select(pair => Convert.ToHexString(pair.Key.Span))
            );

        static long Main(BackendPair pair) => System.Buffers.Binary.BinaryPrimitives.ReadInt64BigEndian(pair.Key.Span);
    }

    [Fact]
    public void Leases_are_restored_with_their_keys()
    {
        var restored = Restore(CreateHistory(), KeepHistory, out var summary);
        Assert.Equal(2, summary.Leases);
        var lease = restored.State.FindLease(new(77))!;
        Assert.Equal(
            (600, "leased"),
            (
                lease.GrantedSeconds,
                string.Join(' ', lease.AttachedKeys.Select(key => System.Text.Encoding.UTF8.GetString(key)))
            )
        );
        Assert.NotNull(restored.State.FindLease(new(-5)));
    }

    [Fact]
    public void A_restore_accepts_the_revision_gap_that_etcdutl_leaves_when_it_bumps_the_revision()
    {
        var machine = CreateHistory();
        var bumped = machine.View.Revision.Value + 5000;
        IEnumerable<BackendPair> Read(string bucket) =>
            bucket switch
            {
                "key" =>
                [
                    .. Bucket(machine, "key"),
                    new(BackendKeys.Revision(new(new(bumped), 0)), Array.Empty<byte>()),
                ],
                "meta" => [new("scheduledCompactRev"u8.ToArray(), BackendKeys.Revision(new(new(bumped), 0)))],
                _ => Bucket(machine, bucket),
            };
        var engine = new MemoryEngine();
        Assert.Equal(new Revision(bumped), StateRestore.Run(Read, KeepHistory, engine).Revision);
        var restored = new Machine(engine: engine);
        Assert.Equal(machine.Dump(), restored.Dump());
        restored.CompactAll();
        Assert.Equal(machine.Dump(), restored.Dump());
    }

    [Theory]
    [InlineData("0000", "0A0161")]
    [InlineData("00000000000000055F0000000000000000", "0A0161100518")]
    [InlineData("00000000000000055F0000000000000000", "0A01611005180628012A0178")]
    [InlineData("00000000000000055F0000000000000000", "10051805")]
    [InlineData("FFFFFFFFFFFFFFFF5F0000000000000000", "0A0161")]
    public void Rows_that_etcd_would_never_write_are_rejected(string key, string value)
    {
        IEnumerable<BackendPair> Read(string bucket) =>
            bucket == "key" ? [new(Convert.FromHexString(key), Convert.FromHexString(value))] : [];
        Assert.Throws<BackendFormatException>(() => StateRestore.Run(Read, RestoreOptions.Default, new MemoryEngine()));
    }

    [Fact]
    public void A_malformed_lease_in_an_earlier_backup_is_rejected()
    {
        var machine = CreateHistory();
        var options = RestoreOptions.Default with { FormerLeases = [new(new byte[7], Array.Empty<byte>())] };

        Assert.Throws<BackendFormatException>(() =>
            StateRestore.Run(name => Bucket(machine, name), options, new MemoryEngine())
        );
    }

    [Fact]
    public void Missing_revisions_are_rejected_only_if_the_restore_keeps_the_history()
    {
        var machine = CreateHistory();
        IEnumerable<BackendPair> Read(string bucket) =>
            bucket == "key" ? Bucket(machine, "key").Where((_, i) => i != 3) : Bucket(machine, bucket);
        Assert.Throws<BackendFormatException>(() => StateRestore.Run(Read, KeepHistory, new MemoryEngine()));
        StateRestore.Run(Read, RestoreOptions.Default, new MemoryEngine());
    }

    [Fact]
    public void Restoring_twice_gives_the_same_hash()
    {
        var machine = CreateHistory();
        Assert.Equal(
            Restore(machine, RestoreOptions.Default, out _).View.StateHash,
            Restore(machine, RestoreOptions.Default, out _).View.StateHash
        );
    }

    static Machine CreateHistory(StateOptions? options = null)
    {
        var machine = new Machine(options);
        machine.Change(ConfigChangeKind.AddVoter, 8, "http://x:1");
        machine.Change(ConfigChangeKind.AddLearner, 9, "http://x:2");
        machine.Change(ConfigChangeKind.AddVoter, 7, "http://x:3");
        machine.Change(ConfigChangeKind.Remove, 7);
        machine.Grant(77, 600);
        machine.Grant(-5, 60);
        machine.Put("a", "1");
        machine.Put("b", "1");
        machine.Put("a", "2");
        machine.Delete("b");
        machine.Run(
            new()
            {
                Txn = new()
                {
                    Success =
                    {
                        new Protocol.Etcdserverpb.RequestOp
                        {
                            RequestPut = new() { Key = Machine.Text("c"), Value = Machine.Text("1") },
                        },
                        new Protocol.Etcdserverpb.RequestOp { RequestDeleteRange = new() { Key = Machine.Text("a") } },
                        new Protocol.Etcdserverpb.RequestOp
                        {
                            RequestPut = new() { Key = Machine.Text("d"), Value = Machine.Text("1") },
                        },
                    },
                },
            }
        );
        machine.Put("leased", "x", lease: 77);
        machine.Put("b", "back");
        machine.Put("c", "2");
        machine.Delete("d");
        return machine;
    }

    static Machine Restore(Machine machine, RestoreOptions options, out RestoredState summary)
    {
        using var view = machine.View.Pin();
        var buckets = EtcdBackend.Buckets(view);
        var engine = new MemoryEngine();
        summary = StateRestore.Run(
            name => buckets.SingleOrDefault(bucket => bucket.Name == name)?.Pairs ?? [],
            options,
            engine
        );
        return new(engine: engine);
    }

    static List<BackendPair> Bucket(Machine machine, string name)
    {
        using var view = machine.View.Pin();
        var pairs = EtcdBackend.Buckets(view).SingleOrDefault(bucket => bucket.Name == name)?.Pairs ?? [];
        return [.. pairs.Select(pair => pair.Copy())];
    }

    static string Text(Machine machine)
    {
        using var view = machine.View.Pin();
        return string.Join(
            '\n',
            EtcdBackend
                .Buckets(view)
                .SelectMany(
                    bucket => bucket.Pairs,
                    (bucket, pair) =>
                        $"{bucket.Name} {Convert.ToHexString(pair.Key.Span)} {Convert.ToHexString(pair.Value.Span)}"
                )
        );
    }
}
