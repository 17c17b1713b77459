using k8s.Models;
using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Bootstrap;
using Operator.Core.Lifecycle;
using Operator.Core.Membership;
using Operator.Core.Migration;
using Operator.Core.Model;
using Operator.Core.Storage;
using Operator.Core.Workload;

namespace Operator.Core.Status;

/// <summary>True when the members are in the state that the spec asks for: serving from the current template, or
/// suspended, paused or following an etcd. Whether clients are served is <see cref="AvailableCondition"/>.</summary>
static class ReadyCondition
{
    public static ConditionValue Judge(Diagnosis diagnosis, Plan plan)
    {
        var view = diagnosis.View;
        if (diagnosis.InvalidSpec is { } error)
            return Not(Reason.InvalidSpec, error);
        if (view.Cluster.Metadata.DeletionTimestamp is not null)
            return Not(Reason.Deleting, "the StoreCluster is being deleted");
        if (view.Spec.Suspend && SuspendRules.IsComplete(diagnosis))
            return ConditionValue.True(Reason.Suspended, SuspendRules.Words(diagnosis));
        if (view.Spec is { Suspend: true, Paused: false })
            return Not(Reason.Suspending, SuspendRules.Words(diagnosis));
        if (view is { Spec.Paused: true, Status.ClusterToken: null })
            return ConditionValue.True(
                Reason.Paused,
                "spec.paused is set; the cluster bootstraps when it is set to false"
            );
        return Fault(diagnosis, plan)
            ?? (
                !view.Formed ? Bootstrap(diagnosis)
                : AvailableCondition.Judge(diagnosis) is { Status: not "True" } outage ? Unavailable(diagnosis, outage)
                : view.Spec.Paused ? Paused(diagnosis, plan)
                : Membership(diagnosis, plan) ?? Templates(diagnosis, plan)
            );
    }

    static ConditionValue Not(Reason reason, string message) => ConditionValue.False(reason, message);

    static ConditionValue? Fault(Diagnosis diagnosis, Plan plan)
    {
        if (QuorumLoss.Describe(diagnosis) is { } lost)
            return Not(Reason.QuorumLost, lost);
        // All members may be ready and still serve different data.
        if (ClusterIdentity.Conflict(diagnosis) is { } conflict)
            return Not(Reason.ClusterIdConflict, conflict);
        if (
            plan.Halt is { } halt
            && (
                halt.Reason.Class == ReasonClass.NeedsAction
                || (!diagnosis.View.Formed && !halt.IsFrom(BootstrapFeature.Form))
            )
        )
            return Not(halt.Reason, halt.Message!);
        if (diagnosis.Members.FirstOrDefault(member => member.Health.State == MemberState.Failed) is { } failed)
            return Not(failed.Health.Reason, failed.Health.Message + RestoreReport.Advice(diagnosis.View, failed));
        return plan.Blocked.FirstOrDefault(blocked => blocked.Reason == Reason.PodRejected) is { } rejected
            ? Not(rejected.Reason, rejected.Message!)
            : null;
    }

    static ConditionValue Bootstrap(Diagnosis diagnosis)
    {
        if (MigrationReport.Judge(diagnosis.View) is { } copy)
            return copy;
        var unready = FirstUnready(diagnosis);
        return RestoreReport.Source(diagnosis.View) is { } source
            ? Not(Reason.Restoring, $"restoring {source}{(unready is null ? "" : $"; {unready}")}")
            : Not(Reason.Bootstrapping, unready ?? Kept(diagnosis) ?? "the cluster is bootstrapping");
    }

    static ConditionValue Unavailable(Diagnosis diagnosis, ConditionValue outage)
    {
        var message = outage.Reason == Reason.NoQuorum ? FirstUnready(diagnosis) ?? outage.Message : outage.Message;
        // Only a single member is unavailable during an update or when a member joins it.
        return
            Ongoing(diagnosis) is { } change
            && (!change.IsAnyOf(Reason.Updating, Reason.AddingMember) || diagnosis.Members.Count == 1)
            ? Not(outage.Reason.IsAnyOf(Reason.NoQuorum, Reason.NoEndpoints) ? change : outage.Reason, message)
            : Not(outage.Reason, message);
    }

    /// <summary>The requested change that explains why members are not ready. Keeping it as the reason until the
    /// cluster is ready gives one Normal event per change, and no warning for planned downtime.</summary>
    static Reason? Ongoing(Diagnosis diagnosis) =>
        Reasons.Of(Conditions.Find(diagnosis.View.Status.Conditions, ConditionTypes.Ready)) switch
        {
            var reason when reason.IsAnyOf(Reason.Suspending, Reason.Suspended, Reason.Resuming) => Reason.Resuming,
            var reason when reason.IsAnyOf(Reason.Bootstrapping, Reason.SwitchingOver) => Reason.Bootstrapping,
            var reason when reason.IsAnyOf(Reason.Restoring, Reason.Updating, Reason.AddingMember) => reason,
            // These often pass on retry. Without a stable template, the members have never all been ready.
            var reason
                when reason.IsAnyOf(Reason.MountFailed, Reason.ProvisioningFailed)
                    && diagnosis.View.Status.Update is null => Reason.Bootstrapping,
            _ => null,
        };

    /// <summary>The members are judged as they are, because nothing is changed to match the spec.</summary>
    static ConditionValue Paused(Diagnosis diagnosis, Plan plan)
    {
        var count = $"{diagnosis.HealthyVoters.Count()} of {diagnosis.Voters.Count()} members are ready";
        if (diagnosis.Voters.FirstOrDefault(voter => !voter.Ready) is { } unready)
            return Not(Reason.MemberNotReady, $"{count}; {unready.Health.Message}");
        return StorageCondition.Judge(diagnosis) is { Status: "False" } storage
            ? storage
            : ConditionValue.True(Reason.Paused, $"{count}; {plan.Halt?.Message ?? "spec.paused is set"}");
    }

    static ConditionValue? Membership(Diagnosis diagnosis, Plan plan)
    {
        var (count, ongoing) = (Count(diagnosis), Ongoing(diagnosis));
        if (diagnosis.Operation is { } operation && plan.Step is not (Step.FinishOperation or Step.FinishRemoval))
            return operation.Kind == Operations.Remove
                ? Not(Reason.RemovingMember, $"{count}; removing {operation.Member}")
                : Not(ongoing ?? Reason.AddingMember, $"{count}; adding {operation.Member}");
        if (FirstUnready(diagnosis) is { } unready)
            return Not(ongoing ?? Reason.MemberNotReady, $"{count}; {unready}");
        return diagnosis.HealthyVoters.Count() != diagnosis.View.Spec.Replicas
            ? Not(ongoing ?? Reason.Scaling, count)
            : null;
    }

    static ConditionValue Templates(Diagnosis diagnosis, Plan plan)
    {
        var view = diagnosis.View;
        if (StorageCondition.Judge(diagnosis) is { Status: "False" } storage)
            return storage;
        // Status is written before the step is executed.
        if (plan.Step is Step.Apply { Object: V1StatefulSet set })
            return Not(Ongoing(diagnosis) ?? Reason.Updating, $"updating StatefulSet {set.Metadata.Name}");
        if (Replacement.Requested(diagnosis) is { } requested)
            return Not(Reason.Replacing, $"{requested.Name} will be replaced on request");
        // A deployment must not wait for days until an update is allowed. UpdatePending reports it.
        if (plan.Blocked.FirstOrDefault(IsDeferred) is { } deferred)
            return ConditionValue.True(deferred.Reason, $"{Count(diagnosis)}; {deferred.Message}");
        if (VolumeRules.OfFormerClass(diagnosis).FirstOrDefault() is { } former)
            return Not(
                Reason.Replacing,
                $"{former.Name} will be replaced: its PVC is not of StorageClass {view.Spec.Storage.StorageClassName}"
            );
        if (diagnosis.Members.FirstOrDefault(member => member.Outdated) is { } outdated)
            return Not(Reason.Updating, $"pod {outdated.Name.Pod} still runs the previous template");
        if (AuthReadyCondition.Missing(diagnosis) is { } auth)
            return auth with { Status = "False" };
        return EffectiveSpec.IsRolledBack(view)
            ? Not(Reason.RolledBack, $"{view.Status.Update!.Message}; rolled back until the spec changes")
            : ConditionValue.True(Reason.MembersReady, Count(diagnosis) + Colocation(diagnosis));
    }

    static bool IsDeferred(BlockedStatus blocked) =>
        blocked.Reason.IsAnyOf(Reason.OutsideUpdateWindow, Reason.RolloutThrottled);

    static string Count(Diagnosis diagnosis) =>
        $"{diagnosis.HealthyVoters.Count()} of {diagnosis.View.Spec.Replicas} members are ready";

    /// <summary>Preferred spreading gives way when there are too few nodes. It is a risk, not a fault.</summary>
    static string Colocation(Diagnosis diagnosis) =>
        diagnosis
            .Members.GroupBy(member => member.Pod?.Spec?.NodeName)
            .FirstOrDefault(node => node.Key is { Length: > 0 } && node.Count() > 1)
            is { } shared
            ? $"; {string.Join(", ", shared.Select(member => member.Name))} share node {shared.Key}"
            : "";

    /// <summary>Confirms to a user who deleted and reapplied the StoreCluster that the data is reused.</summary>
    static string? Kept(Diagnosis diagnosis)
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
