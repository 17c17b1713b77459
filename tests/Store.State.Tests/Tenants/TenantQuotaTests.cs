using Store.Protocol.Replicated;
using Xunit;

namespace Store.State.Tests;

public sealed class TenantQuotaTests
{
    const int Quota = 100_000;
    readonly Machine machine = TenantSteps.Start(new() { ValueCacheBytes = 512 << 10, QuotaBytes = 10 * Quota });

    public TenantQuotaTests()
    {
        machine.Create("shop", new() { QuotaBytes = Quota, MaxLeases = 2 });
        machine.Create("blog");
    }

    [Fact]
    public void A_full_tenant_cannot_add_keys_and_raises_no_alarm()
    {
        Assert.Equal(StoreError.None, machine.PutAs("shop", "a", 99_500));
        Assert.Equal(StoreError.NoSpace, machine.PutAs("shop", "b"));
        Assert.Equal(
            StoreError.NoSpace,
            machine.As("shop", new() { Txn = new() { Success = { AuthMachine.Put("b") } } })
        );
        Assert.Empty(machine.View.Cluster.Alarms);
        Assert.Equal(StoreError.None, machine.PutAs("blog", "b", Quota));
    }

    [Theory]
    [InlineData(5_000)]
    [InlineData(100)]
    public void Updates_beyond_the_quota_are_bounded_and_leave_room_to_mark_an_object_as_deleted(int step)
    {
        machine.PutAs("shop", "pod", 100);
        var size = 90_000;
        while (machine.PutAs("shop", "a", size + step) == StoreError.None)
            size += step;
        machine.Reopen();

        Assert.InRange(machine.Usage("shop").Bytes, Quota, Quota + (64 << 10));
        Assert.Equal(StoreError.NoSpace, machine.PutAs("shop", "a", size + step));
        Assert.Equal(StoreError.None, machine.PutAs("shop", "pod", 140));
    }

    [Fact]
    public void Only_the_selected_branch_of_a_transaction_counts()
    {
        machine.PutAs("shop", "a", 99_500);
        var delete = new Command { Txn = new() { Failure = { AuthMachine.Put("b") } } };
        delete.Txn.Success.Add(
            new Protocol.Etcdserverpb.RequestOp { RequestDeleteRange = new() { Key = Machine.Text("a") } }
        );
        Assert.Equal(StoreError.None, machine.As("shop", delete));
        Assert.Equal(0, machine.Usage("shop").Bytes);
    }

    [Fact]
    public void A_quota_far_below_the_usage_still_allows_small_updates_and_leases()
    {
        machine.PutAs("shop", "a", 90_000);
        Assert.Equal(
            StoreError.None,
            machine.Manage(
                new()
                {
                    Update = new()
                    {
                        Name = "shop",
                        Limits = new() { QuotaBytes = 1_000 },
                    },
                }
            )
        );
        Assert.Equal(StoreError.NoSpace, machine.PutAs("shop", "b"));
        Assert.Equal(StoreError.NoSpace, machine.PutAs("shop", "a", 99_000));
        Assert.Equal(StoreError.None, machine.PutAs("shop", "a", 91_000));
        Assert.Equal(StoreError.None, machine.GrantAs("shop", 1));
        Assert.Equal(StoreError.None, machine.DeleteAs("shop", "a"));
    }

    [Fact]
    public void History_counts_toward_neither_the_quota_of_the_tenant_nor_that_of_the_cluster()
    {
        for (var i = 0; i < 50; i++)
            Assert.Equal(StoreError.None, machine.PutAs("shop", "a", 90_000));
        Assert.Equal(machine.Usage("shop").Bytes, machine.View.LiveBytes);
        Assert.Equal(49 * machine.Usage("shop").Bytes, machine.Usage("shop").History.Bytes);
    }

    [Fact]
    public void A_restore_that_fills_the_cluster_can_still_be_rolled_back()
    {
        var to = new Protocol.History.ResolvedRevision { Revision = 1, Source = Protocol.History.Source.Backup };
        machine.Manage(
            new()
            {
                Begin = new()
                {
                    Name = "shop",
                    State = Protocol.Tenants.TenantState.Restoring,
                    To = to,
                },
            }
        );
        Assert.Equal(StoreError.None, Write("a", 8 * Quota));
        Assert.Equal(StoreError.NoSpace, Write("b", 8 * Quota));
        Assert.Equal(StoreError.NoSpace, Write("a", 3 * Quota));
        var shop = machine.Tenant("shop");
        machine.Manage(
            new()
            {
                RollBack = new()
                {
                    Tenant = shop.Id,
                    Operation = shop.Record.Operation.Id,
                    Failure = "full",
                },
            }
        );
        Assert.Equal(StoreError.None, Write("a", 3 * Quota));
        Assert.Empty(machine.View.Cluster.Alarms);

        StoreError Write(string key, int bytes)
        {
            var tenant = machine.Tenant("shop");
            var put = new Protocol.Etcdserverpb.PutRequest
            {
                Key = tenant.Keyspace.ToStored(Machine.Text(key)),
                Value = Machine.Text(new('v', bytes)),
            };
            return machine.Manage(
                new()
                {
                    Batch = new()
                    {
                        Tenant = tenant.Id,
                        Operation = tenant.Record.Operation.Id,
                        Puts = { put },
                    },
                }
            );
        }
    }

    [Fact]
    public void Each_tenant_has_its_own_lease_ids_and_lease_limit()
    {
        Assert.All(["shop", "blog"], tenant => Assert.Equal(StoreError.None, machine.GrantAs(tenant, 1)));
        Assert.Equal(StoreError.None, machine.GrantAs("shop", 2));
        Assert.Equal(StoreError.TenantLeaseLimit, machine.GrantAs("shop", 3));
        Assert.Equal(StoreError.LeaseNotFound, machine.PutAs("blog", "a", lease: 2));
        Assert.All(["shop", "blog"], tenant => machine.PutAs(tenant, "a", lease: 1));
        machine.Reopen();
        Assert.Equal(StoreError.None, machine.As("shop", new() { LeaseRevoke = new() { ID = 1 } }));
        Assert.Equal((0, 1), (machine.RangeAs("shop").Count, machine.RangeAs("blog").Count));
        Assert.Equal(StoreError.None, machine.GrantAs("shop", 3));
    }
}
