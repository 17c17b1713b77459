namespace Store.Raft;

/// <summary>
/// One member's consensus: give it messages, ticks and proposals, then take what it wants done (<see cref="Ready"/>).
/// No I/O, no clock, no threads; the same inputs give the same outputs.
/// </summary>
/// <example>
/// <code>
/// node.Propose([new(EntryKind.Normal, command)]);
/// while (node.HasReady)
/// {
///     var ready = node.TakeReady();
///     disk.Write(ready.Persist);          // later, in order: node.Persisted(sequence)
///     peers.Send(ready.Messages);         // at once
///     machine.Apply(ready.Committed);     // then: node.Applied(last)
/// }
/// </code>
/// </example>
public sealed partial class RaftNode
{
    /// <summary>
    /// No cluster has held so many elections while a member was away: a message from that far ahead is not a member's.
    /// Were it believed, one with the last term there is would leave no later one in which anybody could be elected.
    /// </summary>
    const ulong TermsAheadMax = 1UL << 32;

    readonly Random random;
    Role role;

    public RaftNode(RaftOptions options, RaftStart start, Random random)
    {
        Invariant.Require(
            !options.Id.IsNone && options.ElectionTimeoutTicks > options.HeartbeatTicks && options.HeartbeatTicks > 0
        );
        (Options, this.random) = (options, random);
        Log = new(start.Snapshot, start.Entries);
        (Term, VotedFor) = (start.HardState.Term, start.HardState.VotedFor);
        Invariant.Require(start.Applied >= start.Snapshot.Index && start.Applied <= Log.LastIndex);
        Invariant.Require(start.HardState.Commit <= Log.LastIndex);
        // The commit index on disk may be older than what was applied: it is written only along with other things.
        Commit = LogIndex.Max(LogIndex.Max(start.HardState.Commit, start.Applied), CommittedByChanges(start.Entries));
        (AppliedIndex, handedOut) = (start.Applied, start.Applied);
        Disk = new(start.HardState, Log.LastIndex);
        InitialConfig = start.Snapshot.Index == LogIndex.Zero ? start.Snapshot.Config : MembershipConfig.Empty;
        Config = start.Config ?? ConfigAt(start);
        role = new Follower(this, NodeId.None);
        if (start.HardState.Recovering)
            BeginRecovery();
        @checked = PresentState();
    }

    public RaftStatus Status =>
        new(
            Id,
            role.Kind,
            Term,
            role.LeaderId,
            Commit,
            AppliedIndex,
            Log.FirstIndex,
            Log.LastIndex,
            Log.LastTerm,
            role.TransferTarget,
            Config,
            role.Followers,
            Recovery
        );

    /// <summary>One heartbeat interval has passed.</summary>
    public void Tick()
    {
        Disk.Tick();
        role.Tick();
        SendRecoveryRequests();
    }

    /// <summary>A message has arrived. Messages of strangers, of the past and duplicates are harmless.</summary>
    public void Step(Message message)
    {
        if (message.To != Id || (message.Term > Term && message.Term.Value - Term.Value > TermsAheadMax))
            return;
        if (survey is not null)
        {
            StepInSurvey(survey, message);
            return;
        }
        switch (message)
        {
            // These requests are not part of the consensus protocol, so their terms never change this member's term.
            case Message.Propose propose:
                if (propose.Term == Term)
                    role.ProposeForwarded(propose.Entries);
                return;
            case Message.ReadIndexRequest request:
                role.ReadIndex(request.From, request.Term, request.Context);
                return;
            case Message.TransferLeader transfer:
                if (role.Kind == RaftRole.Leader)
                    role.TransferLeadership(transfer.Target);
                return;
            case Message.InstallSnapshot install:
                TakeSnapshot(install);
                return;
            case Message.RecoveryRequest request:
                OnRecoveryRequest(request);
                return;
            case Message.RecoveryReply:
                return;
        }
        if (message.Term < Term)
            AnswerOldTerm(message);
        else if (message.Term == Term || AdmitLaterTerm(message))
            StepInTerm(message);
    }

    /// <summary>Stands for election now, pre-vote first, as if the election timeout had passed. For tests, and for a
    /// single member that need not wait for anyone.</summary>
    public void Campaign()
    {
        if (role.Kind != RaftRole.Leader)
            Campaign(transfer: false);
    }

    /// <summary>Proposes commands in order, all or none. A follower forwards them to the leader. They enter the log in
    /// the current term or never.</summary>
    public ProposeError Propose(IReadOnlyList<ProposedEntry> entries)
    {
        if (!Config.Voters.IsEmpty && !Config.Contains(Id))
            return ProposeError.NotMember;
        return entries.Count == 0 ? ProposeError.None : role.Propose(entries);
    }

    /// <summary>Asks for an index at which a read is linearizable; the answer is in <see cref="Ready.Reads"/>, or never
    /// comes (no leader, leader changed): ask again with a new context.</summary>
    public void ReadIndex(ulong context) => role.ReadIndex(Id, Term, context);

    /// <summary>The leader hands over to the target; gives up after an election timeout. On a follower it is passed
    /// on.</summary>
    public void TransferLeadership(NodeId target) => role.TransferLeadership(target);

    /// <summary>The state machine has applied everything up to the index (or was replaced by a snapshot that stands for
    /// it).</summary>
    public void Applied(LogIndex index)
    {
        Invariant.Require(index >= AppliedIndex && index <= handedOut);
        AppliedIndex = index;
    }

    /// <summary>A config change entry is being applied: takes effect here (membership counts from apply, as in
    /// etcd). Entries that are still applied while a snapshot of later ones waits change nothing: its membership
    /// counts.</summary>
    public MembershipConfig ApplyConfigChange(ConfigChange change)
    {
        if (restore is not null)
            return Config;
        var next = Config.With(change);
        if (!next.Equals(Config))
        {
            Config = next;
            role.ConfigChanged();
        }
        return next;
    }

    /// <summary>The transport could not reach the member: replication goes back to probing.</summary>
    public void ReportUnreachable(NodeId id) => role.ReportUnreachable(id);

    /// <summary>
    /// The snapshot that is on its way to the member, or about to be, stands for the index at least: from there the
    /// log stays. The shell says so when it has made one, when it knows that a later one will take its place, and when
    /// it is asked for another meanwhile and sends none.
    /// </summary>
    public void ReportSnapshotMade(NodeId id, LogIndex index) => role.ReportSnapshotMade(id, index);

    /// <summary>The shell has finished (or given up) streaming a snapshot up to <paramref name="index"/> to the
    /// member.</summary>
    public void ReportSnapshot(NodeId id, LogIndex index, bool delivered) => role.ReportSnapshot(id, index, delivered);

    /// <summary>
    /// Up to where the log may be forgotten: the last so many applied entries and bytes stay, whichever is less, and on
    /// the leader what a member still needs that is far behind or takes a snapshot, if that is no more than
    /// <paramref name="awaitedBytesMax"/>.
    /// </summary>
    public LogIndex ForgettableUpTo(ulong entriesMax, long bytesMax, long awaitedBytesMax)
    {
        // A snapshot may stand for more than has come to the disk.
        var written = LogIndex.Min(AppliedIndex, Disk.Stable);
        return LogIndex.Min(Log.StartOfLast(written, entriesMax, bytesMax), role.AwaitedBehind(awaitedBytesMax));
    }

    /// <summary>The index before the first entry that the log still has.</summary>
    public LogIndex LogStart => Log.StartIndex;

    /// <summary>The bytes of the log from its start up to the index.</summary>
    public long LogBytesUpTo(LogIndex index) => Log.BytesBetween(Log.StartIndex, index);

    /// <summary>Bytes of memory that the log's entries after the index keep alive.</summary>
    public long LogMemoryAfter(LogIndex index) => Log.MemoryAfter(index);

    /// <summary>Up to where the log has to be forgotten to fit into so many bytes of memory, as far as it is applied
    /// and on disk.</summary>
    public LogIndex LogStartWithin(long memoryMax) =>
        LogIndex.Min(Log.StartWithin(memoryMax), LogIndex.Min(AppliedIndex, Disk.Stable));

    /// <summary>Forgets entries up to and including the index in memory; never beyond applied.</summary>
    public void CompactLog(LogIndex upTo)
    {
        Invariant.Require(upTo <= AppliedIndex);
        Log.Compact(upTo);
    }

    /// <summary>The term of the entry at the index, for naming a snapshot; null where the log has none.</summary>
    public Term? TermAt(LogIndex index) => Log.TermAt(index);

    /// <summary>
    /// A change of membership is only proposed where the one before it is applied: whoever has the later one knows that
    /// the earlier is committed, even if that is not on its disk. Without this knowledge it would count votes two
    /// configurations back, where majorities need not meet:
    /// <list type="number">
    /// <item>Of 1, 2 and 3 the leader 3 removes 2, and then, with the acknowledgement of 1, it removes 1. 1 has both
    /// entries, but crashes before its disk knows of any commit.</item>
    /// <item>3 goes on alone. 1 starts again, stands in {1, 2, 3}, gets the vote of 2, and two leaders commit different
    /// entries.</item>
    /// </list>
    /// </summary>
    static LogIndex CommittedByChanges(IReadOnlyList<Entry> entries)
    {
        var laterSeen = false;
        for (var i = entries.Count - 1; i >= 0; i--)
        {
            if (!entries[i].ChangesVotes)
                continue;
            if (laterSeen)
                return entries[i].Index;
            laterSeen = true;
        }
        return LogIndex.Zero;
    }

    /// <summary>The configuration at the log's start, brought forward by the changes that the state machine has applied
    /// already.</summary>
    static MembershipConfig ConfigAt(RaftStart start)
    {
        var config = start.Snapshot.Config;
        foreach (var entry in start.Entries)
        {
            if (entry.Index > start.Applied)
                break;
            if (entry.Kind == EntryKind.ConfigChange)
                config = config.With(ConfigChange.Decode(entry.Data));
        }
        return config;
    }
}
