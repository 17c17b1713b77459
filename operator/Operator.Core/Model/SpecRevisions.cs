using System.Text.Json;
using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// Stores earlier specs as ControllerRevisions, so that the operator can fall back to them. Each revision is named
/// after the hash of its spec. The status references at most two revisions: the last valid spec (<c>AcceptedSpec</c>)
/// and the last spec with which all members were ready (<c>Rollback</c>). In the steady state, both refer to the
/// current spec.
/// </summary>
public static class SpecRevisions
{
    /// <summary>
    /// The label that distinguishes spec revisions from StatefulSet revisions, which inherit the pods' labels.
    /// </summary>
    public const string Label = "storecluster.io/spec-revision";

    public static string NameOf(StoreCluster cluster) => $"{cluster.Metadata.Name}-spec-{Fingerprint.Of(cluster.Spec)}";

    /// <summary>
    /// Returns the spec stored in a revision, or <c>null</c> if the revision is missing or unreadable. The operator
    /// then continues without that spec.
    /// </summary>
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
            // JSON converters can throw exceptions other than JsonException.
            return null;
        }
    }

    /// <summary>
    /// Returns the revisions to apply before the status is written. The current spec's revision is included if it does
    /// not exist yet. Referenced revisions are included if they have lost their owner reference, for example after a
    /// Velero restore.
    /// </summary>
    public static IEnumerable<V1ControllerRevision> Required(ClusterView view, StoreClusterStatus status)
    {
        foreach (var name in IsFrozen(view) ? [] : Named(status))
        {
            if (Find(view, name) is { } found)
            {
                if (!view.Owns(found) && !view.HasOtherOwner(found))
                    yield return Build(view.Cluster, name, found.Data);
            }
            else if (name == NameOf(view.Cluster))
            {
                yield return Build(view.Cluster);
            }
        }
    }

    /// <summary>Returns the revisions to delete after the status has been written.</summary>
    public static IEnumerable<V1ControllerRevision> Obsolete(ClusterView view, StoreClusterStatus status) =>
        view.Revisions.Where(revision =>
            !IsFrozen(view)
            && revision.Metadata.DeletionTimestamp is null
            && !view.HasOtherOwner(revision)
            && !Named(status).Contains(revision.Metadata.Name)
        );

    /// <summary>
    /// Returns whether the operator is prevented from changing any objects. In that case, the status must not reference
    /// a new revision.
    /// </summary>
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
            Labels = new Dictionary<string, string>(Labels.ForCluster(cluster.Metadata.Name)) { [Label] = "true" },
            OwnerReferences = [Labels.Owner(cluster)],
        };
        InheritedMetadata.Apply(cluster.Spec, metadata);
        return new V1ControllerRevision
        {
            ApiVersion = "apps/v1",
            Kind = "ControllerRevision",
            Metadata = metadata,
            Revision = cluster.Metadata.Generation ?? 0,
            Data = data,
        };
    }

    /// <summary>
    /// Finds a revision by name. The revision may belong to a previous StoreCluster with the same name. Using it is
    /// safe, because the revision's name contains a hash of its content.
    /// </summary>
    static V1ControllerRevision? Find(ClusterView view, string? name) =>
        view.Revisions.FirstOrDefault(revision => revision.Metadata.Name == name);

    static IEnumerable<string> Named(StoreClusterStatus status) =>
        new[] { status.AcceptedRevision, status.Update?.StableRevision }.OfType<string>().Distinct();
}
