using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>Applies the parts of spec.replication and spec.shadow that are not flags of the members.</summary>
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
            { Spec.Replication.Sites: not null } => view.ReplicationSecretError,
            { Spec.Shadow: not null } => null,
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
            : "the cluster is not serving as the primary; restore spec.replication.sites, and promote or resume it"
                + " before you remove them";

    /// <summary>Replaces the data of a cluster that cannot follow its source.</summary>
    public static Decision? Rejoin(Diagnosis diagnosis) =>
        diagnosis.View.Replication is { Link: { } link } state
        && ApplicableRejoin(diagnosis.View.Spec, state, link.Problem?.Kind) is { } rejoin
        && state.Revision == rejoin.Revision
        && link.RejoinsInPlace != rejoin.InPlace
            ? new RejoinSource(rejoin)
            : null;

    /// <summary>
    /// A request that is left in the spec cannot apply again, because a standby then has the revisions of the primary,
    /// and a shadow has another timeline.
    /// </summary>
    static RejoinSpec? ApplicableRejoin(StoreClusterSpec spec, ReplicationState state, LinkProblemKind? problem)
    {
        if (state.Shadow is not { } shadow)
            return state.HasDiverged || problem == LinkProblemKind.InsufficientDisk ? spec.Replication?.Rejoin : null;
        return
            problem is LinkProblemKind.Diverged or LinkProblemKind.HashMismatch
            && spec.Shadow?.Rejoin is { } rejoin
            && rejoin.Timeline == shadow.Timeline
            ? new RejoinSpec { Revision = rejoin.Revision }
            : null;
    }
}
