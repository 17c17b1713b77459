using Store.Protocol.Replicated;
using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.Quotas;
using Xunit;

namespace Store.State.Tests;

public sealed class RetentionTests
{
    const long NoMemoryLimit = long.MaxValue / 2;
    readonly Machine machine = TenantSteps.Start();

    long Revision => machine.View.Revision.Value;

    [Fact]
    public void Compacted_history_frees_quota_at_once_but_its_rows_stay_until_they_expire()
    {
        Churn("root", 10);
        machine.CompactAs("root");
        machine.CompactAll();
        Assert.Equal(StoreError.Compacted, machine.RangeAs("root", 5).Error);
        Assert.Equal((SpaceUsage.CostOf(1, 1), 10), (machine.View.LiveBytes, machine.StoredRows));

        Trim(RetentionPolicy.Expire(machine.View, 6)!);
        Assert.Null(RetentionPolicy.Expire(machine.View, 6));
        machine.Reopen();
        Assert.Equal((11, 6, 6), (machine.View.Compacted.Value, machine.View.HistoryFloors.Lowest, machine.StoredRows));
    }

    [Fact]
    public void History_above_the_compaction_point_never_expires()
    {
        Churn("root", 10);
        Assert.Null(RetentionPolicy.Expire(machine.View, Revision));
        Trim(new() { Revision = Revision });
        Assert.Equal(10, machine.StoredRows);
    }

    [Theory]
    [InlineData("root")]
    [InlineData("shop")]
    public void A_physical_compaction_retains_history(string user)
    {
        CreateTenants();
        Assert.All(["shop", "blog"], tenant => Churn(tenant, 10));
        Assert.Equal(StoreError.None, machine.CompactAs(user, physical: true));
        machine.CompactAll();
        Assert.Equal(20, machine.StoredRows);
    }

    [Fact]
    public void The_bounds_of_the_retained_history_enclose_its_size_at_every_compaction()
    {
        const int ValueBytes = 10_000;
        var first = Revision + 1;
        for (var i = 0; i < 200; i++)
            machine.PutAs("root", "a", ValueBytes);
        for (var revision = first; revision <= Revision; revision++)
        {
            machine.As("root", new() { Compaction = new() { Revision = revision } });
            Assert.InRange(
                (revision - first) * SpaceUsage.CostOf(1, ValueBytes),
                RetentionPolicy.RetainedBytes(machine.View),
                RetentionPolicy.MaxRetainedBytes(machine.View)
            );
        }
    }

    [Fact]
    public void Trimmed_keys_of_a_saved_index_are_dropped_even_if_the_lowest_floor_catches_up_first()
    {
        CreateTenants();
        Churn("shop", 3);
        machine.DeleteAs("shop", "a");
        machine.PutAs("blog", "b");
        machine.CompactAs("shop");
        machine.Run(new() { Trim = new() { Revision = Revision } });
        machine.Engine.Save(machine.View.SerializeIndex());
        machine.CompactAll();

        machine.Reopen();
        machine.Run(
            new()
            {
                Trim = new() { Revision = Revision, Compact = true },
            }
        );
        machine.CompactAll();
        Assert.Equal(
            (Revision, 0, 1),
            (machine.View.SavedIndexRevision.Value, machine.View.HistoryBytes, machine.StoredRows)
        );
    }

    [Fact]
    public void A_tenant_compacts_and_loses_only_its_own_history()
    {
        CreateTenants();
        Assert.All(["blog", "shop"], tenant => Churn(tenant, 100));
        machine.DeleteAs("shop", "a");
        machine.PutAs("blog", "b");
        Assert.Equal(StoreError.None, machine.CompactAs("shop"));
        Assert.Equal(StoreError.Compacted, machine.CompactAs("shop"));
        Trim(new() { Revision = Revision });
        for (var starts = 0; starts < 2; starts++, machine.Reopen(), machine.CompactAll())
        {
            Assert.Equal(101, machine.StoredRows);
            Assert.Equal(
                (StoreError.Compacted, StoreError.Compacted),
                (machine.RangeAs("shop", 150).Error, machine.RangeAs("root", 150).Error)
            );
            Assert.Equal((0, 1), (machine.RangeAs("shop").Count, machine.RangeAs("blog", 2).Count));
            Assert.Equal(0, machine.Usage("shop").History.Bytes);
        }
    }

    [Fact]
    public void The_tenant_with_the_most_history_is_trimmed_until_the_history_fits()
    {
        CreateTenants();
        Churn("blog", 10, 10_000);
        machine.CompactAs("blog");
        Churn("shop", 500, 10_000);
        var policy = new RetentionPolicy(1_000_000, NoMemoryLimit, AutoCompacts: false);
        while (policy.TrimUnderPressure(machine.View, () => Revision) is { } trim)
            Trim(trim);
        Assert.InRange(RetentionPolicy.RetainedBytes(machine.View), 400_000, 1_000_000);
        Assert.InRange(machine.StoredRows, 40, 100);
        Assert.Equal(RevisionMap.Never, machine.View.HistoryFloors.HighestIn(machine.Tenant("blog").Keys));
    }

    [Fact]
    public void Recent_history_is_kept_and_no_other_tenant_loses_history_instead()
    {
        CreateTenants();
        Churn("blog", 10, 10_000);
        var recent = Revision;
        Churn("shop", 100, 10_000);
        var policy = new RetentionPolicy(1_000, NoMemoryLimit, AutoCompacts: false);
        while (policy.TrimUnderPressure(machine.View, () => recent) is { } trim)
            Trim(trim);
        Assert.Equal(110, machine.StoredRows);
    }

    [Fact]
    [Tier2]
    public void Retained_history_gives_way_when_memory_is_short()
    {
        const int Limit = 1 << 20;
        var small = TenantSteps.Start(
            new()
            {
                ValueCacheBytes = 512 << 10,
                RetainsHistory = true,
                MaxResidentBytes = Limit,
            }
        );
        var policy = new RetentionPolicy(long.MaxValue, Limit, AutoCompacts: false);
        for (var key = 0; key < 3_000; key++)
        {
            small.PutAs("root", $"{key}".PadRight(1_000));
            small.DeleteAs("root", $"{key}".PadRight(1_000));
            if (key % 100 == 0)
                small.CompactAs("root");
            if (policy.TrimUnderPressure(small.View, () => 0) is { } trim)
                small.Run(new() { Trim = trim });
            small.CompactAll(1_000);
            Assert.True(small.View.ResidentBytes < StatePressure.MaxEntriesBytes(Limit) * 3 / 4);
        }
        Assert.True(small.View.HistoryFloors.Lowest < small.View.Compacted.Value);
    }

    [Fact]
    public void The_history_of_a_deleted_tenant_is_counted_until_it_is_trimmed()
    {
        CreateTenants();
        Churn("shop", 100, 10_000);
        machine.Manage(
            new()
            {
                Begin = new()
                {
                    Name = "shop",
                    State = Protocol.Tenants.TenantState.Deleting,
                    WithData = true,
                },
            }
        );
        var (id, operation) = (machine.Tenant("shop").Id, machine.Tenant("shop").Record.Operation.Id);
        Assert.Equal(
            StoreError.TenantNotEmpty,
            machine.Manage(
                new()
                {
                    End = new() { Tenant = id, Operation = operation },
                }
            )
        );
        machine.Manage(
            new()
            {
                Batch = new()
                {
                    Tenant = id,
                    Operation = operation,
                    Purge = 10,
                },
            }
        );
        Assert.Equal(
            StoreError.None,
            machine.Manage(
                new()
                {
                    End = new() { Tenant = id, Operation = operation },
                }
            )
        );
        Assert.True(RetentionPolicy.RetainedBytes(machine.View) > 1_000_000);
        var policy = new RetentionPolicy(0, NoMemoryLimit, AutoCompacts: false);
        while (policy.TrimUnderPressure(machine.View, () => Revision) is { } trim)
            Trim(trim);
        Assert.Equal(1, machine.StoredRows);
        Assert.DoesNotContain(id, machine.View.Usage.Keys);
    }

    [Fact]
    public void A_revision_map_behaves_like_one_revision_per_key_and_survives_a_restart()
    {
        const int Seed = 37,
            Keys = 20;
        var (random, engine, model) = (new Random(Seed), new MemoryEngine(), Enumerable.Repeat(-1L, Keys).ToArray());
        var map = RevisionMap.Uniform(RevisionMap.Never);
        for (var step = 0; step < 500; step++)
        {
            var (from, to, revision) = (random.Next(Keys - 1), random.Next(Keys), step / 10 + random.Next(5));
            to = Math.Max(to, from + 1);
            var (batch, keys) = (new AppliedBatch(), new KeySpan(Key(from), Key(to)));
            Assert.Equal(
                (model.Take(from..to).Min(), model.Take(from..to).Max()),
                (map.LowestIn(keys), map.HighestIn(keys))
            );
            map.Max(RevisionMap.Of([(keys, revision)], RevisionMap.Never)).Save(map, batch, MetaKeys.HistoryFloors);
            engine.Write(batch.Writes);
            map = RevisionMap.Load(engine, MetaKeys.HistoryFloors, RevisionMap.Never);
            for (var key = from; key < to; key++)
                model[key] = Math.Max(model[key], revision);
            Assert.Equal(model, Enumerable.Range(0, Keys).Select(key => map.At(Key(key).Span)));
        }

        static Google.Protobuf.ByteString Key(int number) => Machine.Text($"{number:00}");
    }

    void CreateTenants() => Assert.All(["shop", "blog"], name => Assert.Equal(StoreError.None, machine.Create(name)));

    void Churn(string user, int puts, int bytes = 1)
    {
        for (var i = 0; i < puts; i++)
            Assert.Equal(StoreError.None, machine.PutAs(user, "a", bytes));
    }

    void Trim(TrimHistory trim)
    {
        Assert.Equal(StoreError.None, machine.Run(new() { Trim = trim }).Error);
        machine.CompactAll();
    }
}
