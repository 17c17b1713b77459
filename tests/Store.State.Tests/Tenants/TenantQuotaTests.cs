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

    [Fact]
    public void Updates_and_lease_grants_may_exceed_the_quota_by_a_tenth()
    {
        machine.PutAs("shop", "a", 99_500);
        Assert.Equal(StoreError.None, machine.PutAs("shop", "a", 109_300));
        Assert.Equal(StoreError.None, machine.GrantAs("shop", 1));
        Assert.Equal(StoreError.NoSpace, machine.GrantAs("shop", 2));
        Assert.Equal(StoreError.NoSpace, machine.PutAs("shop", "a", 110_000));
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
    public void A_quota_below_the_usage_blocks_only_growth()
    {
        machine.PutAs("shop", "a", 50_000);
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
        Assert.Equal(StoreError.NoSpace, machine.PutAs("shop", "a", 50_001));
        Assert.Equal(StoreError.None, machine.PutAs("shop", "a", 50_000));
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

    [Fact]
    public void A_tenant_cannot_fill_the_memory_of_the_state()
    {
        var small = TenantSteps.Start(new() { ValueCacheBytes = 512 << 10, MaxResidentBytes = 1 << 20 });
        Assert.All(["shop", "blog"], tenant => small.Create(tenant));
        var keys = 0;
        while (!IsRejected("shop", keys))
            small.PutAs("shop", Key(keys++));
        Assert.InRange(small.View.ResidentBytes, 400 << 10, 500 << 10);
        Assert.False(IsRejected("shop", 0), "updates need no new memory");
        Assert.False(IsRejected("blog", 0));

        static string Key(int number) => $"{number}".PadRight(1_000);
        bool IsRejected(string user, int number)
        {
            var put = new Command
            {
                Username = user,
                Put = new() { Key = small.Tenant(user).Keyspace.ToStored(Machine.Text(Key(number))) },
            };
            return small.State.WouldExceedMemoryLimit(Google.Protobuf.MessageExtensions.ToByteArray(put));
        }
    }
}
