using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.Simulation;

/// <summary>Bad luck: what goes wrong next, and when it is mended.</summary>
sealed class Faults(World world)
{
    const ulong FirstNewcomer = 100;

    /// <summary>In every third story bad luck comes in quick succession: what needs two accidents within one election
    /// only shows there.</summary>
    readonly bool frantic = world.Options.Seed % 3 == 0;
    bool stopped;
    bool rotten;
    bool hasBitRot;
    bool hasLostLog;
    readonly HashSet<NodeId> removed = [];
    ulong nextMember = FirstNewcomer;

    public int Crashes { get; private set; }

    public void Start()
    {
        if (!world.Nemesis.IsAlone && !world.Scenarios.IsActive)
            Plan();
    }

    public void Stop() => stopped = true;

    void Plan() =>
        world.Schedule.After(frantic ? world.Random.Next(10_000, 300_000) : world.Random.Next(100_000, 2_500_000), () =>
        {
            if (stopped)
                return;
            Strike();
            Plan();
        });

    void Strike()
    {
        var members = world.Members.Where(member => !member.IsGone).ToList();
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
                world.Network.Shake(world.Random);
                After(5_000_000, world.Network.Heal);
                break;
            case Fault.Partition:
                world.Network.Partition([.. members.Select(member => member.Id)], world.Random);
                After(6_000_000, world.Network.Heal);
                break;
            case Fault.Crash:
                var victims = world.Random.Next(6) == 0 ? members : [victim];
                foreach (var member in victims)
                    Crash(member);
                break;
            case Fault.Pause:
                victim.Pause(busy: world.Random.Next(2) == 0);
                After(5_000_000, victim.Resume);
                break;
            case Fault.Transfer:
                world.UpMembers.FirstOrDefault(member => member.Replica.IsLeader)?.TransferLeadership();
                break;
            case Fault.Membership when !rotten:
                ChangeMembership();
                break;
            case Fault.BitRot when !rotten && !hasLostLog && victim.IsUp && MayRot():
                hasBitRot = true;
                // The leader's files are the ones that could spread.
                if (world.Random.Next(2) == 0)
                    victim = world.UpMembers.FirstOrDefault(member => member.Replica.IsLeader) ?? victim;
                var newest = victim.Replica.State.View.Revision.Value;
                var first = newest - world.Random.Next(40);
                victim.Disk.BitRot.Corrupt(first, Math.Min(newest, first + world.Random.Next(40)));
                break;
            case Fault.LogLoss when !rotten && !hasBitRot && victim.IsUp && MayLoseLog(victim):
                hasLostLog = true;
                Crash(victim);
                victim.Disk.LoseLog(withState: world.Random.Next(4) == 0);
                break;
            case Fault.Rot when !rotten && !hasBitRot && !hasLostLog && victim.IsUp && nextMember == FirstNewcomer:
                // One in a story, of three or five: of two or four that differ, nobody could tell who is right.
                rotten = true;
                Crash(victim);
                victim.Disk.Rot();
                break;
        }
    }

    /// <summary>Recovery needs a quorum of intact voters. A member that is being removed may be gone before the others
    /// know it, so it does not count.</summary>
    bool MayLoseLog(SimMember victim)
    {
        var unavailable = world.Members.Count(member =>
            member == victim || member.Disk.HardState.Recovering || IsLeaving(member)
        );
        return unavailable <= (world.Options.Members - 1) / 2;
    }

    bool IsLeaving(SimMember member) =>
        removed.Contains(member.Id)
        && !world.Members.All(other => other.IsGone || (other.IsUp && other.Cluster.Removed.Contains(member.Id)));

    /// <summary>Aims a fault at every fourth pause between two rounds of a snapshot.</summary>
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
                After(8_000_000, victim.Resume);
                break;
            case 2:
                transfer.BlackHole();
                break;
            case 3:
                transfer.Cut();
                break;
            default:
                if (transfer.Sender.IsUp)
                    transfer.Sender.TransferLeadership();
                break;
        }
    }

    /// <summary>Only a minority at a time, so that every committed entry is on a member with a healthy state.</summary>
    bool MayRot() =>
        world.Members.Count(member => !member.IsGone && member.Disk.BitRot.IsPresent) < (world.Options.Members - 1) / 2;

    void Crash(SimMember member)
    {
        if (member.IsUp)
            Crashes++;
        member.Crash();
        After(4_000_000, member.Start);
    }

    /// <summary>Mends what was broken after a while, at most; healing everything at the end does it too.</summary>
    void After(int microsecondsMax, Action mend) =>
        world.Schedule.After(world.Random.Next(10_000, frantic ? microsecondsMax / 8 : microsecondsMax), () =>
        {
            if (!stopped)
                mend();
        });

    /// <summary>Adds a learner, promotes one, or takes a member away: whichever the present list invites to.</summary>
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
        // It may start before the change is committed, or be added in vain: both happen.
        world.Schedule.After(world.Random.Next(1_000_000), () => world.Member(id)!.Start());
    }

    void Change(SimMember leader, ConfigChangeKind kind, NodeId id)
    {
        if (kind == ConfigChangeKind.Remove)
            removed.Add(id);
        var change = new MemberChange
        {
            RequestId = world.History.NewRequestId(),
            Member = World.MemberOf(id, kind == ConfigChangeKind.AddLearner),
        };
        leader.Do(() => leader.Replica.ChangeMembership(kind, change));
    }
}
