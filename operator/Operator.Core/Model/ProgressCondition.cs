using k8s.Models;

namespace Operator.Core;

/// <summary>The Reconciling and Stalled conditions of kstatus, which Helm and Flux wait on. At most one is present, and
/// neither once the spec is reached.</summary>
/// <remarks>Stalled fails a deployment at once, so a cause must outlast its <see cref="GracePeriod"/> first. The clock
/// is the lastTransitionTime of Reconciling, which restarts with each new reason or generation.</remarks>
static class ProgressCondition
{
    /// <summary>How long a cause may last before it stalls; null if it never does.</summary>
    internal static TimeSpan? GracePeriod(Reason reason) =>
        reason switch
        {
            // Waiting does not help, or spec.update.memberTimeoutSeconds has already passed.
            Reason.InvalidSpec or Reason.InvalidSchedule or Reason.AwaitingConfirmation => TimeSpan.Zero,
            Reason.UpdateFailed or Reason.RolledBack => TimeSpan.Zero,
            // CSI drivers report errors that succeed on retry.
            Reason.MountFailed or Reason.ProvisioningFailed => TimeSpan.FromMinutes(1),
            // An autoscaler may be adding a node.
            Reason.Unschedulable or Reason.VolumePending => TimeSpan.FromMinutes(2),
            // These are normal for a while, and nothing reports when they will never end.
            Reason.AddressPending or Reason.CertificatePending or Reason.PodMissing or Reason.NoEndpoints =>
                TimeSpan.FromMinutes(5),
            Reason.ReadinessFailed or Reason.Unreachable or Reason.NoQuorum => TimeSpan.FromMinutes(5),
            Reason.QuorumAtRisk or Reason.MembersDisagree or Reason.Suspending => TimeSpan.FromMinutes(5),
            Reason.RestorePending => TimeSpan.FromMinutes(5),
            _ => reason.Class == ReasonClass.NeedsAction ? TimeSpan.FromSeconds(30) : null,
        };

    public static V1Condition Of(
        IReadOnlyList<V1Condition>? before,
        ConditionValue cause,
        long? generation,
        DateTime now
    )
    {
        var same = Current(before, generation) is { } current && Reasons.Of(current) == cause.Reason ? current : null;
        var isStalled =
            same?.Type == ConditionTypes.Stalled
            || now - (same?.LastTransitionTime ?? now) >= GracePeriod(cause.Reason);
        var type = isStalled ? ConditionTypes.Stalled : ConditionTypes.Reconciling;
        return Conditions.Set(same is null ? null : before, type, cause with { Status = "True" }, generation, now);
    }

    public static V1Condition? Current(IReadOnlyList<V1Condition>? conditions, long? generation) =>
        conditions?.FirstOrDefault(condition =>
            condition.Type is ConditionTypes.Reconciling or ConditionTypes.Stalled
            && condition.ObservedGeneration == generation
        );
}
