using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>
/// Evaluates replication for the Ready and Available conditions. The value is True on a standby that is in sync, and on
/// a primary that can reach its source or has none.
/// </summary>
static class ReplicationReadyCondition
{
    const string Guide = "operator/docs/standby.md#fail-back";

    /// <summary>The maximum lag at which a standby still counts as in sync.</summary>
    const int MaxLagSeconds = 30;

    public static ConditionValue? Evaluate(ClusterView view)
    {
        if (StandbyReport.Build(view) is null)
            return null;
        if (view.AwaitsLink)
            return Failure(view) ?? ConditionValue.False(ReplicationReasons.LinkPending, "connecting to the source");
        if (view.Replication is not { } state)
            return ConditionValue.Unknown(Reason.NotObserved, "cannot read the replication status from the members");
        if (state.HasDiverged)
            return ConditionValue.False(ReplicationReasons.Diverged, DescribeDivergence(view, state));
        if (state.Role == StoreRole.Fenced)
            return ConditionValue.False(ReplicationReasons.Fenced, DescribeFence(state) + LinkErrorSuffix(view, state));
        if (state.Link?.Problem is { } problem)
            return ConditionValue.False(ReasonOf(problem), problem.Message);
        if (Failure(view) is { } failure)
            return failure;
        return state is { Role: StoreRole.Standby, Link: { } link }
            ? Standby(view, link, state.Epoch)
            : ConditionValue.True(ReplicationReasons.Primary, $"the cluster is the primary in epoch {state.Epoch}");
    }

    /// <summary>
    /// Returns the condition if it keeps the cluster from being ready. A primary stays ready while the other site is
    /// down.
    /// </summary>
    public static ConditionValue? Missing(ClusterView view) =>
        (!view.IsPrimary || view.Replication?.HasDiverged == true) && Evaluate(view) is { Status: not "True" } value
            ? value with
            {
                Status = "False",
            }
            : null;

    /// <summary>Returns the Available condition of a cluster that has a quorum, or <c>null</c> for a primary.</summary>
    public static ConditionValue? Availability(ClusterView view)
    {
        if (view.IsPrimary)
            return null;
        return view.Replication switch
        {
            null => Evaluate(view),
            { Role: StoreRole.Standby, Link.Phase: LinkPhase.Following } => ConditionValue.True(
                ReplicationReasons.Standby,
                "the standby serves only serializable reads and watches"
            ),
            { Role: StoreRole.Fenced } => ConditionValue.False(
                ReplicationReasons.Fenced,
                "the cluster is fenced and serves no keys"
            ),
            _ => ConditionValue.False(
                ReplicationReasons.Copying,
                "the standby does not have a complete copy of its source"
            ),
        };
    }

    public static Reason ReasonOf(LinkProblem problem) =>
        problem.Kind switch
        {
            LinkProblemKind.SourceUnreachable => ReplicationReasons.SourceUnreachable,
            LinkProblemKind.Diverged => ReplicationReasons.Diverged,
            LinkProblemKind.AccessDenied or LinkProblemKind.OtherIdentity => ReplicationReasons.SourceRejected,
            _ => ReplicationReasons.ReplicationBlocked,
        };

    static ConditionValue? Failure(ClusterView view) =>
        LinkRules.Failure(view) is { } failure ? ConditionValue.False(failure.Reason, failure.Message) : null;

    static ConditionValue Standby(ClusterView view, LinkState link, long epoch) =>
        link switch
        {
            { Phase: LinkPhase.Copying } => ConditionValue.False(ReplicationReasons.Copying, "copying the source"),
            { Goal: not LinkGoal.Follow } => ConditionValue.False(Reason.SwitchingOver, "a switchover is in progress"),
            // The lag is ignored if the source is a backup location, because it then also grows while the primary is
            // idle.
            { Lag.TotalSeconds: > MaxLagSeconds } when view.Spec.Replication?.Source?.Backup is null =>
                ConditionValue.False(
                    ReplicationReasons.ReplicationLagging,
                    $"the standby is more than {MaxLagSeconds} seconds behind its source"
                ),
            _ => ConditionValue.True(
                ReplicationReasons.Following,
                $"the standby is in sync; to promote it, set spec.replication.promotion.epoch to {epoch + 1}"
            ),
        };

    static string DescribeDivergence(ClusterView view, ReplicationState state)
    {
        var writes = state.DivergedAfter is { } common ? $"writes after revision {common}" : "latest writes";
        var source = state.Link is null ? "set spec.replication.source to the new primary, and " : "";
        // The revision of a cluster that still accepts writes would change the message in every reconcile.
        var revision = state.Role == StoreRole.Primary ? "status.replication.revision" : $"{state.Revision}";
        return $"the source lacks this cluster's {writes}; list them with 'store standby lost-writes' (see {Guide})."
            + $" To discard this cluster's data and copy the source, {source}set spec.replication.rejoin.revision to"
            + $" {revision}{LinkErrorSuffix(view, state)}";
    }

    static string DescribeFence(ReplicationState state) =>
        state switch
        {
            { IsSuperseded: false } => "another cluster has fenced this one for a switchover. If that cluster is lost,"
                + $" set spec.replication.promotion to epoch {state.Epoch + 1} with mode Failover",
            { Link: null } =>
                "another cluster has been promoted; set spec.replication.source to it, to become its standby",
            _ => "another cluster has been promoted, and this cluster does not follow it yet",
        };

    /// <summary>
    /// Returns a message suffix with the reason why a former primary cannot reach the new one, or an empty string.
    /// </summary>
    static string LinkErrorSuffix(ClusterView view, ReplicationState state)
    {
        if (LinkRules.Failure(view) is { } failure)
            return $" ({failure.Message})";
        return state.Link?.Problem is { Kind: not LinkProblemKind.Diverged } problem ? $" ({problem.Message})" : "";
    }
}
