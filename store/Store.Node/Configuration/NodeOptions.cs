using System.Collections.Immutable;
using System.Security.Cryptography;
using Store.Node.Memory;
using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Node.Configuration;

/// <summary>The configuration of a member's storage, consensus and peer transport. URLs are validated.</summary>
public record NodeOptions
{
    public required string Name { get; init; }
    public required string DataDirectory { get; init; }

    /// <summary>Null: in the data directory.</summary>
    public string? WalDirectory { get; init; }
    public required ImmutableArray<string> AdvertiseClientUrls { get; init; }
    public required ImmutableArray<string> InitialAdvertisePeerUrls { get; init; }

    /// <summary>The Kubernetes namespace that replaces the one in peer URLs; empty for none.</summary>
    public string PeerNamespace { get; init; } = "";

    /// <summary>In name order, as the flag has it: a member that has its data may be missing.</summary>
    public required ImmutableArray<InitialMember> InitialCluster { get; init; }

    /// <summary>Why the flag cannot be read; null when it can.</summary>
    public string? InitialClusterFlaw { get; init; }
    public InitialClusterState InitialClusterState { get; init; } = InitialClusterState.New;
    public string InitialClusterToken { get; init; } = "etcd-cluster";
    public int HeartbeatIntervalMs { get; init; } = 100;
    public int ElectionTimeoutMs { get; init; } = 1000;
    public bool StrictReconfigCheck { get; init; } = true;
    public int LearnersMax { get; init; } = 1;
    public long SnapshotCatchUpEntries { get; init; } = 5_000;
    public const long QuotaDefaultBytes = 2L << 30;

    /// <summary>Zero or less: no quota.</summary>
    public long QuotaBytes { get; init; } = QuotaDefaultBytes;
    public int TxnOperationsMax { get; init; } = 128;
    public int RequestBytesMax { get; init; } = 1536 * 1024;
    public AutoCompactionMode AutoCompactionMode { get; init; } = AutoCompactionMode.Off;

    /// <summary>For the periodic mode.</summary>
    public TimeSpan AutoCompactionPeriod { get; init; }

    /// <summary>For the revision mode.</summary>
    public long AutoCompactionRevisions { get; init; }
    public IntegrityOptions Integrity { get; init; } = new();
    public bool UnsafeNoSync { get; init; }

    /// <summary>All other members are removed at the start.</summary>
    public bool ForceNewCluster { get; init; }
    public MemoryBudget Memory { get; init; } = MemoryBudget.Default;
    public long ReadResponseBytesMax { get; init; } = 128 << 20;

    /// <summary>How long a request may wait for the cluster: 5 s and two election timeouts, as in etcd.</summary>
    public TimeSpan RequestTimeout => TimeSpan.FromMilliseconds(5000 + 2 * ElectionTimeoutMs);

    /// <summary>An apply that takes longer is logged.</summary>
    public TimeSpan SlowApply { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Replaces <see cref="InitialCluster"/> at the first start; null without discovery.</summary>
    public MemberDiscovery? MemberDiscovery { get; init; }

    public TimeSpan HeartbeatInterval => TimeSpan.FromMilliseconds(HeartbeatIntervalMs);

    public TimeSpan ElectionTimeout => TimeSpan.FromMilliseconds(ElectionTimeoutMs);

    internal ReplicaOptions ToReplicaOptions(NodeId self)
    {
        var disk = DiskLayout.Of(WalDirectory ?? DataDirectory);
        return new()
        {
            Raft = new()
            {
                Id = self,
                ElectionTimeoutTicks = Math.Max(2, ElectionTimeoutMs / HeartbeatIntervalMs),
                HeartbeatTicks = 1,
                UncommittedBytesMax = Memory.Log,
                InflightBytesMax = Memory.Inflight,
            },
            Incarnation = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
            Namespace = PeerNamespace,
            TickMilliseconds = HeartbeatIntervalMs,
            State = ToStateOptions(),
            LearnersMax = LearnersMax,
            StrictReconfigCheck = StrictReconfigCheck,
            CatchUpEntries = (ulong)Math.Max(0, SnapshotCatchUpEntries),
            PendingBytesMax = Memory.Proposals + RequestBytesMax,
            LogMemoryBytes = Math.Min(Memory.Log, disk.LogBytes),
            CatchUpBytes = Math.Min(Memory.CatchUpLog, disk.SegmentBytes),
            AwaitedLogBytes = Math.Min(Memory.AwaitedLog, disk.LogBytes / 2),
        };
    }

    internal StateOptions ToStateOptions() =>
        new()
        {
            QuotaBytes = QuotaBytes,
            AnswerBytesMax = ReadResponseBytesMax,
            ResidentBytesMax = Memory.State,
            ValueCacheBytes = Memory.Values,
            EventTailBytes = Memory.Events,
            LeaseTtlMinSeconds = (3 * ElectionTimeoutMs / 2 + 999) / 1000,
        };
}

public enum InitialClusterState
{
    New,
    Existing,
}

/// <summary>A member of the cluster as `--initial-cluster` names it.</summary>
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

/// <param name="FindsRunningClusters">True for SRV records. A discovery token serves only new clusters.</param>
/// <param name="FindAsync">Returns the members in name order.</param>
public sealed record MemberDiscovery(
    bool FindsRunningClusters,
    Func<CancellationToken, Task<ImmutableArray<InitialMember>>> FindAsync
);
