using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Links;
using Store.State.Mvcc;
using Xunit;

namespace Store.State.Tests;

public sealed class StandbyStateTests
{
    const uint SliceKeys = 2;

    readonly Machine standby = new(new() { ValueCacheBytes = 512 << 10, SliceKeys = SliceKeys });

    public StandbyStateTests() =>
        Run(
            new()
            {
                Join = new() { Link = 1, Site = "b" },
            }
        );

    LinkState Link => standby.View.Replication.Cluster!;

    [Fact]
    public void A_second_copy_invalidates_the_saved_index_and_redirects_readers_of_the_first()
    {
        Copy(SourceWith("a", "b"));
        standby.Engine.Save(standby.View.SerializeIndex());
        standby.Reopen();
        var (old, second) = (standby.View, SourceWith("x", "y", "z"));

        Copy(second);

        var read = old.Range(new() { Key = Machine.Text("a"), RangeEnd = Machine.Text("zz") });
        Assert.Equal(["x", "y", "z"], Machine.Decoded(read).Select(pair => pair.Key.ToStringUtf8()));
        standby.Reopen();
        Assert.Equal(second.Dump(), standby.Dump());
    }

    [Fact]
    public void A_step_that_is_repeated_or_out_of_sequence_has_no_effect()
    {
        var source = SourceWith("a");
        Copy(source);
        source.Put("b");
        var (batch, sequence) = (Pull(source), Link.Sequence);

        Assert.Equal(StoreError.LinkChanged, Step(new() { Batch = batch }, sequence + 2));
        Assert.Equal(StoreError.None, Step(new() { Batch = batch }, sequence + 1));
        Assert.Equal(StoreError.LinkChanged, Step(new() { Batch = batch }, sequence + 1));
        Assert.Equal(StoreError.InvalidBatch, Step(new() { Batch = batch }));
        Assert.Equal(source.Dump(), standby.Dump());
    }

    [Fact]
    public void A_batch_with_older_users_is_rejected()
    {
        var source = SourceWith("a");
        Copy(source);
        var older = Pull(source);
        Assert.Equal(StoreError.None, source.Run(new() { UserAdd = new() { Name = "hired" } }).Error);
        Assert.Equal(StoreError.None, Step(new() { Batch = Pull(source) }));

        Assert.Equal(StoreError.InvalidBatch, Step(new() { Batch = older }));

        Assert.Contains("hired", standby.View.Auth.Users.Keys);
    }

    [Fact]
    [Tier2]
    public void A_damaged_batch_is_applied_or_rejected_but_never_stops_the_member()
    {
        var source = SourceWith("a");
        Copy(source);
        source.Grant(7);
        source.Put("b", lease: 7);
        source.Delete("a");
        var encoded = Pull(source).ToByteArray();
        for (var bit = 0; bit < 8 * encoded.Length; bit++)
        {
            Copy(SourceWith("a"));
            var damaged = encoded.ToArray();
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));

            Step(
                new()
                {
                    Fragment = new() { Data = ByteString.CopyFrom(damaged), IsLast = true },
                }
            );

            var applied = standby.Dump();
            standby.CompactAll();
            standby.Reopen();
            Assert.Equal(applied, standby.Dump());
        }
    }

    [Theory]
    [InlineData(100)]
    [InlineData(100_000)]
    public void A_large_revision_is_applied_in_slices_that_survive_restarts_and_stay_hidden(int maxBatchBytes)
    {
        var source = SourceWith("a", "b", "c", "d", "e", "z");
        Copy(source);
        source.Put("y");
        var before = source.Dump();
        source.Delete("a", "f");
        source.Compact(Link.Progress.Revision);

        var slices = 0;
        foreach (var step in BatchSplitter.SplitForStandby(Pull(source), maxBatchBytes, SliceKeys))
        {
            for (
                var error = Step(step);
                error != StoreError.None;
                error = standby.Run(new() { NextSlice = new() }).Error
            )
            {
                Assert.Equal(StoreError.SlicesRemain, error);
                slices++;
                standby.Reopen();
                Assert.Equal(StoreError.KeysLocked, standby.Range("a").Error);
                Assert.Equal(StoreError.None, standby.Range("z").Error);
                Assert.Equal(before, standby.Dump(standby.View.CompleteRevision.Value));
                Assert.Equal(StoreError.KeysLocked, FailOver());
            }
        }

        Assert.Equal(2, slices);
        Assert.Equal(source.View.HashKv(default), standby.View.HashKv(default));
        Assert.Equal(source.Events(source.View.Revision.Value), standby.Events(source.View.Revision.Value));
        Assert.Equal(source.View.Revision.Value, Link.Progress.Revision);
        Assert.Empty(standby.Engine.Scan(Table.Meta, MetaKeys.Fragments, MetaKeys.EndOf(MetaKeys.Fragments)));
    }

    [Fact]
    public void A_backup_chain_across_a_failover_keeps_its_history_and_the_gap_does_not_count_as_writes()
    {
        Copy(SourceWith("a", "b"));
        var full = Backup(default);
        FailOver();
        standby.Put("c");
        var chain = new BackendChain([full, Backup(full.To)], standby.View.Revision) { KeepsHistory = true };

        var engine = new MemoryEngine();
        StateRestore.Run(chain.Read, new(BumpRevision: 0, MarkCompacted: false), engine);

        Assert.Equal(standby.Dump(), new Machine(engine: engine).Dump());
        Assert.Equal([5ul, 9ul], BackendRows.Replication(chain.Read).Epochs.Select(epoch => epoch.Id));
        Assert.Equal(2, standby.View.Replication.RevisionBefore(standby.View.Revision, writes: 2).Value);
    }

    [Fact]
    public void A_failover_resumes_the_deletion_of_a_tenant_whose_removal_arrived_before_that_of_its_keys()
    {
        var source = TenantSteps.Start();
        source.Run(new() { Incarnation = new() { Value = 5 } });
        source.Create("shop");
        source.PutAs("shop", "key");
        Copy(source);
        var deletion = new BeginTenantOperation
        {
            Name = "shop",
            State = TenantState.Deleting,
            WithData = true,
        };
        source.Manage(new() { Begin = deletion });
        FinishDeletion(source, "shop");
        source.Create("shop", user: "successor");
        Assert.Equal(StoreError.None, Step(new() { Batch = new() { Auth = Pull(source).Auth } }));

        Assert.Equal(StoreError.None, FailOver());

        standby.Reopen();
        Assert.Equal((TenantState.Deleting, 1), (standby.Tenant("deleted-1").State, standby.Usage("deleted-1").Keys));
        var backup = Backup(default);
        BackendRows.Validate(backup.Read);
        FinishDeletion(standby, "deleted-1");
        BackendRows.Validate(Backup(backup.To).Read);
        Assert.Equal(["shop"], standby.View.Auth.Tenants.All.Select(tenant => tenant.Name));
        Assert.Equal(source.View.LiveBytes, standby.View.LiveBytes);
    }

    [Fact]
    public void A_failover_leaves_room_for_restores_regardless_of_the_revision_that_the_source_reported()
    {
        Copy(SourceWith("a"));
        Step(new() { Progress = new() { SourceRevision = long.MaxValue } });

        Assert.Equal(StoreError.None, FailOver());

        standby.Put("b", "b");
        Assert.Equal("a=a b=b", standby.Restored().Dump());
    }

    static void FinishDeletion(Machine machine, string name)
    {
        var (id, operation) = (machine.Tenant(name).Id, machine.Tenant(name).Record.Operation.Id);
        var purge = new TenantBatch
        {
            Tenant = id,
            Operation = operation,
            Purge = 100,
        };
        var end = new EndTenantOperation { Tenant = id, Operation = operation };
        Assert.Equal(StoreError.None, machine.Manage(new() { Batch = purge }));
        Assert.Equal(StoreError.None, machine.Manage(new() { End = end }));
    }

    static Machine SourceWith(params string[] keys)
    {
        var source = new Machine();
        source.Run(new() { Incarnation = new() { Value = 5 } });
        foreach (var key in keys)
            source.Put(key, key);
        return source;
    }

    ChainLink Backup(Revision after)
    {
        using var pinned = standby.View.Pin();
        var buckets = EtcdBackend
            .Buckets(pinned, after)
            .ToDictionary(each => each.Name, each => each.Pairs.Select(pair => pair.Copy()).ToList());
        return new(name => buckets.GetValueOrDefault(name) ?? [], pinned.View.Revision);
    }

    StoreError FailOver() =>
        Run(
            new()
            {
                FailOver = new()
                {
                    Epoch = new() { Id = 9 },
                    AfterEpoch = 5,
                },
            }
        );

    void Copy(Machine source)
    {
        source.Run(new() { Replication = new() { Join = new() { Site = "a" } } });
        using var pinned = source.View.Pin();
        ChangeReader.Describe(pinned, new(), nowMs: 0, out var info);
        Assert.Equal(
            StoreError.None,
            Step(
                new()
                {
                    BeginCopy = new() { Source = info, IsStaged = !standby.View.Replication.IsCopying },
                }
            )
        );
        foreach (var batch in ChangeReader.Open(pinned, Lineage.IdentityOf(info))!.Copy())
            Assert.Equal(StoreError.None, Step(new() { Batch = batch }));
        while (Link.IsInstalling)
            Assert.Equal(StoreError.None, Step(new() { Install = true }));
    }

    ChangeBatch Pull(Machine source)
    {
        using var pinned = source.View.Pin();
        var request = new PullRequest { AfterRevision = Link.Progress.Revision, WithMetadata = true };
        ChangeReader.Open(pinned, Link.Link.Identity)!.Pull(request, nowMs: 0, out var response);
        return response.Batch;
    }

    StoreError Step(LinkStep step, ulong? sequence = null) =>
        Run(
            new()
            {
                Step = new(step) { Link = 1, Sequence = sequence ?? Link.Sequence + 1 },
            }
        );

    StoreError Run(ReplicationCommand replication)
    {
        var command = new Command { Replication = replication };
        standby.State.PrepareProposal(command, LeaseId.None);
        return standby.Run(command).Error;
    }
}
