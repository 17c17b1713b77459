using k8s.Models;
using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Bootstrap;
using Operator.Core.Lifecycle;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Replication;
using Operator.Core.Storage;
using Operator.Core.Upgrade;
using Operator.Core.Workload;

namespace Operator.Core.Status;

/// <summary>
/// Computes the Ready condition, which is True when the members are in the state that the spec requires. Depending on
/// the spec, that means serving with the current template, suspended or paused.
/// <see cref="AvailableCondition"/> reports whether the cluster serves clients.
/// </summary>
static class ReadyCondition
{
    public static ConditionValue Evaluate(Diagnosis diagnosis, Plan plan)
    {
        var view = diagnosis.View;
        if (diagnosis.InvalidSpec is { } error)
            return NotReady(Reason.InvalidSpec, error);
        if (view.Cluster.Metadata.DeletionTimestamp is not null)
            return NotReady(Reason.Deleting, "the StoreCluster is being deleted");
        if (view.Spec.Suspend && SuspendRules.IsComplete(diagnosis))
            return ConditionValue.True(Reason.Suspended, SuspendRules.Describe(diagnosis));
        if (view.Spec is { Suspend: true, Paused: false })
            return NotReady(Reason.Suspending, SuspendRules.Describe(diagnosis));
        if (view is { Spec.Paused: true, Status.ClusterToken: null })
            return ConditionValue.True(Reason.Paused, "spec.paused is set; set it to false to bootstrap the cluster");
        return Fault(diagnosis, plan)
            ?? (
                !view.IsBootstrapped ? Bootstrap(diagnosis)
                : AvailableCondition.Evaluate(diagnosis) is { Status: not "True" } outage
                    ? Unavailable(diagnosis, outage)
                : view.Spec.Paused ? Paused(diagnosis, plan)
                : Membership(diagnosis, plan) ?? ReplicationReadyCondition.Missing(view) ?? Templates(diagnosis, plan)
            );
    }

    static ConditionValue NotReady(Reason reason, string message) => ConditionValue.False(reason, message);

    static ConditionValue? Fault(Diagnosis diagnosis, Plan plan)
    {
        if (QuorumLoss.Describe(diagnosis) is { } lost)
            return NotReady(Reason.QuorumLost, lost);
        // Members may serve different data even if all of them are ready.
        if (ClusterIdentity.Conflict(diagnosis) is { } conflict)
            return NotReady(Reason.ClusterIdConflict, conflict);
        if (
            plan.Halt is { } halt
            && (
                halt.Reason.Class == ReasonClass.NeedsAction
                || (!diagnosis.View.IsBootstrapped && !halt.IsFrom(RuleNames.Bootstrap))
            )
        )
            return NotReady(halt.Reason, halt.Message!);
        if (diagnosis.Members.FirstOrDefault(member => member.Health.State == MemberState.Failed) is { } failed)
            return NotReady(failed.Health.Reason, failed.Health.Message + RestoreReport.Advice(diagnosis.View, failed));
        return plan.Blocked.FirstOrDefault(blocked => blocked.Reason == Reason.PodRejected) is { } rejected
            ? NotReady(rejected.Reason, rejected.Message!)
            : null;
    }

    static ConditionValue Bootstrap(Diagnosis diagnosis)
    {
        var unready = FirstUnready(diagnosis);
        return RestoreReport.Source(diagnosis.View) is { } source
            ? NotReady(Reason.Restoring, $"restoring {source}{(unready is null ? "" : $"; {unready}")}")
            : NotReady(
                Reason.Bootstrapping,
                unready ?? DescribeReusedData(diagnosis) ?? "the cluster is bootstrapping"
            );
    }

    static ConditionValue Unavailable(Diagnosis diagnosis, ConditionValue outage)
    {
        var message = outage.Reason == Reason.NoQuorum ? FirstUnready(diagnosis) ?? outage.Message : outage.Message;
        // An update or a joining member causes planned downtime only in a single-member cluster.
        return
            Ongoing(diagnosis) is { } change
            && (!change.IsAnyOf(Reason.Updating, Reason.AddingMember) || diagnosis.Members.Count == 1)
            ? NotReady(outage.Reason.IsAnyOf(Reason.NoQuorum, Reason.NoEndpoints) ? change : outage.Reason, message)
            : NotReady(outage.Reason, message);
    }

    /// <summary>
    /// Returns the requested change that explains why members are not ready. The change remains the reason of the Ready
    /// condition until the cluster is ready. As a result, each change produces one Normal event, and planned downtime
    /// produces no Warning event.
    /// </summary>
    static Reason? Ongoing(Diagnosis diagnosis) =>
        Reasons.FromCondition(Conditions.Find(diagnosis.View.Status.Conditions, ConditionTypes.Ready)) switch
        {
            var reason when reason.IsAnyOf(Reason.Suspending, Reason.Suspended, Reason.Resuming) => Reason.Resuming,
            var reason when reason.IsAnyOf(Reason.Bootstrapping, Reason.SwitchingOver) => Reason.Bootstrapping,
            var reason when reason.IsAnyOf(Reason.Restoring, Reason.Updating, Reason.AddingMember) => reason,
            // These failures often resolve on retry. If no stable template is recorded, the members have never all been
            // ready at the same time, so the cluster is still bootstrapping.
            var reason
                when reason.IsAnyOf(Reason.MountFailed, Reason.ProvisioningFailed)
                    && diagnosis.View.Status.Update is null => Reason.Bootstrapping,
            _ => null,
        };

    /// <summary>
    /// Evaluates the members of a paused cluster without comparing them to the spec, because the operator makes no
    /// changes to match it.
    /// </summary>
    static ConditionValue Paused(Diagnosis diagnosis, Plan plan)
    {
        var count = $"{diagnosis.HealthyVoters.Count()} of {diagnosis.Voters.Count()} members are ready";
        if (diagnosis.Voters.FirstOrDefault(voter => !voter.Ready) is { } unready)
            return NotReady(Reason.MemberNotReady, $"{count}; {unready.Health.Message}");
        return StorageCondition.Evaluate(diagnosis) is { Status: "False" } storage
            ? storage
            : ConditionValue.True(Reason.Paused, $"{count}; {plan.Halt?.Message ?? "spec.paused is set"}");
    }

    static ConditionValue? Membership(Diagnosis diagnosis, Plan plan)
    {
        var count = Count(diagnosis);
        var ongoing = Ongoing(diagnosis);
        if (diagnosis.Operation is { } operation && plan.Step is not (Step.FinishOperation or Step.FinishRemoval))
            return operation.Kind == Operations.Remove
                ? NotReady(Reason.RemovingMember, $"{count}; removing {operation.Member}")
                : NotReady(ongoing ?? Reason.AddingMember, $"{count}; adding {operation.Member}");
        if (FirstUnready(diagnosis) is { } unready)
            return NotReady(ongoing ?? Reason.MemberNotReady, $"{count}; {unready}");
        return diagnosis.HealthyVoters.Count() != diagnosis.View.Spec.Replicas
            ? NotReady(ongoing ?? Reason.Scaling, count)
            : null;
    }

    static ConditionValue Templates(Diagnosis diagnosis, Plan plan)
    {
        var view = diagnosis.View;
        if (StorageCondition.Evaluate(diagnosis) is { Status: "False" } storage)
            return storage;
        if (ImageCheck.Evaluate(view) is { } check)
            return NotReady(
                check.Reason == UpgradeReasons.CheckingImage ? Reason.Updating : check.Reason,
                check.Message
            );
        // The status is written before the step is executed, so report the update that is about to happen.
        if (plan.Step is Step.Apply { Object: V1StatefulSet set })
            return NotReady(Ongoing(diagnosis) ?? Reason.Updating, $"updating StatefulSet {set.Metadata.Name}");
        if (Replacement.Requested(diagnosis) is { } requested)
            return NotReady(Reason.Replacing, $"{requested.Name} will be replaced as requested");
        // An update may be deferred for days, and deployment tools must not wait that long. Ready therefore stays True,
        // and the UpdatePending condition reports the update.
        if (plan.Blocked.FirstOrDefault(IsDeferred) is { } deferred)
            return ConditionValue.True(deferred.Reason, $"{Count(diagnosis)}; {deferred.Message}");
        if (VolumeRules.WithOutdatedClass(diagnosis).FirstOrDefault() is { } former)
            return NotReady(
                Reason.Replacing,
                $"{former.Name} will be replaced because its PVC does not use StorageClass"
                    + $" {view.Spec.Storage.StorageClassName}"
            );
        if (diagnosis.Members.FirstOrDefault(member => member.Outdated) is { } outdated)
            return NotReady(Reason.Updating, $"pod {outdated.Name.Pod} still runs the previous template");
        if (AuthReadyCondition.Missing(diagnosis) is { } auth)
            return auth with { Status = "False" };
        return EffectiveSpec.IsRolledBack(view)
            ? NotReady(Reason.RolledBack, $"{view.Status.Update!.Message}; rolled back until the spec changes")
            : ConditionValue.True(Reason.MembersReady, Count(diagnosis) + Colocation(diagnosis));
    }

    static bool IsDeferred(BlockedStatus blocked) =>
        blocked.Reason.IsAnyOf(Reason.OutsideUpdateWindow, Reason.RolloutThrottled);

    static string Count(Diagnosis diagnosis) =>
        $"{diagnosis.HealthyVoters.Count()} of {diagnosis.View.Spec.Replicas} members are ready";

    /// <summary>
    /// Reports members that share a node. Preferred anti-affinity allows this when the Kubernetes cluster has too few
    /// nodes. Sharing a node is a risk but not a failure.
    /// </summary>
    static string Colocation(Diagnosis diagnosis) =>
        diagnosis
            .Members.GroupBy(member => member.Pod?.Spec?.NodeName)
            .FirstOrDefault(node => node.Key is { Length: > 0 } && node.Count() > 1)
            is { } shared
            ? $"; {string.Join(", ", shared.Select(member => member.Name))} share node {shared.Key}"
            : "";

    /// <summary>
    /// Returns a message that confirms that existing data is reused after the StoreCluster was deleted and reapplied.
    /// </summary>
    static string? DescribeReusedData(Diagnosis diagnosis)
    {
        var created = diagnosis.View.Cluster.Metadata.CreationTimestamp;
        var claims = diagnosis
            .Members.Select(member => member.Claim)
            .Where(claim => claim?.Metadata.CreationTimestamp < created)
            .Select(claim => claim!.Metadata.Name)
            .ToList();
        return claims.Count == 0 ? null : $"reusing the data on {string.Join(", ", claims)}";
    }

    static string? FirstUnready(Diagnosis diagnosis) =>
        diagnosis
            .Members.Where(member => !member.Ready && member.Health.State != MemberState.Leaving)
            .Select(member => member.Health.Message)
            .FirstOrDefault(message => message.Length > 0);
}
