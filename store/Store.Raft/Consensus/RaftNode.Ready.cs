using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Messages;

namespace Store.Raft.Consensus;

/// <summary>Accumulates the outputs of the Raft core and returns them in batches as <see cref="Ready"/>.</summary>
public sealed partial class RaftNode
{
    List<Message> messages = [];
    List<ReadState> reads = [];
    List<LogRead> logReads = [];
    List<NodeId> snapshotsNeeded = [];
    SnapshotMetadata? restore;

    /// <summary>The last index that has been returned to the host for applying.</summary>
    LogIndex applyingIndex;
    CheckedState @checked;

    internal Durability Disk { get; }

    public bool HasReady =>
        messages.Count > 0
        || role.NeedsFlush
        || IsDirty
        || CommittedThrough > applyingIndex
        || reads.Count > 0
        || logReads.Count > 0
        || snapshotsNeeded.Count > 0
        || restore is not null;

    bool IsDirty => Disk.IsDirty(Term, VotedFor, Log.LastIndex);

    /// <summary>
    /// The last index that can be applied. Entries must be committed and locally durable, and none are returned while a
    /// snapshot restore is pending.
    /// </summary>
    LogIndex CommittedThrough => RestorePending ? applyingIndex : LogIndex.Min(Commit, Disk.Appliable);

    /// <summary>Returns the pending outputs. Each output is returned exactly once.</summary>
    public Ready TakeReady()
    {
        role.Flush();
        var committed = TakeCommitted();
        var ready = new Ready
        {
            Persist = Disk.Next(Term, VotedFor, Commit, Log),
            Messages = Drain(ref messages),
            Committed = committed,
            Reads = Drain(ref reads),
            LogReads = Drain(ref logReads),
            SnapshotsNeeded = Drain(ref snapshotsNeeded),
            Restore = restore,
        };
        restore = null;
        CheckInvariants();
        return ready;
    }

    /// <summary>
    /// Reports that all writes up to <paramref name="sequence"/> are durable, and releases the messages,
    /// acknowledgments and votes that were waiting for them.
    /// </summary>
    public void Persisted(ulong sequence)
    {
        var released = Disk.Persisted(sequence);
        while (released.TryDequeue(out var message))
            Send(message);
        role.LogPersisted();
        FinishRecoveryIfCaughtUp();
    }

    internal void Send(Message message)
    {
        if (message.To == Id)
            Step(message);
        else
            messages.Add(message);
    }

    /// <summary>Sends the message once all of this member's state changes so far are durable.</summary>
    internal void SendWhenDurable(Message message)
    {
        if (!Disk.TryDefer(message, IsDirty))
            Send(message);
    }

    internal void CompleteRead(ulong context, LogIndex index) => reads.Add(new(context, index));

    internal void RequestLogRead(LogRead read) => logReads.Add(read);

    internal void RequestSnapshot(NodeId id) => snapshotsNeeded.Add(id);

    static List<T> Drain<T>(ref List<T> list)
    {
        if (list.Count == 0)
            return Empty<T>.List;
        var drained = list;
        list = [];
        return drained;
    }

    /// <summary>
    /// Returns the next committed entries to apply. A membership change is applied and acknowledged to the client only
    /// after this member has persisted a commit index that includes the change. Otherwise, a restarted member might not
    /// know that the change was committed:
    /// <list type="number">
    /// <item>In the cluster {1, 2}, leader 1 removes member 2, which shuts down. No further writes occur.</item>
    /// <item>Member 1 crashes. After restarting, it campaigns in {1, 2} and waits forever for the vote of member
    /// 2.</item>
    /// </list>
    /// </summary>
    Entry[] TakeCommitted()
    {
        var through = CommittedThrough;
        if (through <= applyingIndex)
            return [];
        var entries = Log.Slice(applyingIndex.Next, through, Options.MaxCommittedBytes);
        for (var i = 0; i < entries.Length; i++)
        {
            if (entries[i].Index <= Disk.Committed || !entries[i].ChangesMembership)
                continue;
            Disk.AwaitCommit(entries[i].Index);
            entries = entries[..i];
            break;
        }
        if (entries is [.., var last])
            applyingIndex = last.Index;
        return entries;
    }

    /// <summary>
    /// Checks the invariants between the node's components and between consecutive <see cref="Ready"/> batches.
    /// </summary>
    void CheckInvariants()
    {
        var now = CurrentState();
        Invariant.Require(
            now.Term >= @checked.Term && now.Commit >= @checked.Commit && now.Applied >= @checked.Applied
        );
        Invariant.Require(
            now.Term > @checked.Term || now.VotedFor == @checked.VotedFor || @checked.VotedFor.IsNone,
            "a member votes at most once per term"
        );
        Invariant.Require(Commit >= Log.StartIndex && Commit <= Log.LastIndex && Log.LastTerm <= Term);
        Invariant.Require(applyingIndex >= AppliedIndex && applyingIndex <= Commit && Disk.Stable <= Log.LastIndex);
        role.CheckInvariants();
        @checked = now;
    }

    CheckedState CurrentState() => new(Term, VotedFor, Commit, AppliedIndex);

    static class Empty<T>
    {
        public static readonly List<T> List = [];
    }

    readonly record struct CheckedState(Term Term, NodeId VotedFor, LogIndex Commit, LogIndex Applied);
}
