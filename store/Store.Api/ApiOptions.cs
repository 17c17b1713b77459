using Store.Node.Memory;

namespace Store.Api;

/// <summary>The settings of the etcd API services.</summary>
public sealed record ApiOptions
{
    /// <summary>The maximum size, in bytes, of a request that is written to the Raft log.</summary>
    public required int MaxRequestBytes { get; init; }

    /// <summary>The maximum size, in bytes, of any gRPC message.</summary>
    public required int MaxMessageBytes { get; init; }

    public required int MaxTxnOperations { get; init; }

    public required long QuotaBytes { get; init; }

    public required TimeSpan RequestTimeout { get; init; }

    public required TimeSpan WatchProgressInterval { get; init; }

    public required MemoryBudget Memory { get; init; }
}
