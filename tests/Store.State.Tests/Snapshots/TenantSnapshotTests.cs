using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Keyspaces;
using Xunit;

namespace Store.State.Tests;

/// <summary>Tests tenants in cluster snapshots and in chains of backups.</summary>
public sealed class TenantSnapshotTests
{
    static readonly RestoreOptions KeepHistory = new(0, MarkCompacted: false);

    static readonly Dictionary<string, Action<Backup>> Defects = new()
    {
        ["duplicate ID"] = backup => backup.Edit("shop", record => record.Id = 2),
        ["duplicate name"] = backup => backup.Edit("shop", record => record.Name = "blog"),
        ["invalid name"] = backup => backup.Edit("shop", record => record.Name = "a b"),
        ["unassigned ID"] = backup => backup.Edit("shop", record => record.Id = 9),
        ["no lease mask"] = backup => backup.Edit("shop", record => record.LeaseMask = 0),
        ["reserved prefix"] = backup => backup.Edit("k", record => record.RolePrefix = Keyspace.PrefixOf(7)),
        ["prefix of no role"] = backup => backup.Edit("k", record => record.RolePrefix = Machine.Text("/other/")),
        ["overlap"] = backup => backup.Edit("blog", record => record.RolePrefix = Machine.Text("/k/inner/")),
        ["duplicate server name"] = backup =>
            backup.Edit("blog", record => record.Endpoint = new() { ServerNames = { "shop.test" } }),
        ["missing role"] = backup => backup.Buckets[BackendKeys.AuthRoles].Clear(),
        ["authentication disabled"] = backup => backup.Buckets[BackendKeys.Auth].Clear(),
        ["missing catalog"] = backup => backup.Buckets[BackendKeys.Tenants].RemoveAt(0),
        ["malformed row"] = backup =>
            backup.Buckets[BackendKeys.Tenants].Add(new("tenant9"u8.ToArray(), new byte[] { 7 })),
    };

    readonly Machine machine = TenantSteps.Start();

    public TenantSnapshotTests()
    {
        machine.Create("shop", new() { QuotaBytes = 1 << 20 });
        machine.Create("blog");
        machine.Manage(
            new()
            {
                Update = new()
                {
                    Name = "shop",
                    Endpoint = new() { ServerNames = { "shop.test" } },
                },
            }
        );
        machine.Manage(new() { Configure = new() { RoleTenants = true } });
        machine.AddPrefixRole("k", "/k/");
        machine.GrantAs("shop", 7);
        machine.PutAs("shop", "leased", lease: 7);
        machine.PutAs("shop", "key");
        machine.PutAs("blog", "key");
        machine.PutAs("k", "/k/key");
    }

    public static TheoryData<string> DefectNames => [.. Defects.Keys];

    long Now => machine.View.Revision.Value;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restored_tenant_has_its_definition_usage_and_leases(bool bumps)
    {
        machine.PutAs("shop", "key", bytes: 500);

        var restored = Restore([Take()], Now, bumps ? RestoreOptions.Default : KeepHistory);

        foreach (var tenant in machine.View.Auth.Tenants.All)
        {
            Assert.Equal(
                new(tenant.Record) { Since = restored.View.Auth.Revision },
                restored.Tenant(tenant.Name).Record
            );
            Assert.Equal(machine.Usage(tenant.Name).Bytes, restored.Usage(tenant.Name).Bytes);
        }
        Assert.Equal(machine.View.LiveBytes, restored.View.LiveBytes);
        Assert.Equal(machine.State.LeasesOf(1), restored.State.LeasesOf(1));
        Assert.Equal(StoreError.None, restored.As("shop", new() { LeaseRevoke = new() { ID = 7 } }));
        Assert.Equal(1, restored.RangeAs("shop").Count);
    }

    [Fact]
    public void A_full_snapshot_omits_retained_history_and_has_the_members_hash()
    {
        machine.PutAs("shop", "secret");
        machine.DeleteAs("shop", "secret");
        machine.PutAs("blog", "key");
        machine.CompactAs("shop");
        machine.PutAs("blog", "key");

        var full = Take();

        Assert.DoesNotContain(full.Read(BackendKeys.Key), pair => pair.Value.Span.IndexOf("secret"u8) >= 0);
        Assert.Equal(machine.View.HashKv(default), Restore([full], Now, KeepHistory).View.HashKv(default));
    }

    [Fact]
    public void Every_revision_can_be_restored_although_a_tenant_compacts_after_each_write()
    {
        List<Backup> chain = [Take()];
        Dictionary<long, string> expected = [];
        for (var i = 0; i < 12; i++)
        {
            machine.PutAs(i % 2 == 0 ? "shop" : "blog", "key", bytes: i);
            machine.CompactAs("shop");
            expected[Now] = machine.Dump();
            if (i % 4 == 3)
                chain.Add(Take(chain[^1]));
        }
        foreach (var (revision, keys) in expected)
            Assert.Equal(keys, Restore(chain, revision, KeepHistory).Dump());
        Assert.Equal(machine.View.HashKv(default), Restore(chain, Now, KeepHistory).View.HashKv(default));
    }

    [Theory]
    [MemberData(nameof(DefectNames))]
    public void A_snapshot_with_inconsistent_tenants_is_rejected(string defect)
    {
        var backup = Take();
        Defects[defect](backup);
        Assert.Throws<BackendFormatException>(() => BackendRows.Validate(backup.Read));
        Assert.Throws<BackendFormatException>(() => Restore([backup], Now));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deleted_tenant_returns_as_it_was_at_the_restored_revision(bool isMerged)
    {
        List<Backup> chain = [Take()];
        machine.PutAs("shop", "late");
        var (before, original) = (Now, machine.Tenant("shop"));
        Begin("shop", TenantState.Deleting);
        Purge("shop", 1);
        Purge("shop", 100);
        End("shop");
        var gone = Now;
        machine.PutAs("blog", "key");
        chain.Add(Take(chain[^1]));
        machine.Create("shop", user: "successor");
        machine.PutAs("successor", "key");
        chain.Add(Take(chain[^1]));
        if (isMerged)
            chain = [chain[0], new(Combine(chain[1..], Now).Buckets, Now)];

        var intact = Restore(chain, before);
        Assert.Equal((original.Id, TenantState.Active), (intact.Tenant("shop").Id, intact.Tenant("shop").State));
        Assert.Equal(original.Record.Endpoint, intact.Tenant("shop").Record.Endpoint);
        Assert.Equal((3, 1), (intact.RangeAs("shop").Count, intact.Usage("shop").Leases));
        Assert.Null(intact.View.Auth.TenantOf("successor"));
        intact.Create("new");
        Assert.True(intact.Tenant("new").Id > machine.View.Auth.Tenants.Catalog.LastId);

        Assert.Equal(TenantState.Deleting, Restore(chain, before + 1).Tenant("shop").State);
        Assert.Null(Restore(chain, gone).View.Auth.Tenants.Find(original.Id));
    }

    [Fact]
    public void A_role_tenant_returns_with_the_role_and_user_that_Kamaji_deleted()
    {
        var full = Take();
        machine.PutAs("k", "/k/late");
        var before = Now;
        machine.RunAs("root", new() { RoleDelete = new() { Role = "k" } });
        machine.DeleteAs("root", "/k/", "/k0");
        machine.RunAs("root", new() { UserDelete = new() { Name = "k" } });
        Backup[] chain = [full, Take(full)];

        var restored = Restore(chain, before);

        Assert.Equal(("k", 2), (restored.View.Auth.TenantOf("k")?.Name, restored.Usage("k").Keys));
        Assert.Equal(StoreError.None, restored.PutAs("k", "/k/new"));
        Assert.Null(Restore(chain, Now).View.Auth.Tenants.Find("k"));
    }

    [Fact]
    public void A_tenant_that_is_removed_right_after_a_backup_survives_the_merge()
    {
        List<Backup> chain = [Take()];
        machine.PutAs("k", "/k/late");
        var before = Now;
        machine.DeleteAs("root", "/k/", "/k0");
        chain.Add(Take(chain[^1]));
        machine.RunAs("root", new() { RoleDelete = new() { Role = "k" } });
        machine.PutAs("blog", "key");
        chain.Add(Take(chain[^1]));

        var restored = Restore([chain[0], new(Combine(chain[1..], Now).Buckets, Now)], before);

        Assert.Equal(("k", 2), (restored.View.Auth.TenantOf("k")?.Name, restored.Usage("k").Keys));
    }

    [Fact]
    public void The_password_of_a_reassigned_user_does_not_open_its_former_tenant()
    {
        var full = Take();
        machine.PutAs("k", "/k/late");
        var before = Now;
        machine.RunAs("root", new() { RoleDelete = new() { Role = "k" } });
        machine.RunAs("root", new() { UserDelete = new() { Name = "k" } });
        machine.RunAs(
            "root",
            new()
            {
                UserAdd = new() { Name = "k", Hash = Machine.Text("new password") },
            }
        );
        machine.Create("other", user: "k");
        machine.PutAs("k", "key");

        var auth = Restore([full, Take(full)], before).View.Auth;

        Assert.Equal(("k", true), (auth.TenantOf("k")?.Name, auth.Users["k"].NoPassword));
    }

    [Fact]
    public void A_removed_tenant_is_forgotten_when_its_history_is_trimmed()
    {
        machine.RunAs("root", new() { RoleDelete = new() { Role = "k" } });
        machine.Reopen();
        int Removals() =>
            machine.Engine.Scan(Table.Meta, MetaKeys.RemovedTenants, MetaKeys.EndOf(MetaKeys.RemovedTenants)).Count();
        machine.Run(new() { Trim = new() { Revision = Now } });
        Assert.Equal(1, Removals());
        machine.PutAs("blog", "key");
        machine.CompactAs("root");
        machine.Run(new() { Trim = new() { Revision = Now } });
        Assert.Equal(0, Removals());
    }

    [Fact]
    public void A_deletion_resumes_in_the_restored_cluster()
    {
        Begin("shop", TenantState.Deleting);
        Purge("shop", 1);

        var restored = Restore([Take()], Now);

        Assert.Equal(StoreError.TenantOperationEnded, restored.Manage(new() { Batch = BatchOf(machine, "shop", 100) }));
        Assert.Equal(StoreError.None, restored.Manage(new() { Batch = BatchOf(restored, "shop", 100) }));
        Assert.Equal((TenantState.Deleting, 0), (restored.Tenant("shop").State, restored.Usage("shop").Bytes));
    }

    [Fact]
    public void An_import_that_was_running_at_the_restored_revision_is_rolled_back()
    {
        var (full, keys) = (Take(), machine.Dump());
        for (var import = 0; import < 2; import++)
        {
            Begin("shop", TenantState.Importing);
            Purge("shop", 1);
            Purge("shop", 100);
            End("shop");
            machine.PutAs("shop", "imported");
        }

        var restored = Restore([full, Take(full)], full.To + 1);

        Assert.Equal(keys, restored.Dump());
        Assert.Equal((TenantState.Active, 1), (restored.Tenant("shop").State, restored.Usage("shop").Leases));
        Assert.NotEmpty(restored.Tenant("shop").Record.Operation.Failure);
    }

    [Fact]
    public void A_half_restored_tenant_stays_fenced_if_the_snapshot_lacks_its_history()
    {
        Begin("shop", TenantState.Restoring);
        Purge("shop", 1);
        machine.CompactAs("blog");

        var restored = Restore([Take()], Now);

        Assert.Equal(TenantState.Importing, restored.Tenant("shop").State);
        Assert.NotEmpty(restored.Tenant("shop").Record.Operation.Failure);
        Assert.NotEqual(StoreError.None, restored.PutAs("shop", "key"));
        Assert.Equal(StoreError.None, restored.PutAs("blog", "key"));
    }

    static TenantBatch BatchOf(Machine machine, string name, uint purge) =>
        new()
        {
            Tenant = machine.Tenant(name).Id,
            Operation = machine.Tenant(name).Record.Operation.Id,
            Purge = purge,
        };

    void Begin(string name, TenantState state) =>
        Manage(
            new()
            {
                Begin = new()
                {
                    Name = name,
                    State = state,
                    WithData = true,
                    To = new() { Revision = Now },
                },
            }
        );

    void Purge(string name, uint count) => Manage(new() { Batch = BatchOf(machine, name, count) });

    void End(string name) =>
        Manage(
            new()
            {
                End = new() { Tenant = machine.Tenant(name).Id, Operation = machine.Tenant(name).Record.Operation.Id },
            }
        );

    void Manage(TenantCommand command) => Assert.Equal(StoreError.None, machine.Manage(command));

    Backup Take(Backup? after = null)
    {
        using var view = machine.View.Pin();
        return new(EtcdBackend.Buckets(view, new(after?.To ?? 0)), Now);
    }

    static BackendChain Combine(IReadOnlyList<Backup> chain, long until) =>
        new(
            [
                .. chain
                    .Where((_, i) => i == 0 || chain[i - 1].To < until)
                    .Select(backup => new ChainLink(backup.Read, new(backup.To))),
            ],
            new(until)
        );

    static Machine Restore(IReadOnlyList<Backup> chain, long until, RestoreOptions? options = null)
    {
        var (backend, engine) = (Combine(chain, until), new MemoryEngine());
        StateRestore.Run(
            backend.Read,
            (options ?? RestoreOptions.Default) with
            {
                FormerLeases = backend.FormerLeases,
            },
            engine
        );
        return new(engine: engine);
    }

    sealed class Backup(IEnumerable<BackendBucket> buckets, long to)
    {
        public long To => to;

        public Dictionary<string, List<BackendPair>> Buckets { get; } =
            buckets.ToDictionary(bucket => bucket.Name, bucket => bucket.Pairs.Select(pair => pair.Copy()).ToList());

        public List<BackendPair> Read(string bucket) => Buckets[bucket];

        public void Edit(string tenant, Action<TenantRecord> change)
        {
            var pairs = Buckets[BackendKeys.Tenants];
            var index = pairs.FindIndex(pair =>
                pair.Key.Span.StartsWith("tenant"u8) && TenantRecord.Parser.ParseFrom(pair.Value.Span).Name == tenant
            );
            var record = TenantRecord.Parser.ParseFrom(pairs[index].Value.Span);
            change(record);
            pairs[index] = pairs[index] with { Value = record.ToByteArray() };
        }
    }
}
