using Store.Protocol.History;

namespace Store.History.Cli;

/// <summary>Prints the keys of a restore plan. Overwrites and deletions come first, because they lose data.</summary>
/// <param name="printsAll">Prints every key, in key order, instead of the first few.</param>
sealed class PlanPrinter(TextWriter output, bool printsAll)
{
    const int ShownMax = 20,
        BufferedMax = 10_000;

    /// <summary>The first changes of each kind, or all that are not printed yet.</summary>
    readonly List<Change> buffered = [];
    readonly Dictionary<ChangeKind, int> counts = [];

    /// <summary>How many of the recreated keys each revision deleted.</summary>
    readonly Dictionary<long, int> deletions = [];

    /// <summary>The revision that deleted all recreated keys, or null if there are several.</summary>
    public long? OnlyDeletion => deletions.Count == 1 ? deletions.Keys.First() : null;

    public IEnumerable<Change> First(ChangeKind kind) => buffered.Where(change => change.Kind == kind);

    public void Add(IEnumerable<Change> changes)
    {
        foreach (var change in changes)
        {
            if ((counts[change.Kind] = counts.GetValueOrDefault(change.Kind) + 1) <= ShownMax || printsAll)
                buffered.Add(change);
            if (change is { Kind: ChangeKind.Created, Position.Revision: var revision })
                deletions[revision] = deletions.GetValueOrDefault(revision) + 1;
        }
        if (buffered.Count > BufferedMax)
            Flush();
    }

    public void Flush()
    {
        var shown = printsAll ? buffered : [.. buffered.OrderBy(IsRecreated).Take(ShownMax)];
        var keyWidth = ChangeFormat.KeyWidth(shown);
        var largestDeletion = deletions.Count == 0 ? long.MaxValue : deletions.MaxBy(deletion => deletion.Value).Key;
        foreach (var change in shown)
        {
            // A user who undoes a deletion does not expect to lose later writes.
            var isLater = !IsRecreated(change) && change.Position?.Revision > largestDeletion;
            output.WriteLine(ChangeFormat.PlanLine(change, keyWidth, isLater ? ", after the deletion" : ""));
        }
        if (!printsAll && counts.Values.Sum() - shown.Count is > 0 and var omitted)
            output.WriteLine($"  ... and {omitted} more; --dry-run shows all");
        buffered.Clear();
    }

    static bool IsRecreated(Change change) => change.Kind == ChangeKind.Created;
}
