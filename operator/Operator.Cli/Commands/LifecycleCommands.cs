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
}
