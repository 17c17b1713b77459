using Store.Node.Memory;

namespace Store.Api;

/// <summary>The settings of etcd's services.</summary>
public sealed record ApiOptions
{
    /// <summary>The limit for a request that becomes a log entry.</summary>
    public required int RequestBytesMax { get; init; }

    /// <summary>The limit for any message.</summary>
    public required int MessageBytesMax { get; init; }

    public required int TxnOperationsMax { get; init; }

    public required long QuotaBytes { get; init; }

    public required TimeSpan RequestTimeout { get; init; }

    public required TimeSpan WatchProgressInterval { get; init; }

    public required MemoryBudget Memory { get; init; }
}
