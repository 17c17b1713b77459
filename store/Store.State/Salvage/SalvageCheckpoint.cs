using Store.Raft;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.Salvage;

/// <summary>
/// The state as of one flush of the storage engine. Each flush writes the <see cref="MetaKeys.Applied"/> row, and older
/// versions of that row remain until the engine compacts them. If the newest files are damaged, the state can therefore
/// be rebuilt from an older checkpoint and the Raft log.
/// </summary>
/// <param name="Sequence">
/// The sequence number of the last write in the checkpoint, or <c>null</c> for the empty state.
/// </param>
sealed record SalvageCheckpoint(ISalvagedTables Tables, StateMetadata Metadata, ulong? Sequence)
{
    public LogIndex Index => new(Metadata.Index);

    /// <summary>Whether a file with metadata may be missing, although no surviving file shows it.</summary>
    public bool MayLackFile { get; init; }

    public static SalvageCheckpoint Empty(ISalvagedTables tables) => new(tables, StateMetadata.New, null);

    /// <summary>
    /// Returns a checkpoint that contains all intact records. Used when no version of the applied index row is
    /// readable.
    /// </summary>
    public static SalvageCheckpoint WithoutMetadata(ISalvagedTables tables) =>
        new(tables, StateMetadata.New, ulong.MaxValue);

    /// <summary>
    /// Returns a checkpoint that contains all intact rows up to a revision. The history is treated as compacted,
    /// because no metadata is available to verify that it is complete.
    /// </summary>
    public static SalvageCheckpoint RowsUpTo(ISalvagedTables tables, long revision) =>
        new(tables, StateMetadata.New with { Revision = revision, Compacted = revision }, ulong.MaxValue);

    /// <summary>Returns all surviving checkpoints, newest first.</summary>
    public static List<SalvageCheckpoint> FindAll(ISalvagedTables tables)
    {
        var all = tables
            .Scan(Table.Meta)
            .TakeWhile(record => record.Key.AsSpan().SequenceEqual(MetaKeys.Applied))
            .Select(record => new SalvageCheckpoint(tables, StateMetadata.Decode(record.Value!), record.Sequence))
            .DistinctBy(checkpoint => checkpoint.Index)
            .OrderByDescending(checkpoint => checkpoint.Index)
            .ToList();
        // Compaction can keep deleting rows after the last entry is applied. Include those deletions in the newest
        // checkpoint.
        if (
            all is [var newest, ..]
            && !tables.Unreadable.Any(range => range.Table == Table.Meta && range.FirstSequence > newest.Sequence)
        )
            all[0] = newest with { Sequence = ulong.MaxValue };
        return all;
    }

    public IEnumerable<EngineRow> Meta() => Visible(Table.Meta, record => record.Sequence <= Sequence);

    /// <summary>
    /// Returns the revision rows of the checkpoint. Rows are never modified, so only row deletions need to be filtered
    /// by sequence number.
    /// </summary>
    public IEnumerable<(RowId Id, byte[] Row)> Rows() =>
        Visible(Table.Revisions, record => record.Value is not null || MayContain(record.Sequence))
            .Select(row => (Id: Row.ReadKey(row.Key), Row: row.Value))
            .TakeWhile(row => row.Id.Main.Value <= Metadata.Revision);

    /// <summary>Returns whether a row up to a revision was deleted after the checkpoint.</summary>
    public bool HasLaterDeletions(long upTo) =>
        Tables
            .Scan(Table.Revisions)
            .TakeWhile(record => Row.ReadKey(record.Key).Main.Value <= upTo)
            .Any(record => record.Value is null && !MayContain(record.Sequence));

    public List<UnreadableRange> Unreadable(Table table) =>
        [
            .. Tables.Unreadable.Where(range =>
                range.Table == table
                && (table == Table.Meta ? range.FirstSequence <= Sequence : MayContain(range.FirstSequence))
            ),
        ];

    public LostMetadata LostMetadata()
    {
        var ranges = Unreadable(Table.Meta);
        // Every cluster has members, so the absence of member rows means that an entire file is missing.
        var hasData = Index > LogIndex.Zero || (Sequence is not null && Tables.Scan(Table.Revisions).Any());
        var lacksFile = MayLackFile || (hasData && !Meta().Any(row => row.Key.AsSpan().StartsWith(MetaKeys.Members)));
        bool IsLost(params byte[][] kinds) =>
            lacksFile || kinds.Any(kind => ranges.Exists(range => range.Overlaps(kind, MetaKeys.EndOf(kind))));
        var lost = Salvage.LostMetadata.None;
        if (IsLost(MetaKeys.Leases))
            lost |= Salvage.LostMetadata.Leases;
        if (IsLost(MetaKeys.Auth, MetaKeys.Users, MetaKeys.Roles, MetaKeys.TenantCatalog, MetaKeys.Tenants))
            lost |= Salvage.LostMetadata.Authentication;
        // Report damage to any other kind of row as a loss, including kinds that are added in the future. The exempt
        // kinds either have been reported above or do not affect the outcome of any command.
        byte[][] exempt = [MetaKeys.Leases, MetaKeys.Users, MetaKeys.Roles, MetaKeys.RevisionTimes];
        if (lacksFile || ranges.Exists(range => !exempt.Any(range.IsWithin)))
            lost |= Salvage.LostMetadata.Other;
        return lost;
    }

    /// <summary>
    /// Returns whether the checkpoint may include the write with the given sequence number. The storage engine resets
    /// old sequence numbers to zero, so a checkpoint with sequence number zero may include any write.
    /// </summary>
    bool MayContain(ulong sequence) => Sequence == 0 || sequence <= Sequence;

    IEnumerable<EngineRow> Visible(Table table, Func<SalvagedRecord, bool> isIncluded)
    {
        if (Sequence is null)
            yield break;
        byte[] previous = [];
        foreach (var record in Tables.Scan(table).Where(isIncluded))
        {
            if (record.Value is { } value && !record.Key.AsSpan().SequenceEqual(previous))
                yield return new(record.Key, value);
            previous = record.Key;
        }
    }
}
