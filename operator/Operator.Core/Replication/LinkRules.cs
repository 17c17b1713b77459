using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>Applies the parts of spec.replication that are not flags of the members.</summary>
static class LinkRules
{
    /// <summary>
    /// Detaches a primary when its first member has restarted without sites, which waits for this step. If the sites
    /// return to the spec, that member restarts again and recreates the link.
    /// </summary>
    public static Decision? Sites(Diagnosis diagnosis) =>
        diagnosis.View
            is {
                Spec.Replication: null or { Sites: null },
                Replication:
                { Link.Problem.IsIsolated: true, Role: StoreRole.Primary or StoreRole.Waiting, Obstacle: null }
            } view
        && !view.Pods.All(pod => ReplicationFeature.HasSites(pod.Spec))
            ? new RemoveLink()
            : CheckStartable(diagnosis.View);

    /// <summary>
    /// Declines a restart after which the members would not start, or would lose contact with a running site.
    /// </summary>
    public static Decision.Decline? CheckStartable(ClusterView view) =>
        view switch
        {
            { Spec.Replication.Sites: not null } => view.Observed<ReplicationObservation>()?.SecretError,
            { IsPrimary: false } or { Replication.Link: { Problem: not { IsIsolated: true } } } => new(
                ReplicationReasons.SitesRequired,
                SitesRequiredMessage(view.IsPrimary)
            ),
            _ => null,
        };

    /// <summary>Returns whether the sites can be removed, or <c>null</c> if the spec in effect has none.</summary>
    public static bool? IsDetachable(ClusterView view) =>
        view.Spec.Replication?.Sites is null
            ? null
            : view.Replication is { Role: StoreRole.Primary, Link.Problem.IsIsolated: true };

    public static string SitesRequiredMessage(bool isPrimary) =>
        isPrimary
            ? "another site may still be running; delete it, or restore spec.replication.sites"
            : "the cluster is not the primary; restore spec.replication.sites, and promote it before you remove them";

    /// <summary>
    /// Replaces the data of a cluster that cannot follow the primary. A request that is left in the spec cannot apply
    /// again, because the cluster then has the revisions of the primary.
    /// </summary>
    public static Decision? Rejoin(Diagnosis diagnosis) =>
        diagnosis.View is { Spec.Replication.Rejoin: { } rejoin, Replication: { Link: { } link } state }
        && (state.HasDiverged || link.Problem?.Kind == LinkProblemKind.InsufficientDisk)
        && state.Revision == rejoin.Revision
        && link.RejoinsInPlace != rejoin.InPlace
            ? new RejoinSource(rejoin)
            : null;
}
