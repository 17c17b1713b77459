using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Recovery;
using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.Replicas;
using Store.State.StateMachines;

namespace Store.Simulation;

/// <summary>The statistics of a run, which show that the simulation exercised the cluster.</summary>
public sealed record SimulationReport(
    long Steps,
    int CommittedEntries,
    int Acknowledged,
    int Reads,
    int Events,
    int Crashes,
    int Elections,
    int Snapshots,
    int MultiRoundSnapshots,
    int OvertakenReads,
    TenantReport Tenants,
    SliceReport Slices,
    PairReport? Pair = null
);

/// <summary>
/// Simulates a whole cluster, including clients, watchers and faults, on a single thread. The run is fully determined
/// by the seed.
/// </summary>
public sealed class World
{
    readonly SortedDictionary<NodeId, SimMember> members = [];
    readonly List<SimClient> clients = [];
    readonly List<SimWatcher> watchers = [];
    readonly List<ulong> probes = [];
    bool timingFaultsDisabled;

    /// <param name="pair">The pair that this cluster belongs to, if any.</param>
    internal World(SimulationOptions options, Schedule schedule, ClusterPair? pair = null)
    {
        (Options, Schedule, Pair, History) = (options, schedule, pair, pair?.History ?? new());
        Random = new(options.Seed);
        StateOptions = new()
        {
            ValueCacheBytes = 2_000,
            EventTailBytes = 4_000,
            MaxBatchBytes = 500,
            RetainsHistory = options.Tenants && options.Seed % 5 < 3,
            // The slice size must be independent of the other choices that are derived from the seed.
            SliceKeys = options.Slices ? 1 + (uint)options.Seed % 13 % 3 : 0,
        };
        Committed = new(options.Slices || pair is not null ? new(StateOptions, Slices) : null);
        TenantCheck = new(this);
        Network = new(this);
        Nemesis = new(this);
        SlowReaders = new(this);
        WallClocks = new(this);
        Faults = new(this);
        OneWayLinks = new(this);
        Scenarios = new(this);
        timingFaultsDisabled = Scenarios.IsActive;
    }

    internal int SnapshotsSent { get; set; }

    internal int MultiRoundSnapshots { get; set; }

    internal Faults Faults { get; }

    internal Scenarios Scenarios { get; }

    internal OneWayLinks OneWayLinks { get; }

    internal bool IsFaultyPeriod => Schedule.Now < Options.FaultyMilliseconds * 1000L;

    internal SimulationOptions Options { get; }

    internal Random Random { get; }

    internal Schedule Schedule { get; }

    internal ClusterPair? Pair { get; }

    /// <summary>Whether the cluster shares its keys and its model with another, as a primary or a standby.</summary>
    internal bool HasPeer => Options.Pair is PairScenario.Switchover or PairScenario.Failover;

    internal SimNetwork Network { get; }

    internal Nemesis Nemesis { get; }

    internal SlowReaders SlowReaders { get; }

    internal WallClocks WallClocks { get; }

    internal LeaderCheck Leaders { get; } = new();

    internal CommittedLog Committed { get; }

    internal SliceReport Slices { get; } = new();

    internal History History { get; }

    internal StateOptions StateOptions { get; }

    internal TenantCheck TenantCheck { get; }

    internal IEnumerable<SimMember> Members => members.Values;

    internal IReadOnlyList<SimMember> UpMembers => [.. members.Values.Where(member => member.IsUp)];

    /// <summary>The members that accept this cluster's watchers, which include those of its standby.</summary>
    internal IEnumerable<SimMember> WatchableMembers =>
        (
            HasPeer ? Pair!.Clusters.SelectMany(cluster => cluster.LiveMembers)
            : Pair is null ? UpMembers
            : LiveMembers
        ).Where(member => !member.IsPaused && member.Replica.State.View.ClusterKeyspace.ServesLocalReads);

    /// <summary>The members that are running and have not been removed.</summary>
    internal List<SimMember> LiveMembers => [.. Members.Where(member => member.IsUp && Committed.IsMember(member.Id))];

    /// <summary>Runs the simulation to completion.</summary>
    /// <exception cref="SimulationFailureException">A guarantee was violated.</exception>
    public static SimulationReport Run(SimulationOptions options)
    {
        var schedule = new Schedule();
        try
        {
            if (options.Pair != PairScenario.None)
                return new ClusterPair(options, schedule).Run();
            var world = new World(options, schedule);
            world.Bootstrap([]);
            schedule.RunUntil(options.FaultyMilliseconds * 1000L);
            world.HealAndConverge();
            world.Check();
            return world.Report();
        }
        catch (Exception error)
            when (error
                    is InvariantException
                        or SimulationFailureException
                        or EngineException
                        or InvalidOperationException
                        or ArgumentException
                        or NullReferenceException
                        or KeyNotFoundException
            )
        {
            throw new SimulationFailureException(
                $"seed {options.Seed}, {schedule.Now / 1000} ms, step {schedule.Step}:"
                    + $" {error.Message}\n  replay: {options.Replay}",
                error
            );
        }
    }

    /// <param name="setup">Additional commands with which the log starts.</param>
    /// <param name="firstClient">The number of the first client, from which its lease IDs are derived.</param>
    internal void Bootstrap(IEnumerable<Command> setup, int firstClient = 0)
    {
        var initialMembers = Enumerable.Range(1, Options.Members).Select(number => new NodeId((ulong)number)).ToList();
        var bootstrap = initialMembers
            .Select((member, position) => CreateBootstrapEntry(member, position + 1))
            .ToList();
        foreach (var command in Options.Tenants ? TenantWorkload.Setup.Concat(setup) : setup)
            bootstrap.Add(new(new(1), bootstrap[^1].Index.Next, EntryKind.Normal, command.ToByteArray()));
        foreach (var initialMember in initialMembers)
            AddMember(initialMember).Disk.Bootstrap(bootstrap);
        foreach (var member in members.Values)
            member.Start();
        for (var i = 0; i < (Options.Tenants ? 1 : Options.Clients); i++)
            clients.Add(new(this, firstClient + i));
        for (var i = 0; i < Options.Watchers; i++)
            watchers.Add(new(this, i));
        if (Options.Tenants)
            AddTenantClients(firstClient);
        foreach (var client in clients)
            client.Start();
        foreach (var watcher in watchers)
            watcher.Start();
        Nemesis.Start();
        Faults.Start();
        Scenarios.Start();
        OneWayLinks.Start();
    }

    void AddTenantClients(int first)
    {
        string[] movers = Options.Pair == PairScenario.Move ? [MoveAdministrator.Name, MoveAdministrator.Name] : [];
        foreach (var user in TenantWorkload.Users.Concat(movers))
            clients.Add(new(this, first + clients.Count) { User = user });
        clients.Add(new(this, first + clients.Count) { Commands = new TenantWorkload(this, first).NextCommand });
        foreach (var prefix in TenantWorkload.WatchedPrefixes)
            watchers.Add(new(this, watchers.Count, KeySpan.OfPrefix(prefix)));
    }

    static Entry CreateBootstrapEntry(NodeId member, int index)
    {
        var change = new MemberChange { Member = CreateMember(member, learner: false) };
        return new(
            new(1),
            new((ulong)index),
            EntryKind.ConfigChange,
            new ConfigChange(ConfigChangeKind.AddVoter, member, change.ToByteArray()).Encode()
        );
    }

    internal static Member CreateMember(NodeId id, bool learner) =>
        new()
        {
            ID = id.Value,
            Name = $"m{id.Value}",
            PeerURLs = { $"http://m{id.Value}:2380" },
            ClientURLs = { $"http://m{id.Value}:2379" },
            IsLearner = learner,
        };

    internal SimMember AddMember(NodeId id) => members[id] = new(this, id);

    internal SimMember? Member(NodeId id) => members.GetValueOrDefault(id);

    internal ReplicaOptions ReplicaOptions(NodeId id) =>
        new()
        {
            // In half of the runs, each append message contains only one entry.
            Raft = new()
            {
                Id = id,
                MaxAppendBytes = Options.Seed % 2 == 0 ? 1 << 20 : 1,
                ReadsCompactedEntries = Options.CatchUp,
                InjectOldTermCommitBug = Options.Bug == Bug.CommitOldTermByCounting,
                InjectTransferDropBug = Options.Bug == Bug.DropForwardedInTransfer,
            },
            TickMilliseconds = SimMember.TickMicroseconds / 1000,
            State = StateOptions,
            Incarnation = Pair is null ? 0 : (ulong)Random.NextInt64(1, long.MaxValue),
            MaxApplyEntries = Options.Seed % 2 == 0 ? 1_000 : 2,
            // These limits are small enough that members fall behind the log and need snapshots.
            CatchUpEntries = Options.Seed % 4 == 0 ? 3UL : 20,
            CatchUpBytes = 10_000,
            LaggingFollowerLogBytes = Options.Bug == Bug.CutAwaitedLog ? 0 : LaggingFollowerLogBytes,
        };

    /// <summary>
    /// The maximum number of log bytes retained for a member that is receiving a snapshot. In every third run, the
    /// limit is low enough to be exceeded during a transfer.
    /// </summary>
    internal long LaggingFollowerLogBytes =>
        MemoryCheck.IsLowMemory(Options) ? 4_000
        : Options.Seed % 3 == 0 ? 12_000
        : 10_000_000;

    internal long DiskDelay() =>
        Options.Faults.HasFlag(Fault.SlowDisk) && !timingFaultsDisabled && Random.Next(50) == 0
            ? Random.Next(50_000, 1_500_000)
            : Random.Next(50, 3_000);

    internal long TickDelay(NodeId id) =>
        Options.Faults.HasFlag(Fault.Clock) && !timingFaultsDisabled
            ? SimMember.TickMicroseconds * (80 + (long)(id.Value * 13 % 45)) / 100
            : SimMember.TickMicroseconds;

    internal int NextTickCount() =>
        Options.Faults.HasFlag(Fault.Clock) && !timingFaultsDisabled && Random.Next(200) == 0 ? Random.Next(2, 30) : 1;

    internal void OnResponse(SimMember member, Reply reply)
    {
        Scenarios.OnResponse(member, reply);
        History.RecordResponse(Schedule.Step, member, reply);
    }

    internal void ReadReady(SimMember member, ReadReply read)
    {
        Scenarios.RequireSuccess(member, read.ReadId, read.Error);
        Slices.LockedReads += History.IsLocked(member, read) ? 1 : 0;
        ReadWhenUnlocked(member, read);
    }

    void ReadWhenUnlocked(SimMember member, ReadReply read)
    {
        if (History.IsLocked(member, read))
            member.RunAfter(Random.Next(1_000, 20_000), () => ReadWhenUnlocked(member, read));
        else
            History.ReadReady(Schedule.Step, member, read, Options.Bug == Bug.CheckRoleBeforeReadIndex);
    }

    internal void BetweenSlices(SimMember member)
    {
        // Checking every view would take too long.
        if (Random.Next(4) == 0)
            IncompleteViewCheck.Check(member, member.Model);
        Faults.BetweenSlices();
    }

    internal void BetweenRounds(SimTransfer transfer)
    {
        if (Scenarios.IsActive)
            Scenarios.BetweenRounds(transfer);
        else
            Faults.BetweenRounds(transfer);
    }

    /// <summary>Heals all faults and stops the clients.</summary>
    internal void Heal()
    {
        Nemesis.Stop();
        Faults.Stop();
        WallClocks.Stop();
        timingFaultsDisabled = true;
        Network.Heal();
        foreach (var client in clients)
            client.Stop();
        foreach (var member in members.Values)
        {
            member.Resume();
            member.Start();
        }
    }

    /// <summary>
    /// Heals all faults. The cluster must then elect a leader, commit a write and converge to a single state.
    /// </summary>
    void HealAndConverge()
    {
        Heal();
        var until = Schedule.Now + 120_000_000;
        Probe(until);
        // New entries can be committed while the watchers catch up, so both conditions must be true at the same step.
        Schedule.RunUntil(until, () => HasConverged() && AllWatchersCurrent());
        if (!HasConverged())
            throw new SimulationFailureException(
                $"the members did not converge after all faults were healed: {DescribeMembers()}"
            );
    }

    bool HasConverged() => probes.Exists(Committed.Contains) && IsSettled();

    internal bool IsSettled() => AllSlicesDone() && AllApplied() && AllAgree() && AllIntact();

    /// <summary>
    /// Also waits for the leases to expire, because the leader must repeat a locked revocation. A failover can leave
    /// the placeholders of leases, which last much longer, and the leases of a moved tenant never expire.
    /// </summary>
    bool AllSlicesDone() =>
        !Options.Slices
        || (
            !Committed.IsSlicing
            && (Committed.Model.LeaseCount == 0 || Options.Pair is PairScenario.Failover or PairScenario.Move)
        );

    internal bool AllWatchersCurrent() => watchers.TrueForAll(watcher => watcher.HasSeen(Committed.Model.Revision));

    /// <summary>Proposes writes until one is committed, which verifies that the cluster is available again.</summary>
    void Probe(long until)
    {
        if (probes.Exists(Committed.Contains) || Schedule.Now > until)
            return;
        var id = History.NewRequestId();
        probes.Add(id);
        UpMembers[Random.Next(UpMembers.Count)]
            .Propose(
                new()
                {
                    RequestId = id,
                    Put = new() { Key = ByteString.CopyFromUtf8("probe"), Value = ByteString.CopyFromUtf8("1") },
                }
            );
        Schedule.After(1_000_000, () => Probe(until));
    }

    bool AllApplied()
    {
        var live = Members.Where(member => !member.IsRemoved && Committed.IsMember(member.Id)).ToList();
        return live.TrueForAll(member =>
            member.IsUp
            && member.Replica.Status is { Recovery: RecoveryPhase.None } status
            && status.Applied == Committed.Last
        );
    }

    /// <summary>
    /// Returns <c>true</c> if all members have the same state hash and no alarms. This means that every diverged member
    /// has been resynced.
    /// </summary>
    bool AllAgree()
    {
        var views = Members
            .Where(member => member.IsUp && Committed.IsMember(member.Id))
            .Select(member => member.Replica.State.View)
            .ToList();
        return views.TrueForAll(view => view.StateHash == views[0].StateHash && view.Cluster.Alarms.IsEmpty);
    }

    bool AllIntact() =>
        !Members.Any(member => member.IsUp && Committed.IsMember(member.Id) && member.Disk.BitRot.IsPresent);

    internal string DescribeMembers() =>
        string.Join(
            "; ",
            Members.Select(member =>
                member.IsUp
                    ? $"{member.Id}: {member.Replica.Status.Role} term {member.Replica.Status.Term} commit"
                        + $" {member.Replica.Status.Commit} applied {member.Replica.Status.Applied} of"
                        + $" {Committed.Last} {member.Replica.Status.Config} hash"
                        + $" {member.Replica.State.View.StateHash:x} {member.Replica.Condition} diverged"
                        + $" [{string.Join(' ', member.Cluster.Diverged)}] recovery {member.Replica.Status.Recovery}"
                    : $"{member.Id}: {(member.IsRemoved ? "removed" : "down")}"
            )
        );

    void Check()
    {
        History.Check();
        WallClocks.Check(LiveMembers[0]);
        CheckState();
    }

    internal void CheckState()
    {
        foreach (var watcher in watchers)
            watcher.Check();
        // A standby that has copied its source has a different compaction point.
        var compacted = HasPeer ? Committed.Reference.View.Compacted.Value : Committed.Model.Compacted;
        StateCheck.CheckConverged(LiveMembers, Committed, compacted);
        TenantCheck.CheckConverged(LiveMembers);
    }

    internal SimulationReport Report() =>
        new(
            Schedule.Step,
            Committed.Count,
            History.Acknowledged,
            History.Reads,
            watchers.Sum(watcher => watcher.EventCount),
            Faults.Crashes,
            Leaders.Count,
            SnapshotsSent,
            MultiRoundSnapshots,
            SlowReaders.OvertakenReads,
            Committed.Model.Tenants.Report,
            Slices
        );
}
