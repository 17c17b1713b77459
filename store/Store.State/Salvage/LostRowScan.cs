using Google.Protobuf;

namespace Store.State;

/// <summary>
/// Finds the rows that a checkpoint has lost, and the keys that are affected. The evidence is:
/// <list type="bullet">
/// <item>Revisions after the compacted one are consecutive, and the engine reports its unreadable ranges.</item>
/// <item>The live keys add up to a known size (<see cref="SpaceUsage"/>).</item>
/// <item>The saved index names the newest row of every key, as of its own revision.</item>
/// <item>Each row records how many bytes were superseded before it. The difference across a gap bounds the size of any
/// key that the gap overwrote or deleted, and is zero if the gap only created keys.</item>
/// </list>
/// </summary>
sealed class LostRowScan
{
    readonly StateMetadata numbers;
    readonly List<UnreadableRange> unreadable;
    readonly List<Gap> gaps = [];

    /// <summary>See <see cref="Compactor.Reached"/>.</summary>
    readonly long deletedUpTo;

    public LostRowScan(SalvageCheckpoint checkpoint)
    {
        (Checkpoint, numbers) = (checkpoint, checkpoint.Numbers);
        unreadable = checkpoint.Unreadable(Table.Revisions);
        var progress = checkpoint.Meta().FirstOrDefault(row => row.Key.SequenceEqual(MetaKeys.CompactionProgress));
        deletedUpTo = progress.Value is null ? -1 : Compactor.ReachedIn(progress.Value);
        Metadata = checkpoint.LostMetadata();
        var keys = FindGaps();
        if (gaps.Count == 0)
            return;
        var indexed = CompareWithIndex(keys);
        Lost = [.. gaps.Select(gap => new LostRevisions(new(gap.First), new(gap.Last), gap.Last <= indexed))];
        Unverified = [.. keys.Where(key => MayBeStale(key.Value, indexed)).Select(key => key.Key)];
    }

    public SalvageCheckpoint Checkpoint { get; }

    public LostMetadata Metadata { get; }

    public IReadOnlyList<LostRevisions> Lost { get; } = [];

    public IReadOnlyList<ByteString> Unverified { get; } = [];

    /// <summary>The newest changes that only the saved index still has: everything but their values.</summary>
    public Dictionary<ByteString, KeyChange> LostChanges { get; } = [];

    /// <summary>Keys that were deleted and compacted, but whose rows reappeared because a deletion is lost.</summary>
    public HashSet<ByteString> Resurrected { get; } = [];

    public bool IsIntact => Lost.Count == 0 && Metadata == LostMetadata.None;

    /// <summary>Whether commands have the same outcome on this state as they originally had.</summary>
    public bool IsExact => Lost.All(lost => lost.AreKeysKnown) && Metadata == LostMetadata.None;

    Dictionary<ByteString, Newest> FindGaps()
    {
        Dictionary<ByteString, Newest> keys = [];
        var (previous, superseded) = (RowId.None, 0L);
        foreach (var (id, row) in Checkpoint.Rows())
        {
            Examine(previous, id, Row.SupersededBytes(row) - superseded);
            var fields = Row.Fields(row);
            var key = ByteString.CopyFrom(fields.Key);
            var replaced = keys.GetValueOrDefault(key);
            superseded = Row.SupersededBytes(row) + (replaced.Id == Row.Superseded(row) ? replaced.Cost : 0);
            keys[key] = new(id, Row.IsTombstone(row) ? 0 : SpaceUsage.CostOf(fields.Key.Length, fields.Value.Length));
            previous = id;
        }
        var space = numbers.Space;
        var hasTotals = numbers.Index > 0;
        var end = new RowId(new(numbers.Revision + 1), 0);
        Examine(previous, end, hasTotals ? space.SupersededBytes - superseded : long.MaxValue);
        var liveBytes = keys.Values.Sum(key => (long)key.Cost);
        if (gaps.Count == 0 && hasTotals && liveBytes != space.PutBytes - space.SupersededBytes)
            gaps.Add(new(Revision.Initial.Value, numbers.Revision, previous, long.MaxValue));
        return keys;
    }

    /// <summary>Records a gap if rows may be missing between two intact ones.</summary>
    void Examine(RowId before, RowId after, long supersededBytes)
    {
        if (!HasGap(before, after))
            return;
        var last = after.Sub > 0 ? after.Main.Value : after.Main.Value - 1;
        var gap = new Gap(Math.Min(before.Main.Value + 1, last), last, before, supersededBytes);
        if (gaps is [.., var former] && former.Last + 1 >= before.Main.Value)
            gaps[^1] = gap with { First = former.First, Superseded = Math.Max(former.Superseded, gap.Superseded) };
        else
            gaps.Add(gap);
    }

    bool HasGap(RowId before, RowId after)
    {
        if (after == before with { Sub = before.Sub + 1 })
            return false;
        var next = Math.Max(Math.Max(before.Main.Value, numbers.Compacted), Revision.Initial.Value) + 1;
        if (after.Main.Value > numbers.Compacted && after != new RowId(new(next), 0))
            return true;
        // Among consecutive revisions, only the last rows of one can be missing; a range would then begin there.
        var isSparse = before.Main.Value <= numbers.Compacted;
        return unreadable.Exists(range =>
            range.FirstRow.CompareTo(after) < 0
            && range.LastRow.CompareTo(before) > 0
            && (isSparse || (!before.IsNone && range.FirstRow.CompareTo(before) >= 0))
        );
    }

    /// <returns>The revision of the saved index, or zero if there is no usable one.</returns>
    long CompareWithIndex(Dictionary<ByteString, Newest> keys)
    {
        if (SavedIndex.Read(Checkpoint.Tables.Saved(), (deletedUpTo, numbers.Revision)) is not { } saved)
            return 0;
        var index = new KeyIndex();
        index.Load(saved.Leaves);
        var visitor = new LostChangeFinder(keys, LostChanges);
        IndexReader.Walk(index.Root, new([], [0]), long.MinValue, descending: false, ref visitor);
        Resurrected.UnionWith(
            keys.Where(key => key.Value.Id.Main.Value <= saved.Revision && index.Find(key.Key.Span) is null)
                .Select(key => key.Key)
        );
        foreach (var key in Resurrected.Concat(LostChanges.Keys))
            keys.Remove(key);
        return saved.Revision;
    }

    bool MayBeStale(Newest key, long indexed)
    {
        if (key.Cost == 0)
            return false;
        // Up to deletedUpTo, compaction has removed every superseded row, unless the deletion itself is lost.
        var mayBeSuperseded = gaps.Exists(gap =>
            key.Id.CompareTo(gap.After) <= 0 && gap.Last > Math.Max(indexed, deletedUpTo) && key.Cost <= gap.Superseded
        );
        return mayBeSuperseded
            || (
                indexed == 0
                && key.Id.Main.Value <= numbers.Compacted
                && unreadable.Exists(range =>
                    range.FirstRow.CompareTo(key.Id) <= 0 && key.Id.CompareTo(range.LastRow) <= 0
                )
            );
    }

    /// <param name="Cost">Zero for a tombstone.</param>
    readonly record struct Newest(RowId Id, int Cost);

    /// <param name="After">The last intact row before the end of the gap.</param>
    /// <param name="Superseded">An upper bound for the cost of a row that the gap superseded.</param>
    readonly record struct Gap(long First, long Last, RowId After, long Superseded);

    readonly struct LostChangeFinder(Dictionary<ByteString, Newest> keys, Dictionary<ByteString, KeyChange> lost)
        : IEntryVisitor
    {
        public bool Visit(in KeyEntry entry)
        {
            var key = ByteString.CopyFrom(entry.Key);
            if (keys.GetValueOrDefault(key).Id.CompareTo(entry.Id) < 0)
                lost[key] = entry.Change;
            return true;
        }
    }
}
