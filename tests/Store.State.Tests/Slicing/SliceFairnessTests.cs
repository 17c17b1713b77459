using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Engine;
using Xunit;
using static Testing.State.Operations;

namespace Store.State.Tests;

/// <summary>What one tenant's large commands cost the others.</summary>
public sealed class SliceFairnessTests
{
    const int SliceKeys = 10;

    readonly Machine machine = TenantSteps.Start(
        new()
        {
            ValueCacheBytes = 512 << 10,
            SliceKeys = SliceKeys,
            RetainsHistory = true,
        }
    );
    ulong lastRequestId;

    public SliceFairnessTests()
    {
        machine.Create("evil");
        machine.Create("shop");
    }

    [Fact]
    public void A_deletion_in_the_branch_that_does_not_run_does_not_make_a_command_large()
    {
        machine.TxnAs("evil", Keys("z/", SliceKeys + 1).Concat(Keys("d/", 60)).Select(Put));
        var txn = Txn(Keys("d/", 60).Select(Delete));
        txn.Failure.Add(DeletePrefix("z/"));
        Assert.Equal(StoreError.None, machine.As("evil", new() { Txn = txn }));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 11)]
    public void The_entries_and_progress_rows_of_many_small_deletions_are_linear_in_their_keys(
        bool asRanges,
        int expected
    )
    {
        var keys = Keys("d/", 100, length: 700).ToList();
        machine.TxnAs("evil", Keys("z/", SliceKeys + 1).Concat(keys).Select(Put));
        var deletions = keys.Select(key => asRanges ? DeletePrefix(key.ToStringUtf8()) : Delete(key));
        Assert.Equal(StoreError.SlicesRemain, machine.TxnAs("evil", [.. deletions, DeletePrefix("z/")]));
        var stored = machine.Engine.Get(Table.Meta, MetaKeys.SlicedCommand);
        var entries = 0;
        for (; machine.State.IsSlicing; entries++)
        {
            Assert.Equal(stored, machine.Engine.Get(Table.Meta, MetaKeys.SlicedCommand));
            Assert.InRange(machine.Engine.Get(Table.Meta, MetaKeys.SliceProgress)!.Length, 1, 800);
            machine.Reopen();
            NextSlice();
        }
        Assert.Equal((expected, 0), (entries, machine.Usage("evil").Keys));
    }

    [Fact]
    public void A_few_large_values_are_deleted_in_slices()
    {
        for (var key = 0; key < SliceKeys; key++)
            machine.PutAs("evil", $"k{key}", 1_400_000);
        Assert.Equal(StoreError.SlicesRemain, machine.DeleteAs("evil", "k", "l"));
    }

    [Fact]
    public void Administration_and_the_maintenance_of_other_tenants_do_not_wait()
    {
        machine.Manage(new() { Configure = new() { RoleTenants = true } });
        machine.PutAs("shop", "a");
        Assert.Equal(StoreError.SlicesRemain, Run(LargeDeletion("evil")));
        var trim = new TrimHistory { Keyspace = machine.Tenant("shop").Id, Revision = machine.View.Revision.Value };
        var deletion = new BeginTenantOperation
        {
            Name = "shop",
            State = TenantState.Deleting,
            WithData = true,
        };

        Assert.Equal(StoreError.None, machine.AddPrefixRole("role", "/role/"));
        Assert.Equal(StoreError.None, machine.Create("blog"));
        Assert.Equal(
            StoreError.None,
            machine.Manage(
                new()
                {
                    Update = new()
                    {
                        Name = "evil",
                        Limits = new() { QuotaBytes = 1 },
                    },
                }
            )
        );
        Assert.Equal(StoreError.None, machine.CompactAs("shop"));
        Assert.Equal(StoreError.None, machine.As("root", new() { Trim = trim }));
        Assert.Equal(StoreError.None, machine.Manage(new() { Begin = deletion }));

        Assert.Equal(StoreError.KeysLocked, machine.CompactAs("evil"));
        Assert.Equal(StoreError.KeysLocked, machine.CompactAs("root"));
        Assert.Equal(StoreError.KeysLocked, machine.Manage(new() { Begin = new(deletion) { Name = "evil" } }));
    }

    [Fact]
    public void Waiting_commands_take_turns_by_tenant_after_those_of_root_however_often_they_are_proposed()
    {
        string[] senders = ["evil", "evil", "evil", "evil", "evil", "shop", "shop", "root"];
        var waiting = senders.Select(LargeDeletion).ToList();
        List<string> order = [];
        while (waiting.Count > 0)
        {
            var started = Assert.Single(waiting.FindAll(command => Run(command) == StoreError.SlicesRemain));
            waiting.Remove(started);
            order.Add(started.Username);
            machine.Reopen();
            NextSlice();
            Assert.Equal(Math.Min(1, waiting.Count), waiting.Count(command => machine.State.IsDue(command.RequestId)));
        }
        Assert.Equal(["evil", "root", "evil", "evil", "shop", "evil", "shop", "evil"], order);
    }

    [Fact]
    public void A_large_command_does_not_overtake_a_command_that_waited_for_its_keys()
    {
        var next = LargeDeletion("evil");
        Run(LargeDeletion("evil"));
        var deletion = new BeginTenantOperation
        {
            Name = "evil",
            State = TenantState.Deleting,
            WithData = true,
        };
        var fence = machine.Prepare(
            "root",
            new()
            {
                RequestId = 99,
                Tenant = new() { Begin = deletion },
            }
        );
        Assert.Equal((StoreError.KeysLocked, StoreError.KeysLocked), (Run(next), Run(fence)));
        NextSlice();

        Assert.Equal((StoreError.KeysLocked, StoreError.None), (Run(next), Run(fence)));
        Assert.Equal(StoreError.TenantUnavailable, Run(next));
        Assert.Null(machine.State.FirstTicket);
    }

    [Fact]
    public void A_restore_fails_only_if_its_user_loses_access_while_it_is_planned()
    {
        machine.AddPrefixRole("alice", "k/");
        machine.TxnAs("root", Keys("k/", 100).Select(Put));
        var range = Prefix("k/");
        var restore = new Restore
        {
            Key = range.Key,
            RangeEnd = range.RangeEnd,
            ToRevision = 1,
        };
        Assert.Equal(StoreError.SlicesRemain, machine.As("alice", new() { Restore = restore }));
        machine.Create("blog");
        Assert.Equal(StoreError.SlicesRemain, NextSlice());
        Assert.Equal(
            StoreError.None,
            machine.As(
                "root",
                new()
                {
                    UserRevokeRole = new() { Name = "alice", Role = "alice" },
                }
            )
        );
        Assert.Equal(StoreError.PermissionDenied, NextSlice());
    }

    /// <summary>Puts new keys, and returns a command that deletes them in two slices.</summary>
    Command LargeDeletion(string user)
    {
        var prefix = $"{++lastRequestId}/";
        machine.TxnAs(user, Keys(prefix, SliceKeys + 1).Select(Put));
        return machine.Prepare(
            user,
            new() { RequestId = lastRequestId, DeleteRange = DeletePrefix(prefix).RequestDeleteRange }
        );
    }

    StoreError Run(Command command) => machine.RunAs(command.Username, command);

    StoreError NextSlice() => machine.Run(new() { NextSlice = new() }).Error;
}
