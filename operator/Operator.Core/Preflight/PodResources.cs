using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Preflight;

/// <summary>A request and a limit of one resource. A value is <c>null</c> if it is not set.</summary>
readonly record struct Amounts(decimal? Request, decimal? Limit);

/// <summary>Computes the resources of a pod's containers after a namespace has applied its defaults.</summary>
static class PodResources
{
    public static IEnumerable<V1Container> Containers(V1PodSpec pod) =>
        [.. pod.Containers ?? [], .. pod.InitContainers ?? []];

    /// <summary>The API server first copies a container's own limit to a missing request.</summary>
    public static Amounts Of(V1Container container, string resource, IEnumerable<V1LimitRange> ranges)
    {
        var defaults = ranges.SelectMany(range => range.Spec.Limits ?? []).Where(item => item.Type == "Container");
        var limit = Quantity.Amount(container.Resources?.Limits, resource);
        return new(
            Quantity.Amount(container.Resources?.Requests, resource)
                ?? limit
                ?? defaults.Max(item => Quantity.Amount(item.DefaultRequest, resource)),
            limit ?? defaults.Max(item => Quantity.Amount(item.DefaultProperty, resource))
        );
    }

    /// <summary>Returns the field of the StoreCluster that sets a container's resources.</summary>
    public static string FieldOf(V1Container container) =>
        container.Name switch
        {
            ContainerNames.Store or ContainerNames.Restore => "spec.resources",
            ContainerNames.Agent => "spec.backup.resources",
            _ => "its resources in spec.podTemplate",
        };
}
