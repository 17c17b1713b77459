using Store.Raft;
using Store.Raft.Messages;
using Store.State.Replicas;

namespace Store.Simulation;

/// <summary>
/// Simulates one snapshot transfer, following the rules of the server's SnapshotOutbox, SnapshotInbox and FrameChannel.
/// A transfer has several rounds and makes progress only while both members are running and the connection works. Each
/// side aborts independently when the term changes, the peer times out or the connection closes.
/// </summary>
sealed class SimTransfer(World world, SimMember sender, SimMember receiver)
{
    const int StepMicroseconds = 50_000;
    const int MaxRoundMicroseconds = 500_000;
    const int MaxRounds = 4;
    const long MaxSilenceMicroseconds = 5_000_000;

    readonly Endpoint sending = new(sender, world.Schedule.Now);
    readonly Endpoint receiving = new(receiver, world.Schedule.Now);
    readonly (Term Term, NodeId Leader) leadership = (sender.Replica.Status.Term, sender.Replica.Status.Leader);
    readonly int rounds = sender.Replica.IsLeader ? world.Random.Next(1, MaxRounds + 1) : 1;

    int round;
    long roundRemaining;
    Message.InstallSnapshot? message;

    /// <summary>The checkpoint of the final round, or <c>null</c> until that round starts.</summary>
    MemoryEngine? content;
    bool carriesCorruption;
    bool hasArrived;
    bool isAccepted;
    bool isBlackHoled;

    public SimMember Sender => sender;

    public SimMember Receiver => receiver;

    /// <summary>Makes the connection silently drop all further data. Other connections are not affected.</summary>
    public void BlackHole() => isBlackHoled = true;

    /// <summary>Resets the connection.</summary>
    public void Reset() => CloseReceiver();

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
        if (hasTermEnded || !receiving.IsPeerAlive(sending, isReached, world.Schedule.Now))
            CloseReceiver();
        else if (receiver.Incoming is null)
        {
            receiver.Incoming = this;
            receiver.Process(() => receiver.Replica.ReportReceiveStarted());
        }
    }

    void StepSender(bool isReached)
    {
        var status = sender.Replica.Status;
        if (isAccepted && isReached)
            CloseSender(delivered: true);
        else if (
            (status.Term, status.Leader) != leadership
            || !sending.IsPeerAlive(receiving, isReached, world.Schedule.Now)
        )
            CloseSender(delivered: false);
        else if (roundRemaining <= 0 && content is null)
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
        (round, roundRemaining) = (round + 1, 1 + world.Random.Next(MaxRoundMicroseconds));
        content = round == rounds ? sender.Disk.Engine.Fork() : null;
        message = sender.Checkpoint(receiver.Id);
        if (round > 1)
            world.BetweenRounds(this);
    }

    void Advance()
    {
        roundRemaining -= StepMicroseconds;
        if (roundRemaining > 0 || content is null)
            return;
        if (carriesCorruption)
            throw new SimulationFailureException($"corruption spread from {sender.Id} to {receiver.Id}");
        hasArrived = true;
        world.SnapshotsSent++;
        world.MultiRoundSnapshots += rounds > 1 ? 1 : 0;
        // Verification takes time and is not canceled, so a snapshot can reach the Raft core after its term has ended.
        receiver.RunAfter(world.Random.Next(MaxRoundMicroseconds), () =>
        {
            receiver.ReceiveSnapshot(message!, content);
            isAccepted = true;
            CloseReceiver();
        });
    }

    void CloseReceiver()
    {
        receiving.Close();
        if (receiver.Incoming != this)
            return;
        receiver.Incoming = null;
        receiver.Process(() => receiver.Replica.ReportReceiveEnded());
    }

    void CloseSender(bool delivered)
    {
        sending.Close();
        sender.EndSnapshot(receiver.Id, message, delivered);
    }

    /// <summary>One side of the connection. It is closed when its member crashes.</summary>
    sealed class Endpoint(SimMember member, long opened)
    {
        readonly Replica? replica = member.IsUp ? member.Replica : null;
        long lastContact = opened;
        bool isClosed;

        public bool IsOpen => !isClosed && member.IsUp && member.Replica == replica;

        public bool IsRunning => IsOpen && !member.IsPaused;

        public void Close() => isClosed = true;

        /// <summary>Returns <c>false</c> once the peer has closed the connection or timed out.</summary>
        public bool IsPeerAlive(Endpoint peer, bool isReached, long now)
        {
            if (isReached && peer.IsRunning)
                lastContact = now;
            return (peer.IsOpen || !isReached) && now - lastContact <= MaxSilenceMicroseconds;
        }
    }
}
