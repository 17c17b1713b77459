using Store.Raft;
using Store.Raft.Messages;

namespace Store.Simulation;

/// <summary>
/// Injects targeted faults. Some bugs require several faults at the same time, which random injection rarely produces:
/// <list type="bullet">
/// <item>Leaders are repeatedly isolated right after their election, which leaves uncommitted entries from many terms
/// (Raft, Figure 8).</item>
/// <item>Members crash right after granting a vote and restart immediately, while another candidate requests a vote in
/// the same term.</item>
/// </list>
/// Each strategy is used in one run out of five, and half of those runs have no other faults.
/// </summary>
sealed class Nemesis(World world)
{
    readonly bool targetsLeaders = world.Options.Seed % 5 == 1 && IsPossible(world, Fault.Partition);
    readonly bool targetsVoters = world.Options.Seed % 5 == 2 && IsPossible(world, Fault.Crash);
    bool stopped;

    /// <summary>Whether this run has no other faults.</summary>
    public bool IsExclusive => (targetsLeaders || targetsVoters) && world.Options.Seed / 5 % 2 == 0;

    public void Start()
    {
        // Slow the network down so that two candidates in one term are common.
        if (targetsVoters)
            world.Network.MaxDelayMicroseconds = 300_000;
    }

    public void Stop() => stopped = true;

    public void OnLeaderElected(NodeId leader)
    {
        if (stopped)
            return;
        if (targetsVoters)
            Restart(leader, world.Random.Next(1_000_000));
        if (!targetsLeaders)
            return;
        // If the leader is isolated immediately, no member receives the leader's first entry. If the leader is isolated
        // slightly later, some members receive some of its entries.
        if (world.Random.Next(2) == 0)
            world.Network.Isolate(leader);
        else
            world.Schedule.After(world.Random.Next(15_000), () =>
            {
                if (!stopped)
                    world.Network.Isolate(leader);
            });
    }

    public void OnMessageSent(Message message)
    {
        if (targetsVoters && !stopped && message is Message.VoteReply { Granted: true } && world.Random.Next(2) == 0)
            Restart(message.From, world.Random.Next(2_000));
    }

    /// <summary>These strategies leave too little progress for a run with two clusters.</summary>
    static bool IsPossible(World world, Fault fault) => world.Pair is null && world.Options.Faults.HasFlag(fault);

    void Restart(NodeId id, long after) => world.Schedule.After(after, () =>
        {
            if (stopped || world.Member(id) is not { IsUp: true } member)
                return;
            member.Crash();
            world.Schedule.After(world.Random.Next(3_000), member.Start);
        });
}
