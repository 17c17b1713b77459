using Store.Raft;

namespace Store.State;

/// <summary>What is left of a Raft log.</summary>
/// <param name="Entries">The intact entries in ascending order, possibly with gaps.</param>
/// <param name="Last">The highest index that is known to have been written.</param>
/// <param name="IsEndKnown">False if entries after <paramref name="Last"/> may have been lost.</param>
public sealed record SalvagedLog(IReadOnlyList<Entry> Entries, LogIndex Last, bool IsEndKnown)
{
    public static readonly SalvagedLog Lost = new([], LogIndex.Zero, IsEndKnown: false);

    /// <summary>Entries from records that failed their checksum. They only name keys and are never applied.</summary>
    public IReadOnlyList<Entry> Unverified { get; init; } = [];

    /// <summary>Uncommitted entries that a later leader may have overwritten in a record that is lost.</summary>
    public IReadOnlySet<LogIndex> PossiblyOverwritten { get; init; } = new HashSet<LogIndex>();

    internal bool HasAll(LogIndex after, LogIndex upTo) =>
        (ulong)Entries.Count(entry => entry.Index > after && entry.Index <= upTo) == upTo.Value - after.Value;
}
