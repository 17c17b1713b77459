using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Storage;

/// <summary>Expands existing PVCs and determines the size of new PVCs.</summary>
/// <remarks>
/// A StatefulSet's volumeClaimTemplates are immutable, but they never need to change. The operator expands the PVC
/// directly. If a member loses its disk, the replacement member gets a new StatefulSet.
/// </remarks>
static class VolumeSizes
{
    /// <summary>
    /// Expands the volumes while the cluster has no quorum. If full disks caused the quorum loss, only an expansion can
    /// restore the quorum.
    /// </summary>
    public static Decision? Grow(Diagnosis diagnosis) => diagnosis.View.Membership is null ? Resize(diagnosis) : null;

    /// <summary>
    /// Wraps a rule so that volumes are expanded while the rule is blocked, because disks keep filling up in the
    /// meantime. A rejected expansion does not block the rule.
    /// </summary>
    public static Func<Diagnosis, Decision?> ExpandWhileBlocked(Func<Diagnosis, Decision?> rule) =>
        diagnosis =>
        {
            bool IsRejected(Decision.Execute execute) => diagnosis.View.IsRejected(execute.Step);
            var decision = rule(diagnosis);
            return
                (decision is Decision.Halt || (decision is Decision.Execute execute && IsRejected(execute)))
                && Resize(diagnosis) is Decision.Execute larger
                && !IsRejected(larger)
                ? larger
                : decision;
        };

    /// <summary>Expands the volumes unless a member is joining or leaving.</summary>
    public static Decision? Expand(Diagnosis diagnosis) => diagnosis.Operation is null ? Resize(diagnosis) : null;

    public static Decision? Resize(Diagnosis diagnosis)
    {
        var desired = diagnosis.View.Spec.Storage.Size.ToResourceQuantity().ToDecimal();
        var claims = diagnosis
            .Members.Select(member => member.Claim)
            .OfType<V1PersistentVolumeClaim>()
            .Where(claim => claim.Metadata.DeletionTimestamp is null)
            .ToList();
        Decision.Execute? ResizeAll(Func<V1PersistentVolumeClaim, bool> isWrong) =>
            diagnosis.View.NextStep(
                claims
                    .Where(isWrong)
                    .Select(claim => claim.Metadata)
                    .Select(claim => new Step.ResizeClaim(claim.Name, claim.Uid, diagnosis.View.Spec.Storage.Size))
            );
        // A PVC requests more than the size in the spec if an expansion failed and the spec was then reverted.
        // Kubernetes accepts a reduced request only if the new request still exceeds the PVC's capacity. Requests that
        // do not meet this condition are left unchanged.
        if (
            ResizeAll(claim =>
                Requested(claim) < desired || (Requested(claim) > desired && Capacity(claim) < desired)
            ) is
            { } resize
        )
            return resize;
        return claims.FirstOrDefault(claim => Capacity(claim) < desired) is { } growing
            ? new Decision.Decline(
                Reason.VolumeResizing,
                $"PVC {growing.Metadata.Name} is being expanded from {growing.Status.Capacity["storage"]} to"
                    + $" {growing.Spec.Resources.Requests["storage"]}"
            )
            : null;
    }

    /// <summary>Returns the size in bytes that a PVC requests, or <c>null</c> if it is not set.</summary>
    public static decimal? Requested(V1PersistentVolumeClaim claim) =>
        Quantity.Amount(claim.Spec?.Resources?.Requests, "storage");

    /// <summary>
    /// Returns the capacity of a PVC in bytes, which may be less than its requested size. Returns <c>null</c> if
    /// neither value is set. A pending file system resize is treated as complete, because it finishes before the next
    /// pod starts.
    /// </summary>
    public static decimal? EffectiveCapacity(V1PersistentVolumeClaim claim) =>
        claim.Status?.Conditions?.Any(one => one is { Type: "FileSystemResizePending", Status: "True" }) == true
            ? Requested(claim)
            : Capacity(claim) ?? Requested(claim);

    /// <summary>
    /// Returns the size in bytes of the smallest member volume, or <c>null</c> if no such volume exists.
    /// </summary>
    public static decimal? Smallest(ClusterView view) =>
        view
            .Claims.Where(claim =>
                VolumeIdentity.Of(claim) is { Removed: null } mark
                && mark.Token == view.Status.ClusterToken
                && MemberName.FromClaimName(view.Name, claim.Metadata.Name) is not null
            )
            .Min(EffectiveCapacity);

    /// <summary>
    /// Returns the volume size for a new member. This is the size in the spec or the size of the smallest existing
    /// volume, whichever is larger, because the data might not fit on a smaller volume. A smaller size in the spec
    /// takes effect only if the StorageClass changes as well.
    /// </summary>
    public static Quantity SizeForNewMember(ClusterView view)
    {
        var storage = view.Spec.Storage;
        bool HasOutdatedClass(V1PersistentVolumeClaim claim) =>
            storage.StorageClassName is { } name
            && VolumeRules.UsesOtherClass(
                name,
                view.StatefulSets.FirstOrDefault(set => $"data-{set.Metadata.Name}-0" == claim.Metadata.Name),
                claim
            );
        var smallest = view.Claims.Where(claim => ContainsData(view, claim) && !HasOutdatedClass(claim)).Min(Used);
        return smallest is { } bytes && bytes > storage.Size.ToResourceQuantity().ToDecimal()
            ? new Quantity(bytes % Mebibyte == 0 ? $"{bytes / Mebibyte:0}Mi" : $"{bytes}")
            : storage.Size;
    }

    const int Mebibyte = 1 << 20;

    /// <summary>
    /// Returns whether the PVC belongs to a current member. Until a restored cluster has bootstrapped, the PVCs of the
    /// retired members count as well, because the restored data needs as much space.
    /// </summary>
    static bool ContainsData(ClusterView view, V1PersistentVolumeClaim claim) =>
        MemberName.FromClaimName(view.Name, claim.Metadata.Name) is { } member
        && VolumeIdentity.Of(claim) is { Removed: null } mark
        && (mark.Token == view.Status.ClusterToken || (!view.IsBootstrapped && view.IsRetired(member)))
        && !ClaimState.IsDisposable(view, claim);

    /// <summary>
    /// Returns the smaller of a PVC's request and its capacity, because some volumes are larger than requested.
    /// </summary>
    static decimal? Used(V1PersistentVolumeClaim claim) =>
        Requested(claim) < EffectiveCapacity(claim) ? Requested(claim) : EffectiveCapacity(claim);

    static decimal? Capacity(V1PersistentVolumeClaim claim) => Quantity.Amount(claim.Status?.Capacity, "storage");
}
