using System.CommandLine;
using Store.Cli.Links;
using Store.Cli.Output;
using Store.Cli.Suggestions;
using Store.Protocol;
using Store.Protocol.Replication;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby status</c>.</summary>
static class StatusCommand
{
    static readonly Option<bool> Check = new("--check")
    {
        Description = "Exit with 1 if the cluster is waiting, has no complete data, or its link has a problem.",
    };

    public static Command Create() =>
        new Command(
            "status",
            "Show the cluster's role, the replication lag, the readiness for promotion and any problem."
        ).WithStandbyAction(RunAsync, Check);

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        var status = await run.Link.StatusAsync();
        if (run.IsJson)
            run.WriteJson(status);
        else
            TextTable.WriteFields(run.Out, Fields(status, run.Commands));
        var isFailing =
            status.Cluster
            is { Link.Stage: LinkStage.Copying }
                or { Link.Divergence: not null }
                or { Progress.Problem: not null };
        return (isFailing || status.WaitId.Length > 0) && run.Has(Check) ? 1 : 0;
    }

    static string[][] Fields(ReplicationStatus status, SuggestedCommands commands) =>
        [
            ["Role:", $"{status.Role}{(status.Cluster is { Link.IsShadow: true } ? " (shadow)" : "")}"],
            ["Site:", ControlCharacters.Escape(status.Cluster?.Link.Site ?? "none")],
            [
                "Last primary:",
                status.PrimaryUrls.Count > 0
                    ? ControlCharacters.Escape($"{status.Latest.Site} ({string.Join(',', status.PrimaryUrls)})")
                    : "",
            ],
            [
                "Waiting:",
                status.WaitId.Length > 0
                    ? $"for contact with every site; if none was promoted, run: {commands.Cluster("standby", "resume")}"
                    : "",
            ],
            ["Revision:", $"{status.Header.Revision}"],
            ["Epoch:", Describe(status.Epochs)],
            .. status.Cluster is { } link ? LinkFormat.Fields(link) : [],
            .. status.Readiness is { } readiness ? Fields(readiness, status.Cluster!) : [],
            .. status.Slots.Select(Describe),
            .. status.Epochs.Select(DescribeCopy),
            [
                "Lost writes:",
                status.DivergedAfter > 0
                    ? $"after revision {status.DivergedAfter}; see: {commands.Cluster("standby", "lost-writes")}"
                    : "",
            ],
            .. status.Tenants.Select(Describe),
        ];

    /// <summary>The readiness is that for a failover, which a shadow does not have.</summary>
    static string[][] Fields(Readiness readiness, LinkStatus link) =>
        [
            [
                "Promotable:",
                link.Link.IsShadow ? ""
                : readiness.Obstacles.Count == 0 ? "yes"
                : "no",
            ],
            .. readiness
                .Obstacles.Except([link.Progress.Problem])
                .Select(problem => new[] { "Obstacle:", LinkFormat.Problem(problem) }),
            .. readiness.Warnings.Select(problem => new[] { "Warning:", LinkFormat.Problem(problem) }),
        ];

    static string[] DescribeCopy(Epoch epoch)
    {
        var period = $"{LinkFormat.Time(epoch.StartRevisionTimeMs)} to {LinkFormat.Time(epoch.PromotedTimeMs)}";
        return epoch.Cause switch
        {
            EpochCause.Gap =>
            [
                "Gap:",
                $"between revisions {epoch.StartRevision} and {epoch.InitialRevision} ({period})",
            ],
            EpochCause.NewTimeline =>
            [
                "New timeline:",
                $"after revision {epoch.StartRevision} ({period}); 'store backup-sets' lists the earlier one",
            ],
            _ => ["", ""],
        };
    }

    static string[] Describe(Slot slot) =>
        ["Retaining:", $"history after revision {slot.Revision} for site {ControlCharacters.Escape(slot.Site)}"];

    /// <summary>
    /// A repair has its own epoch, which precedes that of the promotion and has the relevant revision.
    /// </summary>
    static string Describe(IList<Epoch> epochs) =>
        epochs switch
        {
            [] or [.., { Cause: EpochCause.Shadow or EpochCause.Gap or EpochCause.NewTimeline }] => "",
            [.., { Cause: EpochCause.Creation }] => "0",
            [.., { Rank: null } repair, { Rank: not null } epoch] when repair.Cause == epoch.Cause => Describe(
                epoch,
                repair.StartRevision
            ),
            [.., var epoch] => Describe(epoch, epoch.StartRevision),
        };

    static string Describe(Epoch epoch, long start) =>
        $"{epoch.Number} ({epoch.Cause.ToString().ToLowerInvariant()} after revision {start}, at"
        + $" {LinkFormat.Time(epoch.PromotedTimeMs)})";

    static string[] Describe(LinkStatus move) =>
        ["Receiving tenant:", $"{ControlCharacters.Escape(move.Tenant)}: {LinkFormat.Summary(move)}"];
}
