using k8s.Models;

namespace Operator.Core.Model;

/// <summary>
/// Reads the state of the containers that run next to the store, such as the backup agent. Kubernetes marks a pod as
/// not ready while any of them is down, but they do not affect the health of the member.
/// </summary>
static class Sidecars
{
    public static IEnumerable<V1ContainerStatus> Of(V1Pod pod) =>
        (pod.Status?.ContainerStatuses ?? [])
            .Where(status => status.Name != ContainerNames.Store)
            .Concat((pod.Status?.InitContainerStatuses ?? []).Where(status => IsRestartable(pod, status.Name)));

    /// <summary>Returns a sidecar that is not ready although the store is, or <c>null</c> if there is none.</summary>
    public static V1ContainerStatus? Unready(V1Pod pod) =>
        PodHealth.StoreStatus(pod) is { Ready: true } ? Of(pod).FirstOrDefault(status => status.Ready != true) : null;

    /// <summary>Describes the <see cref="Unready"/> sidecar of a ready member, or returns <c>null</c>.</summary>
    public static string? DescribeFailure(MemberHealth member)
    {
        if (member is not { Ready: true, Pod: { } pod } || Unready(pod) is not { } sidecar)
            return null;
        var resources = sidecar.Name == ContainerNames.Agent ? "spec.backup.resources" : "resources";
        var detail = (sidecar.State?.Terminated ?? sidecar.LastState?.Terminated) is { } ended
            ? $"it {PodHealth.DescribeTermination(ended, resources)}{PodHealth.Tail(ended.Message)}"
            : sidecar.State?.Waiting?.Message ?? sidecar.State?.Waiting?.Reason ?? "no reason was reported";
        return $"pod {pod.Name()}: the store is running, but container {sidecar.Name} is not ready: {detail}";
    }

    static bool IsRestartable(V1Pod pod, string initContainer) =>
        pod.Spec?.InitContainers?.Any(init => init.Name == initContainer && init.RestartPolicy == "Always") == true;
}
