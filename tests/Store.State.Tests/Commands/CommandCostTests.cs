using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.History;
using Store.State.Leases;
using Store.State.Requests;
using Xunit;
using static Testing.State.Operations;

namespace Store.State.Tests;

/// <summary>Commands that were cheap when they were proposed, and are expensive when they are applied.</summary>
public sealed class CommandCostTests
{
    readonly Machine machine = new(
        new()
        {
            ValueCacheBytes = 0,
            MaxResponseBytes = 4 << 20,
            MaxDeletedKeys = 100,
            SliceKeys = 10,
        }
    );

    static RequestOp Write => Put(Machine.Text("written"));

    [Fact]
    public void Copying_values_that_have_grown_is_rejected_on_every_member_whatever_its_own_limit()
    {
        var copy = Prepare(new() { Txn = Txn(Keys("big/", 5).Select(Touch)) });
        var generous = new Machine();
        foreach (var member in new[] { machine, generous })
        {
            Fill(member, "big/", 5, valueBytes: 1);
            Assert.Equal(StoreError.None, member.Run(copy).Error);
            Fill(member, "big/", 5, valueBytes: 1_400_000);
            AssertRejected(member, copy, StoreError.ResponseTooLarge);
        }
        Assert.Equal(machine.View.StateHash, generous.View.StateHash);
    }

    [Fact]
    public void A_read_pays_for_loading_small_rows()
    {
        Fill(machine, "k", 500, valueBytes: 1);
        var sorted = new RangeRequest(Prefix("k")) { Limit = 1, SortTarget = RangeRequest.Types.SortTarget.Value };
        Assert.Equal(StoreError.TransactionTooLong, machine.View.Txn(Txn(Enumerable.Repeat(Read(sorted), 100)))!.Error);
    }

    [Fact]
    public void A_restore_of_more_than_fits_into_memory_is_rejected_until_the_upgrade_is_finalized()
    {
        Fill(machine, "big/", 4, valueBytes: 1_400_000);
        var keys = Prefix("big/");
        var restore = new Restore
        {
            Key = keys.Key,
            RangeEnd = keys.RangeEnd,
            ToRevision = machine.View.Revision.Value,
        };
        Fill(machine, "big/", 4, valueBytes: 1);
        AssertRejected(machine, Prepare(new() { Restore = restore }), StoreError.ResponseTooLarge);
        RaiseFeatureLevel();
        RunToEnd(new() { Restore = restore });
        Assert.Equal(1_400_000, Machine.Decoded(machine.Range("big/000003"))[0].Value.Length);
    }

    [Theory]
    [InlineData(1 << 20, 1 << 20, StoreError.None)]
    [InlineData(150_000, 1 << 20, StoreError.NoSpace)]
    [InlineData(1 << 20, 100, StoreError.StateMemoryFull)]
    public void A_plan_shows_whether_a_restore_fits(long quota, long stateLimit, StoreError expected)
    {
        Fill(machine, "k/", 10, valueBytes: 10_000);
        var restore = new Restore
        {
            Key = Prefix("k/").Key,
            RangeEnd = Prefix("k/").RangeEnd,
            ToRevision = machine.View.Revision.Value,
        };
        machine.Delete("k/", "k0");
        machine.State.SetLimits(new(stateLimit, 2 * stateLimit, quota));
        using var view = machine.View.Pin();
        var plan = new HistoryReader(view, nowMs: 0).Plan(restore);
        while (plan.Advance()) { }
        Assert.Equal(expected, KeyUndoCapacity.Check(machine.View, plan, tenant: null));
    }

    [Theory]
    [InlineData("copy")]
    [InlineData("compare")]
    [InlineData("sort")]
    [InlineData("filter old values")]
    public void The_values_that_a_write_reads_are_limited_even_with_unlimited_memory(string use)
    {
        Fill(machine, "big/", 16, valueBytes: 1_400_000);
        var first = new RangeRequest(Prefix("big/")) { Limit = 1, KeysOnly = true };
        var sorted = new RangeRequest(first) { SortTarget = RangeRequest.Types.SortTarget.Value };
        var old = new RangeRequest(first) { Revision = machine.View.Revision.Value, MinCreateRevision = 1 };
        if (use == "filter old values")
            Fill(machine, "big/", 16, valueBytes: 1);
        var compare = Scan("big/", Compare.Types.CompareTarget.Value);
        var txn = use switch
        {
            "copy" => Txn(Keys("big/", 16).Select(Touch)),
            "compare" => new TxnRequest { Compare = { compare, compare, compare }, Success = { Write } },
            "sort" => Txn([Read(sorted), Read(sorted), Write]),
            _ => Txn([Read(old), Read(old), Write]),
        };
        AssertRejected(machine, new() { Txn = txn }, StoreError.TransactionTooLong);
    }

    [Fact]
    public void The_keys_that_a_transaction_puts_count_for_its_later_reads()
    {
        var filtered = Read(new(Prefix("k/")) { MinModRevision = long.MaxValue });
        var txn = Txn([.. Keys("k/", 1_000).Select(Put), .. Enumerable.Repeat(filtered, 1_000)]);
        AssertRejected(machine, new() { Txn = txn }, StoreError.TransactionTooLong);
    }

    [Fact]
    public void The_value_that_a_transaction_puts_counts_for_each_later_read_in_its_branch()
    {
        var put = new RequestOp
        {
            RequestPut = new() { Key = Machine.Text("k"), Value = Machine.Text(new string('v', 32_000)) },
        };
        var reads = Enumerable.Repeat(AuthMachine.Get("k"), 100).ToList();
        AssertRejected(machine, Prepare(new() { Txn = Txn([put, .. reads]) }), StoreError.ResponseTooLarge);
        Assert.Equal(
            StoreError.None,
            machine
                .Run(
                    Prepare(
                        new()
                        {
                            Txn = new() { Success = { put }, Failure = { reads } },
                        }
                    )
                )
                .Error
        );
    }

    [Fact]
    public void Many_reads_of_the_ranges_that_a_sliced_transaction_deletes_are_rejected()
    {
        Fill(machine, "k/", 50, valueBytes: 1);
        var deletions = Keys("k/", 50).Select(key => DeletePrefix(key.ToStringUtf8()));
        var txn = Txn([.. deletions, .. Enumerable.Repeat(Read(Prefix("k/")), 50)]);
        AssertRejected(machine, Prepare(new() { Txn = txn }), StoreError.TransactionTooLong);
    }

    [Fact]
    public void A_deletion_of_too_many_keys_is_rejected_until_the_upgrade_is_finalized()
    {
        var delete = Prepare(new() { DeleteRange = DeletePrefix("k/").RequestDeleteRange });
        Fill(machine, "k/", 101, valueBytes: 1);
        AssertRejected(machine, delete, StoreError.TooManyDeletions);
        RaiseFeatureLevel();
        RunToEnd(delete);
        Assert.Equal(0, machine.View.KeyCount);
    }

    [Fact]
    public void A_full_lease_accepts_no_more_keys_until_the_upgrade_is_finalized()
    {
        machine.Grant(7);
        foreach (var key in Keys("k/", 100))
            Assert.Equal(
                StoreError.None,
                machine
                    .Run(
                        Prepare(
                            new()
                            {
                                Put = new() { Key = key, Lease = 7 },
                            }
                        )
                    )
                    .Error
            );
        machine.Reopen();
        var put = AuthMachine.Put("another", lease: 7);
        AssertRejected(machine, Prepare(new() { Put = put.RequestPut }), StoreError.LeaseTooLarge);
        AssertRejected(machine, Prepare(new() { Txn = Txn([put]) }), StoreError.LeaseTooLarge);
        RaiseFeatureLevel();
        RunToEnd(new() { Put = put.RequestPut });
        Assert.Equal(101, machine.View.KeyCount);
    }

    [Fact]
    public void A_transaction_is_rejected_if_it_costs_more_than_was_scheduled()
    {
        var scan = new Command
        {
            MaxKeyVisits = 20 * VisitWeights.Write.Key,
            Txn = new() { Compare = { Scan("k/") }, Success = { Write } },
        };
        Fill(machine, "k/", 20, valueBytes: 1);
        Assert.Equal(StoreError.None, machine.Run(scan).Error);
        Fill(machine, "k/", 21, valueBytes: 1);
        AssertRejected(machine, scan, StoreError.TooManyRequests);
    }

    [Fact]
    public void A_long_scan_ends_the_batch_although_it_changes_nothing()
    {
        Fill(machine, "k/", 100, valueBytes: 1);
        var txn = new TxnRequest { Compare = { Enumerable.Repeat(Scan("k/"), 100) }, Failure = { Write } };
        var next = machine.State.Applied.Next.Value;
        var results = machine.State.Apply(
            [Machine.Entry(next, new() { Txn = txn }), Machine.Entry(next + 1, new() { Txn = txn })],
            maxChanges: 100
        );
        Assert.Single(results);
    }

    /// <summary>If it did, some members would reject a command that the others apply.</summary>
    [Fact]
    [AlsoInSoak(Shard.Simulation)]
    public void The_cost_of_a_write_does_not_depend_on_compaction_progress_or_restarts() =>
        Seeds.Run(Seeds.For(fixedCount: 10, newCount: 10, soakCount: 10), seed =>
        {
            var random = new Random(seed);
            var requests = new RandomRequests(random, 300);
            var eager = new Machine();
            var lazy = new Machine();
            for (var step = 0; step < 600; step++)
            {
                var revision = eager.View.Revision.Value;
                var txn = requests.Txn(revision);
                if (!RequestValidation.IsReadOnly(txn))
                    Assert.Equal(eager.View.EstimateCost(txn, 5_000), lazy.View.EstimateCost(txn, 5_000));
                Command command = random.Next(20) switch
                {
                    0 => new() { Compaction = new() { Revision = revision - random.Next(20) } },
                    < 4 => new() { Txn = txn },
                    _ => new() { Put = requests.Put() },
                };
                Assert.Equal(eager.Run(command).Error, lazy.Run(command).Error);
                eager.CompactAll();
                if (step % 100 == 0)
                    eager.Reopen();
                Assert.Equal(eager.View.SharedMemory, lazy.View.SharedMemory);
            }
        });

    static void Fill(Machine member, string prefix, int count, int valueBytes)
    {
        var value = new string('v', valueBytes);
        foreach (var key in Keys(prefix, count))
            member.Put(key.ToStringUtf8(), value);
    }

    static void AssertRejected(Machine member, Command command, StoreError expected)
    {
        var before = member.View.StateHash;
        Assert.Equal(expected, member.Run(command).Error);
        Assert.Equal(before, member.View.StateHash);
    }

    void RaiseFeatureLevel() =>
        machine.Run(
            new()
            {
                Incarnation = new() { Value = 5, FeatureLevel = FeatureLevels.LargeState },
            }
        );

    void RunToEnd(Command command)
    {
        machine.Run(Prepare(command));
        machine.State.FinishSlices();
    }

    Command Prepare(Command command)
    {
        machine.State.PrepareProposal(command, LeaseId.None);
        return command;
    }
}
