using Store.Telemetry.Metrics;

namespace Store.Rpc.Audit;

/// <summary>Counts the audit events that were not written.</summary>
public static class AuditMetrics
{
    public static readonly Counter Dropped = MetricRegistry.Counter(
        "storecluster_audit_events_dropped_total",
        "Total number of audit events dropped because the audit log could not be written fast enough."
    );

    public static readonly Counter Suppressed = MetricRegistry.Counter(
        "storecluster_audit_events_suppressed_total",
        "Total number of audit events for unauthenticated or denied calls that were suppressed by the rate limit."
    );
}
