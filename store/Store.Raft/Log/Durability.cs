namespace Store.Raft;

/// <summary>
/// What is on its way to the disk, what is there, and what waits for it. Holding a message back until the writes before
/// it are durable makes this member look to the others like one that writes synchronously and is slow to send: that is
/// the whole argument for its safety.
/// </summary>
/// <remarks>
/// Why acknowledgements are matched by position in the queue and never by (index, term), the ABA race:
/// <list type="number">
/// <item>The leader of term 2 sends entry 5. It goes to disk as write 1, which is slow.</item>
/// <item>The leader of term 3, without that entry, overwrites 5 by its own: write 2.</item>
/// <item>The leader of term 4 has the old entry (5, term 2) and puts it back: write 3.</item>
/// <item>Write 1 completes. Its last entry is (5, term 2), and (5, term 2) is what the log holds: it looks durable. But
/// write 2 will still replace it on disk, and after a crash between writes 2 and 3 it is gone, although this member
/// would have acknowledged it.</item>
/// </list>
/// So an overwrite at 5 clips every write still under way to 4, whatever comes back to that place later: only write 3
/// makes 5 durable.
/// </remarks>
sealed class Durability
{
    readonly Queue<Message> released = new();
    readonly List<Held> held = [];
    readonly List<Write> underWay = [];
    ulong handedOut;
    ulong persisted;
    HardState hardState;
    LogIndex written;
    LogIndex awaitedCommit;
    SnapshotMetadata? snapshot;
    long ticks;

    public Durability(HardState hardState, LogIndex lastIndex) =>
        (this.hardState, written, Stable, Committed) = (hardState, lastIndex, lastIndex, hardState.Commit);

    /// <summary>The value of <see cref="HardState.Recovering"/> for the next write.</summary>
    public bool Recovering { get; set; }

    /// <summary>Entries up to here are on disk, as the log has them now.</summary>
    public LogIndex Stable { get; private set; }

    /// <summary>The disk knows that entries up to here are committed.</summary>
    public LogIndex Committed { get; private set; }

    /// <summary>What is committed up to here may be applied.</summary>
    public LogIndex Appliable => awaitedCommit > Committed ? LogIndex.Min(Stable, awaitedCommit - 1) : Stable;

    /// <summary>Ticks that the oldest write under way has waited for.</summary>
    public long OldestWait => underWay.Count > 0 ? ticks - underWay[0].HandedOutAt : 0;

    public void Tick() => ticks++;

    /// <summary>Something in memory was not handed to the disk yet. A commit index alone is not worth a write: it goes
    /// along with the next one, unless somebody waits for it.</summary>
    public bool IsDirty(Term term, NodeId votedFor, LogIndex lastIndex) =>
        snapshot is not null
        || written < lastIndex
        || hardState.Term != term
        || hardState.VotedFor != votedFor
        || hardState.Recovering != Recovering
        || hardState.Commit < awaitedCommit;

    /// <summary>The entry is committed, and not to be applied before the disk knows that.</summary>
    public void AwaitCommit(LogIndex index)
    {
        Invariant.Require(index <= Stable);
        awaitedCommit = index;
    }

    /// <summary>The log was cut: what is under way no longer makes anything from <paramref name="from"/> on
    /// durable.</summary>
    public void Overwritten(LogIndex from)
    {
        var last = from - 1;
        Stable = LogIndex.Min(Stable, last);
        written = LogIndex.Min(written, last);
        for (var i = 0; i < underWay.Count; i++)
            underWay[i] = underWay[i] with { Last = LogIndex.Min(underWay[i].Last, last) };
    }

    /// <summary>The log starts anew after a snapshot; nothing of it is durable until the next write is.</summary>
    public void Restarted(SnapshotMetadata snapshot)
    {
        Overwritten(new(1));
        this.snapshot = snapshot;
        (written, awaitedCommit) = (snapshot.Index, LogIndex.Zero);
    }

    /// <summary>The next write, or null when there is nothing to write.</summary>
    public PersistRequest? Next(Term term, NodeId votedFor, LogIndex commit, RaftLog log)
    {
        if (!IsDirty(term, votedFor, log.LastIndex))
            return null;
        // Only what is durable before this write counts as committed in it: whichever part of a torn write survives,
        // the log covers the commit index.
        var hardState = new HardState(
            term,
            votedFor,
            LogIndex.Max(this.hardState.Commit, LogIndex.Min(commit, Stable)),
            Recovering
        );
        var request = new PersistRequest(
            ++handedOut,
            hardState == this.hardState ? null : hardState,
            log.Slice(written.Next, log.LastIndex, long.MaxValue / 2),
            snapshot
        );
        (this.hardState, written, snapshot) = (hardState, log.LastIndex, null);
        underWay.Add(new(handedOut, log.LastIndex, hardState.Commit, ticks));
        return request;
    }

    /// <summary>Holds the message back until all that is in memory now is on disk; false when it is there already and
    /// the message may go.</summary>
    public bool Hold(Message message, bool dirty)
    {
        var sequence = dirty ? handedOut + 1 : handedOut;
        if (sequence <= persisted)
            return false;
        // Appends that arrive together are acknowledged together.
        if (
            message is Message.AppendAccepted accepted
            && held is [.., { Message: Message.AppendAccepted earlier } last]
            && last.Sequence == sequence
            && earlier.To == accepted.To
            && earlier.Term == accepted.Term
        )
        {
            if (accepted.Match > earlier.Match)
                held[^1] = new(sequence, accepted);
            return true;
        }
        held.Add(new(sequence, message));
        return true;
    }

    /// <summary>Everything up to the sequence is on disk. Gives back the messages that waited for it, in their
    /// order.</summary>
    public Queue<Message> Persisted(ulong sequence)
    {
        Invariant.Require(sequence <= handedOut);
        if (sequence <= persisted)
            return released;
        persisted = sequence;

        var done = 0;
        for (; done < underWay.Count && underWay[done].Sequence <= sequence; done++)
            (Stable, Committed) = (LogIndex.Max(Stable, underWay[done].Last), underWay[done].Commit);
        underWay.RemoveRange(0, done);

        var free = 0;
        while (free < held.Count && held[free].Sequence <= sequence)
            released.Enqueue(held[free++].Message);
        held.RemoveRange(0, free);
        return released;
    }

    readonly record struct Held(ulong Sequence, Message Message);

    readonly record struct Write(ulong Sequence, LogIndex Last, LogIndex Commit, long HandedOutAt);
}
