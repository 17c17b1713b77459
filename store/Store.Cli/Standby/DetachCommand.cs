using System.CommandLine;
using Store.Cli.Links;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby detach</c>.</summary>
static class DetachCommand
{
    const string Description = """
        Remove a primary's link to the other cluster, together with the stored credentials.

        Use it when the other cluster has been retired. Afterward, this cluster no longer fences a former primary that
        returns. A standby must be promoted before it can be detached.
        """;

    public static Command Create() => new Command("detach", Description).WithStandbyAction(RunAsync);

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        var status = await run.Link.StatusAsync();
        return status.Cluster is { } link
            ? run.Report(
                await run.Link.CancelAsync(remove: true, force: false),
                $"Removed the link to {LinkFormat.Source(link.Link.Source)}."
            )
            : run.Report(status, "This cluster has no link to another cluster.");
    }
}
