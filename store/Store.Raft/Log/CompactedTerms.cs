namespace Store.Raft.Log;

/// <summary>
/// The terms of the entries that have left the in-memory log. With them, a leader finds the point where a follower's
/// log matches without reading the disk. An index and a term identify an entry (Raft §5.3), so they also verify the
/// entries that the host reads back.
/// </summary>
sealed class CompactedTerms
{
    /// <summary>A follower that has missed more elections than this receives a snapshot.</summary>
    const int MaxTerms = 256;

    readonly List<(LogIndex First, Term Term)> terms = [];

    /// <summary>The lowest index whose term is known.</summary>
    public LogIndex First => terms[0].First;

    /// <summary>Forgets all terms except that of the position after which the log starts.</summary>
    public void Restart(LogIndex index, Term term)
    {
        terms.Clear();
        terms.Add((index, term));
    }

    /// <summary>Records the next entry that leaves the log.</summary>
    public void Add(Entry entry)
    {
        if (entry.Term == terms[^1].Term)
            return;
        if (terms.Count == MaxTerms)
            terms.RemoveAt(0);
        terms.Add((entry.Index, entry.Term));
    }

    /// <summary>Returns the term of a compacted entry, or <c>null</c> if it precedes <see cref="First"/>.</summary>
    public Term? At(LogIndex index)
    {
        for (var i = terms.Count - 1; i >= 0; i--)
        {
            if (terms[i].First <= index)
                return terms[i].Term;
        }
        return null;
    }
}
