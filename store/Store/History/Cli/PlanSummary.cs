using Store.Protocol.History;

namespace Store;

/// <summary>The sums of a plan, with the names that nothing else shows: "Puts back 1, keeps 1 newer key
/// (/a/new)."</summary>
/// <param name="lines">Null where the plan was shown key by key.</param>
sealed class PlanSummary(RestoreTotals totals, IReadOnlyList<Change> kept, PlanPrinter? lines)
{
    readonly List<string> parts = [];

    /// <param name="deletesNew">Whether --delete-new would delete what is kept.</param>
    public string Of(bool deletesNew)
    {
        Write(totals.Recreated, "puts back", ChangeKind.Created);
        Write(totals.Changed, "changes", ChangeKind.Changed);
        Write(totals.Deleted, "deletes", ChangeKind.Deleted);
        if (parts.Count == 0)
            parts.Add("there is nothing to write");
        // Those that are there come first: the others are told of in a sentence of their own.
        string[] names =
        [
            .. kept.OrderBy(key => key.Kind == ChangeKind.Deleted)
                .Take(AbbreviatedList.Max)
                .Select(key => ChangeFormat.Key(key.Key)),
        ];
        var named = new AbbreviatedList(names, totals.Kept).ToString();
        var flag = !deletesNew ? "" : $"--delete-new removes {(totals.Kept == 1 ? "it" : "them")}";
        var inBrackets = string.Join("; ", new[] { named, flag }.Where(part => part.Length > 0));
        Add(totals.Kept, "keeps {0} newer key", "keeps {0} newer keys", inBrackets);
        Add(totals.Leased, "skips {0} key that hangs on a lease", "skips {0} keys that hang on leases");
        Add(
            totals.Ephemeral,
            "skips {0} object that Kubernetes makes anew by itself",
            "skips {0} objects that Kubernetes makes anew by itself"
        );
        var sentence = string.Join(", ", parts);
        return $"{char.ToUpperInvariant(sentence[0])}{sentence[1..]}.";
    }

    /// <summary>Keys that came back once and were deleted again, with the way to have them back.</summary>
    public IEnumerable<string> DeletedAgain()
    {
        var atLeast = kept.Count < totals.Kept ? "At least " : "";
        return kept.Where(key => key is { Kind: ChangeKind.Deleted, Position: not null })
            .GroupBy(key => key.Position.Revision)
            .OrderByDescending(keys => keys.Count())
            .Take(AbbreviatedList.Max)
            .Select(keys => (Revision: keys.Key, Count: keys.Count()))
            .Select(keys =>
                $"{atLeast}{keys.Count} of them {(keys.Count == 1 ? "is" : "are")} deleted again, "
                + $"by revision {keys.Revision}: store revert {keys.Revision}"
            );
    }

    void Write(long count, string verb, ChangeKind kind) =>
        Add(count, verb + " {0}", verb + " {0}", lines?.NamesOf(kind, count).ToString() ?? "");

    void Add(long count, string one, string many, string inBrackets = "")
    {
        if (count > 0)
            parts.Add(
                (count == 1 ? one : many).Replace("{0}", $"{count}", StringComparison.Ordinal)
                    + (inBrackets.Length > 0 ? $" ({inBrackets})" : "")
            );
    }
}
