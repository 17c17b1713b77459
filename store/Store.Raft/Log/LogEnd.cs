namespace Store.Raft;

/// <summary>The end of a log, ordered as in elections (Raft §5.4.1): the later term wins, then the higher
/// index.</summary>
public readonly record struct LogEnd(Term Term, LogIndex Index)
{
    /// <summary>Whether a log that ends here is at least as up to date as one that ends at the other point.</summary>
    public bool Covers(LogEnd other) => Term > other.Term || (Term == other.Term && Index >= other.Index);
}
