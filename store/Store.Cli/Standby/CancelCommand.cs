using System.CommandLine;
using Store.Cli.Links;
using Store.Protocol;
using Store.Protocol.Replication;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby cancel</c>.</summary>
static class CancelCommand
{
    const string Description = """
        Cancel a switchover that has been requested and has not completed.

        The standby lifts the primary's fence and continues to follow it. With --force, the primary may stay fenced.
        To let it serve again, run 'store standby promote --force' on the primary.
        """;

    static readonly Option<bool> Force = new("--force")
    {
        Description = "Do not lift the primary's fence. Use it if the primary is unreachable.",
    };

    public static Command Create() =>
        new Command("cancel", Description).WithStandbyAction(RunAsync, Force, LinkClient.Timeout);

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        var before = await run.Link.StatusAsync();
        if (before.Cluster is not { Link.Intent: not LinkIntent.Follow })
            return run.Report(before, $"No switchover is pending. The role of this cluster is {before.Role}.");
        var status = await run.Link.WaitAsync(
            await run.Link.CancelAsync(remove: false, run.Has(Force)),
            link => link.Link.Intent == LinkIntent.Follow,
            "the cancellation continues; add --force if the primary is lost"
        );
        if (status.Role == ClusterRole.Primary)
            throw new ConfigurationException(
                "the switchover has already completed; to switch back, run 'store standby promote' on the other cluster"
            );
        if (run.Has(Force))
            await run.Error.WriteLineAsync(
                status.Cluster is not { Link.IsShadow: true }
                    ? "warning: the primary may still be fenced; run 'store standby status' there"
                    : "warning: etcd may still be read-only; check it with 'etcdctl alarm list'"
            );
        return run.Report(status, "Canceled the switchover. This cluster remains a standby.");
    }
}
