using System.Text.Json;
using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>Earlier specs that the operator may have to return to, stored as ControllerRevisions and named by their
/// hash. Status names at most two: the last valid spec (<c>AcceptedSpec</c>) and the last one with which all
/// members were ready (<c>Rollback</c>). At rest both are the current spec.</summary>
public static class SpecRevisions
{
    /// <summary>Distinguishes them from the StatefulSets' revisions, which inherit the pods' labels.</summary>
    public const string Label = "storecluster.io/spec-revision";

    public static string NameOf(StoreCluster cluster) => $"{cluster.Metadata.Name}-spec-{Fingerprint.Of(cluster.Spec)}";

    /// <summary>Null when the revision is missing or unreadable; the operator then works without that spec.</summary>
    internal static StoreClusterSpec? Read(ClusterView view, string? name)
    {
        if (Find(view, name)?.Data is not JsonElement data)
            return null;
        try
        {
            return data.Deserialize<StoreClusterSpec>(GuardedJson.Options);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Converters throw more than JsonException.
            return null;
        }
    }

    /// <summary>What to apply before this status is written: the current spec's revision if it is missing, and named
    /// revisions that have lost their owner, as after a Velero restore.</summary>
    public static IEnumerable<V1ControllerRevision> Wanted(ClusterView view, StoreClusterStatus status)
    {
        foreach (var name in IsFrozen(view) ? [] : Named(status))
        {
            if (Find(view, name) is { } found)
            {
                if (!view.Owns(found) && !view.IsOthers(found))
                    yield return Build(view.Cluster, name, found.Data);
            }
            else if (name == NameOf(view.Cluster))
            {
                yield return Build(view.Cluster);
            }
        }
    }

    /// <summary>What to delete after this status has been written.</summary>
    public static IEnumerable<V1ControllerRevision> Obsolete(ClusterView view, StoreClusterStatus status) =>
        view.Revisions.Where(revision =>
            !IsFrozen(view)
            && revision.Metadata.DeletionTimestamp is null
            && !view.IsOthers(revision)
            && !Named(status).Contains(revision.Metadata.Name)
        );

    /// <summary>Whether the operator may not change any objects now, so that status must not name a new one.</summary>
    internal static bool IsFrozen(ClusterView view) =>
        view.Spec.Paused || view.Cluster.Metadata.DeletionTimestamp is not null;

    internal static V1ControllerRevision Build(StoreCluster cluster) =>
        Build(cluster, NameOf(cluster), JsonElement.Parse(KubernetesJson.Serialize(cluster.Spec)));

    static V1ControllerRevision Build(StoreCluster cluster, string name, object data)
    {
        var metadata = new V1ObjectMeta
        {
            Name = name,
            NamespaceProperty = cluster.Metadata.NamespaceProperty,
            Labels = new Dictionary<string, string>(Labels.OfCluster(cluster.Metadata.Name)) { [Label] = "true" },
            OwnerReferences = [Labels.Owner(cluster)],
        };
        InheritedMetadata.Give(cluster.Spec, metadata);
        return new V1ControllerRevision
        {
            ApiVersion = "apps/v1",
            Kind = "ControllerRevision",
            Metadata = metadata,
            Revision = cluster.Metadata.Generation ?? 0,
            Data = data,
        };
    }

    /// <summary>Also one of an earlier StoreCluster with this name: the hash guarantees the content.</summary>
    static V1ControllerRevision? Find(ClusterView view, string? name) =>
        view.Revisions.FirstOrDefault(revision => revision.Metadata.Name == name);

    static IEnumerable<string> Named(StoreClusterStatus status) =>
        new[] { status.AcceptedRevision, status.Update?.StableRevision }.OfType<string>().Distinct();
}
