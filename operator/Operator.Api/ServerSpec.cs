using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>Typed, so that it can be validated; the few flags without a field go into a list that lets none through
/// that could take a cluster apart.</summary>
[Cel(
    "!has(self.electionTimeoutMs) || self.electionTimeoutMs >= 5 * (has(self.heartbeatIntervalMs) ?"
        + " self.heartbeatIntervalMs : 100)",
    "server.electionTimeoutMs must be at least five heartbeat intervals, or a late heartbeat deposes the leader"
)]
[Cel(
    "!has(self.heartbeatIntervalMs) || has(self.electionTimeoutMs) || self.heartbeatIntervalMs <= 200",
    "server.heartbeatIntervalMs above 200 needs an electionTimeoutMs of at least five times as much"
)]
public sealed record ServerSpec
{
    [Doc("Milliseconds between the leader's heartbeats; 100 when absent. About the round trip between members.")]
    [Range(10, 10000)]
    public int? HeartbeatIntervalMs { get; init; }

    [Doc("Milliseconds without a heartbeat after which a follower stands for election; 1000 when absent.")]
    [Range(50, 50000)]
    public int? ElectionTimeoutMs { get; init; }

    [Doc(
        "Live bytes above which writes are refused with NOSPACE, such as 4Gi; when absent the store's 2Gi, or"
            + " half of a volume that is smaller than 4Gi. At most four fifths of the volume."
    )]
    [Size("1Mi", "4Gi")]
    public Quantity? Quota { get; init; }

    [Doc(
        "Automatic compaction. By default, one hour of history is kept, or twice backup.deltaIntervalSeconds if"
            + " that is longer."
    )]
    public AutoCompactionSpec? AutoCompaction { get; init; }

    [Doc("Log entries kept for followers that lag; who needs older ones gets a snapshot. Example: 5000.")]
    [Range(100, 10000000)]
    public int? SnapshotCatchUpEntries { get; init; }

    [Doc("Largest request that is accepted, such as 4Mi; the store's 1.5Mi when absent.")]
    [Size("1Ki", "4Mi")]
    public Quantity? MaxRequestSize { get; init; }

    [Doc("Most operations in one transaction; 128 when absent.")]
    [Range(1, 100000)]
    public int? MaxTxnOps { get; init; }

    [Doc(
        "More flags of the store, such as --max-concurrent-streams=100. Flags that the operator sets, or that"
            + " have a field, are refused. One that the store does not know stops the update at the first member."
    )]
    [Pattern("^--[a-z][a-z0-9-]*(=.*)?$", "--max-concurrent-streams=100")]
    [ReservedFlags(EachItem = true)]
    public IReadOnlyList<string>? ExtraArgs { get; init; }

    [Doc("How much the store logs; Info when absent.")]
    [OneOf("Debug", "Info", "Warn", "Error")]
    public string? LogLevel { get; init; }
}

[Cel(
    "[has(self.disabled) && self.disabled, has(self.retainSeconds), has(self.retainRevisions)]"
        + ".filter(given, given).size() <= 1",
    "server.autoCompaction takes only one of disabled, retainSeconds and retainRevisions"
)]
public sealed record AutoCompactionSpec
{
    [Doc("Keep all history until a client compacts it. Without such a client, the quota fills up.")]
    public bool Disabled { get; init; }

    [Doc("The history of so many seconds is kept, such as 3600.")]
    [Range(1, Limits.MaxSeconds)]
    public int? RetainSeconds { get; init; }

    [Doc("So many revisions are kept, such as 1000.")]
    [Range(1, 9_000_000_000_000_000_000)]
    public long? RetainRevisions { get; init; }
}
