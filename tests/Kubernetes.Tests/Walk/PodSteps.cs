using k8s.Models;

namespace Kubernetes.Tests;

/// <summary>Failures that Kubernetes repairs before any alert may fire.</summary>
static class PodSteps
{
    public const string Agent = "backup-agent";

    public static async Task LosePodAsync(RandomWalk walk)
    {
        var pod = walk.Pick([.. await walk.Stores.ListPodsAsync()]).Name();
        walk.Log($"  deleting {pod}");
        await walk.Stores.KubectlAsync("delete", "pod", pod, "--now");
    }

    public static async Task KillAgentsAsync(RandomWalk walk)
    {
        var site = walk.Stores.Primary;
        var pods = await walk.Stores.ListPodsAsync(site);
        var killed = pods.Select(pod => AgentOf(pod).ContainerID).ToList();
        foreach (var pod in pods)
            await KubernetesDemo.KillContainerAsync(pod, Agent);
        await Wait.UntilAsync(
            async () => (await walk.Stores.ListPodsAsync(site)).All(pod => !killed.Contains(AgentOf(pod).ContainerID)),
            description: $"the agents of {site} have restarted"
        );
        await walk.SettleAsync();
        await walk.Stores.BackUpAsync(site);
    }

    static V1ContainerStatus AgentOf(V1Pod pod) => pod.Status.ContainerStatuses.Single(status => status.Name == Agent);
}
