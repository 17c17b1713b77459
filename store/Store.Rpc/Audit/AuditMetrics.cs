using Store.Telemetry.Metrics;

namespace Store.Rpc.Audit;

/// <summary>Counts the audit events that were not written.</summary>
public static class AuditMetrics
{
    public static readonly Counter Dropped = MetricRegistry.Counter(
        "storecluster_audit_events_dropped_total",
        "Audit events lost because the file could not be written as fast as they came."
    );

    public static readonly Counter Suppressed = MetricRegistry.Counter(
        "storecluster_audit_events_suppressed_total",
        "Audit events of unauthenticated or denied calls that were not written because of the rate limit."
    );
}
