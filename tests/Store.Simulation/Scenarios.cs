using Store.Raft;
using Store.State;

namespace Store.Simulation;

/// <summary>
/// Runs with a single kind of event and no other fault, so that progress can be checked and not only safety. One seed
/// in twenty runs each:
/// <list type="bullet">
/// <item>Planned leader transfers, some of which abort. No request may fail.</item>
/// <item>A leader is stopped between two rounds of a snapshot. Its successor's snapshot must not wait for it.</item>
/// </list>
/// </summary>
sealed class Scenarios(World world)
{
    /// <summary>From the successor's election to its installed snapshot, with the longest possible rounds.</summary>
    const long CatchUpMicrosecondsMax = 3_800_000;

    readonly bool transfersLeader = world.Options.Seed % 20 == 3 && world.Options.Faults.HasFlag(Fault.Transfer);
    readonly bool stopsSender = world.Options.Seed % 20 == 4 && world.Options.Faults.HasFlag(Fault.Transfer);
    bool abortsTransfer;
    SimTransfer? stalled;

    public bool IsActive => transfersLeader || stopsSender || world.OneWayLinks.IsActive;

    /// <summary>Unlike the requests of clients, these may fail.</summary>
    public HashSet<ulong> TransferRequests { get; } = [];

    SimMember? Leader => world.UpMembers.FirstOrDefault(member => member.Replica.IsLeader);

    public void Start()
    {
        if (transfersLeader)
            world.Schedule.After(1_000_000, TransferLeader);
        if (stopsSender)
            world.Schedule.After(2_000_000, LetFollowerFallBehind);
    }

    /// <summary>Whether the network loses the message, which aborts the transfer.</summary>
    public bool Drops(Message message) => abortsTransfer && message is Message.TimeoutNow;

    public void Answered(SimMember member, Reply reply)
    {
        if (reply.Result is null && !TransferRequests.Contains(reply.RequestId))
            RequireSuccess(member, reply.RequestId, reply.Error);
    }

    public void RequireSuccess(SimMember member, ulong request, StoreError error)
    {
        // A server's flow control makes clients wait before this bound. Simulated clients have none.
        var isBackpressure = error == StoreError.TooManyRequests && MemoryCheck.IsFull(member.Replica, world.Options);
        if (transfersLeader && error != StoreError.None && !isBackpressure)
            throw new SimulationFailureException(
                $"a planned transfer failed request {request} at {member.Id}: {error}"
            );
    }

    public void BetweenRounds(SimTransfer transfer)
    {
        if (!stopsSender || stalled is not null || !world.IsFaultyPeriod)
            return;
        stalled = transfer;
        transfer.Sender.Pause(busy: false);
    }

    public void Elected()
    {
        if (stalled?.Receiver is not { } receiver)
            return;
        var needed = stalled.Sender.Replica.State.Applied;
        world.Schedule.After(CatchUpMicrosecondsMax, () =>
        {
            if (world.IsFaultyPeriod && receiver.Replica.State.Applied < needed)
                throw new SimulationFailureException($"{receiver.Id} still waits for the snapshot of a stopped leader");
        });
    }

    void TransferLeader()
    {
        abortsTransfer = world.IsFaultyPeriod && world.Random.Next(3) == 0;
        if (!world.IsFaultyPeriod)
            return;
        Leader?.TransferLeadership();
        world.Schedule.After(world.Random.Next(100_000, 2_000_000), TransferLeader);
    }

    void LetFollowerFallBehind()
    {
        var follower = world.UpMembers.First(member => member != Leader);
        follower.Crash();
        world.Schedule.After(6_000_000, follower.Start);
    }
}
