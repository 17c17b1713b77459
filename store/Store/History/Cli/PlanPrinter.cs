using Store.Protocol.History;

namespace Store;

/// <summary>A plan as it is shown before somebody agrees to it: first what overwrites or deletes what is there, since
/// that may be somebody's work, then what comes back.</summary>
/// <param name="isWhole">All of it, in the order of keys, for a dry run.</param>
sealed class PlanPrinter(HistoryQuestion asked, bool isWhole)
{
    const int ShownMax = 20,
        HeldMax = 10_000;

    readonly List<Change> taking = [],
        bringing = [];
    readonly Dictionary<ChangeKind, List<string>> names = [];

    /// <summary>Of what comes back: how many keys each revision has deleted.</summary>
    readonly Dictionary<long, int> deletions = [];
    bool isUnderWay;
    long count;

    /// <summary>The revision that has deleted everything that comes back; null if there were several.</summary>
    public long? OnlyDeletion => deletions.Count == 1 ? deletions.Keys.First() : null;

    public bool BringsBack => names.ContainsKey(ChangeKind.Created);

    public void Note(IReadOnlyCollection<Change> changes)
    {
        count += changes.Count;
        foreach (var change in changes)
        {
            Remember(change);
            var list = isWhole || change.Kind != ChangeKind.Created ? taking : bringing;
            if (list.Count < (isWhole ? int.MaxValue : ShownMax))
                list.Add(change);
        }
        if (isWhole && (isUnderWay || taking.Count > HeldMax))
            Tell();
    }

    /// <summary>The first keys to which this happens.</summary>
    public AbbreviatedList NamesOf(ChangeKind kind, long all) => new(names.GetValueOrDefault(kind) ?? [], all);

    public void Tell()
    {
        Change[] shown = [.. taking.Concat(bringing).Take(isWhole ? int.MaxValue : ShownMax)];
        var column = ChangeFormat.ColumnOf(shown);
        var accident = deletions.Count == 0 ? long.MaxValue : deletions.MaxBy(deletion => deletion.Value).Key;
        foreach (var change in shown)
        {
            // Whoever undoes a deletion does not expect to lose what was written after it.
            var isNewer = change.Kind != ChangeKind.Created && change.Position?.Revision > accident;
            var mark = isNewer ? ", after the deletion" : "";
            asked.Out.WriteLine(ChangeFormat.OfPlan(change, column, asked.Now, mark));
        }
        if (isWhole)
            taking.Clear();
        else if (count > shown.Length)
            asked.Out.WriteLine($"  ... and {count - shown.Length} more; --dry-run shows all");
        isUnderWay = true;
    }

    void Remember(Change change)
    {
        if (!names.TryGetValue(change.Kind, out var some))
            names.Add(change.Kind, some = []);
        if (some.Count < AbbreviatedList.Max)
            some.Add(ChangeFormat.Key(change.Key));
        if (change is { Kind: ChangeKind.Created, Position: { } position })
            deletions[position.Revision] = deletions.GetValueOrDefault(position.Revision) + 1;
    }
}
