using k8s.Models;
using Operator.Api;

namespace Operator.Controller.KubernetesApi;

/// <summary>Identifies an object by namespace and name. The key does not include the object's kind.</summary>
readonly record struct ObjectKey(string Namespace, string Name)
{
    public static ObjectKey Of(IMetadata<V1ObjectMeta> item) => new(item.Namespace() ?? "", item.Name());

    public static ObjectKey ClusterOf(StoreTenant tenant) => new(tenant.ClusterNamespace, tenant.Spec.ClusterRef.Name);

    public override string ToString() => $"{Namespace}/{Name}";
}
