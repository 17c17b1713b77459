using k8s.Models;

namespace Operator.Controller.KubernetesApi;

/// <summary>The namespace and name of an object whose kind follows from the context.</summary>
readonly record struct ObjectKey(string Namespace, string Name)
{
    public static ObjectKey Of(IMetadata<V1ObjectMeta> item) => new(item.Namespace() ?? "", item.Name());

    public override string ToString() => $"{Namespace}/{Name}";
}
