using Store.Raft.Messages;
using Store.State;
using Store.State.Replicas;

namespace Store.Simulation;

/// <summary>
/// Runs scenarios with a single kind of event and no other faults, so that liveness can be checked in addition to
/// safety. Each scenario is used in one run out of twenty: <list type="bullet">
/// <item>Planned leadership transfers, some of which are aborted. No request may fail.</item>
/// <item>A leader is paused between two rounds of a snapshot. The next leader's snapshot must not wait for it.</item>
/// </list>
/// </summary>
sealed class Scenarios(World world)
{
    /// <summary>
    /// The maximum time from the election of a new leader until the snapshot that it sends is installed. The value
    /// assumes that every transfer round takes the maximum time.
    /// </summary>
    const long MaxCatchUpMicroseconds = 3_800_000;

    readonly bool transfersLeader = world.Options.Seed % 20 == 3 && IsPossible(world);
    readonly bool stopsSender = world.Options.Seed % 20 == 4 && IsPossible(world);
    bool abortsTransfer;
    SimTransfer? stalled;

    public bool IsActive => transfersLeader || stopsSender || world.OneWayLinks.IsActive;

    /// <summary>The IDs of leadership transfer requests. Unlike client requests, they are allowed to fail.</summary>
    public HashSet<ulong> TransferRequests { get; } = [];

    SimMember? Leader => world.UpMembers.FirstOrDefault(member => member.Replica.IsLeader);

    public void Start()
    {
        if (transfersLeader)
            world.Schedule.After(1_000_000, TransferLeader);
        if (stopsSender)
            world.Schedule.After(2_000_000, LetFollowerFallBehind);
    }

    /// <summary>Returns <c>true</c> if the network drops the message in order to abort the transfer.</summary>
    public bool Drops(Message message) => abortsTransfer && message is Message.TimeoutNow;

    public void OnResponse(SimMember member, Reply reply)
    {
        if (reply.Result is null && !TransferRequests.Contains(reply.RequestId))
            RequireSuccess(member, reply.RequestId, reply.Error);
    }

    public void RequireSuccess(SimMember member, ulong request, StoreError error)
    {
        // On a real server, flow control delays clients before they reach the proposal limit. Simulated clients have no
        // flow control, so this error is expected.
        var isBackpressure = error == StoreError.TooManyRequests && MemoryCheck.IsFull(member.Replica, world.Options);
        if (transfersLeader && error != StoreError.None && !isBackpressure)
            throw new SimulationFailureException(
                $"request {request} on {member.Id} failed during a planned leadership transfer: {error}"
            );
    }

    public void BetweenRounds(SimTransfer transfer)
    {
        if (!stopsSender || stalled is not null || !world.IsFaultyPeriod)
            return;
        stalled = transfer;
        transfer.Sender.Pause(busy: false);
    }

    public void OnLeaderElected()
    {
        if (stalled?.Receiver is not { } receiver)
            return;
        var needed = stalled.Sender.Replica.State.Applied;
        world.Schedule.After(MaxCatchUpMicroseconds, () =>
        {
            if (world.IsFaultyPeriod && receiver.Replica.State.Applied < needed)
                throw new SimulationFailureException(
                    $"{receiver.Id} is still waiting for the snapshot of a paused leader"
                );
        });
    }

    static bool IsPossible(World world) => world.Pair is null && world.Options.Faults.HasFlag(Fault.Transfer);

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
