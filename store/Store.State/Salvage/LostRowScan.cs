using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.State.Salvage;

/// <summary>
/// Finds the rows that are missing from a checkpoint and the keys that they affect, using the following evidence:
/// <list type="bullet">
/// <item>Revisions must be consecutive after the last one from which rows may have been deleted.</item>
/// <item>The storage engine reports the ranges that it cannot read.</item>
/// <item>The sizes of the live keys must add up to the total in <see cref="SpaceUsage"/>.</item>
/// <item>The saved key index identifies the latest row of every key at the time the index was saved.</item>
/// <item>Each row records the total number of bytes that had been overwritten or deleted before the row was written.
/// The increase in that total across a gap is an upper bound for the size of any key that was overwritten or deleted in
/// the gap. The increase is zero if the missing rows only created keys. Tenants' keys and sliced revisions are not
/// part of the total, so this evidence is not used in a cluster that has had either.</item>
/// </list>
/// </summary>
sealed class LostRowScan
{
    readonly StateMetadata stateMetadata;
    readonly List<UnreadableRange> unreadable;
    readonly List<Gap> gaps = [];

    /// <summary>
    /// The revision up to which compaction has deleted all superseded rows. See <see cref="Compactor.Reached"/>.
    /// </summary>
    readonly long reached = -1;

    /// <inheritdoc cref="Compactor.DeletedUpTo"/>
    readonly long deletedUpTo = -1;

    /// <summary>Whether the superseded total may omit changes.</summary>
    readonly bool isTotalPartial;

    public LostRowScan(SalvageCheckpoint checkpoint)
    {
        (Checkpoint, stateMetadata) = (checkpoint, checkpoint.Metadata);
        unreadable = checkpoint.Unreadable(Table.Revisions);
        var progress = checkpoint.Meta().FirstOrDefault(row => row.Key.SequenceEqual(MetaKeys.CompactionProgress));
        if (progress.Value is not null)
            (reached, deletedUpTo) = Compactor.DecodeProgress(progress.Value);
        if (checkpoint.Meta().FirstOrDefault(row => row.Key.SequenceEqual(MetaKeys.SlicedCommand)).Value is { } sliced)
            Sliced = SlicedCommand.Parser.ParseFrom(sliced);
        Metadata = checkpoint.LostMetadata();
        isTotalPartial =
            Metadata.HasFlag(LostMetadata.Authentication)
            || checkpoint
                .Meta()
                .Any(row =>
                    row.Key.SequenceEqual(MetaKeys.TenantCatalog) || row.Key.SequenceEqual(MetaKeys.SlicedHistory)
                );
        var keys = FindGaps();
        if (gaps.Count == 0)
            return;
        var indexed = CompareWithIndex(keys);
        Lost = [.. gaps.Select(gap => new LostRevisions(new(gap.First), new(gap.Last), gap.Last <= indexed))];
        Unverified = [.. keys.Where(key => MayBeStale(key.Value, indexed)).Select(key => key.Key)];
    }

    public SalvageCheckpoint Checkpoint { get; }

    public LostMetadata Metadata { get; }

    /// <summary>The command that was being applied in slices at the checkpoint, if any.</summary>
    public SlicedCommand? Sliced { get; }

    public IReadOnlyList<LostRevisions> Lost { get; } = [];

    public IReadOnlyList<ByteString> Unverified { get; } = [];

    /// <summary>
    /// The latest change of each key whose row is lost. The saved key index provides the metadata of these changes but
    /// not their values.
    /// </summary>
    public Dictionary<ByteString, KeyChange> LostChanges { get; } = [];

    /// <summary>
    /// The keys that were deleted and compacted, but whose old rows reappeared because the storage engine lost the
    /// record of their removal.
    /// </summary>
    public HashSet<ByteString> Resurrected { get; } = [];

    public bool IsIntact => Lost.Count == 0 && Metadata == LostMetadata.None;

    /// <summary>
    /// Whether commands that are replayed on this state are guaranteed to have their original outcome.
    /// </summary>
    public bool IsExact => Lost.All(lost => lost.AreKeysKnown) && Metadata == LostMetadata.None;

    /// <summary>The last revision in which a missing row may have been deleted by compaction.</summary>
    long SparseUpTo => Math.Max(stateMetadata.Compacted, deletedUpTo);

    Dictionary<ByteString, LatestRow> FindGaps()
    {
        Dictionary<ByteString, LatestRow> keys = [];
        var (previous, superseded) = (RowId.None, 0L);
        foreach (var (id, row) in Checkpoint.Rows())
        {
            CheckForGap(previous, id, Row.SupersededBytes(row) - superseded);
            var fields = Row.Fields(row);
            var key = ByteString.CopyFrom(fields.Key);
            var replaced = keys.GetValueOrDefault(key);
            superseded = Row.SupersededBytes(row) + (replaced.Id == Row.Superseded(row) ? replaced.Cost : 0);
            keys[key] = new(id, Row.IsTombstone(row) ? 0 : SpaceUsage.CostOf(fields.Key.Length, fields.Value.Length));
            previous = id;
        }
        var space = stateMetadata.Space;
        var hasTotals = stateMetadata.Index > 0;
        var end = new RowId(new(stateMetadata.Revision + 1), 0);
        CheckForGap(previous, end, hasTotals ? space.SupersededBytes - superseded : long.MaxValue);
        var liveBytes = keys.Values.Sum(key => (long)key.Cost);
        var hasWrongTotal = gaps.Count == 0 && hasTotals && liveBytes != space.PutBytes - space.SupersededBytes;
        // The storage engine discards deleted rows in any order. If a compaction continued after the checkpoint, an old
        // row of a key can therefore remain although the row that superseded it is gone without a trace.
        if (hasWrongTotal || (reached < SparseUpTo && Checkpoint.HasLaterDeletions(SparseUpTo)))
        {
            gaps.Clear();
            gaps.Add(new(Revision.Initial.Value, stateMetadata.Revision, previous, long.MaxValue));
        }
        return keys;
    }

    /// <summary>Records a gap if rows may be missing between two intact rows.</summary>
    void CheckForGap(RowId before, RowId after, long supersededBytes)
    {
        if (!HasGap(before, after))
            return;
        var last = after.Sub > 0 ? after.Main.Value : after.Main.Value - 1;
        // A row does not record whether it is the last of its revision, so the gap includes that revision.
        var first = Math.Min(Math.Max(before.Main.Value, Revision.Initial.Value), last);
        var gap = new Gap(first, last, before, isTotalPartial ? long.MaxValue : supersededBytes);
        if (gaps is [.., var former] && former.Last + 1 >= before.Main.Value)
            gaps[^1] = gap with { First = former.First, Superseded = Math.Max(former.Superseded, gap.Superseded) };
        else
            gaps.Add(gap);
    }

    bool HasGap(RowId before, RowId after)
    {
        if (after == before with { Sub = before.Sub + 1 })
            return false;
        var next = Math.Max(Math.Max(before.Main.Value, SparseUpTo), Revision.Initial.Value) + 1;
        // An incomplete revision lacks the rows that its remaining slices will write, which may be all of them.
        var incomplete = Sliced?.Revision ?? -1;
        var isIncomplete =
            after.Main.Value == incomplete
                ? next >= incomplete
                : next == incomplete && after == new RowId(new(next + 1), 0);
        if (after.Main.Value > SparseUpTo && after != new RowId(new(next), 0) && !isIncomplete)
            return true;
        // Between consecutive revisions, only the last rows of the earlier revision can be missing. In that case an
        // unreadable range starts at that revision.
        var isSparse = before.Main.Value <= SparseUpTo || isIncomplete;
        return unreadable.Exists(range =>
            range.FirstRow.CompareTo(after) < 0
            && range.LastRow.CompareTo(before) > 0
            && (isSparse || (!before.IsNone && range.FirstRow.CompareTo(before) >= 0))
        );
    }

    /// <summary>
    /// Compares the surviving rows with the saved index. Returns the revision of the saved index, or zero if no usable
    /// index exists.
    /// </summary>
    long CompareWithIndex(Dictionary<ByteString, LatestRow> keys)
    {
        var generation = ReplicationTable.GenerationOf(
            Checkpoint.Meta().FirstOrDefault(row => row.Key.SequenceEqual(MetaKeys.Replication)).Value
        );
        if (
            SavedIndex.Read(Checkpoint.Tables.Saved(), (deletedUpTo, stateMetadata.Revision), generation)
            is not { } saved
        )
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

    bool MayBeStale(LatestRow key, long indexed)
    {
        if (key.Cost == 0)
            return false;
        // Compaction has removed every superseded row up to `reached`. Such a row can still be present only if the
        // storage engine lost the record of its removal.
        var mayBeSuperseded = gaps.Exists(gap =>
            key.Id.CompareTo(gap.After) <= 0 && gap.Last > Math.Max(indexed, reached) && key.Cost <= gap.Superseded
        );
        return mayBeSuperseded
            || (
                indexed == 0
                && key.Id.Main.Value <= SparseUpTo
                && unreadable.Exists(range =>
                    range.FirstRow.CompareTo(key.Id) <= 0 && key.Id.CompareTo(range.LastRow) <= 0
                )
            );
    }

    /// <summary>The latest surviving row of a key.</summary>
    /// <param name="Cost">The space used by the row, or zero for a tombstone.</param>
    readonly record struct LatestRow(RowId Id, int Cost);

    /// <summary>A range of revisions in which rows may be missing.</summary>
    /// <param name="After">The last intact row before the end of the gap.</param>
    /// <param name="Superseded">
    /// An upper bound for the size of any row that was overwritten or deleted within the gap.
    /// </param>
    readonly record struct Gap(long First, long Last, RowId After, long Superseded);

    readonly struct LostChangeFinder(Dictionary<ByteString, LatestRow> keys, Dictionary<ByteString, KeyChange> lost)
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
