using System.CommandLine;
using Store.Cli.Options;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby detach</c>.</summary>
static class DetachCommand
{
    const string Description = """
        Turn a primary into a cluster without sites, and release the history that it retains for them.

        Use it when the other sites have been retired, and then remove --sites and --site from every member. A member
        that restarts with these flags undoes the command. A standby must be promoted before it can be detached.
        """;

    public static Command Create() => new Command("detach", Description).WithStandbyAction(RunAsync, Vocabulary.Yes);

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        var status = await run.Link.StatusAsync();
        if (status.Cluster is null)
            return run.Report(status, "This cluster has no sites.");
        return run.Confirm("Replication stops, and this cluster serves even if another site is the primary. Continue?")
            ? run.Report(
                await run.Link.CancelAsync(remove: true, force: false),
                "This cluster no longer has sites. Remove --sites and --site from its members before they restart."
            )
            : run.Decline();
    }
}
