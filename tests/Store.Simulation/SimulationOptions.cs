namespace Store.Simulation;

/// <summary>What one run is made of. The seed decides everything else: the same options always tell the same
/// story.</summary>
public sealed record SimulationOptions
{
    public required int Seed { get; init; }

    public int Members { get; init; } = 3;

    public int Clients { get; init; } = 4;

    public int Watchers { get; init; } = 3;

    /// <summary>Virtual time during which faults happen; then everything heals and must come together.</summary>
    public int FaultyMilliseconds { get; init; } = 20_000;

    public Fault Faults { get; init; } = Fault.All;

    /// <summary>A deliberate mistake: proof that the checks see what they are there for.</summary>
    public Bug Bug { get; init; }

    /// <summary>The command that tells the same story again.</summary>
    public string Replay =>
        $"dotnet run --project tests/Store.Simulation -c Release -- --seed {Seed} --members {Members}"
        + (Bug == Bug.None ? "" : $" --bug {Bug}")
        + (Faults == Fault.All ? "" : $" --faults {Faults}");
}

[Flags]
public enum Fault
{
    None = 0,

    /// <summary>Messages are late, lost, reordered and doubled.</summary>
    Network = 1,
    Partition = 2,

    /// <summary>Members die; what was not synced is lost or torn.</summary>
    Crash = 4,

    /// <summary>Members stop for a while and go on as if nothing had happened.</summary>
    Pause = 8,

    /// <summary>Ticks come too fast, too slowly, or in bursts.</summary>
    Clock = 16,
    SlowDisk = 32,
    Membership = 64,

    /// <summary>A member comes back from a crash with another state than it had, and nothing on its disk
    /// tells.</summary>
    Rot = 128,

    /// <summary>A member finds its log corrupt after a crash and restarts without its entries and its vote. Sometimes
    /// its state is lost as well.</summary>
    LogLoss = 1 << 12,

    /// <summary>Planned leader transfers, and faults between the rounds of a snapshot transfer.</summary>
    Transfer = 1 << 14,

    /// <summary>Stored rows of a running member fail their checksum.</summary>
    BitRot = 1 << 10,

    /// <summary>One asymmetric network fault that lasts: see <see cref="OneWayLinks"/>.</summary>
    OneWay = 1 << 20,

    /// <summary>Wall clocks jump ahead or back by an hour or a year, and return.</summary>
    WallClock = 1 << 22,
    All =
        OneWay
        | BitRot
        | Transfer
        | Network
        | Partition
        | Crash
        | Pause
        | Clock
        | SlowDisk
        | Membership
        | Rot
        | LogLoss
        | WallClock,
}

/// <summary>Deliberate mistakes, each in the place where a real one would be made.</summary>
public enum Bug
{
    None,

    /// <summary>The disk says "done" before it is.</summary>
    AnswerBeforePersist,

    /// <summary>A restarted member does not know whom it voted for.</summary>
    ForgetVote,

    /// <summary>A member that has lost its log votes and acknowledges immediately.</summary>
    VoteAfterLogLoss,

    /// <summary>The disk keeps an entry that another leader's should have replaced.</summary>
    KeepOverwritten,

    /// <summary>The applied index is not in the same write as what was applied: entries are applied twice after a
    /// crash.</summary>
    ApplyTwice,

    /// <summary>Elapsed time is measured with the wall clock, so that a jump is taken for an idle period.</summary>
    ElapsedByWallClock,

    /// <summary>A crash loses part of a batch.</summary>
    TornBatch,

    /// <summary>The log is cut up to what was applied, though the engine has not flushed it.</summary>
    CutUnflushedLog,

    /// <summary>A follower acknowledges entries that it has refused.</summary>
    AcknowledgeRefused,

    /// <summary>A leader answers a linearizable read from what it has, without asking anyone.</summary>
    ReadWithoutQuorum,

    /// <summary>A proposal that may have been lost is sent again by itself.</summary>
    ProposeTwice,

    /// <summary>A leader appends a proposal of an earlier term, which has also been proposed again.</summary>
    ProposeInLaterTerm,

    /// <summary>A leader drops the proposals that followers forward during a transfer.</summary>
    DropForwardedInTransfer,

    /// <summary>A later term does not cancel an incoming snapshot, so the next one waits behind it.</summary>
    SnapshotOutlivesTerm,

    /// <summary>A member that cannot dial a peer sends it nothing but responses.</summary>
    OnlyResponsesInReverse,

    /// <summary>A snapshot says that it stands for more than it holds.</summary>
    SnapshotTooOld,

    /// <summary>Watchers are told of a batch by its last revision alone.</summary>
    WatchSkips,

    /// <summary>Nobody compares states, so that a member whose state has rotted goes on with it.</summary>
    NeverCompare,

    /// <summary>A snapshot is sent without verifying its files.</summary>
    SendUnverified,

    /// <summary>There is no scrubber, so corruption in rows that are not read stays.</summary>
    NeverScrub,

    /// <summary>A leader counts members for entries of earlier terms (Raft, figure 8).</summary>
    CommitOldTermByCounting,

    /// <summary>The saved index of keys names a later revision than the one it was made of: a start does not read what
    /// came between.</summary>
    SavedIndexAhead,

    /// <summary>A step of compaction deletes a row behind the compacted revision.</summary>
    CompactTooFar,

    /// <summary>The log is cut although a member that takes a snapshot needs what was written since.</summary>
    CutAwaitedLog,

    /// <summary>While a snapshot is installed, the old state is closed before the new one is open.</summary>
    CloseBeforeInstalled,

    /// <summary>The log in memory is cut only when the engine happens to be flushed, however large it grows.</summary>
    UnboundedLog,
}
