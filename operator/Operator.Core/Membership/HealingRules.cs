using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Membership;

/// <summary>
/// Removes lost members. The Scale rule then adds each replacement, with a new member number and an empty volume.
/// </summary>
static class HealingRules
{
    /// <summary>The maximum tolerated clock skew.</summary>
    static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Starts the removal of a lost member. The member is removed before its replacement is added, because adding first
    /// would increase the quorum size while the lost member still counts as a voter. For example:
    /// 1. In a cluster of three, orders-2 loses its disk. A RemoveMember operation is recorded in the status.
    /// 2. orders-2 is removed from the member list, which leaves two healthy voters and a quorum of two.
    /// 3. The remaining objects of orders-2 are deleted, and orders-4 is added.
    /// </summary>
    /// <remarks>
    /// Only one operation runs at a time, so two members are never replaced at once. The removal preempts an AddMember
    /// operation whose member has never started. That operation could not make progress, because the store rejects new
    /// members while a voter is unreachable. The new pod may also need the capacity that the lost member occupies. The
    /// Scale rule resumes the AddMember operation later.
    /// </remarks>
    public static Decision? Replace(Diagnosis diagnosis)
    {
        if (diagnosis.Operation is { } operation && !IsPreemptible(diagnosis, operation))
            return null;
        var lost = diagnosis
            .Members.Where(member => member is { Listed: not null, Loss: not null })
            .OrderBy(member => member.Loss!.DueAt(diagnosis.View.Spec.Healing))
            .FirstOrDefault();
        if (lost is null)
            return null;
        var healing = diagnosis.View.Spec.Healing;
        var due = lost.Loss!.DueAt(diagnosis.View.Spec.Healing);
        if (healing.Mode == HealingSpec.Manual)
            return new Decision.Decline(
                MembershipReasons.ManualHealing,
                $"{lost.Loss!.Message}; spec.healing.mode is Manual, so {lost.Name} is not replaced until you run"
                    + $" 'kubectl storecluster replace-member {diagnosis.View.Name} {lost.Name} -n"
                    + $" {diagnosis.View.Namespace}'"
            );
        if (diagnosis.View.ObservedAt < due)
            return new Decision.Decline(
                MembershipReasons.FailoverDelay,
                $"{lost.Loss!.Message}; {DescribeDelay(diagnosis.View, lost, due)}"
            );
        return QuorumRisk(diagnosis, lost) is { } risk
            ? new Decision.Decline(Reason.QuorumAtRisk, $"{lost.Loss!.Message}; {lost.Name} cannot be replaced: {risk}")
            : new Step.StartRemoval(lost.Name, lost.Loss!.Reason, lost.Loss.Message);
    }

    /// <summary>
    /// Describes when the member will be replaced. If the time of the loss is in the future, the message reports that
    /// the operator's clock is behind.
    /// </summary>
    static string DescribeDelay(ClusterView view, MemberHealth lost, DateTime due) =>
        lost.Loss!.Since - view.ObservedAt > MaxClockSkew
            ? $"the time of the failure ({lost.Loss.Since:u}) is in the future according to the operator's clock, which"
                + $" delays the replacement of {lost.Name}; correct the clock of the operator's node"
            : $"{lost.Name} will be replaced at {due:HH:mm:ss} UTC unless it recovers";

    public static bool IsPreemptible(Diagnosis diagnosis, OperationStatus operation) =>
        operation.Kind == Operations.Add
        && diagnosis.Find(operation.Member) is { } joining
        && (joining.Listed is not { Started: true } || joining.Loss is not null);

    /// <summary>
    /// Returns why removing the member would endanger the quorum, or <c>null</c> if a quorum of the remaining voters is
    /// healthy.
    /// </summary>
    public static string? QuorumRisk(Diagnosis diagnosis, MemberHealth lost)
    {
        if (lost.Learner)
            return null;
        var others = diagnosis.View.Membership!.Members.Count(member =>
            !member.Learner && member.Id != lost.Listed!.Id
        );
        var healthy = diagnosis.HealthyVoters.Count(member => member.Name != lost.Name);
        return others > 0 && healthy >= MemberList.Quorum(others)
            ? null
            : $"only {healthy} of the remaining {others} voters would be healthy, which is not a quorum";
    }
}
