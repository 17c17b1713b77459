using System.CommandLine;
using Store.Cli.Links;
using Store.Cli.Options;
using Store.Protocol;
using Store.Protocol.Replication;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby promote</c>.</summary>
static class PromoteCommand
{
    const string Description = """
        Make this standby the primary.

        A switchover fences the primary, replicates its last writes and compares hashes, so nothing is lost. It
        continues if the command is interrupted. If the primary is unreachable, the command fails unless --force is set.
        A failover loses the writes that were not replicated. Stop or isolate the primary first, or both clusters may
        accept writes. On a cluster that is already the primary, the command changes nothing.
        """;

    static readonly Option<bool> Force = new("--force")
    {
        Description = "Fail over if a switchover is not possible. Prompts for confirmation.",
    };

    public static Command Create() =>
        new Command("promote", Description).WithStandbyAction(RunAsync, Force, Vocabulary.Yes, LinkClient.Timeout);

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        var status = await run.Link.StatusAsync();
        if (status.Role == ClusterRole.Primary)
            return run.Report(status, ["This cluster is already the primary.", .. Outcome(status.Epochs)]);
        if (run.Has(Force) && !run.Confirm("A failover loses the writes that were not replicated. Continue?"))
        {
            await run.Out.WriteLineAsync("Nothing was changed.");
            return 1;
        }
        status = await run.Link.WaitAsync(
            await run.Link.PromoteAsync(run.Has(Force)),
            link => link.Link.Intent != LinkIntent.SwitchOver,
            "the switchover continues; stop it with 'store standby cancel', or add --force if the primary is lost"
        );
        return status.Role == ClusterRole.Primary
            ? run.Report(status, ["This cluster is now the primary.", .. Outcome(status.Epochs)])
            : throw new ConfigurationException(
                status.Cluster?.Link.SwitchoverFailure is { } failure
                    ? $"the switchover failed and was canceled: {LinkFormat.Problem(failure)}"
                    : "the switchover was canceled"
            );
    }

    /// <summary>Describes the latest promotion, so that a repeated command reports the same as the first.</summary>
    static string[] Outcome(IList<Epoch> epochs) =>
        epochs switch
        {
            [.., { Forced: true } epoch] =>
            [
                $"Failed over at {LinkFormat.Time(epoch.PromotedTimeMs)}. The last replicated revision is"
                    + $" {epoch.StartRevision} ({LinkFormat.Time(epoch.StartRevisionTimeMs)}).",
                "The former primary may accept writes until it is isolated or learns of the failover.",
                "To list the writes that were lost, run 'store standby lost-writes' on the former primary.",
            ],
            [.., { Number: > 0 } epoch] =>
            [
                $"Switched over at {LinkFormat.Time(epoch.PromotedTimeMs)}, after revision {epoch.StartRevision}. No"
                    + $" writes were lost.",
            ],
            _ => [],
        };
}
