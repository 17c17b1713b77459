namespace Store.Raft.Log;

/// <summary>
/// The term and index of the last entry in a log. As in elections (Raft §5.4.1), positions are compared by term first
/// and then by index.
/// </summary>
public readonly record struct LogEnd(Term Term, LogIndex Index)
{
    /// <summary>
    /// Returns whether a log that ends at this position is at least as up to date as a log that ends at the
    /// <paramref name="other"/> position.
    /// </summary>
    public bool Covers(LogEnd other) => Term > other.Term || (Term == other.Term && Index >= other.Index);
}
