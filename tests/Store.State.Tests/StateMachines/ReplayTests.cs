using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// Tests that the same log always produces the same state, regardless of batching, caching, compaction and crashes.
/// </summary>
[AlsoInSoak(Shard.Models)]
public sealed class ReplayTests
{
    public static TheoryData<int> Histories => [.. Seeds.For(fixedCount: 15, newCount: 5, soakCount: 300)];

    [Theory]
    [MemberData(nameof(Histories))]
    public void The_state_is_independent_of_options_batch_sizes_and_compaction_pace(int seed)
    {
        var log = CreateLog(seed, 400);
        var one = ApplyLog(
            log,
            new() { ValueCacheBytes = 0, EventTailBytes = 1000 },
            new(seed),
            maxBatch: 1,
            compactRows: 0
        );
        var two = ApplyLog(
            log,
            new()
            {
                QuotaBytes = 12345,
                MinLeaseTtlSeconds = 50,
                MaxBatchBytes = 100,
            },
            new(seed + 1),
            maxBatch: 40,
            compactRows: 5
        );
        var three = ApplyLog(log, new() { ValueCacheBytes = 900 }, new(seed + 2), maxBatch: 7, compactRows: 1000);
        Assert.Equal(Fingerprint(one), Fingerprint(two));
        Assert.Equal(Fingerprint(one), Fingerprint(three));
        Machine[] all = [one, two, three];
        foreach (var machine in all)
            machine.CompactAll();
        Assert.Equal(Fingerprint(one), Fingerprint(three));
        Assert.Single(all.Select(machine => machine.Engine.Scan(Table.Revisions, default, null).Count()).Distinct());
    }

    [Theory]
    [MemberData(nameof(Histories))]
    public void Replay_after_crashes_at_random_points_produces_the_same_state(int seed)
    {
        var log = CreateLog(seed, 400);
        var undisturbed = ApplyLog(log, new(), new(seed), maxBatch: 10, compactRows: 10);
        var random = new Random(seed);
        var machine = new Machine(
            new()
            {
                ValueCacheBytes = 2000,
                EventTailBytes = 2000,
                MaxBatchBytes = 200,
            }
        );
        while (machine.State.Applied.Value < (ulong)log.Count)
        {
            // Include some entries that were already applied. This also happens during recovery when the log was last
            // compacted after an older flush.
            var from = (int)Math.Max(0, (long)machine.State.Applied.Value - random.Next(5));
            machine.State.Apply(log.GetRange(from, Math.Min(random.Next(1, 20), log.Count - from)));
            if (random.Next(3) == 0)
                machine.State.CompactBatch(random.Next(1, 30));
            if (random.Next(4) == 0)
                machine.Engine.Flush();
            if (random.Next(6) != 0)
                continue;
            machine.Engine.Crash(random.Next(machine.Engine.UnflushedBatches + 1));
            machine.Reopen();
        }
        Assert.Equal(Fingerprint(undisturbed), Fingerprint(machine));
        machine.CompactAll();
        machine.Reopen();
        Assert.Equal(Fingerprint(undisturbed), Fingerprint(machine));
    }

    [Fact]
    public void Entries_at_or_below_the_applied_index_are_skipped()
    {
        var machine = new Machine();
        machine.Put("a");
        Assert.Empty(machine.State.Apply([Machine.Entry(1, new() { Put = new() { Key = Machine.Text("b") } })]));
        Assert.Equal("a=v", machine.Dump());
    }

    [Fact]
    public void A_gap_in_the_log_stops_the_process()
    {
        var machine = new Machine();
        Assert.Throws<InvariantException>(() =>
            machine.State.Apply([Machine.Entry(2, new() { Put = new() { Key = Machine.Text("b") } })])
        );
    }

    [Fact]
    public void An_empty_entry_only_advances_the_applied_index()
    {
        var machine = new Machine();
        var result = Assert.Single(machine.State.Apply([new(new(3), new(1), EntryKind.Normal, default)]));
        Assert.Equal((0UL, StoreError.None, null), (result.RequestId, result.Error, result.Response));
        machine.Reopen();
        Assert.Equal((new LogIndex(1), new Term(3)), (machine.State.Applied, machine.State.AppliedTerm));
        Assert.Equal(new Revision(1), machine.View.Revision);
    }

    [Fact]
    public void A_command_from_a_newer_version_stops_the_process()
    {
        var machine = new Machine();
        // The command contains the request ID and an empty message in field 60.
        var entry = new Entry(new(1), new(1), EntryKind.Normal, new byte[] { 0x08, 1, 0xe2, 3, 0 });
        var error = Assert.Throws<StateFormatException>(() => machine.State.Apply([entry]));
        Assert.Contains("newer version", error.Message, StringComparison.Ordinal);
    }

    public static TheoryData<string, Entry> InvalidEntries =>
        new()
        {
            { "malformed command", new(new(1), new(2), EntryKind.Normal, new byte[] { 0xff, 0xff, 0xff, 0xff }) },
            { "missing operation", Machine.Entry(2, new() { RequestId = 5 }) },
            {
                "empty transaction operation",
                Machine.Entry(2, new() { Txn = new() { Success = { new RequestOp() } } })
            },
            { "malformed membership change", new(new(1), new(2), EntryKind.ConfigChange, new byte[] { 99 }) },
            { "malformed member", Change(ConfigChangeKind.Update, [0xff, 0xff]) },
            { "removal of the last voter", Change(ConfigChangeKind.Remove, []) },
        };

    /// <summary>If the entry were not skipped, every member would crash on it after every restart.</summary>
    [Theory]
    [MemberData(nameof(InvalidEntries), DisableDiscoveryEnumeration = true)]
    public void An_entry_that_no_version_can_apply_is_skipped(string description, Entry entry)
    {
        var machine = new Machine();
        machine.Change(ConfigChangeKind.AddVoter, 1, "http://a");
        var before = machine.View.StateHash;
        var result = Assert.Single(machine.State.Apply([entry]));
        Assert.Equal((description, StoreError.UnknownMethod, null), (description, result.Error, result.Response));
        Assert.Equal((new LogIndex(2), before), (machine.State.LastSkippedIndex, machine.View.StateHash));
        machine.Reopen();
        Assert.Equal(StoreError.None, machine.Put("a").Error);
        Assert.Equal("voters [1] learners []", machine.State.Config.ToString());
    }

    static Entry Change(ConfigChangeKind kind, byte[] context) =>
        new(new(1), new(2), EntryKind.ConfigChange, new ConfigChange(kind, new(1), context).Encode());

    [Fact]
    public void A_state_with_an_unsupported_format_is_rejected_and_the_error_names_both_formats()
    {
        var engine = new MemoryEngine();
        var batch = new EngineBatch();
        batch.Put(Table.Meta, MetaKeys.Applied, new byte[] { 9, 0, 0 });
        engine.Write(batch);
        var error = Assert.Throws<StateFormatException>(() => StateMachine.Open(engine, new()));
        Assert.Matches($@"\b9\b.*\b{Protocol.FeatureLevels.Newest}\b", error.Message);
    }

    static List<Entry> CreateLog(int seed, int length)
    {
        var random = new Random(seed);
        var requests = new RandomRequests(random);
        var log = new List<Entry>();
        for (var index = 1; index <= length; index++)
        {
            // Include compacted and future revisions, because their errors must also be deterministic.
            var command = random.Next(12) switch
            {
                < 5 => new Command { Put = requests.Put() },
                5 => new() { DeleteRange = requests.Delete() },
                < 9 => new() { Txn = requests.Txn(index / 2) },
                9 => new() { Compaction = new() { Revision = random.Next(index / 2 + 2) } },
                10 => new()
                {
                    LeaseGrant = new() { ID = random.Next(1, 5), TTL = 60 },
                },
                _ => new() { LeaseRevoke = new() { ID = random.Next(1, 5) } },
            };
            command.QuotaBytes = 40_000;
            log.Add(Machine.Entry((ulong)index, command));
        }
        return log;
    }

    static Machine ApplyLog(List<Entry> log, StateOptions options, Random random, int maxBatch, int compactRows)
    {
        var machine = new Machine(options);
        for (var at = 0; at < log.Count; )
        {
            var size = Math.Min(random.Next(1, maxBatch + 1), log.Count - at);
            machine.State.Apply(log.GetRange(at, size));
            at += size;
            if (compactRows > 0)
                machine.State.CompactBatch(compactRows);
        }
        return machine;
    }

    static string Fingerprint(Machine machine)
    {
        var view = machine.View;
        var leases = string.Join(' ', machine.State.Leases.Select(lease => $"{lease.Id}:{lease.KeyCount}"));
        return $"{machine.State.Applied} {view.Revision} {view.Compacted} {view.LiveBytes} {view.StateHash:x}"
            + $" {view.HashKv(default)} "
            + $"{view.KeyCount} [{leases}] [{string.Join(' ', view.Cluster.Alarms)}] {machine.Dump()}"
            + $" {machine.Dump(view.Compacted.Value)}";
    }
}
