using System.CommandLine;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby detach</c>.</summary>
static class DetachCommand
{
    const string Description = """
        Turn a primary into a cluster without sites, and release the history that it retains for them.

        Use it when the other sites have been retired, after you have restarted every member without --sites. A standby
        must be promoted before it can be detached.
        """;

    public static Command Create() => new Command("detach", Description).WithStandbyAction(RunAsync);

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        var status = await run.Link.StatusAsync();
        return status.Cluster is not null
            ? run.Report(await run.Link.CancelAsync(remove: true, force: false), "This cluster no longer has sites.")
            : run.Report(status, "This cluster has no sites.");
    }
}
