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

/// <param name="Reason">One word, empty when ready.</param>
/// <param name="Message">A sentence that names the pod and what is wrong with it.</param>
public readonly record struct Health(MemberState State, Reason Reason = default, string Message = "")
{
    public bool CannotStart => State == MemberState.Failed || Reason == Reason.Unschedulable;

    public string Message { get; init; } = BoundedText.Of(Message);
}

/// <summary>What the kubelet and the scheduler say about a member's pod, in the words that go to status.</summary>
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

    static readonly HashSet<string> NormalWaits = ["ContainerCreating", "PodInitializing"];

    /// <summary>How long a pod may take to start, or be unready, before that counts as stuck.</summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromMinutes(1);

    /// <summary>Whether the kubelet and the scheduler say that the pod gets nowhere: failed, unschedulable, or not
    /// ready for <see cref="StuckAfter"/>.</summary>
    public static bool IsStuck(V1Pod pod, MemberName member, DateTime now) =>
        Of(pod, member) switch
        {
            { CannotStart: true } => true,
            var health when health.State == MemberState.Starting || health.Reason == Reason.ReadinessFailed =>
                Conditions.Find(pod, "Ready")?.LastTransitionTime is { } since && now - since >= StuckAfter,
            _ => false,
        };

    public static bool Runs(V1Pod pod) => StoreStatus(pod)?.Started == true;

    /// <summary>Whether it gets nowhere for a reason of its own: its image, its node, its end.</summary>
    public static bool CannotStart(V1Pod pod, MemberName member) => Of(pod, member).CannotStart;

    public static Health Of(V1Pod? pod, MemberName member)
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
        if ((OfRestore(pod, member) ?? OfEtcdCopy(pod, member)) is { } beginning)
            return beginning;
        if (container?.State?.Waiting?.Reason == "PodInitializing" && OfInitContainers(pod, member) is { } initializing)
            return initializing;
        if (container?.State?.Waiting is { Reason: { } waiting } wait && !NormalWaits.Contains(waiting))
            return OfWaiting(pod, member, container, wait);
        if (container?.State?.Terminated is { } ended)
            return new Health(MemberState.Failed, Reason.Exited, StoreExit.Describe(ended, member));
        if (Conditions.Find(pod, "PodScheduled") is { Status: "False" } unscheduled)
            return new Health(
                MemberState.Starting,
                Reason.Unschedulable,
                $"pod {member.Pod} cannot be scheduled. Provide a node and a volume that fit, or revert the last change"
                    + $" of the spec. The scheduler reports: {unscheduled.Message}"
            );
        if (Conditions.Find(pod, "Ready")?.Status == "True")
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
            Beside(pod, member) ?? $"pod {member.Pod} runs but does not answer its readiness probe"
        );
    }

    /// <summary>What keeps another container from being ready, such as the backup agent. Null when it is the store that
    /// is not, or nobody.</summary>
    static string? Beside(V1Pod pod, MemberName member)
    {
        var unready = pod.Status?.ContainerStatuses?.Where(status => status is { Ready: false }).ToList();
        if (unready is not [var other, ..] || unready.Any(status => status.Name == "store"))
            return null;
        var resources = other.Name == ContainerNames.Agent ? "spec.backup.resources" : "its resources";
        var why = (other.State?.Terminated ?? other.LastState?.Terminated) is { } ended
            ? $"it {Ended(ended, resources)}{Tail(ended.Message)}"
            : other.State?.Waiting?.Message ?? other.State?.Waiting?.Reason ?? "it does not say why";
        return $"pod {member.Pod}: the store runs, and container {other.Name} beside it is not ready: {why}";
    }

    /// <summary>Null when nothing is restored there, or it is done.</summary>
    static Health? OfRestore(V1Pod pod, MemberName member)
    {
        if (
            pod.Status?.InitContainerStatuses?.FirstOrDefault(status => status.Name == ContainerNames.Restore)
            is not { } restore
        )
            return null;
        if (restore.State?.Terminated is { ExitCode: 0 })
            return null;
        if ((restore.State?.Terminated ?? restore.LastState?.Terminated) is { ExitCode: not 0 } failed)
            return new Health(
                MemberState.Failed,
                Reason.RestoreFailed,
                $"pod {member.Pod} cannot restore the backup (exit code {failed.ExitCode}){Tail(Words(failed, pod))}"
            );
        return restore.State?.Running is not null
            ? new Health(MemberState.Starting, Reason.Restoring, $"pod {member.Pod} is restoring the backup")
            : null;
    }

    static string? Words(V1ContainerStateTerminated restore, V1Pod pod) =>
        pod.Spec?.InitContainers?.FirstOrDefault(container => container.Name == ContainerNames.Restore)?.VolumeMounts
            is { } mounts
        && restore.Message is { } message
            ? PodVolumes.NameSecrets(message, mounts, pod.Spec.Volumes ?? [])
            : restore.Message;

    /// <inheritdoc cref="OfRestore"/>
    static Health? OfEtcdCopy(V1Pod pod, MemberName member) =>
        MigrationStatus(pod) switch
        {
            { State.Running: not null } => new Health(
                MemberState.Starting,
                Reason.FollowingEtcd,
                $"pod {member.Pod} follows etcd, and serves nobody until it takes its place"
            ),
            { State: var now, LastState: var before } when (now?.Terminated ?? before?.Terminated) is { } ended =>
                new Health(
                    MemberState.Failed,
                    Reason.Exited,
                    $"pod {member.Pod} cannot copy etcd (exit code {ended.ExitCode}){Tail(ended.Message)}"
                ),
            _ => null,
        };

    /// <summary>Null unless an init container or a native sidecar keeps the store from starting. The message omits
    /// the container's state, which changes with every retry.</summary>
    static Health? OfInitContainers(V1Pod pod, MemberName member) =>
        pod.Status.InitContainerStatuses?.FirstOrDefault(init =>
            init is { State.Terminated.ExitCode: not 0 } or { State.Running: not null, Ready: false, RestartCount: > 1 }
            || (init.State?.Waiting?.Reason is { } waiting && !NormalWaits.Contains(waiting))
        )
            is { } failing
            ? new Health(
                MemberState.Failed,
                Reason.ContainerFailed,
                $"init container {failing.Name} of pod {member.Pod} fails; see kubectl describe pod {member.Pod}"
                    + $" -n {pod.Namespace()}"
            )
            : null;

    static Health OfWaiting(V1Pod pod, MemberName member, V1ContainerStatus container, V1ContainerStateWaiting wait)
    {
        if (ImageReasons.Contains(wait.Reason))
        {
            return new Health(
                MemberState.Failed,
                Reason.ImagePullFailed,
                $"{PullFailed(pod, member)}: {wait.Message ?? wait.Reason}. If the name is wrong, correct"
                    + " spec.image or the chart's defaults.storeImage"
            );
        }

        return wait.Reason == "CrashLoopBackOff" && container.LastState?.Terminated is { } ended
            ? StoreExit.CrashLoop(ended, member)
            : new Health(
                MemberState.Failed,
                Reason.ContainerFailed,
                $"pod {member.Pod}: {wait.Reason}{Tail(wait.Message)}"
            );
    }

    /// <summary>The kubelet cycles through states while it retries: ErrImagePull names the cause and ImagePullBackOff
    /// may not, and a crashing container runs, exits and waits. Status stays the same throughout.</summary>
    /// <param name="before">The member's previous status.</param>
    public static Health KeepCause(Health health, V1Pod? pod, MemberName member, MemberStatus? before, DateTime now)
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
            ? StoreExit.CrashLoop(exit, member)
            : health;
    }

    /// <param name="resources">The field that limits its memory.</param>
    internal static string Ended(V1ContainerStateTerminated ended, string resources) =>
        ended.Reason == "OOMKilled"
            ? $"was ended for lack of memory (OOMKilled); raise {resources}.limits.memory"
            : $"exited with code {ended.ExitCode}";

    /// <summary>The status's image may be empty until the image is there; the spec's is what was asked for.</summary>
    static string PullFailed(V1Pod pod, MemberName member) =>
        $"pod {member.Pod}: image"
        + $" \"{pod.Spec?.Containers?.FirstOrDefault(spec => spec.Name == "store")?.Image}\" cannot be pulled";

    /// <summary>An empty disk mostly means that somebody deleted the claim: then it is younger than the
    /// member.</summary>
    public static Health WithClaim(Health health, V1StatefulSet set, V1PersistentVolumeClaim? claim) =>
        health.Reason == Reason.DiskLost
        && claim?.Metadata.CreationTimestamp is { } made
        && set.Metadata.CreationTimestamp is { } began
        && made > began + StuckAfter
            ? health with
            {
                Message =
                    $"{health.Message}: its volume claim {claim.Metadata.Name} was deleted, and made anew at"
                    + $" {made:HH:mm:ss} UTC",
            }
            : health;

    /// <summary>Since when the kubelet calls the pod ready; null when it does not.</summary>
    public static DateTime? ReadySince(V1Pod? pod) =>
        pod is not null && Conditions.Find(pod, "Ready") is { Status: "True" } ready ? ready.LastTransitionTime : null;

    /// <summary>Since when the pod does not serve; null while the kubelet calls it ready. One that crashes again and
    /// again has not served since it was made, whatever it was for a moment in between.</summary>
    public static DateTime? FailingSince(V1Pod pod, Health health) =>
        Conditions.Find(pod, "Ready") switch
        {
            { Status: "True" } => null,
            { LastTransitionTime: { } since } when health.Reason != Reason.CrashLooping => since,
            _ => pod.Metadata.CreationTimestamp,
        };

    /// <summary>A termination message may be the end of a log. Only its last line is quoted.</summary>
    internal static string Tail(string? text) =>
        string.IsNullOrWhiteSpace(text) ? "" : $": {text.Trim().Split('\n')[^1]}";

    /// <summary>It runs the wanted template, and its kubelet has called it unready for all the time that the spec gives
    /// it. One late answer to the operator, or a moment without a leader, says nothing of the template.</summary>
    public static bool IsOverdue(Diagnosis diagnosis, MemberHealth member) =>
        member is { Outdated: false, Ready: false, Pod: { Metadata.DeletionTimestamp: null } pod }
        && FailingSince(pod, member.Health) is { } since
        && diagnosis.View.ObservedAt - since >= TimeSpan.FromSeconds(diagnosis.View.Spec.Update.MemberTimeoutSeconds);

    /// <summary>Added to every rejection of a pod, because Kubernetes gives the cause only as text.</summary>
    public static string ResourceAdvice(V1PodSpec pod) =>
        "for a ResourceQuota or LimitRange, set spec.resources"
        + (
            pod.Containers.Any(container => container.Name == ContainerNames.Agent)
                ? $", and spec.backup.resources for container {ContainerNames.Agent}"
                : ""
        );

    /// <summary>The status of the migrate init container; null if the pod has none or it has completed.</summary>
    public static V1ContainerStatus? MigrationStatus(V1Pod? pod) =>
        pod?.Status?.InitContainerStatuses?.FirstOrDefault(status => status.Name == ContainerNames.Migrate)
            is { State.Terminated: not { ExitCode: 0 } } status
            ? status
            : null;

    internal static V1ContainerStatus? StoreStatus(V1Pod? pod) =>
        pod?.Status?.ContainerStatuses?.FirstOrDefault(status => status.Name == ContainerNames.Store);
}
