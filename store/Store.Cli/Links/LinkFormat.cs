using System.Globalization;
using Store.Protocol;
using Store.Protocol.Replication;
using Store.Telemetry.Logging;

namespace Store.Cli.Links;

/// <summary>Formats links for a terminal. A problem can quote the source's response, so it is escaped.</summary>
static class LinkFormat
{
    /// <summary>Formats a time in UTC, because the two sites may be in different time zones.</summary>
    public static string Time(long timeMs) =>
        timeMs == 0
            ? "time unknown"
            : DateTimeOffset
                .FromUnixTimeMilliseconds(timeMs)
                .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    public static string Source(Source? source) =>
        ControlCharacters.Escape(
            source switch
            {
                null => "",
                { IsEtcd: true } => $"etcd at {string.Join(',', source.Urls)}",
                _ => $"tenant {source.Tenant} at {string.Join(',', source.Urls)}",
            }
        );

    public static string Problem(Problem? problem) =>
        problem is null ? "" : $"{problem.Reason}: {ControlCharacters.Escape(problem.Message)}";

    public static string Lag(LinkStatus link) => FormattableString.Invariant($"{link.LagMs / 1000.0:0.0}s");

    /// <summary>Describes in one line what a link is doing, or what blocks it.</summary>
    public static string Summary(LinkStatus link) =>
        Activity(link) + (link.Progress.Problem is { } problem ? $", blocked by {Problem(problem)}" : "");

    /// <summary>Returns a label and a value for each property. A value is empty if it does not apply.</summary>
    public static string[][] Fields(LinkStatus link)
    {
        var progress = link.Progress;
        var isFollowing = link.Link.Stage == LinkStage.Following;
        return
        [
            ["Source:", Source(link.Link.Source)],
            ["Link:", Activity(link)],
            ["Replicated:", isFollowing ? $"revision {progress.Revision} ({Time(progress.RevisionTimeMs)})" : ""],
            ["Lag:", isFollowing ? Lag(link) : ""],
            [
                "Verified:",
                link.Link.Verification is { } verified ? $"revision {verified.Revision} ({Time(verified.TimeMs)})" : "",
            ],
            ["Problem:", Problem(progress.Problem)],
            ["Failed switchover:", Problem(link.Link.SwitchoverFailure)],
        ];
    }

    static string Activity(LinkStatus link) =>
        link.Link switch
        {
            { Intent: LinkIntent.CancelMove } => "canceling the move",
            { Intent: LinkIntent.CancelSwitchover } => "canceling the switchover",
            { Intent: LinkIntent.SwitchOver, Stage: LinkStage.Copying } => $"{Copying(link)}, then switching over",
            { Intent: LinkIntent.SwitchOver, IsFencing: true } => "switching over (the source may be fenced)",
            { Intent: LinkIntent.SwitchOver } => "switching over",
            { Stage: LinkStage.Copying, Copy: { IsStaged: true } copy } =>
                $"loading a complete copy ({100L * copy.InstalledBatches / copy.StoredBatches}%)",
            { Copy.IsStaged: true } => $"{Copying(link)} next to the current data",
            { Stage: LinkStage.Copying, Site.Length: > 0, Copy: null } => "waiting for a primary",
            { Stage: LinkStage.Copying } => Copying(link),
            { Stage: LinkStage.Following } => link.Progress.Problem is null ? "following" : "blocked",
            _ => "monitoring",
        };

    /// <summary>The total is an estimate, which the copy can exceed.</summary>
    static string Copying(LinkStatus link) =>
        link.Progress is { TotalBytes: > 0 and var total, CopiedBytes: var copied }
            ? $"copying ({ByteSize.FormatBinary(copied)} of about {ByteSize.FormatBinary(Math.Max(copied, total))})"
            : "copying";
}
