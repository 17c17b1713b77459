namespace Store.Simulation;

/// <summary>
/// The parameters of one simulation run. The seed determines all random choices, so the same options always produce the
/// same run.
/// </summary>
public sealed record SimulationOptions
{
    public required int Seed { get; init; }

    public int Members { get; init; } = 3;

    public int Clients { get; init; } = 4;

    public int Watchers { get; init; } = 3;

    /// <summary>Whether authentication is enabled and tenants are created, used, fenced and deleted.</summary>
    public bool Tenants
    {
        get => field || Pair == PairScenario.Move || Bug is Bug.ForgetTrimmedSpans or Bug.WatchIgnoresTenantCompaction;
        init;
    }

    /// <summary>
    /// Whether clients also send commands that change many keys, which are applied in slices of one to three keys.
    /// </summary>
    public bool Slices
    {
        get => field || Bug is Bug.ForgetSlicedCommand or Bug.WatchIgnoresSlices;
        init;
    }

    /// <summary>Whether followers can catch up from the leader's disk. Otherwise, snapshots are frequent.</summary>
    public bool CatchUp { get; init; }

    /// <summary>What a second cluster is used for, if there is one. See <see cref="ClusterPair"/>.</summary>
    public PairScenario Pair
    {
        get => field == PairScenario.None && Bug >= Bug.SkipFence ? PairScenario.Switchover : field;
        init;
    }

    /// <summary>
    /// The virtual time during which faults are injected. Afterward, all faults are healed and the cluster must
    /// converge.
    /// </summary>
    public int FaultyMilliseconds => Pair == PairScenario.None ? 20_000 : 40_000;

    public Fault Faults { get; init; } = Fault.All;

    /// <summary>The bug to inject, to verify that the checks detect it.</summary>
    public Bug Bug { get; init; }

    /// <summary>The command that reproduces this run.</summary>
    public string Replay =>
        $"dotnet run --project tests/Store.Simulation -c Release -- --seed {Seed} --members {Members}"
        + (Tenants ? " --tenants" : "")
        + (Slices ? " --slices" : "")
        + (CatchUp ? " --catch-up" : "")
        + (Pair == PairScenario.None ? "" : $" --pair {Pair}")
        + (Bug == Bug.None ? "" : $" --bug {Bug}")
        + (Faults == Fault.All ? "" : $" --faults {Faults}");
}

public enum PairScenario
{
    None,

    /// <summary>A primary and its standby switch over repeatedly, and some switchovers are canceled.</summary>
    Switchover,

    /// <summary>The standby is also promoted by force, and the former primary rejoins. There are no tenants.</summary>
    Failover,

    /// <summary>A tenant moves back and forth between two independent clusters, and some moves are canceled.</summary>
    Move,
}

[Flags]
public enum Fault
{
    None = 0,

    /// <summary>Messages are delayed, lost, reordered and duplicated.</summary>
    Network = 1,
    Partition = 2,

    /// <summary>Members crash, and unsynced writes are lost or torn.</summary>
    Crash = 4,

    /// <summary>Members are paused for a while and then resume.</summary>
    Pause = 8,

    /// <summary>Ticks occur too fast, too slowly or in bursts.</summary>
    Clock = 16,
    SlowDisk = 32,
    Membership = 64,

    /// <summary>
    /// A member restarts after a crash with a state that differs from the other members. No local check can detect the
    /// difference.
    /// </summary>
    Rot = 128,

    /// <summary>
    /// After a crash, a member finds that its Raft log is corrupt and restarts without its log entries and its
    /// persisted vote. In some cases, the member also loses its key-value state.
    /// </summary>
    LogLoss = 1 << 12,

    /// <summary>Planned leadership transfers, and faults between the rounds of a snapshot transfer.</summary>
    Transfer = 1 << 14,

    /// <summary>Stored rows of a running member fail their checksum.</summary>
    BitRot = 1 << 10,

    /// <summary>A single persistent asymmetric network fault. See <see cref="OneWayLinks"/>.</summary>
    OneWay = 1 << 20,

    /// <summary>Wall clocks jump forward or backward by an hour or a year, and are later corrected.</summary>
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

/// <summary>
/// Specifies the bugs that can be injected. Each bug is injected at the place where it would occur in the real system.
/// </summary>
public enum Bug
{
    None,

    /// <summary>The disk reports a write as complete before it is durable.</summary>
    ResponseBeforePersist,

    /// <summary>A restarted member forgets its vote.</summary>
    ForgetVote,

    /// <summary>A member that has lost its log votes and acknowledges entries without recovering first.</summary>
    VoteAfterLogLoss,

    /// <summary>The disk keeps an entry that a later leader's entry should have overwritten.</summary>
    KeepOverwritten,

    /// <summary>
    /// The applied index is not written atomically with the applied changes, so entries are applied twice after a
    /// crash.
    /// </summary>
    ApplyTwice,

    /// <summary>Elapsed time is measured with the wall clock, so a clock jump is mistaken for an idle period.</summary>
    ElapsedByWallClock,

    /// <summary>A crash loses part of a batch.</summary>
    TornBatch,

    /// <summary>The log is compacted up to the applied index before the engine has flushed those entries.</summary>
    CutUnflushedLog,

    /// <summary>A follower acknowledges entries that it has rejected.</summary>
    AcknowledgeRejected,

    /// <summary>A leader serves a linearizable read from its local state without confirming its leadership.</summary>
    ReadWithoutQuorum,

    /// <summary>A proposal that may have been lost is retried automatically.</summary>
    ProposeTwice,

    /// <summary>
    /// A leader appends a proposal that was forwarded in an earlier term, even though the proposal has since been
    /// retried.
    /// </summary>
    ProposeInLaterTerm,

    /// <summary>A leader drops the proposals that followers forward during a leadership transfer.</summary>
    DropForwardedInTransfer,

    /// <summary>A new term does not cancel an incoming snapshot, which blocks the next snapshot.</summary>
    SnapshotOutlivesTerm,

    /// <summary>A member that cannot connect to a peer sends only responses to that peer, and no requests.</summary>
    OnlyResponsesInReverse,

    /// <summary>A snapshot is labeled with a later log index than the data that it contains.</summary>
    SnapshotTooOld,

    /// <summary>Watchers receive only the last revision of each batch.</summary>
    WatchSkips,

    /// <summary>Members never compare state hashes, so a diverged member is not detected.</summary>
    NeverCompare,

    /// <summary>A snapshot is sent without verifying its files.</summary>
    SendUnverified,

    /// <summary>The scrubber never runs, so a corrupt row is never repaired unless it is read.</summary>
    NeverScrub,

    /// <summary>A leader commits entries from earlier terms by counting replicas (Raft, Figure 8).</summary>
    CommitOldTermByCounting,

    /// <summary>
    /// The saved key index is labeled with a later revision than the data that it contains, so startup skips the
    /// revisions in between.
    /// </summary>
    SavedIndexAhead,

    /// <summary>A compaction step deletes a row that is newer than the compacted revision.</summary>
    CompactTooFar,

    /// <summary>
    /// The log is compacted during a snapshot transfer, although the receiving member still needs the entries that
    /// follow the snapshot.
    /// </summary>
    CutAwaitedLog,

    /// <summary>During a snapshot installation, the old state is closed before the new state is open.</summary>
    CloseBeforeInstalled,

    /// <summary>The in-memory log is compacted only on periodic engine flushes, regardless of its size.</summary>
    UnboundedLog,

    /// <summary>
    /// A crash loses the record of how far a tenant's history was trimmed, so startup accepts a saved index that
    /// predates the removed tombstones.
    /// </summary>
    ForgetTrimmedSpans,

    /// <summary>
    /// Watchers observe only the lowest compaction point, so they miss the trimmed events of a tenant.
    /// </summary>
    WatchIgnoresTenantCompaction,

    /// <summary>A crash loses the progress of a sliced command, so its remaining slices are never applied.</summary>
    ForgetSlicedCommand,

    /// <summary>Watchers do not wait for an incomplete revision, so they miss the events of its later slices.</summary>
    WatchIgnoresSlices,

    /// <summary>A source acknowledges a fence without applying it. This and all later bugs need two clusters.</summary>
    SkipFence,

    /// <summary>A linearizable read checks the cluster's role before the read index instead of after it.</summary>
    CheckRoleBeforeReadIndex,

    /// <summary>A source applies a delayed request to lift a fence as if it belonged to the latest attempt.</summary>
    UnfenceAnyAttempt,

    /// <summary>A source never sends its complete list of leases.</summary>
    OmitLeaseList,
}
