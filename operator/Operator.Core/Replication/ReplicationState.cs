using Operator.Api;

namespace Operator.Core.Replication;

/// <summary>A cluster's role and links, as one of its members reported them. See replication.proto.</summary>
public sealed record ReplicationState(StoreRole Role)
{
    public long Revision { get; init; }

    /// <summary>The promotions that the cluster's data has been through, oldest first.</summary>
    public IReadOnlyList<Promotion> Promotions { get; init; } = [];

    /// <summary>The link of the whole cluster, or <c>null</c> if it has none.</summary>
    public LinkState? Link { get; init; }

    /// <summary>The history of a shadow, or <c>null</c> if the cluster does not follow etcd.</summary>
    public ShadowStatus? Shadow { get; init; }

    /// <summary>The links of the tenants that are moving to this cluster.</summary>
    public IReadOnlyList<LinkState> Tenants { get; init; } = [];

    /// <summary>The site that was last promoted, or <c>null</c> if the cluster knows of none.</summary>
    public string? PrimarySite { get; init; }

    /// <summary>Identifies the wait of a primary that has no contact with every site, or is <c>null</c>.</summary>
    public string? WaitId { get; init; }

    /// <summary>The first reason why a failover to this cluster would not work.</summary>
    public LinkProblem? Obstacle { get; init; }

    /// <summary>The last revision in common with the promoted cluster, if this cluster has later ones.</summary>
    public long? DivergedAfter { get; init; }

    /// <summary>Whether the cluster has writes that its source or the promoted cluster lacks.</summary>
    public bool HasDiverged => DivergedAfter is not null;

    /// <summary>The number of promotions that the cluster knows of.</summary>
    public long Epoch { get; init; }
}

public enum StoreRole
{
    Primary,
    Standby,
    Fenced,
    Waiting,
}

/// <summary>The start of an epoch.</summary>
/// <param name="Revision">The last revision that was replicated from the previous primary.</param>
public sealed record Promotion(long Epoch, long Revision, DateTime? RevisionTime, DateTime? Time, bool IsFailover);

/// <summary>A link through which a cluster or a tenant follows its source.</summary>
public sealed record LinkState(LinkPhase Phase)
{
    /// <summary>The name of the tenant, or an empty string for the whole cluster.</summary>
    public string Tenant { get; init; } = "";

    /// <summary>Identifies the link. It does not change with the source.</summary>
    public ulong Id { get; init; }

    public LinkGoal Goal { get; init; }

    /// <summary>Identifies the latest request for a switchover. It is 0 if there has been none.</summary>
    public ulong Attempt { get; init; }

    /// <summary>Whether the source may have been fenced for a switchover.</summary>
    public bool IsFencing { get; init; }

    /// <summary>Whether a requested rejoin discards the data first, or <c>null</c> if none is pending.</summary>
    public bool? RejoinsInPlace { get; init; }

    public long? VerifiedRevision { get; init; }

    /// <summary>The last replicated revision of the source.</summary>
    public long Revision { get; init; }

    public DateTime? RevisionTime { get; init; }

    /// <summary>The source's revision at the last contact, or 0 if there has been no contact.</summary>
    public long SourceRevision { get; init; }

    public TimeSpan Lag { get; init; }
    public long CopiedBytes { get; init; }

    /// <summary>The estimated size of the copy.</summary>
    public long TotalBytes { get; init; }

    public LinkProblem? Problem { get; init; }

    /// <summary>Why the store canceled the latest switchover.</summary>
    public LinkProblem? SwitchoverFailure { get; init; }
}

public enum LinkPhase
{
    Monitoring,
    Copying,
    Following,
}

public enum LinkGoal
{
    Follow,
    SwitchOver,
    CancelSwitchover,
    CancelMove,
}

/// <param name="IsIsolated">Whether no other site has responded, not even to reject the cluster.</param>
public sealed record LinkProblem(LinkProblemKind Kind, string Message, bool IsIsolated = false);

public enum LinkProblemKind
{
    Failed,
    SourceUnreachable,
    OtherIdentity,
    Diverged,
    SourceNotReady,
    InsufficientQuota,
    AccessDenied,
    HashMismatch,
    IncompatibleVersion,
    InsufficientMemory,
    InsufficientDisk,
    DuplicateSite,
    CopyPending,
}
