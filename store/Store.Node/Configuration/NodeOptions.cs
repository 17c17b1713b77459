using System.Collections.Immutable;
using System.Security.Cryptography;
using Store.Node.Memory;
using Store.Raft;
using Store.State.Membership;
using Store.State.Replicas;
using Store.State.StateMachines;
using Store.Storage.Files;

namespace Store.Node.Configuration;

/// <summary>
/// The configuration of a member's storage, consensus and peer transport. All URLs have already been validated.
/// </summary>
public record NodeOptions
{
    /// <summary>The number of key changes per slice of a large command, which take about 5 ms.</summary>
    public const uint SliceKeys = 2_000;

    public required string Name { get; init; }
    public required string DataDirectory { get; init; }

    /// <inheritdoc cref="StateOptions.SkippedEntries"/>
    public ImmutableArray<EntryFingerprint> SkippedEntries { get; init; } = [];

    /// <summary>The WAL directory, or <c>null</c> to store the WAL in the data directory.</summary>
    public string? WalDirectory { get; init; }
    public required ImmutableArray<string> AdvertiseClientUrls { get; init; }
    public required ImmutableArray<string> InitialAdvertisePeerUrls { get; init; }

    /// <summary>
    /// The Kubernetes namespace that replaces the namespace in peer URLs. If empty, the URLs are used unchanged.
    /// </summary>
    public string PeerNamespace { get; init; } = "";

    /// <summary>
    /// The members in --initial-cluster, sorted by name. A member that already has data does not need to be listed.
    /// </summary>
    public required ImmutableArray<InitialMember> InitialCluster { get; init; }

    /// <summary>The error from parsing --initial-cluster, or <c>null</c> if the flag is valid.</summary>
    public string? InitialClusterError { get; init; }
    public InitialClusterState InitialClusterState { get; init; } = InitialClusterState.New;
    public string InitialClusterToken { get; init; } = "etcd-cluster";
    public int HeartbeatIntervalMs { get; init; } = 100;
    public int ElectionTimeoutMs { get; init; } = 1000;
    public bool StrictReconfigCheck { get; init; } = true;
    public int MaxLearners { get; init; } = 1;
    public long SnapshotCatchUpEntries { get; init; } = 5_000;

    /// <summary>The limit in bytes for the WAL segments that are retained for members that are behind.</summary>
    public long SnapshotCatchUpBytes { get; init; } = 4L << 30;
    public const long DefaultQuotaBytes = 2L << 30;

    /// <summary>The storage quota in bytes. Zero or a negative value disables the quota.</summary>
    public long QuotaBytes { get; init; } = DefaultQuotaBytes;
    public int MaxTxnOperations { get; init; } = 128;
    public int MaxRequestBytes { get; init; } = 1536 * 1024;
    public AutoCompactionMode AutoCompactionMode { get; init; } = AutoCompactionMode.Off;

    /// <summary>The history retention period in periodic mode.</summary>
    public TimeSpan AutoCompactionPeriod { get; init; }

    /// <summary>The number of revisions to retain in revision mode.</summary>
    public long AutoCompactionRevisions { get; init; }

    /// <summary>How long compacted history is kept for undo. Zero removes it at once.</summary>
    public TimeSpan HistoryRetention { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The limit for retained history and tenants' history, or zero for a quarter of the quota.</summary>
    public long HistoryRetentionBytes { get; init; }

    /// <summary>The limit for the additional history that standbys need, or 0 to use the quota.</summary>
    public long StandbyRetentionBytes { get; init; }
    public IntegrityOptions Integrity { get; init; } = new();
    public bool UnsafeNoSync { get; init; }

    /// <summary>Whether to remove all other members at startup.</summary>
    public bool ForceNewCluster { get; init; }

    /// <summary>The revision that the cluster must exceed before this member serves.</summary>
    public long RevisionFloor { get; init; }

    /// <summary>Whether the member was started with --sites.</summary>
    public virtual bool HasSites => false;

    public MemoryBudget Memory { get; init; } = MemoryBudget.Default;
    public long MaxReadResponseBytes { get; init; } = 128 << 20;

    /// <summary>
    /// The time that a request may wait for the cluster. As in etcd, it is 5 seconds plus two election timeouts.
    /// </summary>
    public TimeSpan RequestTimeout => TimeSpan.FromMilliseconds(5000 + 2 * ElectionTimeoutMs);

    /// <summary>The threshold above which applying a log entry is logged as slow.</summary>
    public TimeSpan SlowApplyThreshold { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The discovery mechanism that replaces <see cref="InitialCluster"/> on the first start, or <c>null</c> if
    /// discovery is not used.
    /// </summary>
    public MemberDiscovery? MemberDiscovery { get; init; }

    public TimeSpan HeartbeatInterval => TimeSpan.FromMilliseconds(HeartbeatIntervalMs);

    public TimeSpan ElectionTimeout => TimeSpan.FromMilliseconds(ElectionTimeoutMs);

    public MemberLimits Limits => Memory.LimitsWith(Math.Max(0, QuotaBytes));

    internal ReplicaOptions ToReplicaOptions(NodeId self)
    {
        var disk = DiskLayout.ForPath(WalDirectory ?? DataDirectory);
        return new()
        {
            Raft = new()
            {
                Id = self,
                ElectionTimeoutTicks = Math.Max(2, ElectionTimeoutMs / HeartbeatIntervalMs),
                HeartbeatTicks = 1,
                MaxUncommittedBytes = Memory.Work.Log,
                MaxInflightBytes = Memory.Work.Inflight,
                ReadsCompactedEntries = SnapshotCatchUpBytes > 0,
            },
            Incarnation = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
            Namespace = PeerNamespace,
            TickMilliseconds = HeartbeatIntervalMs,
            State = ToStateOptions(),
            MaxLearners = MaxLearners,
            StrictReconfigCheck = StrictReconfigCheck,
            CatchUpEntries = (ulong)Math.Max(0, SnapshotCatchUpEntries),
            MaxPendingBytes = Memory.Work.Proposals + MaxRequestBytes,
            LogMemoryBytes = Math.Min(Memory.Work.Log, disk.LogBytes),
            CatchUpBytes = Math.Min(Memory.Work.CatchUpLog, disk.SegmentBytes),
            LaggingFollowerLogBytes = Math.Min(Memory.Work.LaggingMemberLog, disk.LogBytes / 2),
        };
    }

    internal StateOptions ToStateOptions() =>
        new()
        {
            QuotaBytes = QuotaBytes,
            SliceKeys = SliceKeys,
            SkippedEntries = SkippedEntries,
            RetainsHistory = HistoryRetention > TimeSpan.Zero,
            MaxResponseBytes = MaxReadResponseBytes,
            MaxDeletedKeys = Memory.FirstLevel.DeletedKeys,
            MaxResidentBytes = Memory.State,
            FirstLevelResidentBytes = Memory.FirstLevel.State,
            NewClusterLevel = Protocol.FeatureLevels.Newest,
            CeilingBytes = Memory.StateCeiling,
            ValueCacheBytes = Memory.Shared.Values.Usual,
            EventTailBytes = Memory.Work.Events,
            MinLeaseTtlSeconds = (3 * ElectionTimeoutMs / 2 + 999) / 1000,
        };
}

public enum InitialClusterState
{
    New,
    Existing,
}

/// <summary>A member as listed in <c>--initial-cluster</c>.</summary>
public sealed record InitialMember(string Name, ImmutableArray<string> PeerUrls)
{
    public override string ToString() => string.Join(',', PeerUrls.Select(url => $"{Name}={url}"));
}

public enum AutoCompactionMode
{
    Off,
    Periodic,
    Revision,
}

/// <summary>Describes a mechanism for discovering the initial members.</summary>
/// <param name="FindsRunningClusters">
/// Whether the mechanism can be used to join an existing cluster. This is true for SRV records, whereas a discovery
/// token can only bootstrap a new cluster.
/// </param>
/// <param name="FindAsync">Returns the members sorted by name.</param>
public sealed record MemberDiscovery(
    bool FindsRunningClusters,
    Func<CancellationToken, Task<ImmutableArray<InitialMember>>> FindAsync
);
