using k8s;
using k8s.Models;

namespace Operator.Core;

/// <summary>Rules that stop the ones below, and what guards data whatever else is stopped.</summary>
static class GuardRules
{
    /// <summary>Owner references do the deleting, so there is no finalizer that could wedge a namespace.</summary>
    public static Decision Deleting(Diagnosis diagnosis) =>
        diagnosis.View.Cluster.Metadata.DeletionTimestamp is null
            ? Decision.NothingToDo
            : new Decision.Halt(Reason.Deleting, "the StoreCluster is being deleted; Kubernetes removes what it owns");

    /// <summary>Rules that guard data and change nothing that runs: what they do cannot wait. Certificates
    /// expire.</summary>
    static readonly IReadOnlyList<Func<Diagnosis, Decision>> Unpausable =
    [
        InvalidSpec,
        ForeignObjects,
        ClusterIdConflict,
        CertificateRules.Keep,
        ObjectRules.Claims,
    ];

    static Decision.Act? WhilePaused(Diagnosis diagnosis)
    {
        if (!diagnosis.View.Formed)
            return null;
        Decision.Act? refused = null;
        foreach (var rule in Unpausable)
        {
            switch (rule(diagnosis))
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
    public static Decision Paused(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (!view.Spec.Paused)
            return Decision.NothingToDo;
        if (WhilePaused(diagnosis) is { } guarding)
            return guarding;
        var resumed = diagnosis with
        {
            View = view with { Cluster = view.Cluster with { Spec = view.Spec with { Paused = false } } },
        };
        var plan = Planner.Decide(resumed);
        var next =
            plan.Step is { } step ? StepText.Of(step)
            : plan.Blocked is [var first, ..] ? first.Message
            : null;
        return new Decision.Halt(
            Reason.Paused,
            $"spec.paused is set, so nothing is changed{(next is null ? "" : $". Pending: {next}")}"
        );
    }

    /// <summary>Where there was a valid one before, members are looked after by that.</summary>
    public static Decision InvalidSpec(Diagnosis diagnosis) =>
        diagnosis switch
        {
            { InvalidSpec: null } => Decision.NothingToDo,
            { View.Mistake: { } mistake } => new Decision.Decline(
                Reason.InvalidSpec,
                $"{mistake}. Until that is put right, the last valid spec is in force"
            ),
            _ => new Decision.Halt(Reason.InvalidSpec, diagnosis.InvalidSpec),
        };

    /// <summary>Nothing waits for them: members serve without backups, and an image may be public or there.</summary>
    public static Decision Secrets(Diagnosis diagnosis)
    {
        var flaws = diagnosis.View.BackupSecrets.Append(diagnosis.View.PullSecret).OfType<SecretError>().ToList();
        return flaws.Count == 0
            ? Decision.NothingToDo
            : new Decision.Decline(flaws[0].Reason, SpecValidation.Together(flaws.Select(flaw => flaw.Message))!);
    }

    /// <summary>Objects of an earlier StoreCluster of this name that are still being collected, or somebody else's.
    /// Pods and volume claims have other owners by nature and are told apart by their never-reused names.</summary>
    public static Decision ForeignObjects(Diagnosis diagnosis)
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

        return Decision.NothingToDo;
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
    public static Decision OrphanedMembers(Diagnosis diagnosis) => Adopt(diagnosis.View, diagnosis.View.StatefulSets);

    /// <inheritdoc cref="OrphanedMembers"/>
    public static Decision Orphans(Diagnosis diagnosis) => Adopt(diagnosis.View, Children(diagnosis.View));

    static Decision Adopt(ClusterView view, IEnumerable<IKubernetesObject<V1ObjectMeta>> children) =>
        view.First(
            children
                .Where(child => RetainedData.IsOrphan(view, child) || (view.Owns(child) && !view.Controls(child)))
                .Select(child => new Step.Adopt(child))
        ) ?? Decision.NothingToDo;

    static IEnumerable<IKubernetesObject<V1ObjectMeta>> Children(ClusterView view) =>
        view
            .StatefulSets.Concat<IKubernetesObject<V1ObjectMeta>>(view.Services)
            .Concat(view.Budgets)
            .Concat(view.NetworkPolicies)
            .Concat(view.Secrets.Where(secret => !SecretRetention.IsReleased(view, secret)))
            .Concat(view.Managed);

    public static Decision ClusterIdConflict(Diagnosis diagnosis)
    {
        if (diagnosis.View.Status.ClusterId is not { } latched)
            return Decision.NothingToDo;
        foreach (var (name, report) in diagnosis.View.Reports.OrderBy(pair => pair.Key.Number))
        {
            if (report.ClusterId != latched)
                return new Decision.Halt(
                    Reason.ClusterIdConflict,
                    $"member {name} says it belongs to cluster {report.ClusterId}, but this is {latched};"
                        + $" nothing is changed until somebody has looked. {Keep(diagnosis, name, report.ClusterId)}"
                );
        }

        return Decision.NothingToDo;
    }

    /// <summary>Which data to keep. Where most members have the other cluster's, status may be what is wrong:
    ///   1. somebody puts a snapshot of another cluster in place of the volumes;
    ///   2. whoever deletes "the wrong" volumes then has none left.</summary>
    static string Keep(Diagnosis diagnosis, MemberName member, string found)
    {
        var view = diagnosis.View;
        var quorum = MemberList.Quorum(diagnosis.Members.Count(other => !other.Learner));
        int Having(string? cluster) => view.Reports.Values.Count(report => report.ClusterId == cluster);
        if (Having(found) >= quorum)
            return "Most members say so: delete none of their volumes. To go on with their data, run kubectl patch"
                + $" storecluster {view.Name} -n {view.Namespace} --subresource=status --type merge"
                + $" -p '{{\"status\":{{\"clusterID\":\"{found}\"}}}}'";
        return Having(view.Status.ClusterId) >= quorum
            ? $"Most others have the data of this one. If nobody needs what {member} has, run kubectl delete pvc"
                + $" {member.Claim} -n {view.Namespace} --wait=false, and then kubectl delete pod {member.Pod}"
                + $" -n {view.Namespace}: a new member takes its place"
            : "Delete no volume before most members answer and say the same";
    }

    /// <summary>No membership is changed without having read it linearizably in this very pass.</summary>
    public static Decision Quorum(Diagnosis diagnosis)
    {
        if (diagnosis.View.Membership is not null)
            return Decision.NothingToDo;
        var worst = diagnosis
            .Members.Where(member => !member.Ready)
            .Select(member => member.Health.Message)
            .FirstOrDefault();
        return new Decision.Halt(
            Reason.NoQuorum,
            "the store's member list cannot be read" + (worst is null ? "" : $"; {worst}")
        );
    }
}
