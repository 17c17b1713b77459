using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

public enum MemberState
{
    Ready,
    Starting,
    NotReady,
    Failed,
    Missing,
    Leaving,
}

/// <summary>The health of a member.</summary>
/// <param name="Reason">The reason why the member is not ready; empty if it is ready.</param>
/// <param name="Message">A message that names the pod and describes the problem.</param>
public readonly record struct Health(MemberState State, Reason Reason = default, string Message = "")
{
    public bool CannotStart => State == MemberState.Failed || Reason == Reason.Unschedulable;

    public string Message { get; init; } = BoundedText.Truncate(Message);
}

/// <summary>
/// Translates the pod status that the kubelet and the scheduler report into a member's <see cref="Health"/>.
/// </summary>
public static class PodHealth
{
    static readonly HashSet<string> ImageReasons =
    [
        "ErrImagePull",
        "ImagePullBackOff",
        "InvalidImageName",
        "ErrImageNeverPull",
        "ImageInspectError",
        "RegistryUnavailable",
    ];

    static readonly HashSet<string> NormalWaitingReasons = ["ContainerCreating", "PodInitializing"];

    /// <summary>How long a pod may be starting or unready before it counts as stuck.</summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns whether the pod has failed, is unschedulable, or has not been ready for <see cref="StuckAfter"/>.
    /// </summary>
    public static bool IsStuck(V1Pod pod, MemberName member, DateTime now) =>
        Evaluate(pod, member) switch
        {
            { CannotStart: true } => true,
            var health when health.State == MemberState.Starting || health.Reason == Reason.ReadinessFailed =>
                Conditions.Find(pod, "Ready")?.LastTransitionTime is { } since && now - since >= StuckAfter,
            _ => false,
        };

    /// <summary>Returns whether the pod is ready, or only a sidecar keeps it from being ready.</summary>
    public static bool IsStoreReady(V1Pod pod) => Conditions.IsReady(pod) || Sidecars.Unready(pod) is not null;

    public static bool IsRunning(V1Pod pod) => StoreStatus(pod)?.Started == true;

    /// <summary>
    /// Returns whether the pod cannot start for a reason unrelated to other members, such as an image pull error, a
    /// scheduling failure or a crash.
    /// </summary>
    public static bool CannotStart(V1Pod pod, MemberName member) => Evaluate(pod, member).CannotStart;

    internal static bool IsPullFailure(V1ContainerStateWaiting wait) => ImageReasons.Contains(wait.Reason);

    public static Health Evaluate(V1Pod? pod, MemberName member)
    {
        if (pod is null)
            return new Health(
                MemberState.Missing,
                Reason.PodMissing,
                $"waiting for StatefulSet {member} to create pod {member.Pod}"
            );
        if (pod.Metadata.DeletionTimestamp is not null)
            return new Health(MemberState.NotReady, Reason.PodTerminating, $"pod {member.Pod} is being deleted");
        var container = StoreStatus(pod);
        if (StoreExit.DataLoss(container, member) is { } lost)
            return lost;
        if (EvaluateRestore(pod, member) is { } beginning)
            return beginning;
        if (
            container?.State?.Waiting?.Reason == "PodInitializing"
            && EvaluateInitContainers(pod, member) is { } initializing
        )
            return initializing;
        if (container?.State?.Waiting is { Reason: { } waiting } wait && !NormalWaitingReasons.Contains(waiting))
            return EvaluateWaiting(pod, member, container, wait);
        if (container?.State?.Terminated is { } ended)
            return new Health(MemberState.Failed, Reason.Exited, StoreExit.Describe(ended, member));
        if (Conditions.Find(pod, "PodScheduled") is { Status: "False" } unscheduled)
            return new Health(
                MemberState.Starting,
                Reason.Unschedulable,
                $"pod {member.Pod} cannot be scheduled. Provide a suitable node and volume, or revert the last spec"
                    + $" change. The scheduler reports: {unscheduled.Message}"
            );
        if (IsStoreReady(pod))
            return new Health(MemberState.Ready);
        if (container?.Started != true)
            return new Health(
                MemberState.Starting,
                Reason.Starting,
                $"pod {member.Pod} is starting{Tail(container?.State?.Waiting?.Reason)}"
            );
        return new Health(
            MemberState.NotReady,
            Reason.ReadinessFailed,
            $"pod {member.Pod} is running but fails its readiness probe"
        );
    }

    /// <summary>
    /// Returns the health of a pod that is restoring a backup, or <c>null</c> if it has no restore container or the
    /// restore has completed.
    /// </summary>
    static Health? EvaluateRestore(V1Pod pod, MemberName member)
    {
        if (
            pod.Status?.InitContainerStatuses?.FirstOrDefault(status => status.Name == ContainerNames.Restore)
            is not { } restore
        )
            return null;
        if (restore.State?.Terminated is { ExitCode: 0 })
            return null;
        var isCheck = BootstrapMode.ChecksForBackups(pod.Spec);
        if ((restore.State?.Terminated ?? restore.LastState?.Terminated) is { ExitCode: not 0 } failed)
            return new Health(
                MemberState.Failed,
                isCheck ? Reason.BackupCheckFailed : Reason.RestoreFailed,
                $"pod {member.Pod} {(isCheck ? "does not start an empty cluster" : "cannot restore the backup")}"
                    + $" (exit code {failed.ExitCode}){Tail(TerminationMessage(failed, pod))}"
            );
        return restore.State?.Running is null ? null
            : isCheck
                ? new Health(MemberState.Starting, Reason.Starting, $"pod {member.Pod} is reading the backup target")
            : new Health(MemberState.Starting, Reason.Restoring, $"pod {member.Pod} is restoring the backup");
    }

    static string? TerminationMessage(V1ContainerStateTerminated restore, V1Pod pod) =>
        pod.Spec?.InitContainers?.FirstOrDefault(container => container.Name == ContainerNames.Restore)?.VolumeMounts
            is { } mounts
        && restore.Message is { } message
            ? PodVolumes.ReplaceSecretPaths(message, mounts, pod.Spec.Volumes ?? [])
            : restore.Message;

    /// <summary>
    /// Returns a failure if an init container or a native sidecar prevents the store from starting; otherwise
    /// <c>null</c>. The message omits the container's state, which changes with every retry.
    /// </summary>
    static Health? EvaluateInitContainers(V1Pod pod, MemberName member) =>
        pod.Status.InitContainerStatuses?.FirstOrDefault(init =>
            init is { State.Terminated.ExitCode: not 0 } or { State.Running: not null, Ready: false, RestartCount: > 1 }
            || (init.State?.Waiting?.Reason is { } waiting && !NormalWaitingReasons.Contains(waiting))
        )
            is { } failing
            ? new Health(
                MemberState.Failed,
                Reason.ContainerFailed,
                $"init container {failing.Name} of pod {member.Pod} is failing; see 'kubectl describe pod {member.Pod}"
                    + $" -n {pod.Namespace()}'"
            )
            : null;

    static Health EvaluateWaiting(
        V1Pod pod,
        MemberName member,
        V1ContainerStatus container,
        V1ContainerStateWaiting wait
    )
    {
        if (IsPullFailure(wait))
        {
            return new Health(
                MemberState.Failed,
                Reason.ImagePullFailed,
                $"{PullFailed(pod, member)}: {wait.Message ?? wait.Reason}. If the name is wrong, correct"
                    + " spec.image or the chart's defaults.storeImage"
            );
        }

        return wait.Reason == "CrashLoopBackOff" && container.LastState?.Terminated is { } ended
            ? StoreExit.CrashLoop(ended, member, pod.Namespace())
            : new Health(
                MemberState.Failed,
                Reason.ContainerFailed,
                $"pod {member.Pod}: {wait.Reason}{Tail(wait.Message)}"
            );
    }

    /// <summary>
    /// Keeps the reported cause of a failure stable while the kubelet retries. The ErrImagePull state includes the
    /// cause, but the ImagePullBackOff state may not. Similarly, a crashing container cycles through the running,
    /// terminated and waiting states.
    /// </summary>
    /// <param name="before">The member's previous status.</param>
    public static Health PreserveCause(Health health, V1Pod? pod, MemberName member, MemberStatus? before, DateTime now)
    {
        var store = StoreStatus(pod);
        if (
            before?.Reason == Reason.ImagePullFailed
            && health.Reason == Reason.ImagePullFailed
            && store?.State?.Waiting?.Reason == "ImagePullBackOff"
        )
            return health with { Message = before.Message! };
        return
            before?.Reason == Reason.CrashLooping
            && health.Reason.IsAnyOf(Reason.Exited, Reason.Starting, Reason.ReadinessFailed)
            && (store?.State?.Terminated ?? store?.LastState?.Terminated) is { } exit
            && !(now - store!.State?.Running?.StartedAt >= StuckAfter)
            ? StoreExit.CrashLoop(exit, member, pod!.Namespace())
            : health;
    }

    /// <summary>Describes how a container terminated.</summary>
    /// <param name="resources">The path of the spec field that sets the container's memory limit.</param>
    internal static string DescribeTermination(V1ContainerStateTerminated ended, string resources) =>
        ended.Reason == "OOMKilled"
            ? $"ran out of memory (OOMKilled); increase {resources}.limits.memory"
            : $"exited with code {ended.ExitCode}";

    /// <summary>
    /// Describes an image pull failure. The image name is taken from the pod spec, because the name in the pod status
    /// may be empty until the pull succeeds.
    /// </summary>
    static string PullFailed(V1Pod pod, MemberName member) =>
        $"pod {member.Pod}: image"
        + $" \"{pod.Spec?.Containers?.FirstOrDefault(spec => spec.Name == "store")?.Image}\" cannot be pulled";

    /// <summary>
    /// Adds the likely cause of an empty disk to the message. If the PVC is newer than the member's StatefulSet, the
    /// PVC must have been deleted and recreated.
    /// </summary>
    public static Health WithClaim(Health health, V1StatefulSet set, V1PersistentVolumeClaim? claim) =>
        health.Reason == Reason.DiskLost
        && claim?.Metadata.CreationTimestamp is { } createdAt
        && set.Metadata.CreationTimestamp is { } memberCreatedAt
        && createdAt > memberCreatedAt + StuckAfter
            ? health with
            {
                Message =
                    $"{health.Message}: its PVC {claim.Metadata.Name} was deleted and recreated at {createdAt:HH:mm:ss}"
                    + $" UTC",
            }
            : health;

    /// <summary>
    /// Returns the time at which the store became ready, or <c>null</c> if it is not ready. While a sidecar is down,
    /// Kubernetes records only when the store started.
    /// </summary>
    public static DateTime? ReadySince(V1Pod? pod) =>
        pod is null || !IsStoreReady(pod) ? null
        : Conditions.IsReady(pod) ? Conditions.Find(pod, "Ready")!.LastTransitionTime
        : StoreStatus(pod)!.State?.Running?.StartedAt;

    /// <summary>
    /// Returns the time at which the pod started failing, or <c>null</c> if it is ready. A crash-looping pod is
    /// considered to have been failing since its creation, even if it was briefly ready in between.
    /// </summary>
    public static DateTime? FailingSince(V1Pod pod, Health health) =>
        Conditions.Find(pod, "Ready") switch
        {
            _ when IsStoreReady(pod) => null,
            { LastTransitionTime: { } since } when health.Reason != Reason.CrashLooping => since,
            _ => pod.Metadata.CreationTimestamp,
        };

    /// <summary>
    /// Formats the last line of a container's termination message for appending to another message. Only one line is
    /// used, because the termination message may contain the end of the container's log.
    /// </summary>
    internal static string Tail(string? text) =>
        string.IsNullOrWhiteSpace(text) ? "" : $": {text.Trim().Split('\n')[^1]}";

    /// <summary>
    /// Returns whether the member runs the desired template and its pod has been unready for
    /// spec.update.memberTimeoutSeconds. One slow response or a brief period without a leader does not indicate a
    /// faulty template.
    /// </summary>
    public static bool IsOverdue(Diagnosis diagnosis, MemberHealth member) =>
        member is { Outdated: false, Ready: false, Pod: { Metadata.DeletionTimestamp: null } pod }
        && FailingSince(pod, member.Health) is { } since
        && diagnosis.View.ObservedAt - since >= TimeSpan.FromSeconds(diagnosis.View.Spec.Update.MemberTimeoutSeconds);

    /// <summary>
    /// Returns advice about resource limits. The advice is added to every pod rejection, because Kubernetes reports the
    /// cause of a rejection only as free text.
    /// </summary>
    public static string ResourceAdvice(V1PodSpec pod) =>
        "if the cause is a ResourceQuota or LimitRange, set spec.resources"
        + (
            pod.Containers.Any(container => container.Name == ContainerNames.Agent)
                ? $", and spec.backup.resources for container {ContainerNames.Agent}"
                : ""
        );

    internal static V1ContainerStatus? StoreStatus(V1Pod? pod) =>
        pod?.Status?.ContainerStatuses?.FirstOrDefault(status => status.Name == ContainerNames.Store);
}
