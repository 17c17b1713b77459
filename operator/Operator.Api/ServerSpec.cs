using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>
/// The store's settings, as typed fields that can be validated. The few flags that have no field can be set in
/// <see cref="ExtraArgs"/>, which rejects any flag that could break the cluster.
/// </summary>
[Cel(
    "!has(self.electionTimeoutMs) || self.electionTimeoutMs >= 5 * (has(self.heartbeatIntervalMs) ?"
        + " self.heartbeatIntervalMs : 100)",
    "server.electionTimeoutMs must be at least five times the heartbeat interval; otherwise a delayed heartbeat would"
        + " trigger a leader election"
)]
[Cel(
    "!has(self.heartbeatIntervalMs) || has(self.electionTimeoutMs) || self.heartbeatIntervalMs <= 200",
    "a server.heartbeatIntervalMs above 200 requires an electionTimeoutMs that is at least five times as large"
)]
public sealed record ServerSpec
{
    [Doc(
        "Interval between the leader's heartbeats, in milliseconds. It should be close to the round-trip time between"
            + " members. Default: 100."
    )]
    [Range(10, 10000)]
    public int? HeartbeatIntervalMs { get; init; }

    [Doc("Time without a heartbeat after which a follower starts an election, in milliseconds. Default: 1000.")]
    [Range(50, 50000)]
    public int? ElectionTimeoutMs { get; init; }

    [Doc(
        "Size of the live data above which writes are rejected with NOSPACE, such as 4Gi. It must not exceed half the"
            + " volume size. Default: 2Gi, or half the volume size if the volume is smaller than 4Gi."
    )]
    [Size("1Mi", "4Gi")]
    public Quantity? Quota { get; init; }

    [Doc(
        "Settings for automatic compaction. By default, history is kept for one hour, or for twice"
            + " backup.incrementalIntervalSeconds if that is longer."
    )]
    public AutoCompactionSpec? AutoCompaction { get; init; }

    [Doc(
        "Determines how long compacted history is kept for undo and for restoring a tenant. Clients cannot read this"
            + " history."
    )]
    public HistoryRetentionSpec? HistoryRetention { get; init; }

    [Doc(
        "Number of log entries retained for lagging followers. A follower that needs older entries receives a snapshot."
            + " Example: 5000."
    )]
    [Range(100, 10000000)]
    public int? SnapshotCatchUpEntries { get; init; }

    [Doc("Maximum size of a client request, such as 4Mi. Default: 1.5Mi.")]
    [Size("1Ki", "4Mi")]
    public Quantity? MaxRequestSize { get; init; }

    [Doc("Maximum number of operations in one transaction. Default: 128.")]
    [Range(1, 100000)]
    public int? MaxTxnOps { get; init; }

    [Doc(
        "Additional command-line flags for the store, such as --max-concurrent-streams=100. Flags that the operator"
            + " sets or that have a dedicated field are rejected. An unknown flag stops the rolling update at the first"
            + " member."
    )]
    [Pattern("^--[a-z][a-z0-9-]*(=.*)?$", "--max-concurrent-streams=100")]
    [ReservedFlags(EachItem = true)]
    public IReadOnlyList<string>? ExtraArgs { get; init; }

    [Doc("Log level of the store. Default: Info.")]
    [OneOf("Debug", "Info", "Warn", "Error")]
    public string? LogLevel { get; init; }
}

[Cel(
    "[has(self.disabled) && self.disabled, has(self.retainSeconds), has(self.retainRevisions)]"
        + ".filter(given, given).size() <= 1",
    "server.autoCompaction can set only one of 'disabled', 'retainSeconds' and 'retainRevisions'"
)]
public sealed record AutoCompactionSpec
{
    [Doc(
        "Disables automatic compaction. History is kept until a client compacts it, so the storage quota is eventually"
            + " exhausted if no client does."
    )]
    public bool Disabled { get; init; }

    [Doc("Number of seconds of history to keep, such as 3600.")]
    [Range(1, Limits.MaxSeconds)]
    public int? RetainSeconds { get; init; }

    [Doc("Number of revisions to keep, such as 1000.")]
    [Range(1, 9_000_000_000_000_000_000)]
    public long? RetainRevisions { get; init; }
}

public sealed record HistoryRetentionSpec
{
    [Doc("Number of seconds of history to keep. With 0, a compaction removes history immediately. Default: 3600.")]
    [Range(0, Limits.MaxSeconds)]
    public int? Seconds { get; init; }

    [Doc("Maximum size of the retained history, such as 1Gi. If omitted, the store's default applies.")]
    [Size("1Mi", "1Gi")]
    public Quantity? MaxSize { get; init; }
}
