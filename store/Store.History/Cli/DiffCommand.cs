using System.CommandLine;
using Store.History.Connections;
using Store.Protocol.History;

namespace Store.History.Cli;

/// <summary>`store diff`.</summary>
static class DiffCommand
{
    const string Description = $"""
        Compare keys between two points in time.

        For example:
          store diff /config/ --from 10m

        {HistoryCommands.SyntaxHelp}
        """;

    /// <summary>Up to this many changes are buffered, to align them and to print the totals first.</summary>
    const int BufferedMax = 10_000;

    static readonly Option<string> From = HistoryCommands.When("--from", "--since", "The earlier state. Required."),
        To = HistoryCommands.When("--to", "--at", "The later state; now by default.");

    static readonly Option<bool> Stat = new("--stat")
    {
        Description = "Print only the totals. They include keys that were rewritten with the same value.",
    };

    public static Command Create() =>
        new Command("diff", Description)
        {
            new Argument<string>("KEY") { Arity = ArgumentArity.ZeroOrOne, Description = "All keys by default." },
            From,
            To,
            Stat,
            HistoryCommands.Prefix,
        }.Runs(RunAsync, From);

    static async Task<int> RunAsync(HistoryInvocation run)
    {
        var request = new DifferenceRequest
        {
            Key = run.Keys.Key,
            RangeEnd = run.Keys.RangeEnd,
            From = run.RequiredWhen(From),
            To = run.When(To),
            CountOnly = run.Has(Stat),
        };
        var responses = run.Connection.DifferenceAsync(request);
        if (run.IsJson)
            return await run.WriteJsonAsync(responses);
        // Console.Out makes a system call for each line.
        await using var output = new StreamWriter(Console.OpenStandardOutput(), bufferSize: 64 << 10);
        DifferenceResponse? first = null;
        List<Change> buffered = [];
        var (count, lacksTimes) = (0L, false);
        await foreach (var response in responses)
        {
            first ??= response;
            lacksTimes |= response.Changes.Any(change => change.TimeMs == 0);
            buffered.AddRange(response.Changes);
            if (count > BufferedMax)
                Flush(output, buffered);
            count += response.Changes.Count;
            if (response.Totals is { } totals)
                await output.WriteLineAsync($"{Heading(run.Keys, first, request)}: {Summary(totals, request)}");
        }
        Flush(output, buffered);
        if (count == 0 && !request.CountOnly && await KeySuggestions.FindAsync(run) is { Length: > 0 } suggestion)
            await output.WriteLineAsync(suggestion.Trim());
        // The age in the help's example is older than a new store.
        if (StartsBeforeFirstWrite(first!))
            await output.WriteLineAsync(
                $"What was written and deleted since then is told by store history {run.Keys.Name} --deleted"
            );
        if (lacksTimes && first!.From.Source == Source.Backup)
            await output.WriteLineAsync($"When that was, shown as ?, is told by store history {run.Keys.Name}");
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
            : $"revision {PointInTimeSyntax.Format(first.From)}";
        var to = request.To is null ? $"{first.To.Revision} (now)" : PointInTimeSyntax.Format(first.To);
        return $"{(keys.Name.Length == 0 ? "all keys" : keys.Name)}  {from} -> {to}";
    }

    static bool StartsBeforeFirstWrite(DifferenceResponse first) =>
        first.From is { Revision: 1, Source: not Source.Backup };

    static string Summary(DifferenceTotals totals, DifferenceRequest request)
    {
        (long Count, string Label)[] parts =
        [
            // Counting reads only the index, which does not record whether the value changed.
            (totals.Changed, request.CountOnly ? "written again" : "changed"),
            (totals.Deleted, "deleted"),
            (totals.Created, "new"),
        ];
        var texts = parts.Where(part => part.Count > 0).Select(part => $"{part.Count} {part.Label}");
        return string.Join(", ", texts.DefaultIfEmpty("no difference"));
    }
}
