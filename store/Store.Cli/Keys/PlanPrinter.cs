using Store.Cli.Output;
using Store.Protocol.History;

namespace Store.Cli.Keys;

/// <summary>
/// Prints the keys of a restore plan. Overwrites and deletions are printed first, because they discard data.
/// </summary>
/// <param name="printsAll">Whether to print every key, in key order, instead of only the first few.</param>
sealed class PlanPrinter(TextWriter output, bool printsAll)
{
    const int MaxShownChanges = 20,
        MaxBufferedChanges = 10_000;

    /// <summary>
    /// The changes that are waiting to be printed. Unless all keys are printed, only the first few changes of each kind
    /// are kept.
    /// </summary>
    readonly List<Change> buffered = [];
    readonly Dictionary<ChangeKind, int> counts = [];

    /// <summary>Counts the keys that the plan recreates, grouped by the revision that deleted them.</summary>
    readonly Dictionary<long, int> deletions = [];

    /// <summary>
    /// The revision that deleted all of the keys that the plan recreates, or <c>null</c> if they were deleted in
    /// several revisions.
    /// </summary>
    public long? SingleDeletionRevision => deletions.Count == 1 ? deletions.Keys.First() : null;

    public IEnumerable<Change> BufferedChanges(ChangeKind kind) => buffered.Where(change => change.Kind == kind);

    public void Add(IEnumerable<Change> changes)
    {
        foreach (var change in changes)
        {
            if ((counts[change.Kind] = counts.GetValueOrDefault(change.Kind) + 1) <= MaxShownChanges || printsAll)
                buffered.Add(change);
            if (change is { Kind: ChangeKind.Created, Position.Revision: var revision })
                deletions[revision] = deletions.GetValueOrDefault(revision) + 1;
        }
        if (buffered.Count > MaxBufferedChanges)
            Flush();
    }

    public void Flush()
    {
        var shown = printsAll ? buffered : [.. buffered.OrderBy(IsRecreated).Take(MaxShownChanges)];
        var keyWidth = ChangeFormat.KeyWidth(shown);
        var largestDeletion = deletions.Count == 0 ? long.MaxValue : deletions.MaxBy(deletion => deletion.Value).Key;
        foreach (var change in shown)
        {
            // Flag writes that happened after the deletion, because a user who undoes a deletion does not expect to
            // lose them.
            var isLater = !IsRecreated(change) && change.Position?.Revision > largestDeletion;
            output.WriteLine(ChangeFormat.PlanLine(change, keyWidth, isLater ? ", after the deletion" : ""));
        }
        if (!printsAll && counts.Values.Sum() - shown.Count is > 0 and var omitted)
            output.WriteLine($"  ... and {omitted} more; use --dry-run to list all");
        buffered.Clear();
    }

    static bool IsRecreated(Change change) => change.Kind == ChangeKind.Created;
}
