using System.CommandLine;
using Store.Cli.Options;
using Store.Protocol;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby resume</c>.</summary>
static class ResumeCommand
{
    const string Description = """
        Let a primary that is waiting for its other sites serve without contact.

        A primary waits after it has restarted or lost its quorum, because another site may have been promoted in the
        meantime. Use this command if you know that none was. Revisions and watches continue, and the standbys follow
        again when they return. The command applies only to the current wait.
        """;

    public static Command Create() => new Command("resume", Description).WithStandbyAction(RunAsync, Vocabulary.Yes);

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        var status = await run.Link.ResumeAsync(new() { DryRun = true });
        if (status.WaitId.Length == 0)
            return run.Report(status, "This cluster is already serving as the primary.");
        return run.Confirm($"{ControlCharacters.Escape(status.Plan)} Continue?")
            ? run.Report(
                await run.Link.ResumeAsync(new() { WaitId = status.WaitId }),
                "This cluster is serving as the primary."
            )
            : run.Decline();
    }
}
