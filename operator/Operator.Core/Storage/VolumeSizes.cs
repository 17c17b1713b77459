using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Storage;

/// <summary>Expands PVCs, and determines the size of new ones.</summary>
/// <remarks>A StatefulSet's claim template is immutable, but need not change: the PVC itself grows, and a member that
/// loses its disk is replaced by one with a new StatefulSet.</remarks>
static class VolumeSizes
{
    /// <summary>All disks are full, and with them the quorum is gone: larger ones bring it back, so they cannot wait
    /// for it.</summary>
    public static Decision? Grow(Diagnosis diagnosis) => diagnosis.View.Membership is null ? Resize(diagnosis) : null;

    /// <summary>The rule, and while it waits for somebody, larger volumes: disks that fill up do not wait, and a
    /// StorageClass that refuses keeps nothing from being done then.</summary>
    public static Func<Diagnosis, Decision?> GrowMeanwhile(Func<Diagnosis, Decision?> rule) =>
        diagnosis =>
        {
            bool IsRefused(Decision.Act act) => diagnosis.View.IsRefused(act.Step);
            var decision = rule(diagnosis);
            return
                (decision is Decision.Halt || (decision is Decision.Act wanted && IsRefused(wanted)))
                && Resize(diagnosis) is Decision.Act larger
                && !IsRefused(larger)
                ? larger
                : decision;
        };

    /// <summary>Last of all rules: a StorageClass that refuses must not keep anything else from being done.</summary>
    public static Decision? Expand(Diagnosis diagnosis) => diagnosis.Operation is null ? Resize(diagnosis) : null;

    public static Decision? Resize(Diagnosis diagnosis)
    {
        var wanted = diagnosis.View.Spec.Storage.Size.ToResourceQuantity().ToDecimal();
        var claims = diagnosis
            .Members.Select(member => member.Claim)
            .OfType<V1PersistentVolumeClaim>()
            .Where(claim => claim.Metadata.DeletionTimestamp is null)
            .ToList();
        Decision.Act? ResizeAll(Func<V1PersistentVolumeClaim, bool> isWrong) =>
            diagnosis.View.First(
                claims
                    .Where(isWrong)
                    .Select(claim => claim.Metadata)
                    .Select(claim => new Step.ResizeClaim(claim.Name, claim.Uid, diagnosis.View.Spec.Storage.Size))
            );
        // One that asks for more: the StorageClass could not give it, and the wish was taken back. Kubernetes refuses a
        // claim that asks for no more than it has, so that one stays as it is.
        if (
            ResizeAll(claim => Requested(claim) < wanted || (Requested(claim) > wanted && Capacity(claim) < wanted)) is
            { } resize
        )
            return resize;
        return claims.FirstOrDefault(claim => Capacity(claim) < wanted) is { } growing
            ? new Decision.Decline(
                Reason.VolumeResizing,
                $"volume claim {growing.Metadata.Name} has {growing.Status.Capacity["storage"]} of"
                    + $" {growing.Spec.Resources.Requests["storage"]} so far"
            )
            : null;
    }

    /// <summary>What a claim asks for; null when it does not say.</summary>
    public static decimal? Requested(V1PersistentVolumeClaim claim) =>
        Quantity.Amount(claim.Spec?.Resources?.Requests, "storage");

    /// <summary>What a claim has, which may be less than it asks for; null when it says neither. Where the volume has
    /// grown and its file system has not, that grows before the next pod starts.</summary>
    public static decimal? Held(V1PersistentVolumeClaim claim) =>
        claim.Status?.Conditions?.Any(one => one is { Type: "FileSystemResizePending", Status: "True" }) == true
            ? Requested(claim)
            : Capacity(claim) ?? Requested(claim);

    /// <summary>Bytes of the smallest volume that a member has; null when there is none.</summary>
    public static decimal? Smallest(ClusterView view) =>
        view
            .Claims.Where(claim =>
                VolumeIdentity.Of(claim) is { Removed: null } mark
                && mark.Token == view.Status.ClusterToken
                && MemberName.OfClaim(view.Name, claim.Metadata.Name) is not null
            )
            .Min(Held);

    /// <summary>What a new member's volume is to have: as the spec says, and no less than members have. A smaller size
    /// is declined, for their data need not fit into it. It counts when the StorageClass changes as well.</summary>
    public static Quantity SizeOfNext(ClusterView view)
    {
        var wanted = view.Spec.Storage;
        bool IsOfFormerClass(V1PersistentVolumeClaim claim) =>
            wanted.StorageClassName is { } name
            && VolumeRules.IsOfOther(
                name,
                view.StatefulSets.FirstOrDefault(set => $"data-{set.Metadata.Name}-0" == claim.Metadata.Name),
                claim
            );
        var least = view.Claims.Where(claim => HoldsData(view, claim) && !IsOfFormerClass(claim)).Min(Used);
        return least is { } bytes && bytes > wanted.Size.ToResourceQuantity().ToDecimal()
            ? new Quantity(bytes % Mebibyte == 0 ? $"{bytes / Mebibyte:0}Mi" : $"{bytes}")
            : wanted.Size;
    }

    const int Mebibyte = 1 << 20;

    /// <summary>Whether a member has it; or had it until a StoreRestore, whose cluster has yet to form with as much
    /// data.</summary>
    static bool HoldsData(ClusterView view, V1PersistentVolumeClaim claim) =>
        MemberName.OfClaim(view.Name, claim.Metadata.Name) is { } member
        && VolumeIdentity.Of(claim) is { Removed: null } mark
        && (mark.Token == view.Status.ClusterToken || (!view.Formed && view.IsRetired(member)))
        && !ClaimState.IsDisposable(view, claim);

    /// <summary>What a claim asks for, as far as it has that: some volumes are larger than anybody wanted.</summary>
    static decimal? Used(V1PersistentVolumeClaim claim) =>
        Requested(claim) < Held(claim) ? Requested(claim) : Held(claim);

    static decimal? Capacity(V1PersistentVolumeClaim claim) => Quantity.Amount(claim.Status?.Capacity, "storage");
}
