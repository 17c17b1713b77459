using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Xunit;

namespace Store.State.Tests;

/// <summary>Three replicas on memory engines with a network and disks that work at once, moved by hand:
/// <see cref="Settle"/>, <see cref="Tick"/>.</summary>
sealed class ReplicaTrio
{
    readonly Dictionary<NodeId, Replica> replicas = [];
    readonly Dictionary<NodeId, CorruptibleEngine> engines = [];
    readonly HashSet<NodeId> cut = [];
    readonly HashSet<NodeId> hanging = [];
    readonly List<Reply> replies = [];
    readonly List<ReadReply> reads = [];

    /// <summary>After so long changes of membership are allowed.</summary>
    const int HealthTicks = 50;

    /// <param name="settled">The members have known each other for a while.</param>
    /// <param name="options">Changes those that every member has.</param>
    public ReplicaTrio(
        int count = 3,
        long quotaBytes = 2L << 30,
        bool settled = false,
        Func<ReplicaOptions, ReplicaOptions>? options = null,
        long valueCacheBytes = 40 << 20
    )
    {
        Ids = [.. Enumerable.Range(1, count).Select(i => new NodeId((ulong)i))];
        var entries = Ids.Select((id, i) => new Entry(new(1), new((ulong)i + 1), EntryKind.ConfigChange, First(id)))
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

    /// <summary>Whether the effects ever said that the member was removed.</summary>
    public HashSet<NodeId> Removed { get; } = [];

    /// <summary>Members that were said to need a snapshot. None is sent.</summary>
    public HashSet<NodeId> NeedSnapshots { get; } = [];

    /// <summary>Members that have asked for a flush of their engine. None is done.</summary>
    public HashSet<NodeId> NeedFlush { get; } = [];

    /// <summary>Applied to every message before it is delivered.</summary>
    public Func<Message, Message> Alter { get; set; } = message => message;

    public static ReplicaOptions Options(NodeId id) =>
        new()
        {
            Raft = new() { Id = id },
            TickMilliseconds = 100,
            State = new(),
            PendingProposalsMax = 100,
        };

    /// <summary>Nothing reaches the member and nothing leaves it.</summary>
    public void Cut(Replica replica) => cut.Add(replica.Status.Id);

    public CorruptibleEngine EngineOf(Replica replica) => engines[replica.Status.Id];

    public void Heal() => cut.Clear();

    /// <summary>What the replica writes from here on never arrives.</summary>
    public void HangDisk(Replica replica) => hanging.Add(replica.Status.Id);

    public void Tick(int count = 1)
    {
        for (var i = 0; i < count; i++)
        {
            foreach (var id in Ids)
                replicas[id].Tick();
            Settle();
        }
    }

    /// <summary>Carries everything that the members want done, until they want nothing more.</summary>
    public void Settle()
    {
        while (Ids.FirstOrDefault(id => replicas[id].HasEffects) is { IsNone: false } id)
            Carry(replicas[id], replicas[id].TakeEffects());
    }

    public Reply ReplyTo(ulong requestId) => Assert.Single(replies, reply => reply.RequestId == requestId);

    public bool IsAnswered(ulong requestId) => replies.Exists(reply => reply.RequestId == requestId);

    public StoreError? ReadAnswer(ulong readId) =>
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

    void Carry(Replica replica, Effects effects)
    {
        var id = replica.Status.Id;
        if (effects.Persist is { } request && !hanging.Contains(id))
            replica.Persisted(request.Sequence);
        foreach (var message in effects.Send)
        {
            if (!cut.Contains(id) && !cut.Contains(message.To) && replicas.TryGetValue(message.To, out var to))
                to.Receive(Alter(message));
        }
        replies.AddRange(effects.Replies);
        reads.AddRange(effects.Reads);
        NeedSnapshots.UnionWith(effects.SnapshotsNeeded);
        if (effects.FlushEngine)
            NeedFlush.Add(id);
        if (effects.Removed)
            Removed.Add(id);
    }

    static byte[] First(NodeId id)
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
