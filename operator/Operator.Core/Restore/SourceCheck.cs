using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Bootstrap;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Restore;

/// <summary>
/// Reads the backups of a StoreRestore in a separate pod before any member stops. A wrong location, key or recovery
/// point, a corrupt backup, or data that the members cannot hold then fails the StoreRestore instead of taking the
/// cluster down.
/// </summary>
public static class SourceCheck
{
    const string ScratchVolume = "restore-scratch";

    public static string PodName(string restoreUid) => $"restore-check-{restoreUid}";

    /// <summary>
    /// Deletes the pod of a restore that has started or was canceled. It would block the deletion of a backup volume,
    /// and keep any injected sidecar running. The pod of a failed check stays for its log, until the StoreRestore is
    /// deleted.
    /// </summary>
    internal static Decision? CleanUp(Diagnosis diagnosis) =>
        diagnosis.View.Restore.FinishedCheck is { Metadata.DeletionTimestamp: null } pod ? new Step.Delete(pod) : null;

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
        var annotation = KeyValuePair.Create(Annotations.Restore, restore.Name());
        var pod = CheckPod.Spec(view, spec, container);
        // With a scratch directory, the dry run also unpacks the backups and measures their data.
        pod.Volumes = [.. pod.Volumes, new V1Volume { Name = ScratchVolume, EmptyDir = new() }];
        container.VolumeMounts.Add(new V1VolumeMount { Name = ScratchVolume, MountPath = RestoreMounts.ScratchPath });
        var check = CheckPod.Build(view, PodName(restore.Uid()), restore, annotation, pod);
        WorkloadIdentity.AddLabels(check.Metadata.Labels, source.From);
        return check;
    }

    static V1ContainerStateTerminated? Exit(V1Pod? pod) => CheckPod.StateOf(pod, ContainerNames.Restore)?.Terminated;

    static bool IsRestore(V1Container container) => container.Name == ContainerNames.Restore;
}
