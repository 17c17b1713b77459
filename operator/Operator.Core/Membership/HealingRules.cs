using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Membership;

/// <summary>Replacing members that are gone. The new one is Scale's doing: a number of its own, an empty volume of its
/// own.</summary>
static class HealingRules
{
    /// <summary>So far clocks may differ.</summary>
    static readonly TimeSpan ClocksDiffer = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Removes the lost member first and adds afterwards, as adding first would raise the quorum that the lost one
    /// already counts against:
    ///   1. of orders-1, -2, -3 the disk of orders-2 is gone; RemoveMember of orders-2 goes to status;
    ///   2. it leaves the list: two voters, both serve, a quorum is two;
    ///   3. what is left of it is deleted, and orders-4 is added.
    /// One operation at a time, so never two members at once. An addition gives way as long as its member has never
    /// started: the store admits nobody while a voter is silent, and the new pod may wait for the very room that the
    /// lost member holds. Scale takes it up again.
    /// </summary>
    public static Decision? Replace(Diagnosis diagnosis)
    {
        if (diagnosis.Operation is { } operation && !GivesWay(diagnosis, operation))
            return null;
        var lost = diagnosis
            .Members.Where(member => member is { Listed: not null, Loss: not null })
            .OrderBy(member => member.Loss!.DueAt(diagnosis.View.Spec.Healing))
            .FirstOrDefault();
        if (lost is null)
            return null;
        var (healing, due) = (diagnosis.View.Spec.Healing, lost.Loss!.DueAt(diagnosis.View.Spec.Healing));
        if (healing.Mode == HealingSpec.Manual)
            return new Decision.Decline(
                MembershipReasons.ManualHealing,
                $"{lost.Loss!.Message}; spec.healing.mode is Manual, so {lost.Name} is not replaced until you"
                    + $" run kubectl storecluster replace-member {diagnosis.View.Name} {lost.Name}"
            );
        if (diagnosis.View.ObservedAt < due)
            return new Decision.Decline(
                MembershipReasons.FailoverDelay,
                $"{lost.Loss!.Message}; {Until(diagnosis.View, lost, due)}"
            );
        return Endangered(diagnosis, lost) is { } danger
            ? new Decision.Decline(Reason.QuorumAtRisk, $"{lost.Loss!.Message}; {lost.Name} is not replaced: {danger}")
            : new Step.StartRemoval(lost.Name, lost.Loss!.Reason, lost.Loss.Message);
    }

    /// <summary>What is still to come by a clock that is behind, nobody can wait for.</summary>
    static string Until(ClusterView view, MemberHealth lost, DateTime due) =>
        lost.Loss!.Since - view.ObservedAt > ClocksDiffer
            ? $"by the operator's clock that is still to come ({lost.Loss.Since:u}), and {lost.Name} is not"
                + " replaced before: set the clock of the operator's node right"
            : $"{lost.Name} is replaced at {due:HH:mm:ss} UTC unless it comes back";

    public static bool GivesWay(Diagnosis diagnosis, OperationStatus operation) =>
        operation.Kind == Operations.Add
        && diagnosis.Find(operation.Member) is { } joining
        && (joining.Listed is not { Started: true } || joining.Loss is not null);

    /// <summary>Null when those who stay are a serving quorum of those who stay.</summary>
    public static string? Endangered(Diagnosis diagnosis, MemberHealth lost)
    {
        if (lost.Learner)
            return null;
        var others = diagnosis.View.Membership!.Members.Count(member =>
            !member.Learner && member.Id != lost.Listed!.Id
        );
        var healthy = diagnosis.HealthyVoters.Count(member => member.Name != lost.Name);
        return others > 0 && healthy >= MemberList.Quorum(others)
            ? null
            : $"without it only {healthy} of {others} voters would serve, which is no quorum";
    }
}
