using System.Globalization;
using Store.Protocol;
using Store.Protocol.History;
using Store.Server;

namespace Store;

/// <summary>`store history`, `diff` and `show`.</summary>
static class HistoryReports
{
    /// <summary>So many lines are held to put them in columns, and their sum above them.</summary>
    const int HeldMax = 10_000;

    /// <summary>Of one revision: the deletion of a prefix is told in a few lines.</summary>
    const int ShownOfRevision = 20;

    public static async Task<int> ChangesAsync(HistoryQuestion asked)
    {
        var isJson = asked.Output("json") == "json";
        var request = new ChangesRequest
        {
            Key = asked.Key,
            RangeEnd = asked.RangeEnd,
            Since = asked.PointInTime("since", "from"),
            DeletionsOnly = asked.Given.Has("deleted"),
            Limit = asked.Given.Number("limit") ?? 0,
            WithBackups = true,
        };
        ResolvedRevision? since = null;
        var count = 0L;
        var (revision, ofRevision) = (0L, 0);
        await foreach (var answer in asked.AskAsync((history, headers) => history.Changes(request, headers)))
        {
            if (isJson)
            {
                asked.WriteJson(answer);
                continue;
            }
            since = answer.Since ?? since;
            var column = ChangeFormat.ColumnOf(answer.Changes);
            foreach (var change in answer.Changes)
            {
                if (change.Position.Revision != revision)
                {
                    TellHidden(asked, revision, ofRevision);
                    (revision, ofRevision) = (change.Position.Revision, 0);
                }
                if (ofRevision++ < ShownOfRevision)
                    await asked.Out.WriteLineAsync(ChangeFormat.Of(change, column, asked.Now));
                count++;
            }
            if (answer.More)
                await asked.Out.WriteLineAsync($"There are more: --limit {2 * count} shows them.");
        }
        TellHidden(asked, revision, ofRevision);
        if (count == 0 && !isJson)
            await asked.Out.WriteLineAsync(
                "Nothing was written there, as far as this store's history goes back."
                    + await KeySuggestions.OfAsync(asked, missing: request.Since is null ? "--since" : null)
            );
        if (since?.Source == Source.Backup && !isJson)
            await asked.Out.WriteLineAsync(
                $"Back to revision {Told(since, asked.Now)}."
                    + (request.Since is null ? " For older ones say --since 3d, or another moment." : "")
            );
        return 0;
    }

    public static async Task<int> DifferenceAsync(HistoryQuestion asked)
    {
        // The console's own writer makes a call of each line.
        await using var lines = new StreamWriter(Console.OpenStandardOutput(), bufferSize: 64 << 10);
        asked = asked with { Out = lines };
        var isJson = asked.Output("json") == "json";
        var isStat = asked.Given.Has("stat");
        var request = new DifferenceRequest
        {
            Key = asked.Key,
            RangeEnd = asked.RangeEnd,
            From = asked.Required("from", "since"),
            To = asked.PointInTime("to", "at"),
            CountOnly = isStat,
        };
        DifferenceResponse? first = null;
        List<Change>? held = [];
        var isUnknown = false;
        await foreach (var answer in asked.AskAsync((history, headers) => history.Difference(request, headers)))
        {
            if (isJson)
            {
                asked.WriteJson(answer);
                continue;
            }
            first ??= answer;
            isUnknown |= answer.Changes.Any(change => change.TimeMs == 0);
            if (held is null)
                ChangeFormat.Write(asked, answer.Changes);
            held?.AddRange(answer.Changes);
            if (answer.Totals is { } totals)
                await asked.Out.WriteLineAsync(Head(asked, first, request.To) + ": " + Sum(totals, isStat));
            if (held is not null && (held.Count > HeldMax || answer.Totals is not null))
            {
                ChangeFormat.Write(asked, held);
                held = null;
            }
        }
        if (first is { Changes.Count: 0 } && !isStat)
            await asked.Out.WriteAsync(
                await KeySuggestions.OfAsync(asked) is { Length: > 0 } hint ? hint.Trim() + "\n" : ""
            );
        // An argument may be an age that is older than the store, as in the help's own example.
        if (first is not null && IsBeforeAll(first))
            await asked.Out.WriteLineAsync(
                $"What was written and deleted since then is told by store history {asked.Name} --deleted"
            );
        if (isUnknown && first!.From.Source == Source.Backup)
            await asked.Out.WriteLineAsync($"When that was, shown as ?, is told by store history {asked.Name}");
        return 0;
    }

    public static async Task<int> ShowAsync(HistoryQuestion asked)
    {
        var output = asked.Output("json", "raw", "yaml");
        var request = new ContentRequest
        {
            Key = asked.Key,
            RangeEnd = asked.RangeEnd,
            At = asked.Required("at", "to"),
        };
        var found = false;
        await foreach (var answer in asked.AskAsync((history, headers) => history.Content(request, headers)))
        {
            found |= answer.Kvs.Count > 0;
            if (output == "json")
                asked.WriteJson(answer);
            else
                foreach (var keyValue in answer.Kvs)
                    await WriteAsync(asked, keyValue, isRaw: output == "raw");
        }
        if (found || output == "json")
            return 0;
        var hint = await KeySuggestions.OfAsync(asked);
        throw new ConfigurationException(
            $"'{asked.Name}' was not there then; see store history {asked.Name}{(hint.Length > 0 ? "." : "")}{hint}"
        );
    }

    static async Task WriteAsync(HistoryQuestion asked, Protocol.Mvccpb.KeyValue keyValue, bool isRaw)
    {
        if (!isRaw && !asked.RangeEnd.IsEmpty)
            await asked.Out.WriteLineAsync("# " + ChangeFormat.Key(keyValue.Key));
        if (!isRaw && YamlOf(asked, keyValue) is { } yaml)
        {
            await asked.Out.WriteAsync((asked.RangeEnd.IsEmpty ? "" : "---\n") + yaml);
            return;
        }
        if (!isRaw && !Console.IsOutputRedirected)
        {
            // A terminal obeys what is written to it.
            await asked.Out.WriteLineAsync(ControlCharacters.Escape(keyValue.Value.ToStringUtf8(), kept: "\n\t"));
            return;
        }
        await asked.Out.FlushAsync();
        // Bytes, and not text: whoever saves them gets the value as it was.
        await using var bytes = Console.OpenStandardOutput();
        await bytes.WriteAsync(keyValue.Value.Memory);
        if (!isRaw)
            await bytes.WriteAsync("\n"u8.ToArray());
    }

    /// <summary>Null if the value is not a Kubernetes object.</summary>
    static string? YamlOf(HistoryQuestion asked, Protocol.Mvccpb.KeyValue keyValue)
    {
        var read = KubernetesObject.Read(keyValue.Value, KubernetesObject.NodesMax, out var isTooLarge);
        if (read is null && !isTooLarge)
            return null;
        if (read is not null && YamlWriter.Write(read) is { } yaml)
            return yaml;
        var problem = $"{ChangeFormat.Key(keyValue.Key)} is too large to show as YAML; -o raw prints the stored value";
        // The other keys of a range are still shown.
        return asked.RangeEnd.IsEmpty ? throw new ConfigurationException(problem) : $"# {problem}\n";
    }

    static void TellHidden(HistoryQuestion asked, long revision, int count)
    {
        if (count > ShownOfRevision)
            asked.Out.WriteLine(
                $"  ... and {count - ShownOfRevision} more of revision {revision}; store revert {revision}"
                    + " undoes all of it"
            );
    }

    static string Head(HistoryQuestion asked, DifferenceResponse answer, PointInTime? to) =>
        $"{asked.Title}"
        + $"  {(IsBeforeAll(answer) ? "before the first write" : $"revision {Told(answer.From, asked.Now)}")} ->"
        + " "
        + (to is null ? $"{answer.To.Revision} (now)" : Told(answer.To, asked.Now));

    static bool IsBeforeAll(DifferenceResponse answer) => answer.From is { Revision: 1, Source: not Source.Backup };

    /// <summary>With its backup, where it is not from the store's own history.</summary>
    public static string Told(ResolvedRevision moment, DateTimeOffset now)
    {
        var backup = moment.Source == Source.Backup ? $", from backup {moment.Backup}" : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{moment.Revision} ({PointInTimeSyntax.Time(moment.TimeMs, now)}{backup})"
        );
    }

    /// <param name="isStat">The index alone was looked at: it does not know whether a value is another one.</param>
    static string Sum(DifferenceTotals totals, bool isStat) =>
        totals is { Created: 0, Changed: 0, Deleted: 0 }
            ? "no difference"
            : string.Join(
                ", ",
                new[]
                {
                    (totals.Changed, isStat ? "written again" : "changed"),
                    (totals.Deleted, "deleted"),
                    (totals.Created, "new"),
                }
                    .Where(part => part.Item1 > 0)
                    .Select(part => string.Create(CultureInfo.InvariantCulture, $"{part.Item1} {part.Item2}"))
            );
}
