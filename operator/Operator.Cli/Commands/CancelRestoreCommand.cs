using Operator.Api;
using Operator.Cli.Platform;

namespace Operator.Cli.Commands;

/// <summary>Sets spec.cancel of a cluster's latest StoreRestore, and waits until the cluster is ready again.</summary>
static class CancelRestoreCommand
{
    public static async Task RunAsync(Invocation run)
    {
        var cluster = await run.GetActiveClusterAsync(allowSuspended: true);
        var restore = Select(cluster, await run.Kubectl.ListAsync<StoreRestore>());
        var request = await ReviewAsync(run, cluster, restore);
        // The operator evaluates a request only once.
        if (restore.Status?.RejectedCancel is not null)
        {
            await run.Kubectl.SetSpecAsync(restore, "cancel", value: null);
            await OperationProgress.WaitUntilDoneAsync(run, restore, now =>
                new(now.Status?.RejectedCancel is null, "withdrawing the rejected request")
            );
        }

        await run.Kubectl.SetSpecAsync(restore, "cancel", request);
        await OperationProgress.FollowAsync(run, restore, "canceling", now => now.Status switch
            {
                { RejectedCancel: { } rejected } => throw new PluginException($"cannot cancel: {rejected.Message}"),
                { Phase: StoreRestoreStatus.Failed } => throw new PluginException(
                    $"restore failed: {now.Status.Message}"
                ),
                _ => new(now.Status?.Phase == StoreRestoreStatus.Canceled, now.Status?.Message),
            });
        if (run.Parsed.GetValue(OperationProgress.Wait))
            await OperationProgress.FollowAsync(run, cluster, "starting", now =>
                OperationProgress.Evaluate(now, "The cluster is ready.")
            );
    }

    /// <summary>Returns the restore that is in progress, or else the one that produced the current data.</summary>
    static StoreRestore Select(StoreCluster cluster, List<StoreRestore> all)
    {
        var restores = all.FindAll(restore =>
            restore is { Spec.Member: null, Metadata.DeletionTimestamp: null } && restore.Spec.Cluster == cluster.Name()
        );
        return restores.Find(restore => restore.Status is { IsInProgress: true })
            ?? restores.Find(restore => restore.Uid() == cluster.Status?.InPlaceRestore?.Uid)
            ?? throw new PluginException(
                $"StoreCluster {cluster.Name()} has no StoreRestore that can be canceled. Nothing was changed"
            );
    }

    /// <summary>Returns the value for spec.cancel, which discards writes only if the user has agreed to that.</summary>
    static async Task<string> ReviewAsync(Invocation run, StoreCluster cluster, StoreRestore restore)
    {
        if (cluster.Status is not { BootstrappedAt: { } since } || cluster.Status.InPlaceRestore?.Uid != restore.Uid())
            return StoreRestoreSpec.IfUnused;
        await run.ConfirmAsync(
            $"This returns StoreCluster {cluster.Namespace()}/{cluster.Name()} to its data from before StoreRestore"
                + $" {restore.Name()}.",
            $"Writes since {Terminal.FormatTime(since)} will be removed from the cluster. Their volumes are retained."
        );
        return StoreRestoreSpec.DiscardWrites;
    }
}
