using k8s.Models;

namespace Operator.Core;

/// <summary>Volumes that are to be larger.</summary>
/// <remarks>A StatefulSet's claim template cannot be changed and need not be: the claim itself grows, and a claim is
/// never made twice from one template, since a member that lost its disk is replaced by one with another
/// number.</remarks>
static class VolumeRules
{
    /// <summary>Has the volumes outlive the StoreCluster, when that is wanted, and those of removed members too. It may
    /// be deleted at any moment, so this comes before everything else, and nothing stops it.</summary>
    public static Decision Release(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (RestoreRules.KeepsFormer(view))
            return new Decision.Act(new Step.KeepRetired());
        return view.Spec.DeletesData
            ? Decision.NothingToDo
            : view.First(
                view.Claims.Where(claim => claim.Metadata.DeletionTimestamp is null && view.Owns(claim))
                    .Select(owned => new Step.OwnClaim(owned.Metadata.Name, owned.Metadata.Uid, Owned: false))
                    .Concat(SecretRetention.Changes(view, owned: false))
            ) ?? Decision.NothingToDo;
    }

    /// <summary>Whether no volume was ever bound to it, and so no data written. One that asks for a snapshot, or for a
    /// certain volume, is about to hold data, and somebody has made it for that.</summary>
    public static bool IsUnbound(V1PersistentVolumeClaim? claim) =>
        claim
            is {
                Status.Phase: "Pending",
                Spec: { VolumeName: null or "", DataSource: null, DataSourceRef: null, Selector: null }
            };

    /// <summary>Why a member's pod is not stopped: somebody has deleted its volume claim, and Kubernetes waits with
    /// that for as long as the pod uses it. Null when it may be stopped.</summary>
    public static string? LostWithPod(MemberHealth member) =>
        member
            is {
                Claim: { Metadata: { DeletionTimestamp: not null } claim } volume,
                Pod.Metadata: { DeletionTimestamp: null } pod
            }
        && !IsUnbound(volume)
            ? $"somebody deleted volume claim {claim.Name}, which goes with its data as soon as pod {pod.Name} stops"
            : null;

    /// <summary>How to keep the data of a claim that somebody has deleted.</summary>
    public const string Keep = "set persistentVolumeReclaimPolicy of its PersistentVolume to Retain";

    /// <summary>What comes before another claim for a volume whose claim is gone. Kubernetes gives it to none
    /// else.</summary>
    public const string Free = "take spec.claimRef off that PersistentVolume";

    /// <summary>Why a StoreRestore does not end a member's pod for good, and how to go on; null when it may. It forgets
    /// the pod of a lost node, which Kubernetes has told to end long before, and the volume claim goes then.</summary>
    /// <param name="what">What ends the pod.</param>
    public static string? LostForGood(ClusterView view, MemberHealth member, string what) =>
        member is { Pod: not null, Claim: { Metadata.DeletionTimestamp: not null } claim } && !IsUnbound(claim)
            ? $"somebody deleted volume claim {claim.Metadata.Name}, which goes with its data as soon as pod"
                + $" {member.Name.Pod} is gone, and {what} ends that pod. To keep the data, {Keep}. Then, or if nobody"
                + $" needs it, run kubectl delete pod {member.Name.Pod} -n {view.Namespace} --force"
            : null;

    /// <summary>Whether a claim can be made anew and nothing is lost.</summary>
    /// <remarks>One without a volume may stand for data all the same:
    ///   1. Velero makes the claims and pods of a cluster anew that had formed;
    ///   2. it fills the volumes that these get with what its file-system backup has;
    ///   3. so until members serve, what belonged to a formed cluster is awaited.</remarks>
    public static bool IsDisposable(ClusterView view, V1PersistentVolumeClaim? claim) =>
        IsUnbound(claim) && (view.Membership is not null || VolumeIdentity.Of(claim!)?.ClusterId is null);

    /// <summary>A claim that has no volume yet, and asks for another class or size than the spec does now. Neither can
    /// be changed in it, nor in its StatefulSet: so the StatefulSet goes first, with its waiting pod, then the claim,
    /// and both are made anew.</summary>
    public static Decision Unbound(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var wanted = view.Spec.Storage with { Size = SizeOfNext(view) };
        return view.First(
            diagnosis
                .Members.Where(member => IsDisposable(view, member.Claim))
                .Select(member => Remake(wanted, member))
                .OfType<Step>()
        ) ?? Decision.NothingToDo;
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
        var size = Amount(wanted.Size.ToResourceQuantity());
        return (
                set.Spec.VolumeClaimTemplates?.FirstOrDefault() is { } template
                && (
                    template.Spec?.StorageClassName != wanted.StorageClassName
                    || Requested(template) != size
                    // An API server without the feature drops the field, so its absence is no difference.
                    || (template.Spec?.VolumeAttributesClassName is { } has && has != wanted.VolumeAttributesClassName)
                )
            )
            || (
                IsOlder(claim, set)
                && (
                    (wanted.StorageClassName is { } name && claim.Spec.StorageClassName != name)
                    || Requested(claim) != size
                )
            );
    }

    static bool IsOlder(V1PersistentVolumeClaim claim, V1StatefulSet set) =>
        claim.Metadata.CreationTimestamp < set.Metadata.CreationTimestamp;

    /// <summary>The volumes of members that were removed, once as many as are wanted serve without them. Not while
    /// somebody has deleted the volume claim of one that serves: these may be the last that have the data.</summary>
    public static Decision Leftover(Diagnosis diagnosis) =>
        diagnosis.Operation is null
        && diagnosis.AllVotersHealthy
        && diagnosis.Members.All(member => LostWithPod(member) is null)
        && diagnosis.Voters.Count() >= diagnosis.View.Spec.Replicas
            ? OfRemoved(diagnosis.View) ?? Decision.NothingToDo
            : Decision.NothingToDo;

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
            joining is { Claim.Status.Phase: "Pending", Health.Reason: Reason.Unschedulable }
            && view.Status.RemovedMembers is [{ Reason: Reason.DiskLost or Reason.DiskDamaged }, ..]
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

    /// <summary>All disks are full, and with them the quorum is gone: larger ones bring it back, so they cannot wait
    /// for it.</summary>
    public static Decision Grow(Diagnosis diagnosis) =>
        diagnosis.View.Membership is null ? Resize(diagnosis) : Decision.NothingToDo;

    /// <summary>The rule, and while it waits for somebody, larger volumes: disks that fill up do not wait, and a
    /// StorageClass that refuses keeps nothing from being done then.</summary>
    public static Func<Diagnosis, Decision> GrowMeanwhile(Func<Diagnosis, Decision> rule) =>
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

    /// <summary>How long members that are to be restarted wait for their volumes.</summary>
    static readonly TimeSpan GrowthPatience = TimeSpan.FromMinutes(5);

    /// <summary>Larger volumes come before a restart that would have to be repeated for them:
    ///   1. quota and size are raised together;
    ///   2. a quota counts only as far as it fits into the volumes that are there, so members restart for a part of it;
    ///   3. the volumes grow, and members restart for the rest.</summary>
    public static Decision GrowFirst(Diagnosis diagnosis) =>
        diagnosis.Operation is null
        && diagnosis.Members.Any(member => member.Outdated)
        && Rollback.FollowsVolumes(diagnosis.View)
        && Resize(diagnosis) is Decision.Act larger
            ? larger
            : Decision.NothingToDo;

    /// <summary>Why members are not restarted yet; null when they may be. Some volumes never grow, and nobody says
    /// so.</summary>
    public static Decision.Decline? Growing(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var isLate =
            Conditions.Find(view.Status.Conditions, ConditionTypes.UpdatePending) is { LastTransitionTime: var since }
            && view.ObservedAt - since >= GrowthPatience;
        return
            !isLate
            && Rollback.FollowsVolumes(view)
            && diagnosis.Members.FirstOrDefault(member => member.Claim is { } claim && Held(claim) < Requested(claim))
                is { } growing
            ? new Decision.Decline(
                Reason.VolumeResizing,
                $"the quota follows the volumes, and {growing.Name.Claim} is still growing; members restart"
                    + " once, after it"
            )
            : null;
    }

    /// <summary>Last of all rules: a StorageClass that refuses must not keep anything else from being done.</summary>
    public static Decision Expand(Diagnosis diagnosis) =>
        diagnosis.Operation is null ? Resize(diagnosis) : Decision.NothingToDo;

    /// <summary>Sets the VolumeAttributesClass of each bound PVC. Kubernetes does not allow removing it.</summary>
    public static Decision Modify(Diagnosis diagnosis)
    {
        if (diagnosis.View.Spec.Storage.VolumeAttributesClassName is not { } wanted)
            return Decision.NothingToDo;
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
                    ? Reason.VolumeModifying
                    : Reason.StorageUnchangeable,
                $"the change of PVC {pending.Metadata.Name} to VolumeAttributesClass {wanted} is"
                    + $" {pending.Status.ModifyVolumeStatus.Status}; see the events of the PVC"
            )
            : Decision.NothingToDo;
    }

    static Decision Resize(Diagnosis diagnosis)
    {
        var wanted = Amount(diagnosis.View.Spec.Storage.Size.ToResourceQuantity());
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
            : Decision.NothingToDo;
    }

    /// <summary>Members whose volume is of another StorageClass than the one that the spec names. Which one is the
    /// default, only Kubernetes knows: without a name nobody is replaced.</summary>
    public static IEnumerable<MemberHealth> OfFormerClass(Diagnosis diagnosis) =>
        diagnosis.View.Spec.Storage.StorageClassName is { } wanted
            ? diagnosis.Members.Where(member => IsOfOther(wanted, member.Set, member.Claim))
            : [];

    /// <summary>What a webhook writes in place of the wanted class is what every new volume would have as
    /// well.</summary>
    static bool IsOfOther(string wanted, V1StatefulSet? set, V1PersistentVolumeClaim? claim)
    {
        var asked = set?.Spec.VolumeClaimTemplates?.FirstOrDefault()?.Spec;
        return claim?.Spec is { } made
            ? (made.StorageClassName ?? "") != wanted
                && (set is null || asked?.StorageClassName != wanted || IsOlder(claim, set))
            : asked is not null && asked.StorageClassName != wanted;
    }

    /// <summary>What a claim asks for; null when it does not say.</summary>
    public static decimal? Requested(V1PersistentVolumeClaim claim) =>
        claim.Spec?.Resources?.Requests is { } requests && requests.TryGetValue("storage", out var size)
            ? Amount(size)
            : null;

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
            && IsOfOther(
                name,
                view.StatefulSets.FirstOrDefault(set => $"data-{set.Metadata.Name}-0" == claim.Metadata.Name),
                claim
            );
        var least = view.Claims.Where(claim => HoldsData(view, claim) && !IsOfFormerClass(claim)).Min(Used);
        return least is { } bytes && bytes > Amount(wanted.Size.ToResourceQuantity())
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
        && !IsDisposable(view, claim);

    /// <summary>What a claim asks for, as far as it has that: some volumes are larger than anybody wanted.</summary>
    static decimal? Used(V1PersistentVolumeClaim claim) =>
        Requested(claim) < Held(claim) ? Requested(claim) : Held(claim);

    static decimal? Capacity(V1PersistentVolumeClaim claim) =>
        claim.Status?.Capacity is { } capacity && capacity.TryGetValue("storage", out var size) ? Amount(size) : null;

    static decimal Amount(ResourceQuantity quantity) => quantity.ToDecimal();
}
