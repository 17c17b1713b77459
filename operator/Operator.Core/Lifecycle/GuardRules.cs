using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Lifecycle;

/// <summary>Rules that halt the planner while the spec, the ownership or the cluster's identity is in doubt.</summary>
static class GuardRules
{
    /// <summary>Owner references do the deleting, so there is no finalizer that could wedge a namespace.</summary>
    public static Decision? Deleting(Diagnosis diagnosis) =>
        diagnosis.View.Cluster.Metadata.DeletionTimestamp is null
            ? null
            : new Decision.Halt(Reason.Deleting, "the StoreCluster is being deleted; Kubernetes removes what it owns");

    static Decision.Act? WhilePaused(Diagnosis diagnosis)
    {
        if (!diagnosis.View.Formed)
            return null;
        Decision.Act? refused = null;
        foreach (var rule in diagnosis.View.Rules.Where(rule => rule.RunsWhilePaused))
        {
            switch (rule.Decide(diagnosis))
            {
                case Decision.Act act when diagnosis.View.IsRefused(act.Step):
                    refused ??= act;
                    break;
                case Decision.Act act:
                    return act;
                case Decision.Halt:
                    return null;
            }
        }

        return refused;
    }

    /// <summary>What waits for the pause to end is what would be done now without it.</summary>
    public static Decision? Paused(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (!view.Spec.Paused)
            return null;
        if (WhilePaused(diagnosis) is { } guarding)
            return guarding;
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
            $"spec.paused is set, so nothing is changed{(next is null ? "" : $". Pending: {next}")}"
        );
    }

    /// <summary>Where there was a valid one before, members are looked after by that.</summary>
    public static Decision? InvalidSpec(Diagnosis diagnosis) =>
        diagnosis switch
        {
            { InvalidSpec: null } => null,
            { View.SpecError: { } mistake } => new Decision.Decline(
                Reason.InvalidSpec,
                $"{mistake}. Until that is put right, the last valid spec is in force"
            ),
            _ => new Decision.Halt(Reason.InvalidSpec, diagnosis.InvalidSpec),
        };

    /// <summary>Objects of an earlier StoreCluster of this name that are still being collected, or somebody else's.
    /// Pods and volume claims have other owners by nature and are told apart by their never-reused names.</summary>
    public static Decision? ForeignObjects(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        // Taken for missing, a volume would count as lost.
        if (view.Unreadable is [var unreadable, ..])
            return new Decision.Halt(
                Reason.ObjectUnreadable,
                $"{unreadable}; nothing is changed until that is put right"
            );
        foreach (var child in Children(view))
        {
            // A label alone makes nothing ours: anybody can write it onto anything.
            if (
                !view.Owns(child)
                && !RetainedData.IsOrphan(view, child)
                && ReservedNames.Contains(view.Name, child.Metadata.Name)
            )
                return new Decision.Halt(Reason.ResourceConflict, Taken(view, child));
        }

        return null;
    }

    static string Taken(ClusterView view, IKubernetesObject<V1ObjectMeta> child)
    {
        var name = $"{child.Kind ?? child.GetType().Name[2..]} {child.Metadata.Name}";
        return view.IsOthers(child)
            ? $"{name} belongs to another owner; it is waited for until it is gone"
            : $"{name} has the name of one of this cluster's objects and was not made for it; rename it, or give"
                + " this StoreCluster another name"
                + (child is V1Secret ? ". Delete it if an earlier StoreCluster of this name left it" : "");
    }

    /// <summary>Everything of this cluster that lost its owner is taken back. StatefulSets first: without them members
    /// would seem to have none.</summary>
    public static Decision? OrphanedMembers(Diagnosis diagnosis) => Adopt(diagnosis.View, diagnosis.View.StatefulSets);

    /// <inheritdoc cref="OrphanedMembers"/>
    public static Decision? Orphans(Diagnosis diagnosis) => Adopt(diagnosis.View, Children(diagnosis.View));

    static Decision.Act? Adopt(ClusterView view, IEnumerable<IKubernetesObject<V1ObjectMeta>> children) =>
        view.First(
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
