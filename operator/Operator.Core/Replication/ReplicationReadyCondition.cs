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
        if (view.Replication is not { } state)
            return ConditionValue.Unknown(Reason.NotObserved, "cannot read the replication status from the members");
        if (state is { Shadow: not null, Link: { } shadow })
            return ShadowCondition.Problem(state) ?? OutOfSync(state, shadow) ?? ShadowCondition.InSync(view.Spec);
        if (state.HasDiverged)
            return ConditionValue.False(ReplicationReasons.Diverged, DescribeDivergence(state));
        if (state.Role == StoreRole.Fenced)
            return ConditionValue.False(ReplicationReasons.Fenced, DescribeFence(state));
        // A primary that can reach its sites also waits briefly, but has no problem.
        if (state is { WaitId: { } wait, Link.Problem: not null })
            return ConditionValue.False(
                ReplicationReasons.ResumeRequired,
                $"the primary has restarted, and serves nothing until it has contact with every site"
                    + $"{ProblemSuffix(state)}. If none of them was promoted, set spec.replication.resume to {wait}"
            );
        if (state.Role == StoreRole.Waiting)
            return ConditionValue.False(
                ReplicationReasons.WaitingForSites,
                $"the cluster is waiting for the other sites{ProblemSuffix(state)}"
            );
        if (state.Link?.Problem is { } problem)
            return ConditionValue.False(ReasonOf(problem), problem.Message);
        return state is { Role: StoreRole.Standby, Link: { } link }
            ? OutOfSync(state, link) ?? InSync(state)
            : ConditionValue.True(ReplicationReasons.Primary, $"the cluster is the primary in epoch {state.Epoch}");
    }

    /// <summary>
    /// Returns the condition if it keeps the cluster from being ready. A primary stays ready while the other site is
    /// down.
    /// </summary>
    public static ConditionValue? Missing(ClusterView view) =>
        !view.IsPrimary && Evaluate(view) is { Status: not "True" } value ? value with { Status = "False" } : null;

    /// <summary>Returns the Available condition of a cluster that has a quorum, or <c>null</c> for a primary.</summary>
    public static ConditionValue? Availability(ClusterView view)
    {
        if (view.IsPrimary)
            return null;
        return view.Replication switch
        {
            null or { Role: StoreRole.Waiting } => Evaluate(view),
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
            LinkProblemKind.CopyPending => ReplicationReasons.Copying,
            LinkProblemKind.Diverged => ReplicationReasons.Diverged,
            LinkProblemKind.AccessDenied or LinkProblemKind.OtherIdentity => ReplicationReasons.SourceRejected,
            _ => ReplicationReasons.ReplicationBlocked,
        };

    static ConditionValue? OutOfSync(ReplicationState state, LinkState link) =>
        link switch
        {
            { Phase: LinkPhase.Copying } => ConditionValue.False(ReplicationReasons.Copying, "copying the source"),
            { Goal: not LinkGoal.Follow } => ConditionValue.False(Reason.SwitchingOver, "a switchover is in progress"),
            _ when state.Obstacle is { } obstacle => ConditionValue.False(
                ReplicationReasons.NotPromotable,
                obstacle.Message
            ),
            { Lag.TotalSeconds: > MaxLagSeconds } => ConditionValue.False(
                ReplicationReasons.ReplicationLagging,
                $"the standby is more than {MaxLagSeconds} seconds behind its source"
            ),
            _ => null,
        };

    static ConditionValue InSync(ReplicationState state) =>
        ConditionValue.True(
            ReplicationReasons.Following,
            $"the standby is in sync; to promote it, set spec.replication.promotion.epoch to {state.Epoch + 1}"
        );

    static string DescribeDivergence(ReplicationState state) =>
        state.Link?.RejoinsInPlace is not null
            ? $"copying the primary to replace the diverged data{ProblemSuffix(state)}"
            : $"{state.Link?.Problem?.Message} (see {Guide}). To replace this cluster's data with a copy of the"
                + $" primary, set spec.replication.rejoin.revision to {state.Revision}";

    static string DescribeFence(ReplicationState state) =>
        $"another site is taking over, and this cluster does not follow it yet{ProblemSuffix(state)}. If that site is"
        + $" lost, set spec.replication.promotion to epoch {state.Epoch + 1} with mode Failover";

    static string ProblemSuffix(ReplicationState state) =>
        state.Link?.Problem is { } problem ? $" ({problem.Message})" : "";
}
