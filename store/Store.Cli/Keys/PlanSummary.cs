using Store.Cli.Output;
using Store.Protocol.History;

namespace Store.Cli.Keys;

/// <summary>Formats the totals of a restore plan, such as "Restores 1, keeps 1 newer key (/a/new)."</summary>
/// <param name="unlisted">Supplies example keys if the plan was not printed key by key.</param>
sealed class PlanSummary(RestoreTotals totals, IReadOnlyList<Change> kept, PlanPrinter? unlisted)
{
    const int MaxExamples = 3;

    public string Format(bool suggestsDeleteNew)
    {
        (string Verb, long Count, ChangeKind Kind)[] writes =
        [
            ("restores", totals.Recreated, ChangeKind.Created),
            ("changes", totals.Changed, ChangeKind.Changed),
            ("deletes", totals.Deleted, ChangeKind.Deleted),
        ];
        var parts = writes
            .Where(write => write.Count > 0)
            .Select(write =>
                $"{write.Verb} {write.Count}{Details(unlisted?.BufferedChanges(write.Kind) ?? [], write.Count)}"
            )
            .DefaultIfEmpty("nothing to write")
            .ToList();
        if (totals.Kept > 0)
        {
            // Prefer keys that still exist as examples, because DescribeLaterDeletions already reports the deleted
            // keys.
            var keys = kept.OrderBy(key => key.Kind == ChangeKind.Deleted);
            var hint = suggestsDeleteNew ? $"--delete-new removes {(totals.Kept == 1 ? "it" : "them")}" : "";
            parts.Add($"keeps {Count(totals.Kept, "newer key", "newer keys")}{Details(keys, totals.Kept, hint)}");
        }
        if (totals.Leased > 0)
            parts.Add($"skips {Count(totals.Leased, "key attached to a lease", "keys attached to leases")}");
        if (totals.Ephemeral > 0)
            parts.Add($"skips {Count(totals.Ephemeral, "object", "objects")} that Kubernetes recreates automatically");
        var sentence = string.Join(", ", parts);
        return $"{char.ToUpperInvariant(sentence[0])}{sentence[1..]}.";
    }

    /// <summary>
    /// Describes the keys that the plan leaves unchanged because a later revision deleted them. Each message includes
    /// the command that undoes the deletion.
    /// </summary>
    public IEnumerable<string> DescribeLaterDeletions(Func<long, string> revertCommand) =>
        kept.Where(key => key is { Kind: ChangeKind.Deleted, Position: not null })
            .CountBy(key => key.Position.Revision)
            .OrderByDescending(deletion => deletion.Value)
            .Take(MaxExamples)
            .Select(deletion =>
                (kept.Count < totals.Kept ? "At least " : "")
                + $"{Count(deletion.Value, "of these keys was", "of these keys were")} deleted again in revision"
                + $" {deletion.Key}; to undo that revision, run: {revertCommand(deletion.Key)}"
            );

    static string Count(long count, string singular, string plural) => $"{count} {(count == 1 ? singular : plural)}";

    /// <summary>
    /// Returns text such as " (/a, /b, /c and 12 more; hint)", or an empty string if there are no examples and no hint.
    /// </summary>
    static string Details(IEnumerable<Change> examples, long total, string hint = "")
    {
        var names = examples.Take(MaxExamples).Select(change => ChangeFormat.Key(change.Key)).ToList();
        var more = names.Count > 0 && total > names.Count ? $" and {total - names.Count} more" : "";
        var details = new[] { string.Join(", ", names) + more, hint }.Where(part => part.Length > 0).ToList();
        return details.Count > 0 ? $" ({string.Join("; ", details)})" : "";
    }
}
