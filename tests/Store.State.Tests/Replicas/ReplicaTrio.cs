using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.State.Replicas;
using Store.State.StateMachines;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// A cluster of replicas (three by default) on in-memory engines, with an instantaneous network and disks. Tests drive
/// it with <see cref="Settle"/> and <see cref="Tick"/>.
/// </summary>
sealed class ReplicaTrio
{
    readonly Dictionary<NodeId, Replica> replicas = [];
    readonly Dictionary<NodeId, CorruptibleEngine> engines = [];
    readonly HashSet<NodeId> cut = [];
    readonly HashSet<NodeId> hanging = [];
    readonly List<Reply> replies = [];
    readonly List<ReadReply> reads = [];

    /// <summary>The number of ticks that members must be connected before membership changes are allowed.</summary>
    const int HealthTicks = 50;

    /// <summary>Creates the replicas and elects a leader.</summary>
    /// <param name="count">The number of members.</param>
    /// <param name="quotaBytes">The storage quota of each member.</param>
    /// <param name="settled">Whether to run until membership changes are allowed.</param>
    /// <param name="options">Modifies the options of every member.</param>
    /// <param name="valueCacheBytes">The size of each member's value cache.</param>
    public ReplicaTrio(
        int count = 3,
        long quotaBytes = 2L << 30,
        bool settled = false,
        Func<ReplicaOptions, ReplicaOptions>? options = null,
        long valueCacheBytes = 40 << 20
    )
    {
        Ids = [.. Enumerable.Range(1, count).Select(i => new NodeId((ulong)i))];
        var entries = Ids.Select(
                (id, i) => new Entry(new(1), new((ulong)i + 1), EntryKind.ConfigChange, EncodeBootstrapChange(id))
            )
            .ToList();
        foreach (var id in Ids)
        {
            var start = new RaftStart(
                new(new(1), NodeId.None, new((ulong)count)),
                new(LogIndex.Zero, Term.Zero, MembershipConfig.Empty),
                entries,
                LogIndex.Zero
            );
            var own = options is null ? Options(id) : options(Options(id));
            replicas[id] = new(
                own,
                start,
                StateMachine.Open(
                    engines[id] = new(),
                    own.State with
                    {
                        QuotaBytes = quotaBytes,
                        ValueCacheBytes = valueCacheBytes,
                    }
                ),
                new Random((int)id.Value)
            );
        }
        foreach (var id in Ids)
        foreach (var other in Ids)
            if (other != id)
                replicas[id].ReportConnected(other);
        for (var i = 0; i < 100 && Ids.All(id => !replicas[id].IsLeader); i++)
            Tick();
        Tick(settled ? HealthTicks : 2);
    }

    public IReadOnlyList<NodeId> Ids { get; }

    public Replica Leader => replicas.Values.Single(replica => replica.IsLeader && !cut.Contains(replica.Status.Id));

    public Replica Follower => replicas.Values.First(replica => !replica.IsLeader && !cut.Contains(replica.Status.Id));

    public Replica this[NodeId id] => replicas[id];

    /// <summary>The members that have reported their own removal from the cluster.</summary>
    public HashSet<NodeId> Removed { get; } = [];

    /// <summary>The members for which a snapshot was requested. No snapshot is sent.</summary>
    public HashSet<NodeId> SnapshotRequests { get; } = [];

    /// <summary>The members that have requested an engine flush. No flush is performed.</summary>
    public HashSet<NodeId> NeedFlush { get; } = [];

    /// <summary>A transformation that is applied to every message before it is delivered.</summary>
    public Func<Message, Message> TransformMessage { get; set; } = message => message;

    public static ReplicaOptions Options(NodeId id) =>
        new()
        {
            Raft = new() { Id = id },
            TickMilliseconds = 100,
            State = new(),
            MaxPendingProposals = 100,
        };

    /// <summary>Drops all messages to and from the member.</summary>
    public void Cut(Replica replica) => cut.Add(replica.Status.Id);

    public CorruptibleEngine EngineOf(Replica replica) => engines[replica.Status.Id];

    public void Heal() => cut.Clear();

    /// <summary>Simulates a hung disk, so that further log writes of the replica never complete.</summary>
    public void HangDisk(Replica replica) => hanging.Add(replica.Status.Id);

    /// <summary>Replaces the state of a replica that has fallen behind with a snapshot of the leader.</summary>
    public void InstallSnapshot(Replica receiver)
    {
        var (leader, state) = (Leader.Status, Leader.State);
        var snapshot = new SnapshotMetadata(state.Applied, state.AppliedTerm, state.Config);
        var restored = StateMachine.Open(EngineOf(Leader).Fork(), new());
        receiver.Receive(new Message.InstallSnapshot(leader.Id, receiver.Status.Id, leader.Term, snapshot));
        Settle();
        receiver.Restored(restored);
    }

    public void Tick(int count = 1)
    {
        for (var i = 0; i < count; i++)
        {
            foreach (var id in Ids)
                replicas[id].Tick();
            Settle();
        }
    }

    /// <summary>Executes the effects of all members until none remain.</summary>
    public void Settle() => SettleUntil(static () => false);

    public void SettleUntil(Func<bool> isDone)
    {
        while (!isDone() && Ids.FirstOrDefault(id => replicas[id].HasEffects) is { IsNone: false } id)
            Step(replicas[id]);
    }

    public void Step(Replica replica) => ExecuteEffects(replica, replica.TakeEffects());

    public Reply ReplyTo(ulong requestId) => Assert.Single(replies, reply => reply.RequestId == requestId);

    public bool HasReply(ulong requestId) => replies.Exists(reply => reply.RequestId == requestId);

    public StoreError? ReadResponse(ulong readId) =>
        reads.Exists(read => read.ReadId == readId) ? reads.Single(read => read.ReadId == readId).Error : null;

    public static Command Put(ulong requestId, string key) =>
        new()
        {
            RequestId = requestId,
            Put = new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8("v") },
        };

    public static MemberChange Change(ulong requestId, ulong id, params string[] peerUrls) =>
        new()
        {
            RequestId = requestId,
            Member = new() { ID = id, PeerURLs = { peerUrls } },
        };

    void ExecuteEffects(Replica replica, Effects effects)
    {
        var id = replica.Status.Id;
        if (effects.Persist is { } request && !hanging.Contains(id))
            replica.Persisted(request.Sequence);
        foreach (var message in effects.Send)
        {
            if (!cut.Contains(id) && !cut.Contains(message.To) && replicas.TryGetValue(message.To, out var to))
                to.Receive(TransformMessage(message));
        }
        replies.AddRange(effects.Replies);
        reads.AddRange(effects.Reads);
        SnapshotRequests.UnionWith(effects.SnapshotsNeeded);
        if (effects.FlushEngine)
            NeedFlush.Add(id);
        if (effects.Removed)
            Removed.Add(id);
    }

    static byte[] EncodeBootstrapChange(NodeId id)
    {
        var member = new Member
        {
            ID = id.Value,
            Name = $"m{id}",
            PeerURLs = { $"http://m{id}:2380" },
        };
        return new ConfigChange(
            ConfigChangeKind.AddVoter,
            id,
            new MemberChange { Member = member }.ToByteArray()
        ).Encode();
    }
}
