using Store.Raft;

namespace Store.State.Replicas;

/// <summary>
/// Finds the proposals that were lost in a leader change. Retrying them applies no proposal twice, for the following
/// reasons:
/// <list type="number">
/// <item>A proposal can be appended to the log only during the term in which it was submitted (see
/// <see cref="Message.Propose"/>).</item>
/// <item>Terms never decrease along the log. Once this member has applied an entry from a later term, no further
/// entries from the earlier term can be committed.</item>
/// <item>A request that is still pending at that point is therefore known to be lost and can be proposed again.</item>
/// </list>
/// This reasoning does not hold after a snapshot restore, because the member cannot determine whether the snapshot
/// includes the request. Such a request fails, as it does in etcd.
/// </summary>
sealed class LostProposals(PendingProposals pending)
{
    /// <summary>
    /// The requests that were proposed in <see cref="orphanedTerm"/> or earlier and were still pending when that term
    /// ended.
    /// </summary>
    readonly HashSet<ulong> orphaned = [];

    /// <summary>
    /// The requests whose entries may be included in a restored snapshot, so their outcome is unknown.
    /// </summary>
    readonly HashSet<ulong> undecidable = [];

    Term orphanedTerm;

    /// <summary>Records the requests that were in flight when a term ended.</summary>
    public void Orphan(Term ended, IEnumerable<ulong> inFlight)
    {
        orphanedTerm = ended;
        orphaned.RemoveWhere(requestId => !pending.Contains(requestId));
        orphaned.UnionWith(inFlight);
    }

    /// <summary>Records the requests that were in flight when a snapshot was restored.</summary>
    public void MarkUndecidable(IEnumerable<ulong> inFlight)
    {
        undecidable.Clear();
        undecidable.UnionWith(inFlight);
    }

    /// <summary>Records that the entry of a request was applied, although the request is still pending.</summary>
    public void Forget(ulong requestId)
    {
        orphaned.Remove(requestId);
        undecidable.Remove(requestId);
    }

    /// <summary>
    /// Removes and returns the orphaned requests that are still pending, oldest first. Returns <c>null</c> if there are
    /// no orphaned requests or their entries can still be committed.
    /// </summary>
    /// <param name="applied">The term of the last applied entry.</param>
    public List<(ulong RequestId, bool IsUndecidable)>? TakeDecided(Term applied)
    {
        if (orphaned.Count == 0 || applied <= orphanedTerm)
            return null;
        List<(ulong RequestId, bool IsUndecidable)> decided = [];
        foreach (var requestId in pending.InOrder(orphaned))
            decided.Add((requestId, IsUndecidable: undecidable.Remove(requestId)));
        orphaned.Clear();
        return decided;
    }
}
