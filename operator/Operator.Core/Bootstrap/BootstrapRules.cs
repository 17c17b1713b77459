using k8s.Models;
using Operator.Api;
using Operator.Core.Migration;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Bootstrap;

/// <summary>Bootstraps a new cluster exactly once, or resumes one from retained volumes.</summary>
static class BootstrapRules
{
    /// <summary>The token is in status before the first object exists, and with it what a StoreBackup's name stood for.
    /// StatefulSets carry it too: a StoreCluster whose status was lost (restored from a backup of Kubernetes objects,
    /// say) finds its name again instead of becoming another cluster. Where only volumes are left, they tell it
    /// (<see cref="RetainedData"/>).</summary>
    public static Decision? MintToken(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Status.ClusterToken is not null)
            return null;
        var begun = RetainedData.OfStatefulSets(view);
        if (begun is null && (Unlabelled(view) ?? Misnamed(view)) is { } unseen)
            return unseen;
        var left = begun is null ? RetainedData.Of(view) : [];
        var kept = left.FirstOrDefault(data => !IsLeftAlone(view.Spec, data));
        if (kept is not null)
            return Continue(view, kept, left);
        if (begun is null && (LeftByRepair(view) ?? Unmarked(view)) is { } asked)
            return asked;
        var source = RestoreSource.Of(view);
        if (source is RestoreSource.Awaited awaited && !HasBegun(diagnosis, begun?.Token))
            return new Decision.Halt(awaited.Reason, awaited.Message);
        return new MintToken(begun?.Token)
        {
            // Above all that is there, so that this is the one which an applied StoreCluster goes on with next
            // time.
            Epoch = left.Count > 0 ? left.Max(data => data.Mark.Epoch) + 1 : begun?.Epoch,
            Bootstrap = BootstrapLatch.Latch(view.Spec),
            Restore = view.Spec.Bootstrap?.Restore?.Backup is null ? null : (source as RestoreSource.Found)?.Restore,
        };
    }

    /// <summary>Somebody asked to begin with something else: with a backup or an etcd that this data did not begin
    /// with, or beside this very data. One that never formed holds nothing that could be hidden.</summary>
    static bool IsLeftAlone(StoreClusterSpec spec, RetainedData data) =>
        (
            !BootstrapLatch.IsLatched(spec, data.Mark.Bootstrap)
            && (!data.Formed || spec.Bootstrap is { Restore: not null } or { Etcd: not null })
        ) || (data.Mark.ClusterId is { } id && spec.Bootstrap?.IgnoreVolumesOf?.Contains(id) == true);

    /// <summary>A repair went on without the members of these volumes, and of the one that it went on with nothing is
    /// left. Should that one come back, there would be two clusters: only a person knows.</summary>
    static Decision.Halt? LeftByRepair(ClusterView view) =>
        RetainedData.Of(view, repaired: true).FirstOrDefault(data => !IsLeftAlone(view.Spec, data)) is { } left
            ? new Decision.Halt(
                BootstrapReasons.VolumesKept,
                $"volumes of cluster {left.Mark.ClusterId} are kept"
                    + $" ({string.Join(", ", left.Members.Select(member => member.Claim))}). A StoreRestore had it"
                    + " go on without them, and the volume that it went on with is gone. "
                    + "To go on with these, if that one never comes back, take the annotation"
                    + $" {Annotations.Removed} off each. "
                    + "To start empty and keep them, name the cluster in spec.bootstrap.ignoreVolumesOf"
            )
            : null;

    /// <summary>Without its labels the operator does not see a claim after this, and a member might get that volume as
    /// an empty one.</summary>
    static Decision.Halt? Unlabelled(ClusterView view)
    {
        var claims = HoldingData(view, view.UnlabelledClaims);
        return claims.Count == 0
            ? null
            : new Decision.Halt(
                BootstrapReasons.VolumesKept,
                "volume claims have the names of this cluster's, and not its labels, by which the operator finds them."
                    + $" Run kubectl label pvc {string.Join(' ', claims.Select(claim => claim.Name))}"
                    + $" -n {view.Namespace} --overwrite {Labels.ManagedByOperator} {Labels.Cluster}={view.Name}."
                    + " Then it is said here how to go on. If they are another application's, rename the StoreCluster"
            );
    }

    /// <summary>Somebody has copied claims for another name, to rename a StoreCluster for example. A member has its
    /// data in a folder of its own name: on such a volume it would find none.</summary>
    static Decision.Halt? Misnamed(ClusterView view)
    {
        var claims = HoldingData(
            view,
            view.Claims.Where(claim =>
                VolumeIdentity.Of(claim) is not { IsRemoved: true } && FormerMember(claim.Metadata) is not null
            )
        );
        if (claims.Count == 0 || view.Spec.Bootstrap is { Restore: not null } or { Etcd: not null })
            return null;
        var former = FormerMember(claims[0]);
        return new Decision.Halt(
            BootstrapReasons.VolumesKept,
            $"volume claim {claims[0].Name} was copied from that of {former}. Only a member of that name finds the data"
                + $" on its volume. To use it, make claim data-{former}-0 for it instead, and apply the StoreCluster"
                + " that it belongs to. This one can begin with a backup of that (spec.bootstrap.restore). To start"
                + " empty and keep the volumes, run kubectl annotate pvc"
                + $" {string.Join(' ', claims.Select(claim => claim.Name))} -n {view.Namespace} --overwrite"
                + $" {Annotations.ClusterToken}={claims[0].Uid} {Annotations.Removed}={RetentionPolicySpec.Retain}"
        );
    }

    /// <summary>Whose volume a claim was made for, by its label; null where that is the member of its name, or nobody
    /// says.</summary>
    static string? FormerMember(V1ObjectMeta claim) =>
        claim.Labels is { } labels
        && labels.TryGetValue(Labels.Member, out var member)
        && claim.Name != $"data-{member}-0"
            ? member
            : null;

    /// <summary>Of members' claims those that have a volume, and that nobody else owns.</summary>
    static List<V1ObjectMeta> HoldingData(ClusterView view, IEnumerable<V1PersistentVolumeClaim> claims) =>
        [
            .. claims
                .Where(claim =>
                    claim.Metadata.DeletionTimestamp is null
                    && !view.IsOthers(claim)
                    && !ClaimState.IsUnbound(claim)
                    && MemberName.OfClaim(view.Name, claim.Metadata.Name) is not null
                )
                .Select(claim => claim.Metadata)
                .Take(MemberList.MaxMembers),
        ];

    /// <summary>Somebody made claims anew for volumes that were left, by hand or with a tool that copies no
    /// annotations. An empty cluster beside them would hide the data.</summary>
    static Decision.Halt? Unmarked(ClusterView view)
    {
        var claims = HoldingData(view, view.Claims.Where(claim => VolumeIdentity.Of(claim) is null));
        if (claims.Count == 0 || view.Spec.Bootstrap is { Restore: not null } or { Etcd: not null })
            return null;
        return new Decision.Halt(
            BootstrapReasons.VolumesKept,
            "volume claims have the names of this cluster's, and do not say whose data they hold. Each has to have the"
                + " volume that the claim of its name had before: a member finds no other's data. To go on with that"
                + $" data, run kubectl annotate pvc {string.Join(' ', claims.Select(claim => claim.Name))}"
                + $" -n {view.Namespace} {Annotations.ClusterToken}={claims[0].Uid}. To start empty and keep"
                + $" them, run it with {Annotations.Removed}={RetentionPolicySpec.Retain} at the end. Are they empty?"
                + " Then delete them: the operator makes its own"
        );
    }

    static Decision? Continue(ClusterView view, RetainedData kept, IReadOnlyList<RetainedData> left)
    {
        // It took etcd's place once, perhaps for a trial, and etcd has gone on since.
        if (kept.Formed && view.Spec.Bootstrap?.Etcd is { SwitchOver: false })
            return new Decision.Halt(
                BootstrapReasons.VolumesKept,
                $"volumes of cluster {kept.Mark.ClusterId ?? "that took etcd's place before"} are kept"
                    + $" ({string.Join(", ", kept.Members.Select(member => member.Claim))}). "
                    + "To go on with them, set spec.bootstrap.etcd.switchOver: true. To copy etcd anew and keep"
                    + $" them, {LeaveAlone(view, kept)}"
            );
        // Somebody may have left later data aside. What serves now is what an applied StoreCluster goes on with next
        // time, also when it does not name that data any more.
        var aside = left.Where(data => data.Formed && data.Mark.Token != kept.Mark.Token);
        var epoch = aside.Select(data => data.Mark.Epoch + 1).Append(kept.Mark.Epoch).Max();
        return new MintToken(kept.Mark.Token, kept)
        {
            Epoch = epoch > 1 ? epoch : null,
            Bootstrap = kept.Mark.Bootstrap,
        };
    }

    /// <summary>How to begin beside kept volumes. Those of a cluster that has not formed do not say its id, so no field
    /// can name it.</summary>
    static string LeaveAlone(ClusterView view, RetainedData kept) =>
        kept.Mark.ClusterId is not null
            ? "name the cluster in spec.bootstrap.ignoreVolumesOf"
            : $"run kubectl annotate pvc {string.Join(' ', kept.Members.Select(member => member.Claim))}"
                + $" -n {view.Namespace} --overwrite {Annotations.Removed}={RetentionPolicySpec.Retain}";

    /// <summary>
    /// One seed, one time for each token:
    ///   1. number and operation go to status;
    ///   2. the seed's StatefulSet is made with state "new";
    ///   3. it answers, and its cluster id and the time are latched in status. From here on "new" is never rendered
    ///      again under this token.
    /// A crash between any two of these resumes at the next.
    /// </summary>
    /// <remarks>Only who has a StatefulSet of this StoreCluster speaks for it:
    ///   1. a StoreCluster is deleted and made anew at once, by kubectl replace --force for example;
    ///   2. the StatefulSets of the former are collected, and its pods have half a minute to end, in which they answer;
    ///   3. were their store taken for this one, its members would be made again, on volumes that may be gone as
    ///      well.</remarks>
    public static Decision? Form(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Formed)
            // The volumes from which it was taken up may not have told its id.
            return view is { Status.ClusterId: null, Membership: { } formed }
                ? new LatchFormed(formed.ClusterId)
                : null;
        if (view.Membership is { } membership)
        {
            return diagnosis.Members.Any(member =>
                member.Set is not null && member.Report?.ClusterId == membership.ClusterId
            )
                ? new LatchFormed(membership.ClusterId)
                : new Decision.Halt(
                    Reason.PodTerminating,
                    "pods of an earlier StoreCluster of this name still answer; they are waited for until they"
                        + " have ended"
                );
        }

        // Those that have a StatefulSet may be too few for a quorum, or nobody has one. Volumes name all members.
        if (
            RetainedData.Of(view).FirstOrDefault(data => data.Formed && data.Mark.Token == view.Status.ClusterToken) is
            { } kept
        )
            return new TakeUp(kept);
        if (diagnosis.Members.Any(HasJoined))
            return new Decision.Halt(
                BootstrapReasons.StatusLost,
                "members exist that have joined a cluster; waiting for one of them to answer instead of"
                    + " forming another cluster"
            );
        if (view.Status.Restoration is null && RestoreSource.Of(view) is null && diagnosis.Members.Any(IsRestoring))
            return new Decision.Halt(
                BootstrapReasons.StatusLost,
                $"epoch {view.Epoch} began with a StoreRestore that is gone, as is what status said of it;"
                    + " nothing is formed in its place. Make another StoreRestore, with from and backupSetID"
            );
        if (diagnosis.Operation is not { Kind: Operations.Form } operation)
            return new Step.StartOperation(Operations.Form, BegunSeed(diagnosis) ?? MemberNumbers.Next(view));
        if (RestoreSource.Of(view) is RestoreSource.Awaited awaited)
            return new Decision.Halt(awaited.Reason, awaited.Message);
        var seed = diagnosis.Find(operation.Member)!;
        if (SeedRules.Leave(diagnosis, seed) is { } left)
            return left;
        if (seed.Set is null && ClaimState.IsDisposable(view, seed.Claim))
            return new Decision.Halt(
                BootstrapReasons.VolumePending,
                $"volume claim {seed.Name.Claim} never had a volume, and is made anew"
            );
        var mode = BootstrapMode.Form(seed.Name, view.Namespace);
        var rendered = DesiredStatefulSet.Member(view, seed.Name, mode, seed.Set);
        if (seed.Set is null)
            return new Step.Apply(rendered);
        if (
            seed is { HasWantedTemplate: false, Pod.Metadata.DeletionTimestamp: null }
            && PodDryRun.Of(view, seed, rendered) is { } tried
        )
            return tried is Decision.Decline refused ? new Decision.Halt(refused.Reason, refused.Message) : tried;
        if (!ChildObject.IsCurrent(seed.Set, rendered) || !seed.HasWantedTemplate)
            return new Step.Apply(rendered);
        if (seed is { Outdated: true, Ready: false, Pod: { Metadata.DeletionTimestamp: null } pod })
            return new Step.DeletePod(pod, "it runs an older template and is not ready");
        if (MigrationRules.Tell(view, seed, rendered.Spec.Template.Spec) is { } told)
            return told;
        if (KnowsOthers(view, seed))
            return new TakeUp(
                new RetainedData(VolumeIdentity.Of(view.Cluster, view.Status.ClusterToken!), [seed.Name])
            );
        return new Decision.Halt(
            seed.Health.Reason == Reason.FollowingEtcd ? Reason.FollowingEtcd : Reason.Bootstrapping,
            seed.Health.Message.Length > 0 ? seed.Health.Message : $"waiting for {seed.Name} to form the cluster"
        );
    }

    /// <summary>Whoever forms a cluster leads it at once. One that answers and finds no leader has the disk of a member
    /// of several: somebody made the claim anew for the only volume that is left, and it says nothing of them. A repair
    /// can go on with it once the cluster counts as formed.</summary>
    static bool KnowsOthers(ClusterView view, MemberHealth seed) =>
        view.Status.Restoration is null
        && seed is { Report.Leader: 0, Claim: not null, Pod: { Metadata.DeletionTimestamp: null } pod }
        && PodHealth.IsStuck(pod, seed.Name, view.ObservedAt);

    /// <summary>Status was lost after it was made. A second seed beside it would form a second cluster with the same
    /// token.</summary>
    static MemberName? BegunSeed(Diagnosis diagnosis) =>
        diagnosis
            .Members.FirstOrDefault(member =>
                member.Set is not null && BootstrapMode.Of(member.Set) is { Kind: BootstrapKind.Form }
            )
            ?.Name;

    /// <summary>Then nothing is restored any more, whatever has become of the StoreBackup since. Members with TLS
    /// cannot be asked before their Secrets are taken back; their volumes tell it, too.</summary>
    static bool HasBegun(Diagnosis diagnosis, string? token) =>
        diagnosis.View.Membership is not null
        || diagnosis.Members.Any(HasJoined)
        || RetainedData.Of(diagnosis.View).Any(data => data.Formed && data.Mark.Token == token);

    /// <summary>It was made to begin with a backup.</summary>
    static bool IsRestoring(MemberHealth member) =>
        member.Set?.Spec.Template.Spec.InitContainers?.Any(container => container.Name == ContainerNames.Restore)
        == true;

    static bool HasJoined(MemberHealth member) =>
        member.Set is not null && BootstrapMode.Of(member.Set) is { Kind: not BootstrapKind.Form };
}
