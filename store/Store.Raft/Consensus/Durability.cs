using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Messages;

namespace Store.Raft.Consensus;

/// <summary>
/// Tracks pending and completed disk writes, and the messages that wait for them. A message is deferred until all
/// earlier writes are durable. This is safe because the member's peers cannot distinguish it from a member that writes
/// synchronously and sends messages slowly.
/// </summary>
/// <remarks>
/// Completed writes are matched by their sequence number, never by (index, term), to avoid this ABA race:
/// <list type="number">
/// <item>The leader of term 2 sends entry 5. The member starts write 1, which is slow.</item>
/// <item>The leader of term 3 does not have that entry and overwrites index 5 (write 2).</item>
/// <item>The leader of term 4 has the original entry (5, term 2) and restores it (write 3).</item>
/// <item>Write 1 completes. Its last entry, (5, term 2), matches the log, so the entry appears durable. However, write
/// 2 will still overwrite the entry on disk. A crash between writes 2 and 3 would then lose an entry that this member
/// has acknowledged.</item>
/// </list>
/// Once index 5 is overwritten, the writes that are already pending therefore make the log durable only up to index 4.
/// This applies regardless of which entry is stored at index 5 later. Only write 3 makes index 5 durable.
/// </remarks>
sealed class Durability
{
    readonly Queue<Message> released = new();
    readonly List<DeferredMessage> deferred = [];
    readonly List<Write> pendingWrites = [];
    ulong submitted;
    ulong persisted;
    HardState hardState;
    LogIndex written;
    LogIndex awaitedCommit;
    SnapshotMetadata? snapshot;
    long ticks;

    public Durability(HardState hardState, LogIndex lastIndex)
    {
        this.hardState = hardState;
        written = lastIndex;
        Stable = lastIndex;
        Committed = hardState.Commit;
    }

    /// <summary>The value of <see cref="HardState.Recovering"/> for the next write.</summary>
    public bool Recovering { get; set; }

    /// <summary>The highest index up to which the on-disk log matches the in-memory log.</summary>
    public LogIndex Stable { get; private set; }

    /// <summary>The commit index that has been persisted.</summary>
    public LogIndex Committed { get; private set; }

    /// <summary>The highest index that may be applied once it is committed.</summary>
    public LogIndex Appliable => awaitedCommit > Committed ? LogIndex.Min(Stable, awaitedCommit - 1) : Stable;

    /// <summary>The age of the oldest pending write, in ticks.</summary>
    public long OldestPendingTicks => pendingWrites.Count > 0 ? ticks - pendingWrites[0].SubmittedAt : 0;

    public void Tick() => ticks++;

    /// <summary>
    /// Returns whether any in-memory state has not been submitted to the disk yet. A new commit index is normally
    /// included in the next write instead of triggering its own. It triggers a write only if an entry cannot be applied
    /// until that commit index is durable (see <see cref="AwaitCommit"/>).
    /// </summary>
    public bool IsDirty(Term term, NodeId votedFor, LogIndex lastIndex) =>
        snapshot is not null
        || written < lastIndex
        || hardState.Term != term
        || hardState.VotedFor != votedFor
        || hardState.Recovering != Recovering
        || hardState.Commit < awaitedCommit;

    /// <summary>Defers applying a committed entry until a commit index that covers it has been persisted.</summary>
    public void AwaitCommit(LogIndex index)
    {
        Invariant.Require(index <= Stable);
        awaitedCommit = index;
    }

    /// <summary>
    /// Records that the log was truncated at <paramref name="from"/>. Pending writes no longer make entries at or after
    /// that index durable.
    /// </summary>
    public void Overwritten(LogIndex from)
    {
        var last = from - 1;
        Stable = LogIndex.Min(Stable, last);
        written = LogIndex.Min(written, last);
        for (var i = 0; i < pendingWrites.Count; i++)
            pendingWrites[i] = pendingWrites[i] with { Last = LogIndex.Min(pendingWrites[i].Last, last) };
    }

    /// <summary>
    /// Records that the log was reset to a snapshot. No part of the new log is durable until the next write completes.
    /// </summary>
    public void Restarted(SnapshotMetadata snapshot)
    {
        Overwritten(new(1));
        this.snapshot = snapshot;
        written = snapshot.Index;
        awaitedCommit = LogIndex.Zero;
    }

    /// <summary>Returns the next write request, or <c>null</c> if there is nothing to write.</summary>
    public PersistRequest? Next(Term term, NodeId votedFor, LogIndex commit, RaftLog log)
    {
        if (!IsDirty(term, votedFor, log.LastIndex))
            return null;
        // Limit the persisted commit index to entries that were durable before this write. The on-disk log then
        // contains every entry up to that index, even if a crash leaves this write incomplete.
        var hardState = new HardState(
            term,
            votedFor,
            LogIndex.Max(this.hardState.Commit, LogIndex.Min(commit, Stable)),
            Recovering
        );
        var request = new PersistRequest(
            ++submitted,
            hardState == this.hardState ? null : hardState,
            log.Slice(written.Next, log.LastIndex, long.MaxValue / 2),
            snapshot
        );
        this.hardState = hardState;
        written = log.LastIndex;
        snapshot = null;
        pendingWrites.Add(new(submitted, log.LastIndex, hardState.Commit, ticks));
        return request;
    }

    /// <summary>
    /// Holds the message until the current in-memory state is durable. Returns <c>false</c> if the state is already
    /// durable and the message can be sent immediately.
    /// </summary>
    public bool TryDefer(Message message, bool dirty)
    {
        var sequence = dirty ? submitted + 1 : submitted;
        if (sequence <= persisted)
            return false;
        // If several appends are waiting for the same write, send a single acknowledgment for all of them.
        if (
            message is Message.AppendAccepted accepted
            && deferred is [.., { Message: Message.AppendAccepted earlier } last]
            && last.Sequence == sequence
            && earlier.To == accepted.To
            && earlier.Term == accepted.Term
        )
        {
            if (accepted.Match > earlier.Match)
                deferred[^1] = new(sequence, accepted);
            return true;
        }
        deferred.Add(new(sequence, message));
        return true;
    }

    /// <summary>
    /// Records that all writes up to <paramref name="sequence"/> are durable, and returns the messages that were
    /// waiting for them, in order.
    /// </summary>
    public Queue<Message> Persisted(ulong sequence)
    {
        Invariant.Require(sequence <= submitted);
        if (sequence <= persisted)
            return released;
        persisted = sequence;

        var done = 0;
        for (; done < pendingWrites.Count && pendingWrites[done].Sequence <= sequence; done++)
        {
            Stable = LogIndex.Max(Stable, pendingWrites[done].Last);
            Committed = pendingWrites[done].Commit;
        }
        pendingWrites.RemoveRange(0, done);

        var free = 0;
        while (free < deferred.Count && deferred[free].Sequence <= sequence)
            released.Enqueue(deferred[free++].Message);
        deferred.RemoveRange(0, free);
        return released;
    }

    readonly record struct DeferredMessage(ulong Sequence, Message Message);

    readonly record struct Write(ulong Sequence, LogIndex Last, LogIndex Commit, long SubmittedAt);
}
