using System.CommandLine;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Client;
using Store.Protocol.History;

namespace Store.Cli.Keys;

/// <summary>Implements <c>store history</c>.</summary>
static class ChangesCommand
{
    const string Description = $"""
        List the changes to keys, newest first.

        For example:
          store history /config/ --deleted
          store history --summary

        To undo a deletion, pass its revision to store revert.
        The members' audit log (--audit-log-path) records which user made a change.
        {HistoryCommands.SyntaxHelp}
        """;

    /// <summary>
    /// The maximum number of lines printed per revision. Without this limit, one revision that deletes many keys would
    /// hide all other changes.
    /// </summary>
    const int LinesPerRevision = 20;

    static readonly Option<string> Since = Vocabulary.Since("List only changes after this point in time.");
    static readonly Option<bool> Deleted = new("--deleted") { Description = "List only deletions." };
    static readonly Option<bool> Summary = new("--summary")
    {
        Description = "Group changes by namespace or prefix, and hide Kubernetes heartbeats.",
    };
    static readonly Option<string> Namespace = new("--namespace", "-n")
    {
        HelpName = "NAME",
        Description = "Summarize the changes in this Kubernetes namespace. Implies --summary.",
    };
    static readonly Option<uint> Limit = new("--limit")
    {
        HelpName = "N",
        Description = "Maximum number of changes to list (default: 1000, or 50 groups).",
    };

    public static Command Create() =>
        new Command("history", Description)
        {
            new Argument<string>("KEY")
            {
                Arity = ArgumentArity.ZeroOrOne,
                Description = "Key to list changes for (default: all keys).",
            },
            Since,
            Deleted,
            Summary,
            Namespace,
            Limit,
            HistoryCommands.Prefix,
        }.WithAction(
            run => run.Has(Summary) || run.Parsed.GetValue(Namespace) is not null ? SummarizeAsync(run) : RunAsync(run),
            Since
        );

    static Task<int> SummarizeAsync(HistoryInvocation run) =>
        ActivityFormat.PrintAsync(
            run,
            new()
            {
                Key = run.Keys.Key,
                RangeEnd = run.Keys.RangeEnd,
                Since = run.GetPointInTime(Since),
                Namespace = run.Parsed.GetValue(Namespace) ?? "",
                DeletionsOnly = run.Has(Deleted),
                Limit = run.Parsed.GetValue(Limit) is > 0 and var limit ? limit : 50,
            }
        );

    static async Task<int> RunAsync(HistoryInvocation run)
    {
        var request = new ChangesRequest
        {
            Key = run.Keys.Key,
            RangeEnd = run.Keys.RangeEnd,
            Since = run.GetPointInTime(Since),
            DeletionsOnly = run.Has(Deleted),
            Limit = run.Parsed.GetValue(Limit),
            WithBackups = true,
        };
        var responses = run.Masked(run.Connection.ChangesAsync(request));
        if (run.IsJson)
            return await run.WriteJsonAsync(responses);
        ResolvedRevision? since = null;
        var requiredRole = "";
        var total = 0L;
        var revision = 0L;
        var inRevision = 0;
        await foreach (var response in responses)
        {
            since = response.Since ?? since;
            requiredRole = response.RequiredRole.Length > 0 ? response.RequiredRole : requiredRole;
            var keyWidth = ChangeFormat.KeyWidth(response.Changes);
            foreach (var change in response.Changes)
            {
                if (change.Position.Revision != revision)
                {
                    WriteOmitted(run, revision, inRevision);
                    revision = change.Position.Revision;
                    inRevision = 0;
                }
                if (inRevision++ < LinesPerRevision)
                    await run.Out.WriteLineAsync(ChangeFormat.Line(change, keyWidth));
                total++;
            }
            if (response.Gap is { } gap)
                await run.Error.WriteLineAsync($"The changes of revisions {gap.First} to {gap.Last} are in no backup.");
            if (response.HistoryStart.Length > 0)
                await run.Error.WriteLineAsync(
                    $"Older changes are not available, because {UntrustedText.Line(response.HistoryStart)}"
                );
            if (response.More)
                await run.Out.WriteLineAsync($"More changes exist. Use --limit {2 * total} to list more.");
        }
        WriteOmitted(run, revision, inRevision);
        if (total == 0)
            await run.Out.WriteLineAsync(
                "No changes found in the available history."
                    + await KeySuggestions.FindAsync(run, missingOption: request.Since is null ? Since.Name : null)
            );
        if (since?.Source == Source.Backup)
            await run.Out.WriteLineAsync(
                $"Searched back to revision {TimeFormat.Format(since)}."
                    + (request.Since is null ? " To search older backups, use --since (for example, --since 3d)." : "")
            );
        if (requiredRole.Length > 0)
            await run.Error.WriteLineAsync(
                $"Compacted history was not searched, because it requires the role {requiredRole}. The root user can"
                    + $" grant it with: etcdctl user grant-role NAME {requiredRole}"
            );
        return 0;
    }

    static void WriteOmitted(HistoryInvocation run, long revision, int changes)
    {
        if (changes - LinesPerRevision is > 0 and var omitted)
            run.Out.WriteLine(
                $"  ... and {omitted} more in revision {revision}; to undo the whole revision, run:"
                    + $" {run.Commands.Revert(revision)}"
            );
    }
}
