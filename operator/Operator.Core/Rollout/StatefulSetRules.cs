using k8s.Models;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>Creates and updates each member's StatefulSet.</summary>
static class StatefulSetRules
{
    /// <summary>
    /// Reconciles the StatefulSets without restarting any pod. A template change that requires a restart is deferred
    /// until it is the member's turn (see <see cref="StagedTemplate"/>).
    /// </summary>
    public static Decision? Reconcile(Diagnosis diagnosis) =>
        diagnosis.View.NextStep(
            diagnosis
                .Members.Select(member => Reconcile(diagnosis, member))
                .OfType<Decision.Execute>()
                .Select(execute => execute.Step)
        );

    /// <summary>
    /// Reconciles one member's StatefulSet. Returns no step if the StatefulSet is already in the required state.
    /// </summary>
    static Decision? Reconcile(Diagnosis diagnosis, MemberHealth member)
    {
        var view = diagnosis.View;
        // While the member list is unreadable, a leaving member's vote may be needed for a quorum.
        if (
            (
                member.Health.State == MemberState.Leaving
                && (member.StatefulSet is not null || view.Membership is not null)
            )
            || MembershipRules.IsNoLongerNeeded(diagnosis, member)
            || (member.StatefulSet is null && MemberService.IsAddressPending(view, member.Name))
            || (member.StatefulSet is null && ClaimState.IsDisposable(view, member.Claim))
        )
            return null;
        if (member.StatefulSet is { } adopted && CannotKeepClaim(view, adopted, member.Claim))
            return new Step.DeleteStatefulSet(member.Name, adopted.Metadata.Uid);
        var mode = member.StatefulSet is null
            ? InitialMode(view, member)
            : DesiredStatefulSet.BootstrapModeOf(view, member);
        if (mode is null)
            return null;
        if (member is { StatefulSet: { } held, HasDesiredTemplate: false } && Drift.HasDrifted(held))
            return ChildObject.Ensure(StagedTemplate.RenderDrifted(diagnosis, member, mode), view.StatefulSets);
        if (StagedTemplate.IsDeferred(diagnosis, member, mode))
            return null;
        var rendered = member.StatefulSet is null
            ? StagedTemplate.RenderMissing(diagnosis, member, mode)
            : StagedTemplate.RenderExisting(diagnosis, member, mode);
        if (ChildObject.Ensure(rendered, view.StatefulSets) is not { } apply)
            return null;
        // A member that has a pod keeps its working template until a dry run of the new template succeeds. A change of
        // the bootstrap mode is applied without waiting for the dry run.
        return
            member is { StatefulSet: { } set, Pod: not null, HasDesiredTemplate: false }
            && BootstrapMode.FromAnnotations(set) == mode
            && PodDryRun.Check(view, member, rendered) is { } dryRun
            ? dryRun
            : apply;
    }

    /// <summary>
    /// Returns whether an adopted StatefulSet must be recreated, because the garbage collector deletes each PVC that it
    /// creates. Its immutable PVC template names the previous StoreCluster as the owner, which matters only once the
    /// member has lost its PVC.
    /// </summary>
    static bool CannotKeepClaim(ClusterView view, V1StatefulSet set, V1PersistentVolumeClaim? claim) =>
        set is { Metadata.DeletionTimestamp: null, Spec: { Replicas: not 0, VolumeClaimTemplates: [var template] } }
        && view.HasOtherOwner(template)
        && (claim is null || (claim.Metadata.DeletionTimestamp is not null && view.HasOtherOwner(claim)));

    /// <summary>
    /// Returns the bootstrap mode for a member without a StatefulSet. Either the member was just added, or its
    /// StatefulSet was deleted.
    /// </summary>
    static BootstrapMode? InitialMode(ClusterView view, MemberHealth member) =>
        member.Listed switch
        {
            { Started: false } => BootstrapMode.Join(view.Membership!, view.Namespace),
            { Started: true } => BootstrapMode.Existing(member.Name, view.Namespace),
            // The member list is unreadable. A known member that still has its volume may be needed to restore the
            // quorum.
            null
                when view.Membership is null
                    && member.Claim is { } claim
                    && VolumeIdentity.Of(claim) is not { IsRemoved: true } => BootstrapMode.Existing(
                member.Name,
                view.Namespace
            ),
            null => null,
        };
}
