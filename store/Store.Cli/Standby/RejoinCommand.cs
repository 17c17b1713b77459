using System.CommandLine;
using Store.Cli.Links;
using Store.Cli.Options;
using Store.Protocol;
using Store.Protocol.Replication;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby rejoin</c>.</summary>
static class RejoinCommand
{
    const string Description = """
        Discard this cluster's data, and copy the primary to become its standby.

        Run it on the former primary after a failover, once you have saved the output of 'store standby lost-writes'.
        The command prints what is discarded, prompts for confirmation, and waits for the copy. The copy continues if
        the command is interrupted. Until it is complete, this cluster serves no keys and cannot be promoted.
        """;

    public static Command Create() =>
        new Command("rejoin", Description).WithStandbyAction(RunAsync, Vocabulary.Yes, LinkClient.Timeout);

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        if (run.IsJson && !run.Has(Vocabulary.Yes))
            throw new ConfigurationException("-o json requires --yes");
        var status = await run.Link.StatusAsync();
        if (status is { Role: ClusterRole.Primary, DivergedAfter: 0 })
            throw new ConfigurationException(
                "this cluster is the primary, so its data is not discarded; if another cluster has been promoted, run"
                    + " 'store standby follow' with its URLs first"
            );
        // A repeated command only waits for the copy that is already running.
        if (StandbyInvocation.RequireLink(status).Link.Stage != LinkStage.Copying || IsBlocked(status))
        {
            if (!await ConfirmAsync(run, status))
            {
                await run.Out.WriteLineAsync("Nothing was discarded.");
                return 1;
            }
            status = await run.Link.RejoinAsync(status.Header.Revision);
        }
        status = await run.Link.WaitAsync(
            status,
            link => link.Link.Stage != LinkStage.Copying,
            "the copy continues; run the command again to wait for it"
        );
        var source = LinkFormat.Source(StandbyInvocation.RequireLink(status).Link.Source);
        return run.Report(status, $"This cluster is a standby of {source}.");
    }

    static bool IsBlocked(ReplicationStatus status) => status.Cluster.Progress.Problem is not null;

    static async Task<bool> ConfirmAsync(StandbyInvocation run, ReplicationStatus status)
    {
        if (run.IsJson)
            return true;
        await run.Out.WriteLineAsync(
            $"This cluster's data at revision {status.Header.Revision} will be replaced with a copy of"
                + $" {LinkFormat.Source(status.Cluster.Link.Source)}."
        );
        if (status.DivergedAfter > 0)
            await run.Out.WriteLineAsync(await DescribeLostWritesAsync(run));
        else if (IsBlocked(status))
            await run.Out.WriteLineAsync($"Problem: {LinkFormat.Problem(status.Cluster.Progress.Problem)}");
        return run.Confirm("Discard this cluster's data?");
    }

    static async Task<string> DescribeLostWritesAsync(StandbyInvocation run)
    {
        var last = new LostWritesResponse();
        var count = 0L;
        await foreach (var page in run.Link.LostWritesAsync())
        {
            last = page;
            count = count + page.Writes.Count;
        }
        return $"Writes after revision {last.CommonRevision} that only this cluster has:"
            + $" {(last.IncompleteUntil > 0 ? "at least " : "")}{count} (see 'store standby lost-writes').";
    }
}
