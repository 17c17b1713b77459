using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Tenants;
using Store.Protocol.Tenants;

namespace Operator.Tests;

/// <summary>Simulates a cluster with authentication in namespace shop, and StoreTenants in namespace team.</summary>
sealed class TenantWorld : IDisposable
{
    public const string Cluster = Scenario.Cluster,
        Namespace = "team",
        Name = "app",
        StoreName = $"{Namespace}.{Name}";

    public static readonly TenantsSpec Allowing = new() { AllowedNamespaces = new() { Names = [Namespace] } };

    public static readonly StoreTenantSpec Spec = new()
    {
        ClusterRef = new() { Name = Cluster, Namespace = Simulation.Namespace },
        Quota = new("500Mi"),
        Secret = new() { Name = "etcd" },
    };

    public TenantWorld(TenantsSpec? tenants)
    {
        Table.Create("namespaces", new JsonObject { ["metadata"] = new JsonObject { ["name"] = Namespace } });
        Simulation.Secret("root", "first");
        Configure(tenants);
    }

    public Simulation Simulation { get; } = new(tick: TimeSpan.FromSeconds(1));

    public ObjectTable Table => Simulation.Table;

    public SimulatedUsers Users => Simulation.Store.Groups[0].Users;

    public TenantInfo Stored => Users.Tenants.All[StoreName];

    public IReadOnlyList<string> TenantUsers => [.. Users.Tenants.UsersOf(StoreName)];

    public StoreTenant Tenant => Get<StoreTenant>(Name)!;

    public V1Secret? CASecret => Get<V1Secret>($"{Cluster}-tenant-ca.{StoreName}", Simulation.Namespace);

    public static StoreClusterSpec ClusterSpec(TenantsSpec? tenants) =>
        Scenario.WithAuth(Scenario.Spec(1)) with
        {
            Tenants = tenants,
        };

    public void Configure(TenantsSpec? tenants)
    {
        Simulation.Apply(Cluster, ClusterSpec(tenants));
        Simulation.RunUntilSettled(Cluster);
    }

    public void Apply(StoreTenantSpec spec, string name = Name, string @namespace = Namespace)
    {
        if (Table.Get("storetenants", new(@namespace, name)) is null)
            Create(
                new StoreTenant
                {
                    Metadata = new() { Name = name, NamespaceProperty = @namespace },
                    Spec = spec,
                }
            );
        else
            Edit("storetenants", new(@namespace, name), tenant => tenant["spec"] = Json(spec));
    }

    public void Create<T>(T item)
        where T : notnull => Table.Create(ResourceKind.Of<T>().Plural, Json(item));

    public void Edit(string plural, ObjectKey key, Action<JsonObject> change)
    {
        var changed = (JsonObject)Table.Get(plural, key)!.DeepClone();
        change(changed);
        Table.Put(plural, changed);
    }

    public void Delete(string plural, string name) => Simulation.Delete(plural, Namespace, name);

    public T? Get<T>(string name, string @namespace = Namespace)
        where T : class =>
        Table.Get(ResourceKind.Of<T>().Plural, new(@namespace, name)) is { } stored
            ? KubernetesJson.Deserialize<T>(stored.ToJsonString())
            : null;

    public V1Condition? Condition(string type, string name = Name, string @namespace = Namespace) =>
        Get<StoreTenant>(name, @namespace) is { Status: { } status } tenant
        && status.ObservedGeneration == tenant.Generation()
            ? Conditions.Find(status.Conditions, type)
            : null;

    public void RunUntilReady() => RunUntil(TenantReasons.TenantReady);

    /// <summary>Runs until the Ready condition has the reason.</summary>
    public void RunUntil(Reason reason, string name = Name, string @namespace = Namespace) =>
        RunUntil(() => Reasons.FromCondition(Condition(ConditionTypes.Ready, name, @namespace)) == reason);

    public void RunUntil(Func<bool> reached) =>
        Simulation.RunUntil(reached, TimeSpan.FromMinutes(3), () =>
            $"{Table.Get("storetenants", new(Namespace, Name))?["status"]}\n{Simulation.Describe(Cluster)}"
        );

    /// <summary>Returns the operator's writes during <paramref name="action"/>.</summary>
    public IReadOnlyList<string> WritesDuring(Action action)
    {
        var before = Simulation.Writes.Writes.Count;
        action();
        return [.. Simulation.Writes.Writes.Skip(before)];
    }

    /// <summary>Runs for longer than the interval at which idle tenants are reconciled.</summary>
    public void Resync() => Simulation.Run(TimeSpan.FromSeconds(80));

    public void Dispose() => Simulation.Dispose();

    static JsonObject Json(object value) => JsonNode.Parse(KubernetesJson.Serialize(value))!.AsObject();
}
