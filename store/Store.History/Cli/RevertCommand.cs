using System.CommandLine;
using System.Globalization;
using Store.Protocol;
using Store.Protocol.History;

namespace Store.History.Cli;

/// <summary>`store revert`.</summary>
static class RevertCommand
{
    const string Description = """
        Undo one revision, and keep all later changes.

        For example:
          store revert 48213

        The command prints its plan and asks for confirmation before it writes.
        To find the revision of a deletion, run store history /config/ --deleted.
        """;

    public static Command Create() =>
        new Command("revert", Description)
        {
            new Argument<string>("REVISION"),
            RestoreWorkflow.DryRun,
            RestoreWorkflow.Yes,
            RestoreWorkflow.Raw,
        }.Runs(RunAsync, when: null);

    static Task<int> RunAsync(HistoryInvocation run)
    {
        if (!long.TryParse(run.Keys.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var revision))
            throw new ConfigurationException(
                $"name the revision to undo, such as 48213, not '{run.Keys.Name}'; store history shows them"
            );
        if (revision < 2)
            throw new ConfigurationException(
                "the first write of a store is revision 2; store history shows what there is to undo"
            );
        var request = new RevertRequest { Revision = revision, Raw = run.Has(RestoreWorkflow.Raw) };
        return new RestoreWorkflow(run, restoresAll: false, planned =>
        {
            (request.PlannedRevision, request.DryRun) = (planned ?? 0, planned is null);
            return run.Connection.RevertAsync(request);
        }).RunAsync();
    }
}
