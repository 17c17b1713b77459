using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Restore;

/// <summary>
/// Reads the backups of a StoreRestore in a separate pod before any member stops. A wrong location, key or recovery
/// point, or a corrupt backup, then fails the StoreRestore instead of taking the cluster down.
/// </summary>
public static class SourceCheck
{
    /// <summary>Returns the name of the pod. The chart's admission policy allows it by its prefix.</summary>
    public static string PodName(StoreRestore restore) => $"restore-check-{restore.Uid()}";

    /// <summary>Returns why the check failed, or <c>null</c> if it has not failed.</summary>
    internal static string? Failure(V1Pod? pod) =>
        Exit(pod) switch
        {
            { ExitCode: 0 } => null,
            { } exit => $"the backups cannot be restored (exit code {exit.ExitCode})"
                + PodHealth.Tail(
                    PodVolumes.ReplaceSecretPaths(
                        exit.Message ?? "",
                        pod!.Spec.Containers.Single(IsRestore).VolumeMounts ?? [],
                        pod.Spec.Volumes ?? []
                    )
                ),
            null when pod?.Status?.Phase == "Failed" =>
                $"pod {pod.Name()} could not read the backups{PodHealth.Tail(pod.Status.Message)}",
            null => null,
        };

    /// <summary>
    /// Returns the next step of the check, or <c>null</c> if the restore may start. A cluster that is down has no
    /// availability to lose, so it does not wait for a second download.
    /// </summary>
    internal static Decision? Require(ClusterView view, StoreRestore restore, RestoreSpec source) =>
        view.Restore.SourceCheck switch
        {
            _ when restore.Spec.SkipSourceCheck == true => null,
            null when Conditions.Find(view.Status.Conditions, ConditionTypes.Available)?.Status != "True" => null,
            null => new Step.Apply(Build(view, restore, source)),
            var pod when Exit(pod) is { ExitCode: 0 } => null,
            var pod => new Decision.Decline(
                Reason.RestorePending,
                Failure(pod)
                    ?? $"waiting for pod {pod.Name()} to read the backups. The members keep serving; to cancel without"
                        + $" changing anything, delete StoreRestore {restore.Name()}"
            ),
        };

    /// <summary>Derives the pod from that of the future seed member, so that both have the same access.</summary>
    internal static V1Pod Build(ClusterView view, StoreRestore restore, RestoreSpec source)
    {
        var seed = MemberNumbers.Next(view);
        var future = view with { Cluster = view.Cluster with { Status = view.Status with { Restore = source } } };
        var set = DesiredStatefulSet.Member(future, seed, BootstrapMode.Seed(seed, view.Namespace), set: null);
        var spec = set.Spec.Template.Spec;
        var container = spec.InitContainers.Single(IsRestore);
        container.Args = [.. container.Args, "--dry-run"];
        container.VolumeMounts = [.. container.VolumeMounts.Where(mount => mount.Name != PodVolumes.Data().Name)];
        spec.Volumes = [.. spec.Volumes.IntersectBy(container.VolumeMounts.Select(mount => mount.Name), v => v.Name)];
        (spec.Containers, spec.InitContainers) = ([container], null);
        (spec.RestartPolicy, spec.ReadinessGates, spec.TopologySpreadConstraints) = ("Never", null, null);
        spec.Affinity = new() { NodeAffinity = spec.Affinity?.NodeAffinity, PodAffinity = NextToMembers(view) };
        var owner = Labels.Owner(restore);
        owner.BlockOwnerDeletion = null;
        var added = InheritedMetadata.ForPods(view.Spec);
        var metadata = new V1ObjectMeta
        {
            Name = PodName(restore),
            NamespaceProperty = view.Namespace,
            // Without the cluster's label, no Service or PodDisruptionBudget selects the pod.
            Labels = UserLabels.Merge([new(Labels.ManagedBy, Labels.Operator)], added?.Labels),
            Annotations = UserLabels.Merge([new(Annotations.Restore, restore.Name())], added?.Annotations),
            OwnerReferences = [owner],
        };
        return new V1Pod { Metadata = metadata, Spec = spec }.Initialize();
    }

    /// <summary>A backup volume with the access mode ReadWriteOnce is attached to a member's node.</summary>
    static V1PodAffinity NextToMembers(ClusterView view)
    {
        var term = new V1PodAffinityTerm
        {
            LabelSelector = new() { MatchLabels = Labels.Selector(view.Name) },
            TopologyKey = "kubernetes.io/hostname",
        };
        return new()
        {
            PreferredDuringSchedulingIgnoredDuringExecution = [new() { Weight = 100, PodAffinityTerm = term }],
        };
    }

    /// <summary>Reads the container's state, because an injected sidecar can keep the pod running.</summary>
    static V1ContainerStateTerminated? Exit(V1Pod? pod) =>
        pod
            ?.Status?.ContainerStatuses?.FirstOrDefault(status => status.Name == ContainerNames.Restore)
            ?.State?.Terminated;

    static bool IsRestore(V1Container container) => container.Name == ContainerNames.Restore;
}
