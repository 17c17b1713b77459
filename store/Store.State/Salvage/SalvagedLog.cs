using Store.Raft;
using Store.Raft.Log;

namespace Store.State.Salvage;

/// <summary>The recoverable part of a damaged Raft log.</summary>
/// <param name="Entries">The intact entries in ascending order, possibly with gaps.</param>
/// <param name="Last">The highest index that is known to have been written.</param>
/// <param name="IsEndKnown"><c>false</c> if entries after <paramref name="Last"/> may have been lost.</param>
public sealed record SalvagedLog(IReadOnlyList<Entry> Entries, LogIndex Last, bool IsEndKnown)
{
    public static readonly SalvagedLog Lost = new([], LogIndex.Zero, IsEndKnown: false);

    /// <summary>
    /// The entries from records that failed checksum verification. They are used only to identify affected keys and are
    /// never applied.
    /// </summary>
    public IReadOnlyList<Entry> Unverified { get; init; } = [];

    /// <summary>
    /// The indexes of uncommitted entries that may be obsolete, because a lost WAL record could have overwritten them
    /// with entries from a later leader.
    /// </summary>
    public IReadOnlySet<LogIndex> PossiblyOverwritten { get; init; } = new HashSet<LogIndex>();

    /// <summary>Returns whether the log has every entry that was written after the state of a database.</summary>
    public bool Continues(SalvagedDatabase database) =>
        IsEndKnown && Last >= database.Index && HasAll(database.Index, Last);

    internal bool HasAll(LogIndex after, LogIndex upTo) =>
        (ulong)Entries.Count(entry => entry.Index > after && entry.Index <= upTo) == upTo.Value - after.Value;
}
