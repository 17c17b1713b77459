using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Cli.Platform;
using Operator.Core.Model;

namespace Operator.Cli.Commands;

static class LifecycleCommands
{
    public static async Task RestartAsync(Invocation run)
    {
        var cluster = await run.GetActiveClusterAsync();
        var now = Terminal.FormatTime(DateTime.UtcNow);
        await run.Kubectl.AnnotateAsync(cluster, Annotations.RestartedAt, now);
        await OperationProgress.FollowAsync(run, cluster, "rolling restart requested", current =>
            OperationProgress.Evaluate(
                current,
                "Restarted.",
                current.Status?.RestartedAt == current.GetAnnotation(Annotations.RestartedAt)
            )
        );
    }

    public static async Task FinalizeAsync(Invocation run)
    {
        var cluster = await run.GetActiveClusterAsync();
        var name = $"StoreCluster {cluster.Namespace()}/{cluster.Name()}";
        if (cluster.Status is not { FeatureLevel: { } current })
            throw new PluginException($"{name} has not reported its feature level yet");
        // During a rolling update, the available level is still that of the previous image.
        if (
            !OperationProgress.Evaluate(cluster, "").Done
            || Conditions.Find(cluster.Status.Conditions, ConditionTypes.UpdatePending) is not null
        )
            throw new PluginException($"{name} is not ready or has a pending update. Nothing was changed");
        if (cluster.Status.AvailableFeatureLevel is not { } level)
        {
            Terminal.Print($"{name} is at feature level {current}, the highest that its members support.");
            return;
        }

        await run.ConfirmAsync(
            $"The feature level of {name} will be raised from {current} to {level}.",
            "This cannot be undone. Images that do not support the new level can no longer run the cluster."
        );
        await run.Kubectl.SetSpecAsync(cluster, "update", new JsonObject { ["featureLevel"] = level });
        await OperationProgress.FollowAsync(run, cluster, "finalization requested", now =>
            OperationProgress.Evaluate(now, $"Finalized at feature level {level}.", now.Status?.FeatureLevel >= level)
        );
    }

    public static async Task SuspendAsync(Invocation run)
    {
        var cluster = await run.GetActiveClusterAsync(allowSuspended: true);
        await run.ConfirmAsync(
            $"All members of StoreCluster {cluster.Namespace()}/{cluster.Name()} will stop.",
            "Clients cannot connect until you resume it. The volumes are kept."
        );
        await run.Kubectl.SetSpecAsync(cluster, "suspend", true);
        await OperationProgress.FollowAsync(run, cluster, "suspending", now =>
            OperationProgress.Evaluate(now, "Suspended.", now.Spec.Suspend)
        );
    }

    public static async Task ResumeAsync(Invocation run)
    {
        var cluster = await run.GetActiveClusterAsync(allowSuspended: true);
        // Remove the field instead of setting it to false, so that the plugin does not own a field that Helm or Flux
        // may apply.
        await run.Kubectl.SetSpecAsync(cluster, "suspend", null);
        await OperationProgress.FollowAsync(run, cluster, "resuming", now =>
            OperationProgress.Evaluate(now, "Ready.", !now.Spec.Suspend)
        );
    }

    public static async Task ResumePrimaryAsync(Invocation run)
    {
        var cluster = await run.GetActiveClusterAsync();
        var name = $"StoreCluster {cluster.Namespace()}/{cluster.Name()}";
        if (cluster.Status?.Replication?.WaitId is not { } wait)
            throw new PluginException($"{name} is not a primary that waits for its other sites. Nothing was changed");
        await run.ConfirmAsync(
            $"{name} will serve as the primary without contact with its other sites.",
            "If one of them was promoted, the writes that this cluster accepts will be lost."
        );
        await run.Kubectl.SetSpecAsync(cluster, "replication", new JsonObject { ["resume"] = wait });
        await OperationProgress.FollowAsync(run, cluster, "resuming", now => now.Status?.Replication switch
            {
                { Role: StandbyStatus.Standby or StandbyStatus.Fenced } => throw new PluginException(
                    $"{name} was not resumed, because another site has taken over"
                ),
                { WaitId: { } next } when next != wait => throw new PluginException(
                    $"a member of {name} has restarted in the meantime; check the other sites, and repeat the command"
                ),
                var status => OperationProgress.Evaluate(now, "Resumed.", status?.Role == StandbyStatus.Primary),
            });
    }
}
