using System.CommandLine;
using System.Globalization;
using Store.Cli.Connections;
using Store.Cli.Options;
using Store.Cli.Suggestions;
using Store.Protocol;
using Store.Protocol.History;
using Store.State.History;

namespace Store.Cli.Keys;

/// <summary>Implements <c>store revert</c>.</summary>
static class RevertCommand
{
    const string Description = """
        Undo one revision while keeping all later changes.

        For example:
          store revert 48213

        The command prints its plan and prompts for confirmation before it writes.
        To find the revision of a deletion, run 'store history /config/ --deleted'.
        """;

    public static Command Create() =>
        new Command("revert", Description)
        {
            new Argument<string>("REVISION"),
            KeyUndoWorkflow.DryRun,
            Vocabulary.Yes,
            KeyUndoWorkflow.Raw,
        }
            .WithOptions([.. ShadowLink.Options])
            .WithAction(RunAsync, when: null);

    static Task<int> RunAsync(HistoryInvocation run)
    {
        if (!long.TryParse(run.Keys.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var revision))
            throw new ConfigurationException(
                $"invalid revision '{run.Keys.Name}'; specify a number such as 48213, as listed by 'store history'"
            );
        if (revision < 2)
            throw new ConfigurationException(
                "the first write to a store is revision 2; run 'store history' to list the revisions that can be"
                    + " reverted"
            );
        var request = new RevertRequest { Revision = revision, Raw = run.Has(KeyUndoWorkflow.Raw) };
        return new KeyUndoWorkflow(run, restoresAll: false, (step, planned) =>
        {
            request.DryRun = step == KeyUndoStep.Plan;
            request.CheckOnly = step == KeyUndoStep.Check;
            request.PlannedRevision = planned;
            return run.Connection.RevertAsync(request);
        }).RunAsync(found => throw BypassesApiServer(run, revision, found));
    }

    static ConfigurationException BypassesApiServer(HistoryInvocation run, long revision, KubernetesKey? found)
    {
        var keys = found is null ? new("KEY", HasPrefixFlag: false) : SuggestedCommands.SelectionOf(found);
        return new(
            $"revision {revision} changed a Kubernetes object, and reverting it would bypass the API server; instead,"
                + $" run: {run.Commands.Restore(new(keys) { At = revision - 1 })}"
        );
    }
}
