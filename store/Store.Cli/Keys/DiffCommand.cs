using System.CommandLine;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Client;
using Store.Protocol.History;

namespace Store.Cli.Keys;

/// <summary>Implements <c>store diff</c>.</summary>
static class DiffCommand
{
    const string Description = $"""
        Compare keys between two points in time.

        For example:
          store diff /config/ --since 10m

        {HistoryCommands.SyntaxHelp}
        """;

    /// <summary>
    /// The maximum number of changes that are buffered in order to align the output and print the totals first.
    /// </summary>
    const int MaxBufferedChanges = 10_000;

    static readonly Option<string> Since = Vocabulary.Since("Point in time to compare from. Required."),
        Until = Vocabulary.Until("Point in time to compare to (default: now).");

    static readonly Option<bool> Stat = new("--stat")
    {
        Description = "Print only the totals, which also count keys rewritten with the same value.",
    };

    public static Command Create() =>
        new Command("diff", Description)
        {
            new Argument<string>("KEY")
            {
                Arity = ArgumentArity.ZeroOrOne,
                Description = "Key to compare (default: all keys).",
            },
            Since,
            Until,
            Stat,
            HistoryCommands.Prefix,
        }.WithAction(RunAsync, Since);

    static async Task<int> RunAsync(HistoryInvocation run)
    {
        var request = new DifferenceRequest
        {
            Key = run.Keys.Key,
            RangeEnd = run.Keys.RangeEnd,
            From = run.GetRequiredPointInTime(Since),
            To = run.GetPointInTime(Until),
            CountOnly = run.Has(Stat),
        };
        var responses = run.Masked(run.Connection.DifferenceAsync(request));
        if (run.IsJson)
            return await run.WriteJsonAsync(responses);
        // Use a buffered writer, because Console.Out makes a system call for each line.
        await using var output = new StreamWriter(Console.OpenStandardOutput(), bufferSize: 64 << 10);
        DifferenceResponse? first = null;
        List<Change> buffered = [];
        var count = 0L;
        var lacksTimes = false;
        await foreach (var response in responses)
        {
            first ??= response;
            lacksTimes |= response.Changes.Any(change => change.TimeMs == 0);
            buffered.AddRange(response.Changes);
            if (count > MaxBufferedChanges)
                Flush(output, buffered);
            count += response.Changes.Count;
            if (response.Totals is { } totals)
                await output.WriteLineAsync($"{Heading(run.Keys, first, request)}: {Summary(totals, request)}");
        }
        Flush(output, buffered);
        if (count == 0 && !request.CountOnly && await KeySuggestions.FindAsync(run) is { Length: > 0 } suggestion)
            await output.WriteLineAsync(suggestion.Trim());
        // On a new store, the example from the help text selects a start time earlier than the first write.
        if (StartsBeforeFirstWrite(first!))
            await output.WriteLineAsync(
                "To see keys that were created and then deleted during this period, run:"
                    + $" {run.Commands.History(run.Keys, "--deleted")}"
            );
        if (lacksTimes && first!.From.Source == Source.Backup)
            await output.WriteLineAsync(
                $"Some timestamps are shown as '?'. To look them up, run: {run.Commands.History(run.Keys)}"
            );
        return 0;
    }

    static void Flush(TextWriter output, List<Change> buffered)
    {
        ChangeFormat.WriteLines(output, buffered);
        buffered.Clear();
    }

    static string Heading(KeySelection keys, DifferenceResponse first, DifferenceRequest request)
    {
        var from = StartsBeforeFirstWrite(first)
            ? "before the first write"
            : $"revision {TimeFormat.Format(first.From)}";
        var to = request.To is null ? $"{first.To.Revision} (now)" : TimeFormat.Format(first.To);
        return $"{(keys.Name.Length == 0 ? "all keys" : ChangeFormat.Key(keys.Bytes))}  {from} -> {to}";
    }

    static bool StartsBeforeFirstWrite(DifferenceResponse first) =>
        first.From is { Revision: 1, Source: not Source.Backup };

    static string Summary(DifferenceTotals totals, DifferenceRequest request)
    {
        (long Count, string Label)[] parts =
        [
            // A count-only request reads only the index, which does not record whether a write changed the value.
            (totals.Changed, request.CountOnly ? "rewritten" : "changed"),
            (totals.Deleted, "deleted"),
            (totals.Created, "new"),
        ];
        var texts = parts.Where(part => part.Count > 0).Select(part => $"{part.Count} {part.Label}");
        return string.Join(", ", texts.DefaultIfEmpty("no differences"));
    }
}
