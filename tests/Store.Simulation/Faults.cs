using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Membership;

namespace Store.Simulation;

/// <summary>Injects random faults and schedules their recovery.</summary>
sealed class Faults(World world)
{
    const ulong FirstAddedMemberId = 100;

    /// <summary>
    /// Whether faults occur in rapid succession, as they do in every third run. Some bugs appear only when two faults
    /// occur within one election.
    /// </summary>
    readonly bool isHighFaultRate = world.Options.Seed % 3 == 0;
    bool stopped;
    bool hasDiverged;
    bool hasBitRot;
    bool hasLostLog;
    readonly HashSet<NodeId> removed = [];
    ulong nextMember = FirstAddedMemberId;

    public int Crashes { get; private set; }

    bool IsEnabled => !stopped && !world.Nemesis.IsExclusive && !world.Scenarios.IsActive;

    /// <summary>Replication makes progress only while both clusters and the link work at the same time.</summary>
    int IntervalFactor => world.Pair is null ? 1 : 3;

    public void Start()
    {
        if (IsEnabled)
            ScheduleNextFault();
    }

    public void Stop() => stopped = true;

    void ScheduleNextFault() =>
        world.Schedule.After(
            IntervalFactor
                * (isHighFaultRate ? world.Random.Next(10_000, 300_000) : world.Random.Next(100_000, 2_500_000)),
            () =>
            {
                if (stopped)
                    return;
                InjectFault();
                ScheduleNextFault();
            }
        );

    void InjectFault()
    {
        var members = world.Members.Where(member => !member.IsRemoved).ToList();
        var kinds = Enum.GetValues<Fault>()
            .Where(kind =>
                kind is not (Fault.None or Fault.All or Fault.OneWay or Fault.WallClock)
                && world.Options.Faults.HasFlag(kind)
            )
            .ToArray();
        if (kinds.Length == 0)
            return;
        var victim = members[world.Random.Next(members.Count)];
        switch (kinds[world.Random.Next(kinds.Length)])
        {
            case Fault.Network:
                world.Network.Degrade(world.Random);
                ScheduleRecovery(5_000_000, world.Network.Heal);
                break;
            case Fault.Partition:
                world.Network.Partition([.. members.Select(member => member.Id)], world.Random);
                ScheduleRecovery(6_000_000, world.Network.Heal);
                break;
            case Fault.Crash:
                var victims = world.Random.Next(6) == 0 ? members : [victim];
                foreach (var member in victims)
                    Crash(member);
                break;
            case Fault.Pause:
                victim.Pause(busy: world.Random.Next(2) == 0);
                ScheduleRecovery(5_000_000, victim.Resume);
                break;
            case Fault.Transfer:
                world.UpMembers.FirstOrDefault(member => member.Replica.IsLeader)?.TransferLeadership();
                break;
            case Fault.Membership when !hasDiverged:
                ChangeMembership();
                break;
            case Fault.BitRot when !hasDiverged && !hasLostLog && victim.IsUp && CanInjectBitRot():
                hasBitRot = true;
                // Prefer to corrupt the leader, because a leader could spread the corruption through snapshots.
                if (world.Random.Next(2) == 0)
                    victim = world.UpMembers.FirstOrDefault(member => member.Replica.IsLeader) ?? victim;
                var newest = victim.Replica.State.View.Revision.Value;
                var first = newest - world.Random.Next(40);
                victim.Disk.BitRot.Corrupt(first, Math.Min(newest, first + world.Random.Next(40)));
                break;
            case Fault.LogLoss when !hasDiverged && !hasBitRot && victim.IsUp && CanLoseLog(victim):
                hasLostLog = true;
                Crash(victim);
                victim.Disk.LoseLog(withState: world.Random.Next(4) == 0);
                break;
            case Fault.Rot
                when !hasDiverged && !hasBitRot && !hasLostLog && victim.IsUp && nextMember == FirstAddedMemberId:
                // At most one member diverges per run, and only in a cluster of three or five members. This ensures
                // that a majority has the correct state.
                hasDiverged = true;
                Crash(victim);
                victim.Disk.Diverge();
                break;
        }
    }

    /// <summary>
    /// Returns whether a quorum of intact voters would remain if the member lost its log. Recovery requires such a
    /// quorum. A member that is being removed does not count, because it may stop before the other members learn of the
    /// removal.
    /// </summary>
    bool CanLoseLog(SimMember victim)
    {
        var unavailable = world.Members.Count(member =>
            member == victim || member.Disk.HardState.Recovering || IsLeaving(member)
        );
        return unavailable <= (world.Options.Members - 1) / 2;
    }

    bool IsLeaving(SimMember member) =>
        removed.Contains(member.Id)
        && !world.Members.All(other => other.IsRemoved || (other.IsUp && other.Cluster.Removed.Contains(member.Id)));

    /// <summary>Occasionally injects an additional fault, because a sliced command lasts only milliseconds.</summary>
    public void BetweenSlices()
    {
        if (IsEnabled && world.Random.Next(40) == 0)
            InjectAfter(0);
    }

    public void InjectAfter(long microseconds) => world.Schedule.After(microseconds, () =>
        {
            if (!stopped)
                InjectFault();
        });

    /// <summary>Injects a fault between two rounds of a snapshot transfer with a probability of 1 in 4.</summary>
    public void BetweenRounds(SimTransfer transfer)
    {
        if (stopped || !world.Options.Faults.HasFlag(Fault.Transfer) || world.Random.Next(4) != 0)
            return;
        var victim = world.Random.Next(2) == 0 ? transfer.Sender : transfer.Receiver;
        switch (world.Random.Next(5))
        {
            case 0:
                Crash(victim);
                break;
            case 1:
                victim.Pause(busy: false);
                ScheduleRecovery(8_000_000, victim.Resume);
                break;
            case 2:
                transfer.BlackHole();
                break;
            case 3:
                transfer.Reset();
                break;
            default:
                if (transfer.Sender.IsUp)
                    transfer.Sender.TransferLeadership();
                break;
        }
    }

    /// <summary>
    /// Returns whether the corrupt members would still be a minority after another member is corrupted. This ensures
    /// that every committed entry remains on a healthy member.
    /// </summary>
    bool CanInjectBitRot() =>
        world.Members.Count(member => !member.IsRemoved && member.Disk.BitRot.IsPresent)
        < (world.Options.Members - 1) / 2;

    void Crash(SimMember member)
    {
        if (member.IsUp)
            Crashes++;
        member.Crash();
        ScheduleRecovery(4_000_000, member.Start);
    }

    /// <summary>
    /// Schedules the recovery from a fault after a random delay. The end of the fault period also heals all faults.
    /// </summary>
    void ScheduleRecovery(int maxMicroseconds, Action recover) =>
        world.Schedule.After(world.Random.Next(10_000, isHighFaultRate ? maxMicroseconds / 8 : maxMicroseconds), () =>
        {
            if (!stopped)
                recover();
        });

    /// <summary>Adds a learner, promotes a learner or removes a member, depending on the current membership.</summary>
    void ChangeMembership()
    {
        var leader = world.UpMembers.FirstOrDefault(member => !member.IsPaused && member.Replica.IsLeader);
        if (leader is null)
            return;
        var cluster = leader.Cluster.Members.Values.ToList();
        var learner = cluster.FirstOrDefault(member => member.IsLearner);
        var voters = cluster.Where(member => !member.IsLearner).ToList();
        if (learner is not null)
            Change(leader, ConfigChangeKind.Promote, learner.Id);
        else if (voters.Count > world.Options.Members)
            Change(leader, ConfigChangeKind.Remove, voters[world.Random.Next(voters.Count)].Id);
        else
            Add(leader);
    }

    void Add(SimMember leader)
    {
        var id = new NodeId(nextMember++);
        world.AddMember(id);
        Change(leader, ConfigChangeKind.AddLearner, id);
        // The new member may start before the membership change is committed, and the change may never be committed.
        // Both situations occur in practice.
        world.Schedule.After(world.Random.Next(1_000_000), () => world.Member(id)!.Start());
    }

    void Change(SimMember leader, ConfigChangeKind kind, NodeId id)
    {
        if (kind == ConfigChangeKind.Remove)
            removed.Add(id);
        var change = new MemberChange
        {
            RequestId = world.History.NewRequestId(),
            Member = World.CreateMember(id, kind == ConfigChangeKind.AddLearner),
        };
        leader.Process(() => leader.Replica.ChangeMembership(kind, change));
    }
}
