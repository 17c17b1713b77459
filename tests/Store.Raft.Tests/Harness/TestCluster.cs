using System.Text;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.Raft.Tests;

/// <summary>
/// Simulates a Raft cluster and its network. The cluster makes progress only when the test calls a method. Links
/// preserve message order and drop messages only after the test disconnects them. The randomized test takes messages
/// from <see cref="InFlight"/> in any order.
/// </summary>
sealed class TestCluster
{
    readonly SortedDictionary<NodeId, TestMember> members = [];
    readonly HashSet<(NodeId From, NodeId To)> cut = [];
    readonly int seed;

    public TestCluster(int voters = 0, int seed = 1, Func<RaftOptions, RaftOptions>? options = null)
    {
        (this.seed, Random) = (seed, new Random(seed));
        ConfigureOptions = options ?? (o => o);
        var config = MembershipConfig.Of(Enumerable.Range(1, voters).Select(i => new NodeId((ulong)i)));
        foreach (var id in config.Voters)
            Add(id, config);
    }

    public Random Random { get; }

    public Func<RaftOptions, RaftOptions> ConfigureOptions { get; set; }

    public IReadOnlyDictionary<NodeId, TestMember> Members => members;

    public TestMember this[int id] => members[new((ulong)id)];

    /// <summary>The messages in flight, in the order they were sent.</summary>
    public List<Message> InFlight { get; } = [];

    /// <summary>
    /// The members whose writes become durable only when <see cref="TestMember.Sync"/> is called. Writes on all other
    /// members are durable immediately.
    /// </summary>
    public HashSet<NodeId> SlowDisks { get; } = [];

    /// <summary>
    /// A callback that is invoked for each sent message. The second argument is <c>false</c> if the message was dropped
    /// because its link is disconnected.
    /// </summary>
    public Action<Message, bool>? MessageSent { get; set; }

    public Action<TestMember, Ready>? ReadyProcessed { get; set; }

    public TestMember? Leader =>
        members.Values.Where(m => m.Node.Status.Role == RaftRole.Leader).MaxBy(m => m.Node.Status.Term);

    public TestMember Add(NodeId id, MembershipConfig config)
    {
        var member = new TestMember(ConfigureOptions(new() { Id = id }), config, CreateRandom(id), StateAt);
        members.Add(id, member);
        return member;
    }

    public void Restart(NodeId id, int written = 0) => members[id].Restart(CreateRandom(id), written);

    /// <summary>Restarts the member after discarding its Raft log and its persisted vote.</summary>
    public void LoseLog(int id, bool isDetected = true)
    {
        this[id].Disk.Lose(this[id].AppliedPoint, isDetected);
        Restart(this[id].Id);
    }

    public void Cut(int from, int to) => cut.Add((new((ulong)from), new((ulong)to)));

    public void Heal() => cut.Clear();

    public void Isolate(int id)
    {
        foreach (var other in members.Keys.Where(other => other != new NodeId((ulong)id)))
        {
            Cut(id, (int)other.Value);
            Cut((int)other.Value, id);
        }
    }

    /// <summary>Processes one Ready batch for the member. Returns <c>false</c> if no batch is pending.</summary>
    public bool ProcessReady(TestMember member)
    {
        if (!member.Node.HasReady)
            return false;
        var ready = member.ProcessReady();
        ReadyProcessed?.Invoke(member, ready);
        foreach (var message in ready.Messages)
            Send(message);
        if (!SlowDisks.Contains(member.Id))
            member.Sync();
        return true;
    }

    /// <summary>Processes the pending Ready batches of all members without delivering any messages.</summary>
    public void Settle()
    {
        while (members.Values.Aggregate(false, (any, member) => ProcessReady(member) || any)) { }
    }

    /// <summary>Delivers the oldest message.</summary>
    public bool DeliverOne()
    {
        if (InFlight.Count == 0)
            return false;
        var message = InFlight[0];
        InFlight.RemoveAt(0);
        if (members.TryGetValue(message.To, out var member))
            member.Node.Step(message);
        return true;
    }

    /// <summary>Runs the cluster until all Ready batches are processed and all messages are delivered.</summary>
    public void Stabilize()
    {
        for (var steps = 0; ; steps++)
        {
            Invariant.Require(steps < 100_000, "the cluster must stabilize");
            Settle();
            ServeSnapshots();
            var readers = members.Values.Where(member => member.LogReads.Count > 0).ToList();
            readers.ForEach(member => member.ServeLogReads(maxEntries: 20));
            if (!DeliverOne() && readers.Count == 0)
                return;
        }
    }

    public void Tick(int times = 1)
    {
        for (var i = 0; i < times; i++)
        {
            foreach (var member in members.Values)
                member.Node.Tick();
            Stabilize();
        }
    }

    public void Elect(int id)
    {
        this[id].Node.Campaign();
        Stabilize();
        Invariant.Require(this[id].Node.Status.Role == RaftRole.Leader, "the member must win the election");
    }

    public static ProposedEntry Command(string text) => new(EntryKind.Normal, Encoding.UTF8.GetBytes(text));

    public static ProposedEntry Change(ConfigChangeKind kind, int id) =>
        new(EntryKind.ConfigChange, new ConfigChange(kind, new((ulong)id), default).Encode());

    public ProposeError Propose(int id, params string[] commands) =>
        this[id].Node.Propose([.. commands.Select(Command)]);

    /// <summary>
    /// Delivers the matching messages that are currently in flight, but not the messages that they trigger.
    /// </summary>
    public void Deliver(Func<Message, bool> filter)
    {
        var due = InFlight.FindAll(m => filter(m));
        InFlight.RemoveAll(m => filter(m));
        foreach (var message in due)
        {
            if (members.TryGetValue(message.To, out var member))
                member.Node.Step(message);
        }
    }

    /// <summary>
    /// Sends the snapshots that leaders have requested. Each snapshot contains the leader's state at its applied index.
    /// </summary>
    public void ServeSnapshots()
    {
        foreach (var member in members.Values)
        {
            foreach (var id in member.SnapshotsNeeded)
                SendSnapshot(member, id);
            member.SnapshotsNeeded.Clear();
        }
    }

    void SendSnapshot(TestMember from, NodeId to)
    {
        var point = from.AppliedPoint;
        var delivered = Send(new Message.InstallSnapshot(from.Id, to, from.Node.Status.Term, point));
        from.Node.ReportSnapshot(to, point.Index, delivered);
    }

    bool Send(Message message)
    {
        var isDelivered = !cut.Contains((message.From, message.To));
        MessageSent?.Invoke(message, isDelivered);
        if (isDelivered)
            InFlight.Add(message);
        return isDelivered;
    }

    /// <summary>Returns the entries applied up to the index, taken from any member that has reached it.</summary>
    IReadOnlyList<Entry> StateAt(LogIndex index) =>
        [.. members.Values.First(m => m.AppliedIndex >= index).Applied.TakeWhile(e => e.Index <= index)];

    Random CreateRandom(NodeId id) => new(unchecked((seed * 7919) + (int)id.Value + Random.Next(1 << 20)));
}
