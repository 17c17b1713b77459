using Store.Raft;

namespace Store.State;

/// <summary>
/// The state as of one flush. Each flush writes the <see cref="MetaKeys.Applied"/> row, and older versions of it remain
/// until the engine compacts them. So a state whose newest files are damaged can be rebuilt from an older checkpoint
/// and the log.
/// </summary>
/// <param name="Sequence">The checkpoint contains the writes up to this one. Null for the empty state.</param>
sealed record SalvageCheckpoint(ISalvagedTables Tables, StateMetadata Numbers, ulong? Sequence)
{
    public LogIndex Index => new(Numbers.Index);

    public static SalvageCheckpoint Empty(ISalvagedTables tables) => new(tables, StateMetadata.New, null);

    /// <summary>All intact records, for a state that has lost every version of its applied index.</summary>
    public static SalvageCheckpoint Unnumbered(ISalvagedTables tables) =>
        new(tables, StateMetadata.New, ulong.MaxValue);

    /// <summary>All intact rows up to a revision. Without numbers to check, they are treated as compacted.</summary>
    public static SalvageCheckpoint RowsUpTo(ISalvagedTables tables, long revision) =>
        new(tables, StateMetadata.New with { Revision = revision, Compacted = revision }, ulong.MaxValue);

    /// <summary>Newest first.</summary>
    public static List<SalvageCheckpoint> AllOf(ISalvagedTables tables)
    {
        var all = tables
            .Scan(Table.Meta)
            .TakeWhile(record => record.Key.AsSpan().SequenceEqual(MetaKeys.Applied))
            .Select(record => new SalvageCheckpoint(tables, StateMetadata.Decode(record.Value!), record.Sequence))
            .DistinctBy(checkpoint => checkpoint.Index)
            .OrderByDescending(checkpoint => checkpoint.Index)
            .ToList();
        // Compaction keeps deleting rows after the last entry was applied. That belongs to the last flush.
        if (
            all is [var newest, ..]
            && !tables.Unreadable.Any(range => range.Table == Table.Meta && range.FirstSequence > newest.Sequence)
        )
            all[0] = newest with { Sequence = ulong.MaxValue };
        return all;
    }

    public IEnumerable<EngineRow> Meta() => Visible(Table.Meta, record => record.Sequence <= Sequence);

    /// <summary>A row never changes, so only its deletion depends on the sequence.</summary>
    public IEnumerable<(RowId Id, byte[] Row)> Rows() =>
        Visible(Table.Revisions, record => record.Value is not null || MayContain(record.Sequence))
            .Select(row => (Id: Row.ReadKey(row.Key), Row: row.Value))
            .TakeWhile(row => row.Id.Main.Value <= Numbers.Revision);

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
        // Every cluster has members. If they are gone, a whole file is missing.
        var hasData = Index > LogIndex.Zero || (Sequence is not null && Tables.Scan(Table.Revisions).Any());
        var lacksFile = hasData && !Meta().Any(row => row.Key.AsSpan().StartsWith(MetaKeys.Members));
        bool IsLost(params byte[][] kinds) =>
            lacksFile || kinds.Any(kind => ranges.Exists(range => range.Overlaps(kind, MetaKeys.EndOf(kind))));
        var lost = State.LostMetadata.None;
        if (IsLost(MetaKeys.Leases))
            lost |= State.LostMetadata.Leases;
        if (IsLost(MetaKeys.Auth, MetaKeys.Users, MetaKeys.Roles))
            lost |= State.LostMetadata.Authentication;
        // Every kind of row counts, including future ones, unless it is reported above or no command depends on it.
        byte[][] exempt = [MetaKeys.Leases, MetaKeys.Users, MetaKeys.Roles, MetaKeys.Times];
        if (lacksFile || ranges.Exists(range => !exempt.Any(range.IsWithin)))
            lost |= State.LostMetadata.Other;
        return lost;
    }

    /// <summary>The engine resets old sequences to zero; the checkpoint's position among the writes is then
    /// unknown.</summary>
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
