using Grpc.Core;
using Microsoft.Extensions.Logging;
using Store.Node.Loop;

namespace Store.Api.Upgrades;

/// <summary>
/// Implements --auto-finalize-after. Each member measures the delay from when it saw the last member upgraded, and the
/// leader finalizes. A restart starts the delay again, so it can only postpone the step that cannot be undone.
/// </summary>
public sealed partial class AutoFinalizer(UpgradeService upgrades, INode node, TimeProvider time, ILogger logger)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    string? reported;

    public async Task RunAsync(TimeSpan delay, CancellationToken stopping)
    {
        var available = 0u;
        var availableSince = 0L;
        while (true)
        {
            await Task.Delay(PollInterval, time, stopping);
            var cluster = node.View.Cluster;
            if (cluster.AvailableLevel != available)
                (available, availableSince) = (cluster.AvailableLevel, time.GetTimestamp());
            if (available == cluster.FeatureLevel || !node.IsLeader || time.GetElapsedTime(availableSince) < delay)
                continue;
            await TryFinalizeAsync(available, stopping);
            await Task.Delay(RetryDelay, time, stopping);
        }
    }

    async Task TryFinalizeAsync(uint level, CancellationToken stopping)
    {
        try
        {
            var obstacle = await upgrades.FindObstacleAsync(new() { FeatureLevel = level }, stopping);
            if (obstacle is null)
                await node.ProposeAsync(UpgradeService.CommandFor(level));
            else if (obstacle != reported)
                NotFinalized(logger, level, obstacle);
            reported = obstacle;
        }
        catch (RpcException)
        {
            // The cluster has lost its leader, and the next one takes over.
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "cannot finalize the upgrade yet")]
    static partial void NotFinalized(ILogger logger, uint featureLevel, string reason);
}
