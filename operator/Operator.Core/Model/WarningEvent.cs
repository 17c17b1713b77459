using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// A Kubernetes warning event about one of the cluster's objects. Kubernetes uses only events to report why it cannot
/// create a pod, provision a volume or mount a Secret.
/// </summary>
/// <param name="Uid">The UID of the involved object.</param>
public sealed record WarningEvent(string Uid, string EventReason, string Message)
{
    /// <summary>How long an object may be pending before its events are read.</summary>
    static readonly TimeSpan InitialDelay = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns the UID of the object that a member is waiting for. Returns <c>null</c> if the member's pod is running
    /// or the pod status already explains the problem.
    /// </summary>
    public static string? Subject(MemberName member, V1StatefulSet set, V1Pod? pod, V1PersistentVolumeClaim? claim) =>
        PodHealth.Evaluate(pod, member).Reason switch
        {
            var reason when reason == Reason.PodMissing => set.Spec.Replicas == 0 ? null : set.Metadata.Uid,
            // The pod is waiting for its volume, even if the scheduler has not reported that.
            var reason
                when reason.IsAnyOf(Reason.Unschedulable, Reason.Starting) && claim is { Status.Phase: "Pending" } =>
                claim.Metadata.Uid,
            var reason when reason == Reason.Starting => pod!.Metadata.Uid,
            _ => null,
        };

    /// <summary>
    /// Returns whether an object's events should be read now: after 5, 10, 20 and 40 seconds of waiting, and then every
    /// 30 seconds.
    /// </summary>
    /// <param name="lastRead">The time at which the events were last read.</param>
    public static bool IsDue(DateTime waitingSince, DateTime? lastRead, DateTime now) =>
        lastRead is { } last
            ? ExponentialBackoff.HasElapsed(waitingSince, last, now)
            : now - waitingSince >= InitialDelay;

    /// <summary>
    /// Adds the cause from a warning event to the health of an unready member. Events that do not match the member's
    /// current state are stale and are ignored.
    /// </summary>
    public static Health Explain(
        Health health,
        MemberName member,
        V1StatefulSet set,
        V1Pod? pod,
        V1PersistentVolumeClaim? claim,
        IReadOnlyList<WarningEvent> all
    ) =>
        health.Reason switch
        {
            var reason when reason == Reason.PodMissing && FindMessage(all, set, "FailedCreate") is { } message =>
                new Health(
                    MemberState.Failed,
                    Reason.PodRejected,
                    // A StatefulSet creates the PVC before the pod.
                    claim is null
                        ? $"PVC {member.Claim} was rejected (check the storage quota): {message}"
                        : $"pod {member.Pod} was rejected ({PodHealth.ResourceAdvice(set.Spec.Template.Spec)}):"
                            + $" {message}"
                ),
            var reason
                when reason.IsAnyOf(Reason.Unschedulable, Reason.Starting)
                    && claim is { Status.Phase: "Pending" }
                    && FindMessage(all, claim, "ProvisioningFailed") is { } message => new Health(
                MemberState.Failed,
                Reason.ProvisioningFailed,
                $"cannot provision a volume for PVC {member.Claim}: {message}"
            ),
            var reason
                when reason == Reason.Starting
                    && pod is not null
                    && (FindMessage(all, pod, "FailedMount") ?? FindMessage(all, pod, "FailedAttachVolume"))
                        is { } message => new Health(
                MemberState.Failed,
                Reason.MountFailed,
                $"pod {member.Pod} cannot mount a volume: {message}"
            ),
            _ => health,
        };

    /// <summary>
    /// Returns the message of a matching event. Messages are sorted, so that status does not alternate between several
    /// warnings.
    /// </summary>
    static string? FindMessage(
        IReadOnlyList<WarningEvent> all,
        k8s.IKubernetesObject<V1ObjectMeta> item,
        string reason
    ) =>
        all.Where(warning => warning.Uid == item.Metadata.Uid && warning.EventReason == reason)
            .OrderBy(warning => warning.Message, StringComparer.Ordinal)
            .FirstOrDefault()
            ?.Message.Trim();
}
