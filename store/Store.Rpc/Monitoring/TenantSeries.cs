using Grpc.Core;
using Store.State;
using Store.Telemetry.Metrics;

namespace Store.Rpc.Monitoring;

/// <summary>The values of the <c>reason</c> label of failed requests.</summary>
enum FailureReason
{
    NoSpace,
    LeaseLimit,
    MemoryLimit,
    Fenced,
    Suspended,
    Overloaded,
    Denied,
    ClientError,
    ServerError,
}

/// <summary>The values of the <c>limit</c> label of throttled requests.</summary>
enum TenantLimit
{
    WriteRate,
    Watches,
    Connections,
}

/// <summary>The counters that are exported under one value of the <c>tenant</c> label.</summary>
sealed class TenantSeries
{
    static readonly double[] Buckets = [.001, .005, .025, .1, .25, 1, 5];

    public Counter Requests { get; } = new();

    public Histogram Seconds { get; } = new(Buckets);

    /// <summary>The failed requests, indexed by <see cref="FailureReason"/>.</summary>
    public Counter[] Failures { get; } = [.. Enum.GetValues<FailureReason>().Select(_ => new Counter())];

    /// <summary>The delayed or rejected requests, indexed by <see cref="TenantLimit"/>.</summary>
    public Counter[] Throttled { get; } = [.. Enum.GetValues<TenantLimit>().Select(_ => new Counter())];

    /// <summary>Classifies the outcome of a call. Returns <c>null</c> if it succeeded or was canceled.</summary>
    public static FailureReason? ReasonOf(StoreError error, StatusCode code) =>
        (error, code) switch
        {
            (_, StatusCode.OK or StatusCode.Cancelled) => null,
            (StoreError.NoSpace, _) => FailureReason.NoSpace,
            (StoreError.TenantLeaseLimit, _) => FailureReason.LeaseLimit,
            (StoreError.TenantMemoryLimit or StoreError.StateMemoryFull, _) => FailureReason.MemoryLimit,
            (StoreError.TenantUnavailable, _) => FailureReason.Fenced,
            (StoreError.TenantSuspended, _) => FailureReason.Suspended,
            (_, StatusCode.ResourceExhausted) => FailureReason.Overloaded,
            (_, StatusCode.PermissionDenied or StatusCode.Unauthenticated) => FailureReason.Denied,
            (_, StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Internal or StatusCode.DataLoss) =>
                FailureReason.ServerError,
            _ => FailureReason.ClientError,
        };
}
