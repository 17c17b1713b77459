using Operator.Api;
using Operator.Cli.Kubernetes;
using Operator.Cli.Platform;
using Operator.Core.Backup;

namespace Operator.Cli.Commands;

/// <summary>Lists the backup sets by running a temporary pod, so that the keys stay in Kubernetes.</summary>
static class BackupSetsCommand
{
    public static async Task RunAsync(Invocation run)
    {
        var pod = await run.Kubectl.CreateAsync(await BuildPodAsync(run, await run.GetClusterAsync()));
        var reference = Kubectl.Reference<V1Pod>(pod.Name());
        try
        {
            var ended = await OperationProgress.WaitUntilDoneAsync(run, pod, now =>
                new(now.Status?.Phase is "Succeeded" or "Failed", $"waiting for pod {pod.Name()}")
            );
            foreach (var line in (await run.Kubectl.RunAsync(["logs", reference])).TrimEnd().Split('\n'))
                Terminal.Print(line);
            if (ended.Status.Phase == "Failed")
                throw new PluginException("the backup sets cannot be listed");
        }
        finally
        {
            await (run.Kubectl with { Cancellation = CancellationToken.None }).TryAsync([
                "delete",
                reference,
                "--wait=false",
            ]);
        }
    }

    /// <summary>Ownership is verified because the pod receives the keys, and labels can be forged.</summary>
    static async Task<V1Pod> BuildPodAsync(Invocation run, StoreCluster cluster) =>
        (await run.Kubectl.ListJsonAsync("statefulsets.apps", MemberPod.Selector(cluster)))
            .Select(Kubectl.Read<V1StatefulSet>)
            .Where(set => set.GetController()?.Uid == cluster.Uid())
            .Select(set => BackupSetsPod.Build(cluster, set.Spec.Template.Spec))
            .FirstOrDefault(pod => pod is not null)
        ?? throw new PluginException(
            $"no member of StoreCluster {cluster.Name()} is configured for backups; set spec.backup, or run"
                + " 'store backup-sets --location URL'"
        );
}
