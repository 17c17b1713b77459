using System.CommandLine;
using Store.Cli.Options;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby erase-history</c>.</summary>
static class EraseHistoryCommand
{
    const string Description = """
        Remove the history of all keys from the primary, including the part that it retains for standbys.

        Use it after you have overwritten a leaked secret. Standbys remove their history too, and one that is behind
        copies the primary again. Afterward, run 'etcdctl defrag' on the members of every site.
        Backups are not changed, and the WAL keeps recent writes until it is truncated. Always rotate the secret too.
        """;

    public static Command Create() =>
        new Command("erase-history", Description).WithStandbyAction(RunAsync, Vocabulary.Yes);

    static async Task<int> RunAsync(StandbyInvocation run) =>
        run.Confirm("All keys of all tenants are compacted, and their earlier values are lost. Continue?")
            ? run.Report(
                await run.Link.EraseHistoryAsync(),
                "Erased the history. Once every standby has caught up, run 'etcdctl defrag' at each site.",
                "Backups and the WAL still contain earlier values."
            )
            : run.Decline();
}
