using k8s.Models;
using Operator.Api;

namespace Operator.Controller.KubernetesApi;

/// <summary>Identifies an object by namespace and name. The key does not include the object's kind.</summary>
readonly record struct ObjectKey(string Namespace, string Name)
{
    public static ObjectKey Of(IMetadata<V1ObjectMeta> item) => new(item.Namespace() ?? "", item.Name());

    public static ObjectKey Of(TenantClusterReference cluster) => new(cluster.Namespace!, cluster.Name);

    /// <summary>Returns whether this cluster serves the tenant or takes part in its move.</summary>
    public bool IsClusterOf(StoreTenant tenant) =>
        this == Of(tenant.HostCluster) || (tenant.OtherCluster is { } other && this == Of(other));

    public override string ToString() => $"{Namespace}/{Name}";
}
