using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;
using Store.State.Quotas;
using Xunit;
using static Testing.State.Operations;

namespace Store.State.Tests;

/// <summary>Tenants with default limits try to use up the cluster's quota and memory.</summary>
public sealed class SharedCapacityTests
{
    const int MemoryBytes = 2 << 20;
    const int QuotaBytes = 32 << 20;

    readonly Machine machine = TenantSteps.Start(
        new()
        {
            ValueCacheBytes = 0,
            MaxResidentBytes = MemoryBytes,
            QuotaBytes = QuotaBytes,
        }
    );

    public SharedCapacityTests() => machine.Create("shop");

    [Theory]
    [InlineData(1)]
    [InlineData(6)]
    [InlineData(30)]
    public void No_number_of_tenants_exhausts_the_memory(int attackers)
    {
        foreach (var name in CreateAttackers(attackers))
        {
            Assert.Equal(StoreError.TenantMemoryLimit, Fill(name, keyBytes: 1_000, valueBytes: 0));
            Assert.InRange(
                machine.View.MemoryAllowanceOf(machine.Tenant(name)) - machine.Usage(name).ResidentBytes,
                0,
                1_100
            );
            Assert.InRange(machine.Usage(name).ResidentBytes, 1, MemoryBytes / 2);
        }
        AssertShopIsServed();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    public void No_number_of_tenants_exhausts_an_overcommitted_quota(int attackers)
    {
        foreach (var name in CreateAttackers(attackers))
            Assert.Equal(StoreError.NoSpace, Fill(name, keyBytes: 0, valueBytes: 50_000));
        Assert.Empty(machine.View.Cluster.Alarms);
        AssertShopIsServed();
    }

    [Fact]
    public void A_tenant_gets_its_whole_quota_unless_the_quotas_are_overcommitted()
    {
        machine.Manage(
            new()
            {
                Update = new()
                {
                    Name = "shop",
                    Limits = new() { QuotaBytes = QuotaBytes - 10 },
                },
            }
        );
        machine.Manage(new() { Configure = new() { DefaultLimits = new() { QuotaBytes = 10 } } });
        machine.Create("blog");
        Assert.Equal(QuotaBytes - 10, machine.View.DataAllowanceOf(machine.Tenant("shop")));
        machine.Create("wiki");
        Assert.Equal(QuotaBytes / 4 * 3, machine.View.DataAllowanceOf(machine.Tenant("shop")));
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("role")]
    public void The_length_of_a_key_is_limited(string tenant)
    {
        machine.Manage(new() { Configure = new() { RoleTenants = true } });
        machine.AddPrefixRole("role", "/role/");
        var longest = "/role/".PadRight(Tenant.MaxKeyBytes);
        Assert.Equal(StoreError.None, machine.PutAs(tenant, longest));
        Assert.Equal(StoreError.TenantKeyTooLong, machine.PutAs(tenant, longest + "."));
        Assert.Equal(StoreError.TenantKeyTooLong, machine.TxnAs(tenant, [AuthMachine.Put(longest + ".")]));
    }

    [Theory]
    [InlineData(100, 1_000, StoreError.None)]
    [InlineData(1_000, 1_000, StoreError.TenantMemoryLimit)]
    [InlineData(1, 500_000, StoreError.TenantKeyTooLong)]
    public void An_import_has_the_same_limits(int keys, int keyBytes, StoreError expected)
    {
        machine.Manage(
            new()
            {
                Begin = new() { Name = "shop", State = TenantState.Importing },
            }
        );
        var shop = machine.Tenant("shop");
        var puts = Keys("k", keys, keyBytes).Select(key => Put(shop.Keyspace.ToStored(key)).RequestPut);
        var batch = new TenantBatch
        {
            Tenant = shop.Id,
            Operation = shop.Record.Operation.Id,
            Puts = { puts },
        };
        Assert.Equal(expected, machine.Manage(new() { Batch = batch }));
    }

    [Fact]
    public void Restoring_deleted_keys_does_not_evade_the_memory_allowance()
    {
        machine.TxnAs("shop", Keys("old", 100, length: 1_000).Select(Put));
        var keys = machine.Tenant("shop").Keys;
        var restore = new Restore
        {
            Key = keys.From,
            RangeEnd = keys.RangeEnd,
            ToRevision = machine.View.Revision.Value,
        };
        machine.TxnAs("shop", [DeletePrefix("old")]);
        Fill("shop", keyBytes: 1_000, valueBytes: 0);
        Assert.Equal(StoreError.TenantMemoryLimit, machine.As("shop", new() { Restore = restore }));
    }

    [Fact]
    public void A_tenant_whose_deleted_keys_fill_the_memory_is_stopped_and_trimmed_instead_of_its_neighbor()
    {
        machine.Create("evil");
        for (var i = 0; i < 10; i++)
            machine.PutAs("shop", "large", 1_000_000);
        for (var round = 0; !IsHeldBack("evil"); round++)
        {
            machine.TxnAs("evil", Keys($"k{round}/", 50, length: 1_000).Select(Put));
            machine.TxnAs("evil", [DeletePrefix("k")]);
        }
        AssertShopIsServed();
        var counted = machine.View.HistoryMemory;
        machine.Reopen();
        Assert.Equal(counted, machine.View.HistoryMemory);

        var policy = new RetentionPolicy(long.MaxValue, MemoryBytes, AutoCompacts: false);
        var trim = policy.TrimUnderPressure(machine.View, () => machine.View.Revision.Value);
        Assert.Equal(machine.Tenant("evil").Id, trim?.Keyspace);
        machine.Run(new() { Trim = trim });
        machine.CompactAll(maxRows: 100);
        Assert.False(IsHeldBack("evil"));
    }

    [Fact]
    public void Tenants_that_take_the_memory_of_keys_that_are_not_trimmed_yet_stop_neither_root_nor_a_small_tenant()
    {
        var attackers = CreateAttackers(6);
        Fill(attackers[0], keyBytes: 1_000, valueBytes: 0);
        machine.TxnAs(attackers[0], [DeletePrefix("k")]);
        foreach (var name in attackers[1..])
        foreach (var key in Keys("k", 1_000, length: 1_000).TakeWhile(_ => !IsHeldBack(name)))
            machine.PutAs(name, key.ToStringUtf8());

        Assert.InRange(machine.View.ResidentBytes, StatePressure.MaxEntriesBytes(MemoryBytes), 2 * MemoryBytes);
        Assert.False(IsHeldBack("root"));
        AssertShopIsServed();
    }

    [Fact]
    [Tier2]
    public void Updates_that_a_lagging_follower_has_admitted_keep_neither_root_nor_a_small_tenant_from_adding_keys()
    {
        var attackers = CreateAttackers(6);
        attackers.ForEach(name => machine.PutAs(name, "x"));
        foreach (var name in attackers)
        {
            while (!IsHeldBack(name, StatePressure.MaxTolerance(MemoryBytes)))
                Assert.Equal(StoreError.None, machine.TxnAs(name, Keys("k", 100).Select(Put)));
        }

        Assert.InRange(machine.View.ResidentBytes, MemoryBytes / 8 * 9, 2 * MemoryBytes);
        Assert.False(IsHeldBack("root"));
        AssertShopIsServed();
    }

    [Fact]
    public void The_more_memory_a_tenant_uses_the_less_it_may_exceed_the_limit()
    {
        var names = CreateAttackers(3);
        machine.TxnAs(names[0], Keys("k", 10, length: 1_000).Select(Put));
        machine.TxnAs(names[1], Keys("k", 30, length: 1_000).Select(Put));
        Fill(names[2], keyBytes: 1_000, valueBytes: 0);
        machine.TxnAs(names[2], [DeletePrefix("k")]);

        var bytes = names.ConvertAll(name =>
            StatePressure.ToleranceFor(machine.View, MemoryBytes, machine.Tenant(name).Id, threshold: MemoryBytes)
        );

        Assert.InRange(bytes[1], 1, bytes[0] - 1);
        Assert.Equal(0, bytes[2]);
    }

    [Fact]
    public void A_tenant_that_fills_the_memory_cannot_erase_history_that_the_backups_still_need()
    {
        var small = TenantSteps.Start(new() { MaxResidentBytes = MemoryBytes, RetainsHistory = true });
        small.Create("evil");
        var backedUp = small.View.Revision.Value;
        for (var round = 0; StatePressure.CanRetainHistory(small.View, MemoryBytes); round++)
        {
            small.TxnAs("evil", Keys($"k{round}/", 50, length: 1_000).Select(Put));
            small.TxnAs("evil", [DeletePrefix("k")]);
        }
        var policy = new RetentionPolicy(long.MaxValue, MemoryBytes, AutoCompacts: false);

        Assert.Equal(StoreError.None, small.CompactAs("evil", physical: true));
        if (policy.TrimUnderPressure(small.View, () => backedUp) is { } trim)
            small.Run(new() { Trim = trim });

        Assert.True(small.View.HistoryFloors.Highest <= backedUp);
    }

    List<string> CreateAttackers(int count)
    {
        var names = Enumerable.Range(0, count).Select(number => $"evil{number}").ToList();
        names.ForEach(name => machine.Create(name));
        return names;
    }

    StoreError Fill(string tenant, int keyBytes, int valueBytes) =>
        Keys("k", 10_000, keyBytes)
            .Select(key => machine.PutAs(tenant, key.ToStringUtf8(), valueBytes))
            .First(error => error != StoreError.None);

    void AssertShopIsServed()
    {
        Assert.False(IsHeldBack("shop"));
        Assert.Equal(StoreError.None, machine.TxnAs("shop", Keys("new", 20).Select(Put)));
        Assert.Equal(StoreError.None, machine.GrantAs("shop", 1));
    }

    /// <summary>Returns whether a member would not even propose a put of the tenant.</summary>
    bool IsHeldBack(string tenant, long tolerance = 0) =>
        machine.State.WouldExceedMemoryLimit(
            machine.Prepare(tenant, new() { Put = AuthMachine.Put("x").RequestPut }).ToByteArray(),
            tolerance
        );
}
