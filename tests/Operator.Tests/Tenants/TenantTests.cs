using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tenants;
using Store.Protocol.Tenants;
using Xunit;
using static Operator.Tests.TenantWorld;

namespace Operator.Tests;

/// <summary>Tests the life cycle of a StoreTenant with the real controllers in the simulation.</summary>
public sealed class TenantTests
{
    static readonly StoreTenantSpec Deleting = Spec with { DeletionPolicy = StoreTenantSpec.Delete };
    static readonly StoreTenantSpec WithPassword = Spec with
    {
        Secret = new() { Name = "etcd", Format = TenantSecretSpec.Password },
    };

    [Fact]
    [Tier2]
    public void A_tenant_gets_its_endpoint_and_credentials_and_then_causes_no_writes()
    {
        using var world = new TenantWorld(Allowing);
        var writes = world.WritesDuring(() => Provision(world, Spec with { Limits = new() { Watches = 10 } }));

        var status = world.Tenant.Status!;
        Assert.Equal(["https://app-tenant.team.svc:2379"], status.Endpoints);
        Assert.Equal((StoreName, "500Mi"), (status.TenantName, status.Quota));
        Assert.Equal([status.User!], world.TenantUsers);
        Assert.Equal((500L << 20, 10L), (world.Stored.Limits.QuotaBytes, world.Stored.Limits.MaxWatches));
        Assert.Equal(["app-tenant.team.svc", "app-tenant.team.svc.cluster.local"], world.Stored.Endpoint.ServerNames);
        Assert.Equal("orders.shop.svc.cluster.local", world.Get<V1Service>("app-tenant")!.Spec.ExternalName);
        Assert.Empty(world.Tenant.Finalizers() ?? []);
        Assert.Equal(2, writes.Count(write => write.Contains("storetenants", StringComparison.Ordinal)));

        world.Resync();
        world.Simulation.UpgradeOperators(Simulation.Image);
        Assert.DoesNotContain(world.WritesDuring(world.Resync), write => write != "Authenticate");

        world.Apply(Spec with { Quota = null });
        world.RunUntilReady();
        Assert.Equal((0L, 0L), (world.Stored.Limits.QuotaBytes, world.Stored.Limits.MaxWatches));
    }

    [Fact]
    public void A_namespace_that_is_not_allowed_gets_a_condition_and_nothing_else()
    {
        using var world = new TenantWorld(tenants: null);
        world.Apply(Deleting);
        Assert.Equal(["PATCH storetenants/app/status"], world.WritesDuring(world.Resync).Distinct());
        Assert.Equal("NamespaceNotAllowed", world.Condition(ConditionTypes.Stalled)?.Reason);
        Assert.Null(world.Tenant.Status!.Endpoints);

        world.Apply(Spec, @namespace: Simulation.Namespace);
        world.RunUntil(TenantReasons.TenantReady, @namespace: Simulation.Namespace);
        Assert.Equal(["shop.app"], world.Users.Tenants.All.Keys);
    }

    [Fact]
    [Tier2]
    public void A_namespace_loses_and_regains_access_but_keeps_its_data()
    {
        var selector = new NamespaceSelectorSpec
        {
            MatchLabels = new Dictionary<string, string> { ["hosted"] = "yes" },
        };
        using var world = new TenantWorld(new() { AllowedNamespaces = new() { Selector = selector } });
        void Label(string value) =>
            world.Edit("namespaces", new("", Namespace), item =>
                item["metadata"]!["labels"] = new JsonObject { ["hosted"] = value }
            );
        Label("yes");
        Provision(world, Deleting);
        var (id, users, credentials) = (world.Stored.Id, world.TenantUsers, world.Get<V1Secret>("etcd")!.Data);

        world.Table.Failing.Add("GET namespaces");
        world.RunUntil(Reason.ObjectUnreadable);
        Assert.Equal(users, world.TenantUsers);
        world.Table.Failing.Clear();

        Label("no");
        world.RunUntil(TenantReasons.NamespaceNotAllowed);
        Assert.Empty(world.TenantUsers);

        Label("yes");
        world.RunUntilReady();
        Assert.Equal(users, world.TenantUsers);
        Assert.Equal(credentials, world.Get<V1Secret>("etcd")!.Data);

        world.Configure(tenants: null);
        world.Delete("storetenants", Name);
        world.RunUntil(() => world.Get<StoreTenant>(Name) is null && world.TenantUsers is []);
        Assert.Equal(id, world.Stored.Id);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Retained_data_is_found_only_by_the_same_name_and_only_with_new_credentials()
    {
        using var world = new TenantWorld(Allowing);
        Provision(world, Spec);
        var (id, user, ca) = (world.Stored.Id, world.TenantUsers[0], world.Get<V1Secret>("etcd")!.Data["ca.crt"]);
        world.Users.Users["auditor"] = new("secret", Root: false) { Tenant = StoreName };

        world.Table.Failing.Add("GET storetenants");
        world.Delete("storetenants", Name);
        world.Resync();
        Assert.Contains(user, world.TenantUsers);
        world.Table.Failing.Clear();
        world.RunUntil(() => !world.Users.Users.ContainsKey(user));

        world.Apply(Spec, @namespace: Simulation.Namespace);
        world.RunUntil(TenantReasons.TenantReady, @namespace: Simulation.Namespace);
        Assert.Equal(["auditor"], world.TenantUsers);

        Provision(world, WithPassword);
        Assert.Equal(id, world.Stored.Id);
        Assert.Equal(ca, world.Get<V1Secret>("etcd")!.Data["ca.crt"]);
        Assert.Equal(["auditor", world.Tenant.Status!.User!], world.TenantUsers);
        Assert.DoesNotContain(user, world.TenantUsers);
    }

    [Fact]
    [Tier2]
    public void The_Delete_policy_keeps_the_resource_until_the_data_is_gone()
    {
        using var world = new TenantWorld(Allowing);
        Provision(world, Deleting);
        world.Stored.Keys = 5;
        world.Edit("storetenants", new(Namespace, Name), item => item["metadata"]!["finalizers"]!.AsArray().Add("a/b"));
        world.Delete("storetenants", Name);
        world.RunUntil(Reason.Deleting);
        Assert.Equal(TenantState.Deleting, world.Stored.State);
        Assert.Empty(world.TenantUsers);

        world.Users.Tenants.All.Remove(StoreName);
        world.RunUntil(() => world.Tenant.Finalizers() is ["a/b"]);
        Assert.Null(world.CASecret);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Switching_to_Retain_releases_a_resource_whose_cluster_is_down()
    {
        using var world = new TenantWorld(Allowing);
        Provision(world, Deleting);
        world.Simulation.Apply(Cluster, ClusterSpec(Allowing) with { Suspend = true });
        world.RunUntil(TenantReasons.ClusterUnavailable);
        Assert.NotNull(world.Tenant.Status!.Endpoints);
        world.Delete("storetenants", Name);
        world.Resync();
        Assert.NotNull(world.Get<StoreTenant>(Name));

        world.Apply(Spec);
        world.RunUntil(() => world.Get<StoreTenant>(Name) is null);
        world.Configure(Allowing);
        world.RunUntil(() => world.TenantUsers is []);
        Assert.Equal(TenantState.Active, world.Stored.State);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("tenant", "TenantConflict")]
    [InlineData("user", "TenantConflict")]
    [InlineData("Secret", "ResourceConflict")]
    [InlineData("Service", "ResourceConflict")]
    [InlineData("CA", "ResourceConflict")]
    public void What_belongs_to_others_is_never_changed(string existing, string reason)
    {
        using var world = new TenantWorld(Allowing);
        world.Apply(Deleting);
        static V1ObjectMeta Named(string name, string @namespace = Namespace) =>
            new() { Name = name, NamespaceProperty = @namespace };
        if (existing == "tenant")
            world.Users.Tenants.All[StoreName] = new() { Name = StoreName };
        if (existing == "user")
            world.Users.Users[TenantNames.User(world.Tenant)] = new("secret", Root: true);
        if (existing == "Secret")
            world.Create(new V1Secret { Metadata = Named("etcd") });
        if (existing == "Service")
            world.Create(new V1Service { Metadata = Named("app-tenant"), Spec = new() });
        if (existing == "CA")
            world.Create(
                new V1Secret
                {
                    Metadata = Named(TenantNames.CASecret(world.Tenant, Spec.ClusterRef), Simulation.Namespace),
                }
            );

        var writes = world.WritesDuring(() =>
        {
            world.RunUntil(Reason.Named(reason));
            world.Delete("storetenants", Name);
            world.Resync();
        });
        Assert.All(writes, write => Assert.EndsWith("/status", write, StringComparison.Ordinal));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Deleted_objects_are_repaired_and_the_password_follows_the_Secret()
    {
        using var world = new TenantWorld(Allowing);
        Provision(world, WithPassword);
        string? Entry(string key) => OwnedSecret.Text(world.Get<V1Secret>("etcd"), key);
        var (password, ca) = (Entry("password"), Entry("ca.crt"));
        Assert.Equal(password, world.Users.Users[Entry("username")!].Password);
        Assert.Empty(world.Stored.Endpoint.ClientCaPem);
        Assert.DoesNotContain("UserChangePassword", world.WritesDuring(world.Resync));

        world.Delete("secrets", "etcd");
        world.Delete("services", "app-tenant");
        world.Resync();
        Assert.NotNull(world.Get<V1Service>("app-tenant"));
        Assert.NotEqual(password, Entry("password"));
        Assert.Equal(Entry("password"), world.Users.Users[Entry("username")!].Password);
        Assert.Equal(ca, Entry("ca.crt"));
    }

    [Fact]
    public void A_quota_above_the_maximum_changes_nothing_but_does_not_stop_repairs()
    {
        using var world = new TenantWorld(Allowing with { MaxQuota = new("1Gi") });
        var excessive = Spec with { Quota = new("2Gi") };
        world.Apply(excessive);
        world.RunUntil(TenantReasons.LimitNotAllowed);
        Assert.Empty(world.Users.Tenants.All);

        Provision(world, Spec);
        world.Delete("secrets", "etcd");
        world.Apply(excessive);
        world.RunUntil(TenantReasons.LimitNotAllowed);
        Assert.Equal(500L << 20, world.Stored.Limits.QuotaBytes);
        Assert.NotNull(world.Get<V1Secret>("etcd"));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Changing_usage_causes_few_writes_and_a_nearly_full_tenant_is_degraded()
    {
        using var world = new TenantWorld(Allowing);
        Provision(world, Spec);
        world.Stored.UsedBytes = 100 << 20;
        world.Resync();
        Assert.Equal("100Mi", world.Tenant.Status!.Usage!.Size);
        var writes = world.WritesDuring(() =>
        {
            for (var second = 0; second < 700; second++)
            {
                (world.Stored.UsedBytes, world.Stored.Keys) = (world.Stored.UsedBytes + 1000, second);
                world.Simulation.Run(TimeSpan.FromSeconds(1));
            }
        });
        Assert.Equal(["PATCH storetenants/app/status"], writes);

        world.Stored.UsedBytes = 460 << 20;
        world.Resync();
        Assert.Equal("QuotaAlmostFull", world.Condition(ConditionTypes.Degraded)?.Reason);
        Assert.Equal("True", world.Condition(ConditionTypes.Ready)?.Status);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_tenant_that_the_cluster_has_lost_is_not_recreated_until_its_StoreTenant_is()
    {
        using var world = new TenantWorld(Allowing);
        Provision(world, Deleting);

        world.Users.Tenants.Remove(StoreName);
        world.RunUntil(TenantReasons.TenantDataMissing);
        world.Configure(tenants: null);
        world.RunUntil(TenantReasons.NamespaceNotAllowed);
        world.Configure(Allowing);
        world.RunUntil(() => world.Condition(ConditionTypes.Stalled)?.Reason == "TenantDataMissing");
        Assert.Empty(world.Users.Tenants.All);

        world.Delete("storetenants", Name);
        world.RunUntil(() => world.Get<StoreTenant>(Name) is null);
        Provision(world, Spec);
    }

    [Fact]
    public void A_lost_tenant_is_ready_again_when_the_cluster_has_recovered_it()
    {
        using var world = new TenantWorld(Allowing);
        Provision(world, Spec);
        var backup = world.Stored;
        world.Users.Tenants.Remove(StoreName);
        world.RunUntil(TenantReasons.TenantDataMissing);

        world.Users.Tenants.All[StoreName] = backup;

        world.RunUntilReady();
        Assert.Equal([world.Tenant.Status!.User!], world.TenantUsers);
    }

    [Fact]
    public void A_missing_or_unsuitable_cluster_is_reported()
    {
        using var world = new TenantWorld(Allowing);
        var spec = Spec with { ClusterRef = Spec.ClusterRef with { Name = "open" } };
        world.Apply(spec);
        world.RunUntil(TenantReasons.ClusterNotFound);
        world.Simulation.Apply("open", Scenario.Spec(1) with { Tenants = Allowing });
        world.RunUntil(TenantReasons.AuthRequired);
        Assert.Equal("AuthRequired", world.Simulation.Cluster("open").Status!.Tenants!.Reason);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(true)]
    [InlineData(false)]
    public void Setup_completes_after_a_crash_at_any_write(bool before)
    {
        using var world = new TenantWorld(Allowing with { MaxPerNamespace = 12 });
        for (var write = 0; write < 12; write++)
        {
            var name = $"app{write}";
            world.Simulation.Writes.CrashAt = (world.Simulation.Writes.Writes.Count + write, before);
            world.Apply(WithPassword with { Secret = WithPassword.Secret with { Name = name } }, name);
            world.RunUntil(TenantReasons.TenantReady, name);
            var user = Assert.Single(world.Users.Tenants.UsersOf($"{Namespace}.{name}"));
            Assert.Equal(OwnedSecret.Text(world.Get<V1Secret>(name), "password"), world.Users.Users[user].Password);
        }

        Assert.InRange(world.Simulation.Crashes, 11, 12);
    }

    static void Provision(TenantWorld world, StoreTenantSpec spec)
    {
        world.Apply(spec);
        world.RunUntilReady();
    }
}
