using System.CommandLine;
using Grpc.Core;
using Store.Cli.Links;
using Store.Cli.Options;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Replication;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby rejoin</c>.</summary>
static class RejoinCommand
{
    const string Description = """
        Replace this cluster's data with a copy of the primary, and become its standby.

        Run it on the former primary after a failover, once you have saved the output of 'store standby lost-writes'.
        The command prints what is discarded, prompts for confirmation, and waits for the copy. The copy continues if
        the command is interrupted. The old data stays until the copy is complete.
        """;

    static readonly Option<bool> InPlace = new("--in-place")
    {
        Description = "Discard the data first, to save disk space. The cluster cannot be promoted until the copy ends.",
    };

    static readonly Option<bool> AllowUnrelated = new("--allow-unrelated")
    {
        Description = "Copy a primary that has no history in common with this cluster.",
    };

    public static Command Create() =>
        new Command("rejoin", Description).WithStandbyAction(
            RunAsync,
            InPlace,
            AllowUnrelated,
            Vocabulary.Yes,
            LinkClient.Timeout
        );

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        if (run.IsJson && !run.Has(Vocabulary.Yes))
            throw new ConfigurationException("-o json requires --yes");
        var request = new RejoinRequest { InPlace = run.Has(InPlace), AllowUnrelated = run.Has(AllowUnrelated) };
        var status = await run.Link.StatusAsync();
        // A repeated command only waits for the copy that is already running.
        if (status.Cluster?.Link.Copy is null || request.InPlace)
        {
            status = await run.Link.RejoinAsync(new(request) { DryRun = true });
            if (!await ConfirmAsync(run, status))
                return run.Decline();
            status = await run.Link.RejoinAsync(new(request) { Revision = status.Header.Revision });
        }
        return await WaitAsync(run, status);
    }

    static async Task<int> WaitAsync(StandbyInvocation run, ReplicationStatus status)
    {
        try
        {
            status = await run.Link.WaitAsync(
                status,
                link => link.Link is { Stage: not LinkStage.Copying, Copy: null, Consent: null },
                "the copy continues; run the command again to wait for it"
            );
        }
        // The credentials were valid a request ago, so the copy has replaced the users.
        catch (ClientException e)
            when (e.Code is StatusCode.Unauthenticated or StatusCode.InvalidArgument or StatusCode.PermissionDenied)
        {
            return run.Report(
                status,
                "This cluster now has the primary's users. Check 'store standby status' with their credentials."
            );
        }
        return status.Role == ClusterRole.Standby
            ? run.Report(status, $"This cluster is a standby of {SourceOf(status)}.")
            : throw new ConfigurationException(
                "a promotion has interrupted the copy, and the data was kept; check the status"
            );
    }

    static string SourceOf(ReplicationStatus status) =>
        status.Cluster.Link.Source is { } etcd
            ? LinkFormat.Source(etcd)
            : $"site {ControlCharacters.Escape(status.Latest.Site)}";

    static async Task<bool> ConfirmAsync(StandbyInvocation run, ReplicationStatus status)
    {
        if (run.IsJson)
            return true;
        await run.Out.WriteLineAsync(ControlCharacters.Escape(status.Plan));
        if (status.DivergedAfter > 0)
            await run.Out.WriteLineAsync(await DescribeLostWritesAsync(run));
        if (status.Cluster.Link.Divergence is { HasAuthChanges: true })
            await run.Error.WriteLineAsync(LostWritesCommand.AuthWarning);
        return run.Confirm("Replace this cluster's data?");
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
            + $" {(last.IncompleteUntil > 0 ? "at least " : "")}{count}. To list them, run:"
            + $" {run.Commands.Cluster("standby", "lost-writes")}";
    }
}
