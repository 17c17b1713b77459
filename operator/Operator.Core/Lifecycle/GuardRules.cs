using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Lifecycle;

/// <summary>Rules that halt the planner while the spec, the ownership or the cluster's identity is in doubt.</summary>
static class GuardRules
{
    /// <summary>
    /// Halts while the StoreCluster is being deleted. Owner references handle the cleanup, so there is no finalizer
    /// that could block the deletion of a namespace.
    /// </summary>
    public static Decision? Deleting(Diagnosis diagnosis) =>
        diagnosis.View.Cluster.Metadata.DeletionTimestamp is null
            ? null
            : new Decision.Halt(
                Reason.Deleting,
                "the StoreCluster is being deleted; Kubernetes garbage collects the objects that it owns"
            );

    static Decision.Execute? WhilePaused(Diagnosis diagnosis)
    {
        if (!diagnosis.View.IsBootstrapped)
            return null;
        Decision.Execute? rejected = null;
        foreach (var rule in diagnosis.View.Rules.Where(rule => rule.RunsWhilePaused))
        {
            switch (rule.Decide(diagnosis))
            {
                case Decision.Execute execute when diagnosis.View.IsRejected(execute.Step):
                    rejected ??= execute;
                    break;
                case Decision.Execute execute:
                    return execute;
                case Decision.Halt:
                    return null;
            }
        }

        return rejected;
    }

    /// <summary>
    /// Halts while spec.paused is set. The step that the planner would otherwise take is reported as pending.
    /// </summary>
    public static Decision? Paused(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (!view.Spec.Paused)
            return null;
        if (WhilePaused(diagnosis) is { } decision)
            return decision;
        var resumed = diagnosis with
        {
            View = view with { Cluster = view.Cluster with { Spec = view.Spec with { Paused = false } } },
        };
        var plan = Plan.For(resumed);
        var next =
            plan.Step is { } step ? step.Description
            : plan.Blocked is [var first, ..] ? first.Message
            : null;
        return new Decision.Halt(
            Reason.Paused,
            $"spec.paused is set, so the operator makes no changes{(next is null ? "" : $". Pending: {next}")}"
        );
    }

    /// <summary>Halts if the spec is invalid, unless the members can be managed with an earlier valid spec.</summary>
    public static Decision? InvalidSpec(Diagnosis diagnosis) =>
        diagnosis switch
        {
            { InvalidSpec: null } => null,
            { View.SpecError: { } error } => new Decision.Decline(
                Reason.InvalidSpec,
                $"{error}. The last valid spec stays in effect until this is fixed"
            ),
            _ => new Decision.Halt(Reason.InvalidSpec, diagnosis.InvalidSpec),
        };

    /// <summary>
    /// Halts if an object with another owner uses one of this cluster's reserved names. For example, the objects of a
    /// previous StoreCluster with the same name may still be awaiting garbage collection. Pods and PVCs are exempt,
    /// because they always have other owners. They are identified by their names, which are never reused.
    /// </summary>
    public static Decision? ForeignObjects(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        // If an unreadable PVC were treated as missing, its volume would count as lost.
        if (view.Unreadable is [var unreadable, ..])
            return new Decision.Halt(
                Reason.ObjectUnreadable,
                $"{unreadable}; the operator makes no changes until this is fixed"
            );
        foreach (var child in Children(view))
        {
            // A label does not prove ownership, because any user can set it on any object.
            if (
                !view.Owns(child)
                && !RetainedData.IsOrphan(view, child)
                && ReservedNames.Contains(view.Name, child.Metadata.Name)
            )
                return new Decision.Halt(Reason.ResourceConflict, ConflictMessage(view, child));
        }

        return null;
    }

    static string ConflictMessage(ClusterView view, IKubernetesObject<V1ObjectMeta> child)
    {
        var name = $"{child.Kind ?? child.GetType().Name[2..]} {child.Metadata.Name}";
        return view.HasOtherOwner(child)
            ? $"{name} belongs to another owner; waiting for it to be deleted"
            : $"{name} has a name that this cluster needs, but the operator did not create it for this cluster; rename"
                + $" the object, or use a different name for this StoreCluster"
                + (
                    child is V1Secret
                        ? ". If the Secret is left over from a previous StoreCluster with this name, delete it"
                        : ""
                );
    }

    /// <summary>
    /// Adopts objects of this cluster that have lost their owner reference. StatefulSets are adopted first, because the
    /// members would otherwise appear to have no StatefulSets.
    /// </summary>
    public static Decision? OrphanedMembers(Diagnosis diagnosis) => Adopt(diagnosis.View, diagnosis.View.StatefulSets);

    /// <inheritdoc cref="OrphanedMembers"/>
    public static Decision? Orphans(Diagnosis diagnosis) => Adopt(diagnosis.View, Children(diagnosis.View));

    static Decision.Execute? Adopt(ClusterView view, IEnumerable<IKubernetesObject<V1ObjectMeta>> children) =>
        view.NextStep(
            children
                .Where(child => RetainedData.IsOrphan(view, child) || (view.Owns(child) && !view.Controls(child)))
                .Select(child => new Step.Adopt(child))
        );

    static IEnumerable<IKubernetesObject<V1ObjectMeta>> Children(ClusterView view) =>
        [
            .. view.StatefulSets,
            .. view.Services,
            .. view.Budgets,
            .. view.Features.SelectMany(feature => feature.Children(view)),
        ];

    public static Decision? ClusterIdConflict(Diagnosis diagnosis) =>
        ClusterIdentity.Conflict(diagnosis) is { } conflict
            ? new Decision.Halt(Reason.ClusterIdConflict, conflict)
            : null;
}
