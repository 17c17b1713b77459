namespace Store.Raft.Tracking;

/// <summary>
/// Tracks reads that are waiting for a quorum to confirm leadership (Raft dissertation §6.4). Reads that arrive while a
/// round is in progress are batched into the next round. A leader never reuses a round number, and confirmations from
/// another term are not counted.
/// </summary>
sealed class ReadRounds
{
    readonly Queue<Round> open = new();
    List<PendingRead> waiting = [];

    /// <summary>
    /// The number of the latest read round, or zero before the first round. Heartbeats carry this number.
    /// </summary>
    public ulong Newest { get; private set; }

    public bool Waiting => waiting.Count > 0;

    public bool InProgress => open.Count > 0;

    public void Add(NodeId from, ulong context) => waiting.Add(new(from, context));

    /// <summary>
    /// Starts a round for all waiting reads. All of these reads use the current commit index as their read index. This
    /// is safe because the commit index can only have increased since they arrived.
    /// </summary>
    public void Open(LogIndex commit)
    {
        open.Enqueue(new(++Newest, commit, waiting));
        waiting = [];
    }

    /// <summary>
    /// Removes the oldest round if its number does not exceed the <paramref name="confirmed"/> round number. A quorum
    /// that confirms a round also confirms all earlier rounds.
    /// </summary>
    public bool TryTake(ulong confirmed, out Round round)
    {
        if (open.TryPeek(out round) && round.Id <= confirmed)
            return open.TryDequeue(out round);
        return false;
    }
}

readonly record struct PendingRead(NodeId From, ulong Context);

readonly record struct Round(ulong Id, LogIndex Index, List<PendingRead> Reads);
