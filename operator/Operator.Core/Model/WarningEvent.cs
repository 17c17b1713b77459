using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>A warning that Kubernetes gave about one of the cluster's objects, as an event: the only place where it
/// says why a pod is not made, a volume not provided or a Secret not mounted.</summary>
/// <param name="Uid">Of the object.</param>
public sealed record WarningEvent(string Uid, string EventReason, string Message)
{
    /// <summary>How long an object may be on its way before anybody is asked what keeps it.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>The uid of the object that keeps a member waiting; null when its pod runs, or says by itself what is
    /// wrong.</summary>
    public static string? Subject(MemberName member, V1StatefulSet set, V1Pod? pod, V1PersistentVolumeClaim? claim) =>
        PodHealth.Of(pod, member).Reason switch
        {
            var reason when reason == Reason.PodMissing => set.Spec.Replicas == 0 ? null : set.Metadata.Uid,
            // Its pod waits for the volume, also where no scheduler has said so.
            var reason
                when reason.IsAnyOf(Reason.Unschedulable, Reason.Starting) && claim is { Status.Phase: "Pending" } =>
                claim.Metadata.Uid,
            var reason when reason == Reason.Starting => pod!.Metadata.Uid,
            _ => null,
        };

    /// <summary>Whether Kubernetes is to be asked about an object: after 5 seconds of waiting, after 10, 20 and 40, and
    /// then every half a minute.</summary>
    /// <param name="asked">When it was asked last.</param>
    public static bool IsDue(DateTime waitsSince, DateTime? asked, DateTime now) =>
        asked is { } last ? ExponentialBackoff.IsOver(waitsSince, last, now) : now - waitsSince >= Patience;

    /// <summary>What is known of a member that is not ready, with the reason that Kubernetes gave. A warning that does
    /// not fit its state is past.</summary>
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
            var reason when reason == Reason.PodMissing && Of(all, set, "FailedCreate") is { } said => new Health(
                MemberState.Failed,
                Reason.PodRejected,
                $"pod {member.Pod} is rejected ({PodHealth.ResourceAdvice(set.Spec.Template.Spec)}): {said}"
            ),
            var reason
                when reason.IsAnyOf(Reason.Unschedulable, Reason.Starting)
                    && claim is { Status.Phase: "Pending" }
                    && Of(all, claim, "ProvisioningFailed") is { } said => new Health(
                MemberState.Failed,
                Reason.ProvisioningFailed,
                $"volume claim {member.Claim} gets no volume: {said}"
            ),
            var reason
                when reason == Reason.Starting
                    && pod is not null
                    && (Of(all, pod, "FailedMount") ?? Of(all, pod, "FailedAttachVolume")) is { } said => new Health(
                MemberState.Failed,
                Reason.MountFailed,
                $"pod {member.Pod} cannot mount a volume: {said}"
            ),
            _ => health,
        };

    /// <summary>Sorted, so that status does not alternate between several warnings.</summary>
    static string? Of(IReadOnlyList<WarningEvent> all, k8s.IKubernetesObject<V1ObjectMeta> item, string reason) =>
        all.Where(warning => warning.Uid == item.Metadata.Uid && warning.EventReason == reason)
            .OrderBy(warning => warning.Message, StringComparer.Ordinal)
            .FirstOrDefault()
            ?.Message.Trim();
}
