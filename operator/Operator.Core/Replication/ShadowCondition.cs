using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>
/// Describes the states in which a shadow needs other advice than a standby. It cannot fail over, and after a restore
/// of etcd, it may have the only copy of its data.
/// </summary>
static class ShadowCondition
{
    const string Guide = "operator/docs/shadow.md#outages-and-restores";

    /// <summary>Returns why the shadow does not follow etcd, or <c>null</c> if it does.</summary>
    public static ConditionValue? Problem(ReplicationState state) =>
        state.Link switch
        {
            { Problem: null } and ({ RejoinsInPlace: not null } or { TotalBytes: > 0 }) => ConditionValue.False(
                ReplicationReasons.Copying,
                "copying etcd"
            ),
            { Problem.Kind: LinkProblemKind.Diverged } => ConditionValue.False(
                ReplicationReasons.Diverged,
                $"etcd was restored or replaced, and no backup has revision {state.Revision}, so this shadow may have"
                    + $" the only copy. It follows etcd again once its backups work. Otherwise, {RejoinAdvice(state)}"
            ),
            { Problem.Kind: LinkProblemKind.HashMismatch } => ConditionValue.False(
                ReplicationReasons.Diverged,
                $"the keys differ from etcd's, and either side may be wrong. If etcd is correct, {RejoinAdvice(state)}"
            ),
            { Problem: { Kind: LinkProblemKind.AccessDenied } denial } => ConditionValue.False(
                ReplicationReasons.SourceRejected,
                $"{denial.Message}. The credentials come from the Secret in spec.shadow.credentialsSecretRef"
            ),
            { Problem: { } problem } => ConditionValue.False(
                ReplicationReadyCondition.ReasonOf(problem),
                problem.Message
            ),
            _ => null,
        };

    /// <summary>A requested switchover keeps the cluster from being ready, so that Helm waits for it.</summary>
    public static ConditionValue InSync(StoreClusterSpec spec) =>
        spec.Shadow is { SwitchOver: true }
            ? ConditionValue.False(Reason.SwitchingOver, "the shadow has not replaced etcd yet")
            : ConditionValue.True(ReplicationReasons.Following, "the shadow is in sync with etcd");

    static string RejoinAdvice(ReplicationState state) =>
        "save a snapshot of the shadow, and then replace its data by setting spec.shadow.rejoin to"
        + $" {{timeline: {state.Shadow!.Timeline}, revision: {state.Revision}}} (see {Guide})";
}
