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
        Make this cluster the primary.

        A switchover fences the primary, replicates its last writes and compares hashes, so nothing is lost. It
        continues if the command is interrupted. If the primary is unreachable, the command fails unless --force is set.
        A failover loses the writes that were not replicated. Stop or isolate the primary first, or both clusters may
        accept writes. On a cluster that is already the primary, the command changes nothing.
        """;

    static readonly Option<bool> Force = new("--force")
    {
        Description = "Fail over if a switchover is not possible. Prompts for confirmation.",
    };

    static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Run the checks and print what would happen. The exit code is 1 if the promotion would fail.",
    };

    static readonly Option<string> Ignore = new("--ignore")
    {
        HelpName = "REASONS",
        Description = "Comma-separated obstacles despite which --force fails over, such as PrimaryResponds.",
    };

    public static Command Create() =>
        new Command("promote", Description).WithStandbyAction(
            RunAsync,
            Force,
            Ignore,
            DryRun,
            Vocabulary.Yes,
            LinkClient.Timeout
        );

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        var request = new PromoteRequest { Force = run.Has(Force), Ignore = { ReadIgnored(run) } };
        var prompts = request.Force && !run.Has(Vocabulary.Yes);
        var status = await (
            prompts || run.Has(DryRun) ? run.Link.PromoteAsync(new(request) { DryRun = true }) : run.Link.StatusAsync()
        );
        if (status.Role == ClusterRole.Primary)
            return run.Report(status, ["This cluster is already the primary.", .. Outcome(status.Epochs)]);
        foreach (var warning in status.Readiness?.Warnings ?? [])
            await run.Error.WriteLineAsync($"warning: {LinkFormat.Problem(warning)}");
        var plan = ControlCharacters.Escape(status.Plan);
        if (run.Has(DryRun))
            return run.Report(status, plan, "Nothing was changed.");
        if (prompts && !run.Confirm($"{plan} Continue?"))
            return run.Decline();
        if (request.Force && !prompts && status.Epochs.Count == 0)
            await run.Error.WriteLineAsync("warning: this cluster has no data, so a promotion starts it empty");
        status = await run.Link.WaitAsync(
            await run.Link.PromoteAsync(request),
            link => link.Link.Intent != LinkIntent.SwitchOver,
            "the switchover continues; add --force if the primary is lost, or stop it with:"
                + $" {run.Commands.Cluster("standby", "cancel")}"
        );
        return status.Role == ClusterRole.Primary
            ? run.Report(status, ["This cluster is now the primary.", .. Outcome(status.Epochs)])
            : throw new ConfigurationException(
                status.Cluster?.Link.SwitchoverFailure is { } failure
                    ? $"the switchover failed and was canceled: {LinkFormat.Problem(failure)}"
                    : "the switchover was canceled"
            );
    }

    static IEnumerable<ProblemReason> ReadIgnored(StandbyInvocation run) =>
        from name in run.Parsed.GetValue(Ignore)?.Split(',') ?? []
        select Enum.TryParse<ProblemReason>(name, ignoreCase: true, out var reason) && run.Has(Force)
            ? reason
            : throw new ConfigurationException(
                "--ignore requires --force, and the reasons that 'promote --force --dry-run' reports"
            );

    /// <summary>Describes the latest promotion, so that a repeated command reports the same as the first.</summary>
    static string[] Outcome(IList<Epoch> epochs) =>
        epochs switch
        {
            [.., { Cause: EpochCause.Failover } epoch] =>
            [
                $"Failed over at {LinkFormat.Time(epoch.PromotedTimeMs)}. The last replicated revision is"
                    + $" {epoch.StartRevision} ({LinkFormat.Time(epoch.StartRevisionTimeMs)}).",
                "The former primary may accept writes until it is isolated or learns of the failover.",
                "To list the writes that were lost, run 'store standby lost-writes' on the former primary.",
            ],
            [.., { Cause: EpochCause.Switchover, Rank.Switchovers: > 0 } epoch] =>
            [
                $"Switched over at {LinkFormat.Time(epoch.PromotedTimeMs)}, after revision {epoch.StartRevision}. No"
                    + $" writes were lost.",
            ],
            [{ Cause: EpochCause.Shadow }, .., { Cause: EpochCause.Switchover } epoch] =>
            [
                $"Replaced etcd at {LinkFormat.Time(epoch.PromotedTimeMs)}, after revision {epoch.StartRevision}. No"
                    + " writes were lost.",
                "etcd is read-only, but still serves its outdated data. Stop it, and direct its clients here.",
            ],
            _ => [],
        };
}
