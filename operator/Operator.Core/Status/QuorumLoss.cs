using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Status;

/// <summary>Reports a quorum loss, which means that the remaining members are too few to form a quorum.</summary>
static class QuorumLoss
{
    /// <summary>
    /// Describes the quorum loss and how to recover, or returns <c>null</c> if the quorum can be restored without any
    /// of the lost members.
    /// </summary>
    public static string? Describe(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (!view.IsBootstrapped || view.Membership is not null)
            return null;
        // A quorum repair may have removed members since the member list was last read.
        var voters = Math.Min(view.Status.Voters ?? int.MaxValue, diagnosis.Members.Count);
        // A member that is being added has no vote yet and may have no volume. A member that is being removed may
        // already have left the member list.
        var other = diagnosis.Members.Count > voters ? diagnosis.Find(diagnosis.Operation?.Member) : null;
        var members = diagnosis.Members.Where(member => member != other).ToList();
        var lost = members.Where(member => IsLost(member, voters)).ToList();
        if (!PreventsQuorum(lost.Count, voters))
            return PreventsQuorum(lost.Union(members.Where(member => IsRestarting(view, member))).Count(), voters)
                ? Reported(view)
                : null;
        var best = Survivors(diagnosis) is [var first, ..]
            ? $"To recover from the data of {first.Name} (see status.survivors) and discard writes that only the other"
                + $" members had, run {RepairCommand(view)} | kubectl create -f - (the status of the StoreRestore"
                + $" explains how to confirm it)"
            : "No member with intact data responds";
        return $"{lost.Count} of {voters} members are lost, so the cluster cannot serve reads or writes:"
            + $" {string.Join("; ", lost.Select(DescribeMember))}.{LastCopyWarning(diagnosis, lost)}"
            + $"{NodeRecoveryAdvice(lost)} {best}"
            + SiteAdvice.AfterQuorumLoss(view.Cluster);
    }

    static bool PreventsQuorum(int lost, int voters) => lost > 0 && voters - lost < MemberList.Quorum(voters);

    /// <summary>
    /// Returns the loss that the status already reports. Kubernetes recreates deleted pods and PVCs at once, and only
    /// the new pod can report whether its volume has data. The loss therefore stands until it does.
    /// </summary>
    static string? Reported(ClusterView view) =>
        view.Status.Repair is not { CompletedAt: null }
        && Conditions.Find(view.Status.Conditions, ConditionTypes.Available) is { } available
        && Reasons.FromCondition(available) == Reason.QuorumLost
            ? available.Message
            : null;

    static bool IsRestarting(ClusterView view, MemberHealth member) =>
        member is { Report: null, AccessError: null }
        && (
            member.Health.Reason.IsAnyOf(Reason.PodMissing, Reason.PodTerminating)
            || view.ObservedAt - member.Pod?.Metadata.CreationTimestamp < PodHealth.StuckAfter
        );

    static string LastCopyWarning(Diagnosis diagnosis, List<MemberHealth> lost) =>
        diagnosis.Members.Except(lost).Select(ClaimState.StopBlocker).OfType<string>().FirstOrDefault() is { } risk
            ? $" {risk}, so do not restart that pod before you {ClaimState.RetainAdvice}."
            : "";

    /// <summary>
    /// Returns whether the member cannot contribute to a quorum. A member that has lost log entries needs a quorum to
    /// recover them, so it normally counts as lost. In a cluster with only two voters, it can recover the entries from
    /// the other voter.
    /// </summary>
    static bool IsLost(MemberHealth member, int voters) =>
        member.Loss is not null
        || member.Claim is null
        || (voters > 2 && member.Report is { Recovering: true, Leader: 0 });

    /// <summary>
    /// Returns a shell command that prints a StoreRestore manifest, so that the repair does not require the kubectl
    /// plugin.
    /// </summary>
    static string RepairCommand(ClusterView view) =>
        $"echo '{{\"apiVersion\":\"{StoreCluster.ApiVersionText}\",\"kind\":\"StoreRestore\",\"metadata\":"
        + $"{{\"generateName\":\"{view.Name}-\",\"namespace\":\"{view.Namespace}\"}},\"spec\":{{\"clusterRef\":"
        + $"{{\"name\":\"{view.Name}\"}},\"member\":\"{StoreRestoreSpec.Best}\"}}}}'";

    /// <summary>
    /// Returns advice for recovering without data loss. As long as the Node object exists, Kubernetes waits for the
    /// node to return and does not reschedule its pods, regardless of the volume type.
    /// </summary>
    static string NodeRecoveryAdvice(List<MemberHealth> lost)
    {
        var onLostNodes = lost.Where(member => member.Loss?.Reason == Reason.NodeLost).ToList();
        if (onLostNodes.Count == 0)
            return "";
        var nodes = string.Join(
            ' ',
            onLostNodes.Select(member => member.Pod?.Spec?.NodeName).OfType<string>().Distinct()
        );
        return " If the nodes come back, the cluster recovers automatically."
            + (
                nodes.Length == 0
                    ? ""
                    : $" If the volumes are on network storage, make sure that the machines are powered off, then run"
                        + $" 'kubectl delete node {nodes}'; the members then start on other nodes with their data."
            );
    }

    /// <summary>
    /// Returns the members that a quorum repair can recover from, starting with the most up-to-date member (see
    /// <see cref="MemberReport.LogEnd"/>). A member that is corrupt but still responds is listed last. Members that are
    /// waiting for data from other members are omitted.
    /// </summary>
    public static IReadOnlyList<SurvivorStatus>? Survivors(Diagnosis diagnosis) =>
        diagnosis.View is { IsBootstrapped: true, Membership: null, Reports.Count: > 0 } view
        // While any member has a leader, the log positions can still change.
        && view.Reports.Values.All(report => report.Leader == 0)
            ?
            [
                .. view
                    .Reports.Where(report => report.Value is { Learner: false, Recovering: false, Rebuilding: false })
                    .OrderBy(report => report.Value.Alarms.Contains(new(Reason.Corrupt, report.Value.MemberId)))
                    .ThenByDescending(report => report.Value.LogEnd)
                    .ThenBy(report => report.Key.Number)
                    .Select(report => new SurvivorStatus
                    {
                        Name = report.Key.ToString(),
                        Term = (long)report.Value.Term,
                        Index = (long)report.Value.AppliedIndex,
                        Revision = report.Value.Revision,
                        UnappliedEntries =
                            report.Value.LastLogIndex > report.Value.AppliedIndex
                                ? (long)(report.Value.LastLogIndex - report.Value.AppliedIndex)
                                : null,
                        LastWrite = view.IsInFuture(report.Value.LastWrite) ? null : report.Value.LastWrite,
                    }),
            ]
            : null;

    static string DescribeMember(MemberHealth member) =>
        member.Claim is null ? $"{member.Name} has lost its volume"
        : member.Loss is null ? $"{member.Name} has lost log entries and cannot recover them without a quorum"
        : member.Loss.Reason == Reason.NodeLost ? $"{member.Name} may still recover: {member.Loss.Message}"
        : member.Loss.Message;
}
