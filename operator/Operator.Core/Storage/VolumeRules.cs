using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Storage;

/// <summary>Recreates unbound PVCs, deletes those of removed members, and applies storage class changes.</summary>
static class VolumeRules
{
    /// <summary>A claim that has no volume yet, and asks for another class or size than the spec does now. Neither can
    /// be changed in it, nor in its StatefulSet: so the StatefulSet goes first, with its waiting pod, then the claim,
    /// and both are made anew.</summary>
    public static Decision? Unbound(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var wanted = view.Spec.Storage with { Size = VolumeSizes.SizeOfNext(view) };
        return view.First(
            diagnosis
                .Members.Where(member => ClaimState.IsDisposable(view, member.Claim))
                .Select(member => Remake(wanted, member))
                .OfType<Step>()
        );
    }

    /// <summary>Null when there is nothing to do, or its pod has yet to end.</summary>
    static Step? Remake(StorageSpec wanted, MemberHealth member)
    {
        var (claim, pod) = (member.Claim!.Metadata, member.Pod);
        if (member.Set is { } set)
            return AsksForOther(wanted, set, member.Claim) && pod?.Spec?.NodeName is null or ""
                ? new Step.DeleteStatefulSet(member.Name, set.Metadata.Uid)
                : null;
        return pod is null && claim.DeletionTimestamp is null
            ? new Step.DeleteClaim(member.Name, claim.Name, claim.Uid) { UnboundVersion = claim.ResourceVersion }
            : null;
    }

    /// <summary>A claim that is older than its StatefulSet was made from another template. A younger one may differ
    /// from its template all the same: some webhooks write another class.</summary>
    static bool AsksForOther(StorageSpec wanted, V1StatefulSet set, V1PersistentVolumeClaim claim)
    {
        var size = wanted.Size.ToResourceQuantity().ToDecimal();
        return (
                set.Spec.VolumeClaimTemplates?.FirstOrDefault() is { } template
                && (
                    template.Spec?.StorageClassName != wanted.StorageClassName
                    || VolumeSizes.Requested(template) != size
                    // An API server without the feature drops the field, so its absence is no difference.
                    || (template.Spec?.VolumeAttributesClassName is { } has && has != wanted.VolumeAttributesClassName)
                )
            )
            || (
                IsOlder(claim, set)
                && (
                    (wanted.StorageClassName is { } name && claim.Spec.StorageClassName != name)
                    || VolumeSizes.Requested(claim) != size
                )
            );
    }

    static bool IsOlder(V1PersistentVolumeClaim claim, V1StatefulSet set) =>
        claim.Metadata.CreationTimestamp < set.Metadata.CreationTimestamp;

    /// <summary>The volumes of members that were removed, once as many as are wanted serve without them. Not while
    /// somebody has deleted the volume claim of one that serves: these may be the last that have the data.</summary>
    public static Decision? Leftover(Diagnosis diagnosis) =>
        diagnosis.Operation is null
        && diagnosis.AllVotersHealthy
        && diagnosis.Members.All(member => ClaimState.LostWithPod(member) is null)
        && diagnosis.Voters.Count() >= diagnosis.View.Spec.Replicas
            ? OfRemoved(diagnosis.View)
            : null;

    /// <summary>The same volumes, sooner, where a new member is refused one. Null when that is not so, or when they may
    /// not go yet (<see cref="DataSafety"/>). A claim that waits for its pod to find a node is not refused.
    ///   1. a quota allows three volume claims, or the disks have room for three volumes;
    ///   2. the disk of orders-2 is lost. It leaves the list, and its claim stays until its successor serves;
    ///   3. orders-4 gets no volume beside it, and two of three would serve until somebody acts.</summary>
    public static Decision.Act? MakeRoom(Diagnosis diagnosis, MemberHealth joining) =>
        IsRefused(diagnosis.View, joining)
        && diagnosis.View.ObservedAt - joining.Set?.Metadata.CreationTimestamp >= PodHealth.StuckAfter
        && OfRemoved(diagnosis.View) is { } left
        && DataSafety.Objection(diagnosis, left.Step) is null
            ? left
            : null;

    /// <summary>The scheduler reports only in prose whether it lacks a node or a volume. So for an unschedulable pod,
    /// room is made only if the last member was removed for a failed disk, whose volume is of no further use.</summary>
    static bool IsRefused(ClusterView view, MemberHealth joining) =>
        joining.Claim is null
        || joining.Health.Reason == Reason.ProvisioningFailed
        || (
            joining.Claim?.Status?.Phase == "Pending"
            && joining.Health.Reason == Reason.Unschedulable
            && view.Status.RemovedMembers is [var removed, ..]
            && removed.Reason.IsAnyOf(Reason.DiskLost, Reason.DiskDamaged)
        );

    static Decision.Act? OfRemoved(ClusterView view)
    {
        if (view.Spec.Storage.RetentionPolicy.WhenScaled != RetentionPolicySpec.Delete)
            return null;
        var left =
            from claim in view.Claims
            where
                claim.Metadata.DeletionTimestamp is null
                && VolumeIdentity.Of(claim) is { Removed: RetentionPolicySpec.Delete } mark
                && mark.Token == view.Status.ClusterToken
            let member = MemberName.OfClaim(view.Name, claim.Metadata.Name)
            where member is not null
            select new Step.DeleteClaim(member.Value, claim.Metadata.Name, claim.Metadata.Uid);
        return view.First(left);
    }

    /// <summary>Sets the VolumeAttributesClass of each bound PVC. Kubernetes does not allow removing it.</summary>
    public static Decision? Modify(Diagnosis diagnosis)
    {
        if (diagnosis.View.Spec.Storage.VolumeAttributesClassName is not { } wanted)
            return null;
        var claims = diagnosis
            .Members.Select(member => member.Claim)
            .OfType<V1PersistentVolumeClaim>()
            .Where(claim => claim.Metadata.DeletionTimestamp is null && claim.Status?.Phase != "Pending")
            .ToList();
        var steps = claims
            .Where(claim => claim.Spec.VolumeAttributesClassName != wanted)
            .Select(claim => new Step.ModifyClaim(claim.Metadata.Name, claim.Metadata.Uid, wanted));
        if (diagnosis.View.First(steps) is { } modify)
            return modify;
        return claims.FirstOrDefault(claim => claim.Status?.ModifyVolumeStatus is not null) is { } pending
            ? new Decision.Decline(
                pending.Status.ModifyVolumeStatus.Status == "InProgress"
                    ? StorageReasons.VolumeModifying
                    : StorageReasons.StorageUnchangeable,
                $"the change of PVC {pending.Metadata.Name} to VolumeAttributesClass {wanted} is"
                    + $" {pending.Status.ModifyVolumeStatus.Status}; see the events of the PVC"
            )
            : null;
    }

    /// <summary>Members whose volume is of another StorageClass than the one that the spec names. Which one is the
    /// default, only Kubernetes knows: without a name nobody is replaced.</summary>
    public static IEnumerable<MemberHealth> OfFormerClass(Diagnosis diagnosis) =>
        diagnosis.View.Spec.Storage.StorageClassName is { } wanted
            ? diagnosis.Members.Where(member => IsOfOther(wanted, member.Set, member.Claim))
            : [];

    /// <summary>What a webhook writes in place of the wanted class is what every new volume would have as
    /// well.</summary>
    public static bool IsOfOther(string wanted, V1StatefulSet? set, V1PersistentVolumeClaim? claim)
    {
        var asked = set?.Spec.VolumeClaimTemplates?.FirstOrDefault()?.Spec;
        return claim?.Spec is { } made
            ? (made.StorageClassName ?? "") != wanted
                && (set is null || asked?.StorageClassName != wanted || IsOlder(claim, set))
            : asked is not null && asked.StorageClassName != wanted;
    }
}
