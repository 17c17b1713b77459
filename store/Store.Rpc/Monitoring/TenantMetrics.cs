using Store.Node.Loop;
using Store.Node.Maintenance;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;
using Store.Telemetry.Metrics;

namespace Store.Rpc.Monitoring;

/// <summary>Registers the metrics of tenants. A cluster without tenants has no series with a tenant label.</summary>
public sealed class TenantMetrics
{
    const string Prefix = "storecluster_tenant_";

    readonly INode node;
    readonly Func<List<TenantGroup>> groups;

    TenantMetrics(INode node, TenantActivity activity)
    {
        this.node = node;
        groups = MetricRegistry.OncePerScrape(() => activity.Sample(node.View));
    }

    public static void Observe(INode node, TenantActivity activity)
    {
        var metrics = new TenantMetrics(node, activity);
        metrics.ObserveCluster();
        metrics.ObserveUsage();
        metrics.ObserveLimits();
        metrics.ObserveRequests();
    }

    void ObserveCluster()
    {
        MetricRegistry.Add("storecluster_tenants", "gauge", "Number of tenants in each state.", () =>
            Enum.GetValues<TenantState>()
                .Select(state => new Sample(
                    Labels.Format(("state", state.ToString())),
                    node.View.Auth.Tenants.All.Count(tenant => tenant.State == state)
                ))
        );
        MetricRegistry.Gauge(
            "storecluster_tenants_committed_bytes",
            "Sum of the quotas of all tenants that have one, in bytes. It may exceed the cluster's quota.",
            () =>
                groups()
                    .SelectMany(group => group.Tenants, (_, each) => each.Limits.QuotaBytes)
                    .Sum(quota => quota == EffectiveLimits.None ? 0.0 : quota)
        );
    }

    void ObserveUsage()
    {
        Sum("used_bytes", "Size of the tenant's current keys, values and leases in bytes.", each => each.Usage.Bytes);
        Sum("keys", "Number of the tenant's current keys.", each => each.Usage.Keys);
        Sum("leases", "Number of the tenant's leases.", each => each.Usage.Leases);
        Sum("history_bytes", "Estimated size of the tenant's history in bytes.", each => each.Usage.History.Bytes);
        Sum("watches", "Number of the tenant's watches on this member.", each => each.Load.Watches);
        Sum("connections", "Number of the tenant's connections to this member.", each => each.Load.Connections);
        Sum("memory_bytes", "Memory of the tenant's keys and leases in bytes.", each => each.Usage.ResidentBytes);
        Sum("buffer_bytes", "Memory of the tenant's calls on this member in bytes.", each => each.Load.BufferBytes);
        Sum("seats", "Number of seats that the tenant's requests hold on this member.", each => each.Load.Seats);
        Sum("queued_requests", "Number of the tenant's requests that wait for seats.", each =>
            each.Load.QueuedRequests
        );
        Sum("suspended", "1 if the tenant is suspended, and 0 otherwise.", each => each.Tenant.IsSuspended ? 1 : 0);
        Add("state", "gauge", "Number of tenants with this name and state. 1 except for the aggregate.", group =>
            group
                .Tenants.CountBy(each => each.Tenant.State)
                .Select(state => new Sample(LabelsOf(group, ("state", state.Key.ToString())), state.Value))
        );
        Add(
            "history_window_seconds",
            "gauge",
            "Age of the tenant's oldest readable revision in seconds. Absent until history has been removed.",
            group => HistoryWindow.SecondsOf(FloorOf(group), node) is { } seconds ? [new(LabelsOf(group), seconds)] : []
        );
    }

    void ObserveLimits()
    {
        Limit("quota_bytes", "The tenant's quota in bytes.", each => each.Limits.QuotaBytes);
        Limit("max_leases", "The tenant's lease limit.", each => each.Limits.MaxLeases);
        Limit("max_watches", "The tenant's watch limit per member.", each => each.Limits.MaxWatches);
        Limit("max_connections", "The tenant's connection limit per member.", each => each.Limits.MaxConnections);
        Limit("memory_allowance_bytes", "The memory that the tenant may use now.", each => each.MemoryAllowance);
        Limit("data_allowance_bytes", "The part of its quota that the tenant may use now.", each => each.DataAllowance);
    }

    void ObserveRequests()
    {
        Add("requests_total", "counter", "Total number of the tenant's completed RPCs.", group =>
            group.Series.Requests.Samples(LabelsOf(group))
        );
        Add("request_duration_seconds", "histogram", "Latency of the tenant's unary RPCs in seconds.", group =>
            group.Series.Seconds.Samples(LabelsOf(group))
        );
        Add("request_failures_total", "counter", "Total number of the tenant's failed RPCs by reason.", group =>
            Enum.GetValues<FailureReason>()
                .SelectMany(reason =>
                    group.Series.Failures[(int)reason].Samples(LabelsOf(group, ("reason", reason.ToString())))
                )
        );
        Add(
            "throttled_total",
            "counter",
            "Total number of writes, watches and connections that a limit of the tenant delayed or rejected.",
            group =>
                Enum.GetValues<TenantLimit>()
                    .SelectMany(limit =>
                        group.Series.Throttled[(int)limit].Samples(LabelsOf(group, ("limit", limit.ToString())))
                    )
        );
    }

    /// <summary>Returns the highest floor of the tenants in a group that have lost history.</summary>
    long FloorOf(TenantGroup group)
    {
        var floors = node.View.HistoryFloors;
        return group.Tenants.Max(each =>
            floors.HighestIn(each.Tenant.Keys) is var floor && floor > each.Tenant.Record.CreatedRevision ? floor : 0
        );
    }

    void Sum(string name, string help, Func<TenantSample, long> valueOf) =>
        Add(name, "gauge", help, group => [new(LabelsOf(group), group.Tenants.Sum(valueOf))]);

    /// <summary>The aggregate has no limits, because its ratio of usage to limit would hide the full tenants.</summary>
    void Limit(string name, string help, Func<TenantSample, long> limitOf) =>
        Add(name, "gauge", help + " Absent if there is no limit.", group =>
            group.Label != TenantActivity.Others && limitOf(group.Tenants[0]) is not EffectiveLimits.None and var limit
                ? [new(LabelsOf(group), limit)]
                : []
        );

    void Add(string name, string type, string help, Func<TenantGroup, IEnumerable<Sample>> samplesOf) =>
        MetricRegistry.Add(Prefix + name, type, help, () => groups().SelectMany(samplesOf));

    static string LabelsOf(TenantGroup group, params (string, string)[] more) =>
        Labels.Format([("tenant", group.Label), .. more]);
}
