using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tenants;
using Xunit;
using static Operator.Tests.TenantWorld;

namespace Operator.Tests;

/// <summary>Tests that the author of a StoreTenant can neither evade the cluster's rules nor harm others.</summary>
public sealed class TenantAbuseTests
{
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Retained_tenants_count_toward_the_maximum_of_a_namespace()
    {
        using var world = new TenantWorld(Allowing with { MaxPerNamespace = 2 });
        world.Users.Tenants.All["team2.a"] = new() { Name = "team2.a" };
        foreach (var name in "abc")
        {
            world.Apply(WithSecret($"{name}"), $"{name}");
            world.Apply(WithSecret($"{name}"), $"{name}", Simulation.Namespace);
        }

        world.RunUntil(TenantReasons.TenantReady, "b");
        world.RunUntil(TenantReasons.TenantReady, "c", Simulation.Namespace);
        world.Delete("storetenants", "a");
        world.Resync();
        world.RunUntil(TenantReasons.TooManyTenants, "c");
        Assert.Equal(["shop.a", "shop.b", "shop.c", "team.a", "team.b", "team2.a"], world.Users.Tenants.All.Keys);
        Assert.Null(world.Get<V1Secret>($"{Cluster}-tenant-ca.team.c", Simulation.Namespace));

        world.Apply(WithSecret("a") with { DeletionPolicy = StoreTenantSpec.Delete }, "a");
        world.RunUntil(TenantReasons.TenantReady, "a");
        world.Delete("storetenants", "a");
        world.RunUntil(TenantReasons.TenantReady, "c");
    }

    [Fact]
    public void A_finalizer_does_not_keep_the_credentials_valid()
    {
        using var world = Provisioned(Spec);
        world.Edit("storetenants", new(Namespace, Name), item =>
            item["metadata"]!["finalizers"] = new JsonArray("a/b")
        );
        world.Delete("storetenants", Name);
        world.RunUntil(() => world.TenantUsers is []);
        Assert.NotNull(world.Get<StoreTenant>(Name));
    }

    [Fact]
    public void A_successor_that_cannot_be_set_up_does_not_keep_the_old_credentials_valid()
    {
        using var world = Provisioned(Spec);
        world.Create(
            new V1Secret
            {
                Metadata = new() { Name = "taken", NamespaceProperty = Namespace },
            }
        );
        world.Delete("storetenants", Name);
        world.Apply(WithSecret("taken"));
        world.RunUntil(Reason.ResourceConflict);
        world.RunUntil(() => world.TenantUsers is []);
    }

    [Fact]
    public void Unreadable_StoreTenants_neither_delay_nor_evade_revocation()
    {
        using var world = Provisioned(Spec);
        var hidden = Enumerable.Range(0, 25).Select(number => $"a{number}").ToList();
        foreach (var name in hidden)
        {
            world.Apply(WithSecret(name), name);
            world.Edit("storetenants", new(Namespace, name), item => item["spec"]!["quota"] = "invalid");
            var stored = $"{Namespace}.{name}";
            world.Users.Tenants.All[stored] = new() { Name = stored, Owner = StoreTenant.StoreOwner };
            world.Users.Users[$"tenant.{stored}.{new string('0', 24)}"] = new("", Root: false) { Tenant = stored };
        }

        int CountUsers() => hidden.Sum(name => world.Users.Tenants.UsersOf($"{Namespace}.{name}").Count());
        world.Delete("storetenants", Name);
        world.RunUntil(() => world.TenantUsers is []);
        Assert.Equal(hidden.Count, CountUsers());

        world.Configure(tenants: null);
        world.RunUntil(() => CountUsers() == 0);
    }

    [Fact]
    public void Constant_revocations_do_not_starve_the_other_rules()
    {
        using var world = new TenantWorld(Allowing);
        world.Users.Tenants.All[StoreName] = new() { Name = StoreName, Owner = StoreTenant.StoreOwner };
        world.Simulation.Apply(Cluster, ClusterSpec(Allowing with { RoleTenants = true }));
        var next = 0;
        world.RunUntil(() =>
        {
            while (world.TenantUsers.Count < 50)
                world.Users.Users[$"tenant.{StoreName}.{next++:x24}"] = new("", Root: false) { Tenant = StoreName };
            return world.Users.Tenants.Settings.RoleTenants;
        });
    }

    [Fact]
    public void A_long_list_of_tenants_does_not_stop_the_reconciles()
    {
        using var world = new TenantWorld(Allowing);
        foreach (var name in Enumerable.Range(0, 4200).Select(number => $"manual{number}"))
            world.Users.Tenants.All[name] = new() { Name = name, Owner = new('x', 1024) };
        world.RunUntil(() => world.Simulation.Cluster(Cluster).Status!.Tenants!.Count == 4200);
    }

    [Fact]
    public void Deletion_reads_nothing_in_the_namespace_of_the_StoreTenant()
    {
        using var world = Provisioned(Spec with { DeletionPolicy = StoreTenantSpec.Delete });
        world.Table.Failing.Add("GET services");
        world.Delete("services", "app-tenant");
        world.Delete("storetenants", Name);
        world.RunUntil(() => world.Get<StoreTenant>(Name) is null);
        Assert.Empty(world.Users.Tenants.All);
        Assert.Null(world.CASecret);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_password_tenant_recovers_after_its_Secret_is_no_longer_reverted()
    {
        using var world = new TenantWorld(Allowing);
        world.Apply(
            Spec with
            {
                Secret = new() { Name = "etcd", Format = TenantSecretSpec.Password },
            }
        );
        world.RunUntil(() =>
        {
            if (world.Get<V1Secret>("etcd") is not null)
                world.Delete("secrets", "etcd");
            return world.Condition(ConditionTypes.Ready)?.Reason == "ChangeReverted";
        });
        world.RunUntilReady();
    }

    static StoreTenantSpec WithSecret(string name) => Spec with { Secret = new() { Name = name } };

    static TenantWorld Provisioned(StoreTenantSpec spec)
    {
        var world = new TenantWorld(Allowing);
        world.Apply(spec);
        world.RunUntilReady();
        return world;
    }
}
