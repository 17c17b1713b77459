using k8s.Models;

namespace Operator.Core;

/// <summary>True when what was asked for is there: the wanted number of voters serve, from the wanted template, and
/// nothing is under way. While the cluster is paused nobody expects that: then it is True when every voter serves, as
/// it stands.</summary>
static class ReadyCondition
{
    public static ConditionValue Judge(Diagnosis diagnosis, Plan plan)
    {
        if (diagnosis.InvalidSpec is { } error)
            return new ConditionValue("False", Reason.InvalidSpec, error);
        if (diagnosis.View.Cluster.Metadata.DeletionTimestamp is not null)
            return new ConditionValue("False", Reason.Deleting, "the StoreCluster is being deleted");
        if (QuorumLostCondition.Judge(diagnosis) is { } lost)
            return lost with { Status = "False", Reason = Reason.QuorumLost };
        // All may serve, and clients read other data from one than from the next.
        if (SafetyRules.ClusterIdConflict(diagnosis) is Decision.Halt conflict)
            return new ConditionValue("False", conflict.Reason, conflict.Message);
        if (plan.Blocked.FirstOrDefault(blocked => blocked.Reason == Reason.SeedLost) is { } seed)
            return new ConditionValue("False", seed.Reason, seed.Message!);
        // What a person has to act on comes before what passes by itself.
        if (diagnosis.Members.FirstOrDefault(member => member.Health.State == MemberState.Failed) is { } failed)
            return new ConditionValue("False", failed.Health.Reason, failed.Health.Message);
        if (plan.Blocked.FirstOrDefault(blocked => blocked.Reason == Reason.PodRejected) is { } refused)
            return new ConditionValue("False", refused.Reason, refused.Message!);
        if (plan is { Rule: RuleId.Certificates, Step: null, Blocked: [.., var certificates] })
            return new ConditionValue("False", certificates.Reason, certificates.Message!);
        if (plan is { Rule: RuleId.Token, Step: null, Blocked: [.., var source] })
            return new ConditionValue("False", source.Reason, source.Message!);
        if (!diagnosis.View.Formed)
            return diagnosis.View.Status.Restoration is null
                ? new ConditionValue(
                    "False",
                    Reason.Bootstrapping,
                    First(diagnosis) ?? Kept(diagnosis) ?? "the cluster is being formed"
                )
                : new ConditionValue(
                    "False",
                    Reason.Restoring,
                    First(diagnosis) ?? "the cluster is being taken back to a backup"
                );
        // Clients may be served while nobody answers the operator.
        if (diagnosis.View.Membership is null && AvailableCondition.Judge(diagnosis) is { Status: "Unknown" } unknown)
            return unknown with { Status = "False" };
        if (diagnosis.View.Membership is null)
            return new ConditionValue(
                "False",
                Reason.NoQuorum,
                First(diagnosis) ?? "the store's member list cannot be read"
            );
        if (diagnosis.View.Spec.Paused)
            return AsItStands(diagnosis);
        var wanted = diagnosis.View.Spec.Replicas;
        var ready = diagnosis.HealthyVoters.Count();
        if (diagnosis.Operation is { } operation && plan.Step is not (Step.FinishOperation or Step.FinishRemoval))
            return new ConditionValue(
                "False",
                operation.Kind == Operations.Remove ? Reason.RemovingMember : Reason.AddingMember,
                $"{ready} of {wanted} members serve; {operation.Kind} of {operation.Member} is under way"
            );
        if (First(diagnosis) is { } message)
            return new ConditionValue("False", Reason.MemberNotReady, $"{ready} of {wanted} members serve; {message}");
        if (ready != wanted)
            return new ConditionValue("False", Reason.Scaling, $"{ready} of {wanted} members serve");
        // They answer, but refuse writes, or hold different data.
        if (StorageCondition.Judge(diagnosis) is { Status: "False" } storage)
            return storage;
        // Status is written before the step: what is wanted is not there because it is about to be.
        if (plan.Step is Step.Apply { Object: V1StatefulSet set })
            return new ConditionValue(
                "False",
                Reason.Updating,
                $"the template of {set.Metadata.Name} is being changed"
            );
        if (Replacement.Requested(diagnosis) is { } requested)
            return new ConditionValue("False", Reason.Replacing, $"{requested.Name} is about to be replaced");
        if (
            plan.Blocked.All(blocked => !IsForLater(blocked))
            && VolumeRules.OfFormerClass(diagnosis).FirstOrDefault() is { } former
        )
            return new ConditionValue(
                "False",
                Reason.Replacing,
                $"{former.Name} has its volume of another StorageClass than"
                    + $" {diagnosis.View.Spec.Storage.StorageClassName}, and is about to be replaced"
            );
        // Until its window opens or its turn comes nobody is to wait for it, and MembersUpdated tells.
        if (plan.Blocked.FirstOrDefault(IsForLater) is { } later)
            return new ConditionValue(
                "True",
                Reason.MembersReady,
                $"{ready} of {wanted} members serve; {later.Message}"
            );
        if (diagnosis.Members.FirstOrDefault(member => member.Outdated) is { } outdated)
            return new ConditionValue(
                "False",
                Reason.Updating,
                $"pod {outdated.Name.Pod} still runs the former template"
            );
        if (AuthReadyCondition.Missing(diagnosis) is { } unasked)
            return unasked with { Status = "False" };
        return Rollback.IsInForce(diagnosis.View)
            ? new ConditionValue(
                "False",
                Reason.RolledBack,
                $"{diagnosis.View.Status.Update!.Message}; the former template is back until the spec changes"
            )
            : new ConditionValue("True", Reason.MembersReady, $"{ready} of {wanted} members serve");
    }

    static bool IsForLater(BlockedStatus blocked) =>
        blocked.Reason is Reason.OutsideUpdateWindow or Reason.RolloutThrottled;

    static ConditionValue AsItStands(Diagnosis diagnosis)
    {
        var (ready, voters) = (diagnosis.HealthyVoters.Count(), diagnosis.Voters.Count());
        if (diagnosis.Voters.FirstOrDefault(voter => !voter.Ready) is { } silent)
            return new ConditionValue(
                "False",
                Reason.MemberNotReady,
                $"{ready} of {voters} members serve; {silent.Health.Message}"
            );
        return StorageCondition.Judge(diagnosis) is { Status: "False" } storage
            ? storage
            : new ConditionValue(
                "True",
                Reason.MembersReady,
                $"{ready} of {voters} members serve; what else is wanted waits while spec.paused is set"
            );
    }

    /// <summary>Whoever has deleted a StoreCluster and applied it again wants to hear that nothing is lost.</summary>
    static string? Kept(Diagnosis diagnosis)
    {
        var made = diagnosis.View.Cluster.Metadata.CreationTimestamp;
        var claims = diagnosis
            .Members.Select(member => member.Claim)
            .Where(claim => claim?.Metadata.CreationTimestamp < made)
            .Select(claim => claim!.Metadata.Name)
            .ToList();
        return claims.Count == 0 ? null : $"it goes on with the data on {string.Join(", ", claims)}";
    }

    static string? First(Diagnosis diagnosis) =>
        diagnosis
            .Members.Where(member => !member.Ready && member.Health.State != MemberState.Leaving)
            .Select(member => member.Health.Message)
            .FirstOrDefault(message => message.Length > 0);
}
