using Microsoft.Extensions.Logging;
using Store.Config;
using Store.Node.Loop;
using Store.Protocol;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Startup;

/// <summary>
/// Transfers leadership to the most up-to-date follower when a leader shuts down, so that the cluster is leaderless for
/// one round trip instead of an election timeout.
/// </summary>
static class LeadershipHandover
{
    public static async Task RunAsync(ServerOptions options, INode loop, ILogger logger)
    {
        var status = loop.Status;
        var self = status.Id.ToString();
        var leader = status.Leader.ToString();
        if (!loop.IsLeader)
        {
            StartupLog.TransferNotLeading(logger, self, leader);
            return;
        }
        // Active followers are preferred but not required, because each quorum check briefly resets the Active flag of
        // every follower.
        var target = status
            .Followers.Where(f => f is { Unreachable: false, IsLearner: false })
            .Where(f => !loop.View.Cluster.Diverged.Contains(f.Id))
            .MaxBy(f => (f.Active, f.Match));
        if (target is null)
        {
            if (status.Config.Voters.Count == 1)
                StartupLog.TransferSkippedSingleVoter(logger, self, leader);
            else
                StartupLog.TransferFailed(logger, self, StatusMapping.ToStatus(StoreError.UnhealthyCluster).Detail);
            return;
        }
        StartupLog.TransferStarting(logger, self, leader, target.Id.ToString());
        var started = TimeProvider.System.GetTimestamp();
        try
        {
            var error = await loop.TransferLeadershipAsync(target.Id, CancellationToken.None)
                .WaitAsync(TimeSpan.FromMilliseconds(2 * options.ElectionTimeoutMs));
            var took = GoDuration.Format(TimeProvider.System.GetElapsedTime(started));
            if (error == StoreError.None)
                StartupLog.TransferFinished(logger, self, leader, target.Id.ToString(), took);
            else
                StartupLog.TransferFailed(logger, self, StatusMapping.ToStatus(error).Detail);
        }
        catch (TimeoutException)
        {
            StartupLog.TransferFailed(logger, self, "the transfer timed out");
        }
    }
}
