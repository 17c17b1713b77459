using Store.Raft;
using Store.State;
using Store.State.Tests;

namespace Store.Simulation;

/// <summary>
/// One snapshot transfer, with the rules of the server's SnapshotOutbox, SnapshotInbox and FrameChannel. It takes
/// several rounds, and makes progress only while both members run and the connection works. Each end gives up on its
/// own: when the term changes, the peer falls silent, or the connection closes.
/// </summary>
sealed class SimTransfer(World world, SimMember sender, SimMember receiver)
{
    const int StepMicroseconds = 50_000;
    const int RoundMicrosecondsMax = 500_000;
    const int RoundsMax = 4;
    const long SilenceMicrosecondsMax = 5_000_000;

    readonly Endpoint sending = new(sender, world.Schedule.Now);
    readonly Endpoint receiving = new(receiver, world.Schedule.Now);
    readonly (Term Term, NodeId Leader) leadership = (sender.Replica.Status.Term, sender.Replica.Status.Leader);
    readonly int rounds = sender.Replica.IsLeader ? world.Random.Next(1, RoundsMax + 1) : 1;

    int round;
    long roundLeft;
    Message.InstallSnapshot? message;

    /// <summary>The checkpoint of the last round; null before it.</summary>
    MemoryEngine? content;
    bool carriesCorruption;
    bool hasArrived;
    bool isTaken;
    bool isBlackHoled;

    public SimMember Sender => sender;

    public SimMember Receiver => receiver;

    /// <summary>The connection silently loses everything from now on. Other connections still work.</summary>
    public void BlackHole() => isBlackHoled = true;

    /// <summary>The connection is reset.</summary>
    public void Cut() => CloseReceiver();

    public void Start() => world.Schedule.After(world.Random.Next(1_000, StepMicroseconds), Step);

    void Step()
    {
        var (forward, backward) = (Reaches(sender, receiver), Reaches(receiver, sender));
        if (receiving.IsRunning)
            StepReceiver(forward);
        if (sending.IsRunning)
            StepSender(backward);
        if (sending.IsRunning && receiving.IsRunning && forward && receiver.Incoming == this && !hasArrived)
            Advance();
        if (sending.IsOpen || receiving.IsOpen)
            world.Schedule.After(StepMicroseconds, Step);
    }

    bool Reaches(SimMember from, SimMember to) => !isBlackHoled && world.Network.Reaches(from.Id, to.Id);

    void StepReceiver(bool isReached)
    {
        if (hasArrived)
            return;
        var hasTermEnded =
            receiver.Replica.Status.Term > leadership.Term && world.Options.Bug != Bug.SnapshotOutlivesTerm;
        if (hasTermEnded || !receiving.Hears(sending, isReached, world.Schedule.Now))
            CloseReceiver();
        else if (receiver.Incoming is null)
        {
            receiver.Incoming = this;
            receiver.Do(() => receiver.Replica.ReportReceiveStarted());
        }
    }

    void StepSender(bool isReached)
    {
        var status = sender.Replica.Status;
        if (isTaken && isReached)
            CloseSender(delivered: true);
        else if ((status.Term, status.Leader) != leadership || !sending.Hears(receiving, isReached, world.Schedule.Now))
            CloseSender(delivered: false);
        else if (roundLeft <= 0 && content is null)
            BeginRound();
    }

    void BeginRound()
    {
        if (world.Options.Bug != Bug.SendUnverified && !sender.Disk.BitRot.Verify())
        {
            CloseSender(delivered: false);
            return;
        }
        carriesCorruption |= sender.Disk.BitRot.IsPresent;
        (round, roundLeft) = (round + 1, 1 + world.Random.Next(RoundMicrosecondsMax));
        content = round == rounds ? sender.Disk.Engine.Fork() : null;
        message = sender.Checkpoint(receiver.Id);
        if (round > 1)
            world.BetweenRounds(this);
    }

    void Advance()
    {
        roundLeft -= StepMicroseconds;
        if (roundLeft > 0 || content is null)
            return;
        if (carriesCorruption)
            throw new SimulationFailureException($"corruption has spread from {sender.Id} to {receiver.Id}");
        hasArrived = true;
        world.SnapshotsSent++;
        world.MultiRoundSnapshots += rounds > 1 ? 1 : 0;
        // Verification takes time, and is not canceled: a snapshot can reach the core after its term has ended.
        receiver.Later(world.Random.Next(RoundMicrosecondsMax), () =>
        {
            receiver.ReceiveSnapshot(message!, content);
            isTaken = true;
            CloseReceiver();
        });
    }

    void CloseReceiver()
    {
        receiving.Close();
        if (receiver.Incoming != this)
            return;
        receiver.Incoming = null;
        receiver.Do(() => receiver.Replica.ReportReceiveEnded());
    }

    void CloseSender(bool delivered)
    {
        sending.Close();
        sender.EndSnapshot(receiver.Id, message, delivered);
    }

    /// <summary>One end of the connection. It does not survive a crash of its member.</summary>
    sealed class Endpoint(SimMember member, long opened)
    {
        readonly Replica? replica = member.IsUp ? member.Replica : null;
        long heard = opened;
        bool isClosed;

        public bool IsOpen => !isClosed && member.IsUp && member.Replica == replica;

        public bool IsRunning => IsOpen && !member.IsPaused;

        public void Close() => isClosed = true;

        /// <summary>False once the peer has closed the connection or has been silent for too long.</summary>
        public bool Hears(Endpoint peer, bool isReached, long now)
        {
            if (isReached && peer.IsRunning)
                heard = now;
            return (peer.IsOpen || !isReached) && now - heard <= SilenceMicrosecondsMax;
        }
    }
}
