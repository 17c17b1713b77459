using System.CommandLine;
using Store.Cli.Links;
using Store.Cli.Output;
using Store.Protocol;
using Store.Protocol.Replication;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby status</c>.</summary>
static class StatusCommand
{
    public static Command Create() =>
        new Command(
            "status",
            "Show the cluster's role, its source, the replication lag and any problem."
        ).WithStandbyAction(RunAsync);

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        var status = await run.Link.StatusAsync();
        if (run.IsJson)
            run.WriteJson(status);
        else
            TextTable.WriteFields(run.Out, Fields(status));
        return 0;
    }

    static string[][] Fields(ReplicationStatus status) =>
        [
            ["Role:", $"{status.Role}{(status.IsSuperseded ? " (another cluster has been promoted)" : "")}"],
            ["Revision:", $"{status.Header.Revision}"],
            ["Epoch:", status.Epochs is [.., var epoch] ? Describe(epoch) : ""],
            .. status.Cluster is { } link
                ? LinkFormat.Fields(link)
                :
                [
                    ["Source:", "none"],
                ],
            [
                "Lost writes:",
                status.DivergedAfter > 0
                    ? $"after revision {status.DivergedAfter}; see 'store standby lost-writes'"
                    : "",
            ],
            .. status.Tenants.Select(Describe),
        ];

    static string Describe(Epoch epoch) =>
        epoch.Number == 0
            ? "0"
            : $"{epoch.Number} ({(epoch.Forced ? "failover" : "switchover")} after revision {epoch.StartRevision}, at"
                + $" {LinkFormat.Time(epoch.PromotedTimeMs)})";

    static string[] Describe(LinkStatus move) =>
        ["Receiving tenant:", $"{ControlCharacters.Escape(move.Tenant)}: {LinkFormat.Summary(move)}"];
}
