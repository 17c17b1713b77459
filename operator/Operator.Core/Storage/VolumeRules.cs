using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Storage;

/// <summary>Recreates unbound PVCs, deletes the PVCs of removed members, and applies storage class changes.</summary>
static class VolumeRules
{
    /// <summary>
    /// Recreates an unbound PVC whose class or size differs from the spec. Both fields are immutable in the PVC and in
    /// its StatefulSet. The operator therefore deletes the StatefulSet and its pending pod, deletes the PVC, and then
    /// recreates the StatefulSet and the PVC.
    /// </summary>
    public static Decision? Unbound(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var desired = view.Spec.Storage with { Size = VolumeSizes.SizeForNewMember(view) };
        return view.NextStep(
            diagnosis
                .Members.Where(member => ClaimState.IsDisposable(view, member.Claim))
                .Select(member => Recreate(desired, member))
                .OfType<Step>()
        );
    }

    /// <summary>
    /// Returns the next step in recreating a member's PVC, or <c>null</c> if there is nothing to do or its pod is still
    /// terminating.
    /// </summary>
    static Step? Recreate(StorageSpec desired, MemberHealth member)
    {
        var claim = member.Claim!.Metadata;
        var pod = member.Pod;
        if (member.StatefulSet is { } set)
            return DiffersFromSpec(desired, set, member.Claim) && pod?.Spec?.NodeName is null or ""
                ? new Step.DeleteStatefulSet(member.Name, set.Metadata.Uid)
                : null;
        return pod is null && claim.DeletionTimestamp is null
            ? new Step.DeleteClaim(member.Name, claim.Name, claim.Uid) { UnboundVersion = claim.ResourceVersion }
            : null;
    }

    /// <summary>
    /// Returns whether the PVC or its template differs from the spec. The PVC itself is compared only if it is older
    /// than its StatefulSet, which means that it was created from another template. A newer PVC may legitimately
    /// differ, because some webhooks override the StorageClass.
    /// </summary>
    static bool DiffersFromSpec(StorageSpec desired, V1StatefulSet set, V1PersistentVolumeClaim claim)
    {
        var size = desired.Size.ToResourceQuantity().ToDecimal();
        return (
                set.Spec.VolumeClaimTemplates?.FirstOrDefault() is { } template
                && (
                    template.Spec?.StorageClassName != desired.StorageClassName
                    || VolumeSizes.Requested(template) != size
                    // An API server without VolumeAttributesClass support drops the field, so a missing value does not
                    // count as a difference.
                    || (template.Spec?.VolumeAttributesClassName is { } has && has != desired.VolumeAttributesClassName)
                )
            )
            || (
                IsOlder(claim, set)
                && (
                    (desired.StorageClassName is { } name && claim.Spec.StorageClassName != name)
                    || VolumeSizes.Requested(claim) != size
                )
            );
    }

    static bool IsOlder(V1PersistentVolumeClaim claim, V1StatefulSet set) =>
        claim.Metadata.CreationTimestamp < set.Metadata.CreationTimestamp;

    /// <summary>
    /// Deletes the PVCs of removed members once the desired number of members is healthy. It does nothing while the PVC
    /// of an active member is marked for deletion, because the old volumes may then be the last copies of the data.
    /// </summary>
    public static Decision? DeleteLeftoverClaims(Diagnosis diagnosis) =>
        diagnosis.Operation is null
        && diagnosis.AllVotersHealthy
        && diagnosis.Members.All(member => ClaimState.StopBlocker(member) is null)
        && diagnosis.Voters.Count() >= diagnosis.View.Spec.Replicas
            ? DeleteRemovedClaims(diagnosis.View)
            : null;

    /// <summary>
    /// Deletes the PVCs of removed members early if a new member cannot get a volume. A PVC that is only waiting for
    /// its pod to be scheduled does not trigger the deletion. Returns <c>null</c> if the deletion is unnecessary or
    /// <see cref="DataSafety"/> forbids it.
    /// </summary>
    /// <remarks>
    /// For example:
    /// 1. A quota allows three PVCs, or the disks have capacity for three volumes.
    /// 2. orders-2 loses its disk and is removed. Its PVC is retained until the replacement member is ready.
    /// 3. orders-4 cannot get a volume, so the cluster would stay at two members until a user intervened.
    /// </remarks>
    public static Decision.Execute? FreeCapacity(Diagnosis diagnosis, MemberHealth joining) =>
        CannotGetVolume(diagnosis.View, joining)
        && diagnosis.View.ObservedAt - joining.StatefulSet?.Metadata.CreationTimestamp >= PodHealth.StuckAfter
        && DeleteRemovedClaims(diagnosis.View) is { } left
        && DataSafety.Check(diagnosis, left.Step) is null
            ? left
            : null;

    /// <summary>
    /// Returns whether the joining member cannot get a volume. Only the scheduler's free-text message shows whether an
    /// unschedulable pod lacks a node or a volume. Such a pod is therefore assumed to lack a volume only if the most
    /// recently removed member had a disk failure. That member's volume is of no further use.
    /// </summary>
    static bool CannotGetVolume(ClusterView view, MemberHealth joining) =>
        joining.Claim is null
        || joining.Health.Reason == Reason.ProvisioningFailed
        || (
            joining.Claim?.Status?.Phase == "Pending"
            && joining.Health.Reason == Reason.Unschedulable
            && view.Status.RemovedMembers is [var removed, ..]
            && removed.Reason.IsAnyOf(Reason.DiskLost, Reason.DiskDamaged)
        );

    static Decision.Execute? DeleteRemovedClaims(ClusterView view)
    {
        if (view.Spec.Storage.RetentionPolicy.WhenScaled != RetentionPolicySpec.Delete)
            return null;
        var left =
            from claim in view.Claims
            where
                claim.Metadata.DeletionTimestamp is null
                && VolumeIdentity.Of(claim) is { Removed: RetentionPolicySpec.Delete } mark
                && mark.Token == view.Status.ClusterToken
            let member = MemberName.FromClaimName(view.Name, claim.Metadata.Name)
            where member is not null
            select new Step.DeleteClaim(member.Value, claim.Metadata.Name, claim.Metadata.Uid);
        return view.NextStep(left);
    }

    /// <summary>
    /// Sets the VolumeAttributesClass of each bound PVC. Kubernetes does not allow the class to be removed once it is
    /// set.
    /// </summary>
    public static Decision? Modify(Diagnosis diagnosis)
    {
        if (diagnosis.View.Spec.Storage.VolumeAttributesClassName is not { } desired)
            return null;
        var claims = diagnosis
            .Members.Select(member => member.Claim)
            .OfType<V1PersistentVolumeClaim>()
            .Where(claim => claim.Metadata.DeletionTimestamp is null && claim.Status?.Phase != "Pending")
            .ToList();
        var steps = claims
            .Where(claim => claim.Spec.VolumeAttributesClassName != desired)
            .Select(claim => new Step.ModifyClaim(claim.Metadata.Name, claim.Metadata.Uid, desired));
        if (diagnosis.View.NextStep(steps) is { } modify)
            return modify;
        return claims.FirstOrDefault(claim => claim.Status?.ModifyVolumeStatus is not null) is { } pending
            ? new Decision.Decline(
                pending.Status.ModifyVolumeStatus.Status == "InProgress"
                    ? StorageReasons.VolumeModifying
                    : StorageReasons.StorageChangeUnsupported,
                $"the change of PVC {pending.Metadata.Name} to VolumeAttributesClass {desired} is"
                    + $" {pending.Status.ModifyVolumeStatus.Status}; see the events of the PVC"
            )
            : null;
    }

    /// <summary>
    /// Returns the members whose volume does not use the StorageClass in the spec. If the spec names no class, no
    /// member is replaced, because the operator does not know the default class.
    /// </summary>
    public static IEnumerable<MemberHealth> WithOutdatedClass(Diagnosis diagnosis) =>
        diagnosis.View.Spec.Storage.StorageClassName is { } desired
            ? diagnosis.Members.Where(member => UsesOtherClass(desired, member.StatefulSet, member.Claim))
            : [];

    /// <summary>
    /// Returns whether a member's volume uses a StorageClass other than the desired one. A class that a webhook
    /// substituted is not treated as a difference, because every new volume would get the same class.
    /// </summary>
    public static bool UsesOtherClass(string desired, V1StatefulSet? set, V1PersistentVolumeClaim? claim)
    {
        var requested = set?.Spec.VolumeClaimTemplates?.FirstOrDefault()?.Spec;
        return claim?.Spec is { } actual
            ? (actual.StorageClassName ?? "") != desired
                && (set is null || requested?.StorageClassName != desired || IsOlder(claim, set))
            : requested is not null && requested.StorageClassName != desired;
    }
}
