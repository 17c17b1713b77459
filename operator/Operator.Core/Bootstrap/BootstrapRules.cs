using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Bootstrap;

/// <summary>Bootstraps a new cluster exactly once, or resumes an existing cluster from retained volumes.</summary>
static class BootstrapRules
{
    /// <summary>
    /// Records the cluster token in the status before any object is created. If the spec references a StoreBackup, the
    /// resolved backup source is recorded as well. StatefulSets also carry the token, so a StoreCluster whose status
    /// was lost keeps its identity instead of becoming a new cluster. The status can be lost, for example, when
    /// Kubernetes objects are restored from a backup. If only volumes remain, the token is read from them (see
    /// <see cref="RetainedData"/>).
    /// </summary>
    public static Decision? MintToken(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Status.ClusterToken is not null)
            return null;
        var existing = RetainedData.IdentityFromStatefulSets(view);
        if (existing is null && (CheckUnlabeled(view) ?? CheckMisnamed(view)) is { } blocked)
            return blocked;
        var left = existing is null ? RetainedData.FindAll(view) : [];
        var retained = left.FirstOrDefault(data => !IsIgnored(view.Spec, data));
        if (retained is not null)
            return Resume(view, retained, left);
        if (existing is null && (CheckExcludedByRepair(view) ?? CheckUnannotated(view)) is { } halt)
            return halt;
        var source = RestoreSource.Resolve(view);
        if (source is RestoreSource.Pending awaited && !HasBootstrapped(diagnosis, existing?.Token))
            return new Decision.Halt(awaited.Reason, awaited.Message);
        return new MintToken(existing?.Token)
        {
            // Use a higher incarnation than that of any retained data, so that a reapplied StoreCluster resumes from
            // the new cluster's data.
            Incarnation = left.Count > 0 ? left.Max(data => data.Mark.Incarnation) + 1 : existing?.Incarnation,
            RevisionFloor = RetainedData
                .FindAll(view)
                .FirstOrDefault(data => data.Mark.Token == existing?.Token)
                ?.Mark.RevisionFloor,
            Bootstrap = BootstrapSource.Identify(view.Spec),
            Restore = view.Spec.Bootstrap?.Restore?.Backup is null ? null : (source as RestoreSource.Resolved)?.Restore,
        };
    }

    /// <summary>
    /// Returns whether the spec opts out of using the retained data. A spec opts out by listing the cluster in
    /// ignoreVolumesOf, or by naming a different backup as its source. If the retained cluster never
    /// bootstrapped, any different source is sufficient, because its volumes contain no data.
    /// </summary>
    static bool IsIgnored(StoreClusterSpec spec, RetainedData data) =>
        (
            !BootstrapSource.Matches(spec, data.Mark.Bootstrap)
            && (!data.IsBootstrapped || spec.Bootstrap is { Restore: not null })
        ) || (data.Mark.ClusterId is { } id && spec.Bootstrap?.IgnoreVolumesOf?.Contains(id) == true);

    /// <summary>
    /// Halts if the only remaining volumes belong to members that were excluded by a quorum repair. Resuming from them
    /// would result in two clusters if the surviving member's volume reappeared, so the user must decide.
    /// </summary>
    static Decision.Halt? CheckExcludedByRepair(ClusterView view) =>
        RetainedData.FindAll(view, repaired: true).FirstOrDefault(data => !IsIgnored(view.Spec, data)) is { } left
            ? new Decision.Halt(
                BootstrapReasons.VolumesRetained,
                $"found retained volumes of cluster {left.Mark.ClusterId}"
                    + $" ({string.Join(", ", left.Members.Select(member => member.Claim))}). A StoreRestore repaired"
                    + $" the cluster without them, and the volume of the surviving member is missing. If that volume is"
                    + $" permanently lost, remove the annotation {Annotations.Removed} from each PVC to resume from the"
                    + $" retained volumes. To start an empty cluster and keep those volumes, add the cluster ID to"
                    + $" spec.bootstrap.ignoreVolumesOf"
            )
            : null;

    /// <summary>
    /// Halts if a PVC has the name of a member's PVC but lacks this cluster's labels. The operator would not observe
    /// such a PVC later, and a member could mount it as if it were empty.
    /// </summary>
    static Decision.Halt? CheckUnlabeled(ClusterView view)
    {
        var claims = ClaimsWithData(view, view.UnlabeledClaims);
        return claims.Count == 0
            ? null
            : new Decision.Halt(
                BootstrapReasons.VolumesRetained,
                $"found PVCs with this cluster's names but without the labels that the operator uses to find them. Run"
                    + $" 'kubectl label pvc {string.Join(' ', claims.Select(claim => claim.Name))} -n {view.Namespace}"
                    + $" --overwrite {Labels.ManagedByOperator} {Labels.Cluster}={view.Name}', and then check this"
                    + $" message again for the next step. If the PVCs belong to another application, rename the"
                    + $" StoreCluster"
            );
    }

    /// <summary>
    /// Halts if PVCs were copied under another name, for example to rename a StoreCluster. A member's data directory is
    /// named after the member, so the renamed member would find no data on such a volume.
    /// </summary>
    static Decision.Halt? CheckMisnamed(ClusterView view)
    {
        var claims = ClaimsWithData(
            view,
            view.Claims.Where(claim =>
                VolumeIdentity.Of(claim) is not { IsRemoved: true } && FormerMember(claim.Metadata) is not null
            )
        );
        if (claims.Count == 0 || view.Spec.Bootstrap is { Restore: not null })
            return null;
        var former = FormerMember(claims[0]);
        return new Decision.Halt(
            BootstrapReasons.VolumesRetained,
            $"PVC {claims[0].Name} was copied from the PVC of {former}, and only a member with that name can find the"
                + $" data on the volume. To use the volume, bind it to a PVC named data-{former}-0 instead, and apply"
                + $" the original StoreCluster. You can then bootstrap this StoreCluster from a backup of the original"
                + $" (spec.bootstrap.restore). To start an empty cluster and retain the volumes, run 'kubectl annotate"
                + $" pvc {string.Join(' ', claims.Select(claim => claim.Name))} -n {view.Namespace} --overwrite"
                + $" {Annotations.ClusterToken}={claims[0].Uid} {Annotations.Removed}={RetentionPolicySpec.Retain}'"
        );
    }

    /// <summary>
    /// Returns the member named in the PVC's label. Returns <c>null</c> if the label is missing or is consistent with
    /// the PVC's name.
    /// </summary>
    static string? FormerMember(V1ObjectMeta claim) =>
        claim.Labels is { } labels
        && labels.TryGetValue(Labels.Member, out var member)
        && claim.Name != $"data-{member}-0"
            ? member
            : null;

    /// <summary>Returns the PVCs that are named after a member, have a volume, and have no other owner.</summary>
    static List<V1ObjectMeta> ClaimsWithData(ClusterView view, IEnumerable<V1PersistentVolumeClaim> claims) =>
        [
            .. claims
                .Where(claim =>
                    claim.Metadata.DeletionTimestamp is null
                    && !view.HasOtherOwner(claim)
                    && !ClaimState.IsUnbound(claim)
                    && MemberName.FromClaimName(view.Name, claim.Metadata.Name) is not null
                )
                .Select(claim => claim.Metadata)
                .Take(MemberList.MaxMembers),
        ];

    /// <summary>
    /// Halts if PVCs lack the identity annotations, because bootstrapping an empty cluster would hide their data. The
    /// annotations are missing if the PVCs for retained volumes were recreated manually, or by a tool that drops
    /// annotations.
    /// </summary>
    static Decision.Halt? CheckUnannotated(ClusterView view)
    {
        var claims = ClaimsWithData(view, view.Claims.Where(claim => VolumeIdentity.Of(claim) is null));
        if (claims.Count == 0 || view.Spec.Bootstrap is { Restore: not null })
            return null;
        return new Decision.Halt(
            BootstrapReasons.VolumesRetained,
            $"found PVCs with this cluster's names but without annotations that identify their data. Each PVC must be"
                + $" bound to the same volume as the previous PVC of that name, because a member cannot use another"
                + $" member's data. To resume from this data, run 'kubectl annotate pvc"
                + $" {string.Join(' ', claims.Select(claim => claim.Name))} -n {view.Namespace}"
                + $" {Annotations.ClusterToken}={claims[0].Uid}'. To start an empty cluster and retain the PVCs, append"
                + $" {Annotations.Removed}={RetentionPolicySpec.Retain} to that command. If the PVCs are empty, delete"
                + $" them; the operator creates its own"
        );
    }

    static Decision? Resume(ClusterView view, RetainedData retained, IReadOnlyList<RetainedData> left)
    {
        if (retained.IsBootstrapped && BootstrapSource.FindConflict(view.Spec, retained.Mark.Bootstrap) is { } conflict)
            return new Decision.Halt(
                BootstrapReasons.VolumesRetained,
                $"found retained volumes of cluster {retained.Mark.ClusterId ?? "(ID unknown)"}"
                    + $" ({string.Join(", ", retained.Members.Select(member => member.Claim))}), {conflict}. To keep"
                    + $" them and start with new volumes, {IgnoreInstructions(view, retained)}"
            );
        // The ignored data may belong to a later incarnation than the data that is resumed. Give the resumed cluster
        // the highest incarnation, so that a reapplied StoreCluster selects it even if the spec no longer lists the
        // ignored data.
        var ignored = left.Where(data => data.IsBootstrapped && data.Mark.Token != retained.Mark.Token);
        var incarnation = ignored.Select(data => data.Mark.Incarnation + 1).Append(retained.Mark.Incarnation).Max();
        return new MintToken(retained.Mark.Token, retained)
        {
            Incarnation = incarnation > 1 ? incarnation : null,
            RevisionFloor = retained.Mark.RevisionFloor,
            Bootstrap = retained.Mark.Bootstrap,
        };
    }

    /// <summary>
    /// Returns instructions for bootstrapping a new cluster while retaining the volumes. Volumes of a cluster that
    /// never bootstrapped have no cluster ID, so ignoreVolumesOf cannot refer to them.
    /// </summary>
    static string IgnoreInstructions(ClusterView view, RetainedData retained) =>
        retained.Mark.ClusterId is not null
            ? "add the cluster ID to spec.bootstrap.ignoreVolumesOf"
            : $"run 'kubectl annotate pvc {string.Join(' ', retained.Members.Select(member => member.Claim))} -n"
                + $" {view.Namespace} --overwrite {Annotations.Removed}={RetentionPolicySpec.Retain}'";

    /// <summary>
    /// Bootstraps the cluster from a single seed member, exactly once per cluster token:
    /// 1. The member number and the operation are recorded in the status.
    /// 2. The seed's StatefulSet is created with the initial cluster state "new".
    /// 3. When the seed responds, its cluster ID and the time are recorded in the status. The state "new" is never used
    ///    again for this token.
    /// After a crash, the bootstrap resumes at the next step.
    /// </summary>
    /// <remarks>
    /// A member is considered only if its StatefulSet belongs to this StoreCluster. Otherwise, the following could
    /// happen:
    /// 1. A StoreCluster is deleted and immediately recreated, for example by kubectl replace --force.
    /// 2. The old StatefulSets are garbage collected, but their pods still respond for up to half a minute while they
    ///    terminate.
    /// 3. The operator mistakes the old cluster for the new cluster and recreates its members, on volumes that may have
    ///    been deleted as well.
    /// </remarks>
    public static Decision? Bootstrap(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.IsBootstrapped)
            // If the status was recovered from volumes, the cluster ID may be missing because the volumes did not
            // record it.
            return view is { Status.ClusterId: null, Membership: { } memberList }
                ? new RecordBootstrapped(memberList.ClusterId)
                : null;
        if (view.Membership is { } membership)
        {
            return diagnosis.Members.Any(member =>
                member.StatefulSet is not null && member.Report?.ClusterId == membership.ClusterId
            )
                ? new RecordBootstrapped(membership.ClusterId)
                : new Decision.Halt(
                    Reason.PodTerminating,
                    "pods of a previous StoreCluster with this name still respond; waiting for them to terminate"
                );
        }

        // There may be too few StatefulSets left to form a quorum, so use the volumes to identify all members.
        if (
            RetainedData
                .FindAll(view)
                .FirstOrDefault(data => data.IsBootstrapped && data.Mark.Token == view.Status.ClusterToken) is
            { } retained
        )
            return new RecoverStatus(retained);
        if (diagnosis.Members.Any(HasJoined))
            return new Decision.Halt(
                BootstrapReasons.StatusLost,
                "found members that have already joined a cluster; waiting for one of them to respond instead of"
                    + " bootstrapping a new cluster"
            );
        if (
            view.Status.InPlaceRestore is null
            && RestoreSource.Resolve(view) is null
            && diagnosis.Members.Any(IsRestoring)
        )
            return new Decision.Halt(
                BootstrapReasons.StatusLost,
                $"incarnation {view.Incarnation} was started by a StoreRestore, but both that StoreRestore"
                    + " and its record in status are missing, so the cluster is not bootstrapped. Create another"
                    + " StoreRestore that sets spec.from and spec.backupSetID"
            );
        if (diagnosis.Operation is not { Kind: Operations.Bootstrap } operation)
            return new Step.StartOperation(Operations.Bootstrap, ExistingSeed(diagnosis) ?? MemberNumbers.Next(view));
        if (RestoreSource.Resolve(view) is RestoreSource.Pending awaited)
            return new Decision.Halt(awaited.Reason, awaited.Message);
        var seed = diagnosis.Find(operation.Member)!;
        if (SeedRules.Abandon(diagnosis, seed) is { } left)
            return left;
        if (seed.StatefulSet is null && ClaimState.IsDisposable(view, seed.Claim))
            return new Decision.Halt(
                BootstrapReasons.VolumePending,
                $"PVC {seed.Name.Claim} was never bound and is being recreated"
            );
        var mode = BootstrapMode.Seed(seed.Name, view.Namespace);
        var rendered = DesiredStatefulSet.Member(view, seed.Name, mode, seed.StatefulSet);
        if (seed.StatefulSet is null)
            return new Step.Apply(rendered);
        if (
            seed is { HasDesiredTemplate: false, Pod.Metadata.DeletionTimestamp: null }
            && PodDryRun.Check(view, seed, rendered) is { } dryRun
        )
            return dryRun is Decision.Decline rejected ? new Decision.Halt(rejected.Reason, rejected.Message) : dryRun;
        if (!ChildObject.IsCurrent(seed.StatefulSet, rendered) || !seed.HasDesiredTemplate)
            return new Step.Apply(rendered);
        // The source of the data is not part of the template's fingerprint, but a correction must also take effect.
        if (
            seed is { Ready: false, Pod: { Metadata.DeletionTimestamp: null } pod }
            && (seed.Outdated || (seed.Health.CannotStart && PodRevision.IsSuperseded(seed.StatefulSet, pod)))
        )
            return new Step.DeletePod(pod, "the pod runs an outdated template and is not ready");
        if (BelongsToLargerCluster(view, seed))
            return new RecoverStatus(
                new RetainedData(VolumeIdentity.Of(view.Cluster, view.Status.ClusterToken!), [seed.Name])
            );
        return new Decision.Halt(
            Reason.Bootstrapping,
            seed.Health.Message.Length > 0 ? seed.Health.Message : $"waiting for {seed.Name} to bootstrap the cluster"
        );
    }

    /// <summary>
    /// Returns whether the seed's disk belongs to an existing cluster with several members. The seed of a new cluster
    /// becomes the leader immediately. If a seed responds but has no leader, it is running on the last remaining volume
    /// of an existing cluster. The PVC of that volume was recreated and does not identify the other members. A quorum
    /// repair can use that member once the cluster is recorded as bootstrapped.
    /// </summary>
    static bool BelongsToLargerCluster(ClusterView view, MemberHealth seed) =>
        view.Status.InPlaceRestore is null
        && seed is { Report.Leader: 0, Claim: not null, Pod: { Metadata.DeletionTimestamp: null } pod }
        && PodHealth.IsStuck(pod, seed.Name, view.ObservedAt);

    /// <summary>
    /// Returns a seed that was created before the status was lost. Creating a second seed would bootstrap a second
    /// cluster with the same token.
    /// </summary>
    static MemberName? ExistingSeed(Diagnosis diagnosis) =>
        diagnosis
            .Members.FirstOrDefault(member =>
                member.StatefulSet is not null
                && BootstrapMode.FromAnnotations(member.StatefulSet) is { Kind: BootstrapKind.Seed }
            )
            ?.Name;

    /// <summary>
    /// Returns whether the cluster has already bootstrapped. In that case, nothing is restored and the state of the
    /// StoreBackup is irrelevant. The volumes are checked as well as the members, because members that use TLS cannot
    /// be queried until their Secrets are adopted.
    /// </summary>
    static bool HasBootstrapped(Diagnosis diagnosis, string? token) =>
        diagnosis.View.Membership is not null
        || diagnosis.Members.Any(HasJoined)
        || RetainedData.FindAll(diagnosis.View).Any(data => data.IsBootstrapped && data.Mark.Token == token);

    /// <summary>Returns whether the member was created to bootstrap from a backup.</summary>
    static bool IsRestoring(MemberHealth member) =>
        member.StatefulSet?.Spec.Template.Spec.InitContainers?.Any(container =>
            container.Name == ContainerNames.Restore
        ) == true
        && !BootstrapMode.ChecksForBackups(member.StatefulSet.Spec.Template.Spec);

    static bool HasJoined(MemberHealth member) =>
        member.StatefulSet is not null
        && BootstrapMode.FromAnnotations(member.StatefulSet) is { Kind: not BootstrapKind.Seed };
}
