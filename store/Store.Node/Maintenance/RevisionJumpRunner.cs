using Microsoft.Extensions.Logging;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.Node.Loop;
using Store.State;
using Store.State.Links;

namespace Store.Node.Maintenance;

/// <summary>Proposes the commands of a <see cref="RevisionJump"/> whenever one is pending.</summary>
sealed class RevisionJumpRunner(NodeOptions options, INode node, TimeProvider time, ILogger logger)
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);

    bool IsPending => RevisionJump.IsPending(node.View, options.HasSites, options.RevisionFloor);

    public async Task RunAsync(CancellationToken stopping)
    {
        var due = new SemaphoreSlim(0);
        node.Published += _ =>
        {
            if (IsPending && due.CurrentCount == 0)
                due.Release();
        };
        while (true)
        {
            while (IsPending)
                if (!await TryStepAsync(stopping))
                    await Task.Delay(RetryDelay, time, stopping);
            await due.WaitAsync(stopping);
        }
    }

    /// <summary>
    /// Waits until the cluster may serve for the first time. It needs an incarnation by then, because a repair or a
    /// restore of data without one is not recognized as a new history, and would reuse revisions.
    /// </summary>
    public async Task WaitUntilDoneAsync(CancellationToken stopping)
    {
        while (IsPending || node.View.Cluster is { Incarnation: 0, IsCorrupt: false })
            await Task.Delay(RetryDelay, time, stopping);
    }

    async Task<bool> TryStepAsync(CancellationToken stopping)
    {
        // After a restart, the state may precede a jump that is complete in the log.
        if (await node.ReadIndexAsync(stopping) != StoreError.None)
            return false;
        var view = node.View;
        if (
            !RevisionJump.IsPending(view, options.HasSites, options.RevisionFloor)
            || RevisionJump.Next(view, node.IsLeader, ForcedNewCluster.NewEpoch(), options.RevisionFloor)
                is not { } command
        )
            return false;
        var reply = await node.ProposeAsync(command).WaitAsync(stopping);
        if (reply is not { Error: StoreError.None, Result.Error: StoreError.None })
            return false;
        if (command.Replication?.Step?.Batch is { } batch)
            MaintenanceLog.RevisionRaised(logger, view.Revision.Value, batch.Revision);
        return true;
    }
}
