using System.Collections.Concurrent;
using Store.Node.Loop;
using Store.Protocol.Tenants;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State.Keyspaces;
using Store.State.Views;
using Store.Telemetry.Metrics;

namespace Store.Rpc.Monitoring;

/// <summary>The state of one tenant on this member at the time of a scrape.</summary>
readonly record struct TenantSample(
    Tenant Tenant,
    KeyspaceUsage Usage,
    EffectiveLimits Limits,
    TenantLoad Load,
    long MemoryAllowance,
    long DataAllowance
);

/// <summary>The tenants that share one value of the <c>tenant</c> label.</summary>
sealed record TenantGroup(string Label, TenantSeries Series, List<TenantSample> Tenants);

/// <summary>
/// Counts the requests of each tenant. At most <see cref="MaxExported"/> tenants have their own series, and the others
/// share one. A request is counted in the series that its tenant has at that time, so no counter ever decreases when
/// the ranking changes.
/// </summary>
public sealed class TenantActivity(INode node, FlowController flow, TimeProvider time)
{
    public const int MaxExported = 100;

    /// <summary>The label of the shared series. It is not a valid tenant name.</summary>
    public const string Others = "(other)";

    static readonly TimeSpan HalfLife = TimeSpan.FromMinutes(5);

    readonly ConcurrentDictionary<uint, Entry> entries = new();
    readonly TenantSeries shared = new();
    long sampledAt = time.GetTimestamp();

    /// <summary>Counts a call that has ended.</summary>
    public void Record(Tenant tenant, RpcCall call, TimeSpan duration)
    {
        var entry = entries.TryGetValue(tenant.Id, out var known) ? known : Add(tenant.Id);
        var series = entry.Series ?? shared;
        entry.Requests.Add();
        series.Requests.Add();
        if (call.Stream is null && call.Method.Flow != FlowClass.LongRunning)
            series.Seconds.Record(duration.TotalSeconds);
        if (TenantSeries.ReasonOf(call.Error, call.Status.StatusCode) is { } reason)
            series.Failures[(int)reason].Add();
    }

    public TenantLoad LoadOf(Tenant tenant)
    {
        if (flow.Tenants.Find(tenant.Id) is not { } share)
            return new TenantLoad();
        var seats = share.Client.ShareOf(flow.Scheduler.Seats);
        return new TenantLoad
        {
            Requests = entries.GetValueOrDefault(tenant.Id)?.Requests.Value ?? 0,
            WrittenBytes = share.WrittenBytes,
            Seats = seats.InUse,
            QueuedRequests = seats.Waiting,
            BufferBytes = share.Client.ChargedBytes,
            Watches = share.Watches,
            Connections = share.Connections,
        };
    }

    /// <summary>Ranks the tenants and returns one group per label value. Calls must not overlap.</summary>
    internal List<TenantGroup> Sample(StateView view)
    {
        var tenants = view.Auth.Tenants;
        var now = time.GetTimestamp();
        var decay = Math.Pow(0.5, time.GetElapsedTime(sampledAt, now) / HalfLife);
        sampledAt = now;
        RemoveDeleted(tenants);
        var samples = tenants.All.Select(tenant => SampleOf(view, tenant, decay)).ToList();
        // A role can have any name, including the label of the shared series.
        var selected = TenantRanking.Select(
            [.. samples.Where(each => each.Tenant.Name != Others).Select(Rank)],
            MaxExported
        );
        var groups = new List<TenantGroup>();
        var others = new TenantGroup(Others, shared, []);
        foreach (var sample in samples)
        {
            if (selected.Contains(sample.Tenant.Id))
                groups.Add(new(sample.Tenant.Name, Add(sample.Tenant.Id).Series ??= new(), [sample]));
            else
            {
                entries.GetValueOrDefault(sample.Tenant.Id)?.Series = null;
                others.Tenants.Add(sample);
            }
        }
        return others.Tenants.Count == 0 ? groups : [.. groups, others];
    }

    Entry Add(uint id)
    {
        // Scrapes remove deleted tenants, but a member may never be scraped.
        if (node.View.Auth.Tenants is var tenants && entries.Count > 2 * tenants.All.Length + MaxExported)
            RemoveDeleted(tenants);
        return entries.GetOrAdd(id, _ => new() { Series = tenants.All.Length <= MaxExported ? new() : null });
    }

    void RemoveDeleted(TenantDirectory tenants)
    {
        foreach (var (id, _) in entries)
            if (id <= tenants.Catalog.LastId && tenants.Find(id) is null)
                entries.TryRemove(id, out _);
    }

    TenantSample SampleOf(StateView view, Tenant tenant, double decay)
    {
        var share = flow.Tenants.Find(tenant.Id);
        var entry = entries.GetValueOrDefault(tenant.Id) ?? (share is null ? null : Add(tenant.Id));
        entry?.Update(share, entry.Series ?? shared, decay);
        var limits = view.Auth.Tenants.LimitsOf(tenant);
        return new(
            tenant,
            view.UsageOf(tenant.Id),
            limits,
            LoadOf(tenant),
            view.MemoryAllowanceOf(tenant),
            view.DataAllowanceOf(tenant)
        );
    }

    RankedTenant Rank(TenantSample sample)
    {
        var (tenant, usage, limits, load, memoryAllowance, dataAllowance) = sample;
        var entry = entries.GetValueOrDefault(tenant.Id);
        double[] ratios =
        [
            (double)usage.Bytes / Math.Max(1, dataAllowance),
            (double)usage.ResidentBytes / Math.Max(1, memoryAllowance),
            (double)usage.Leases / limits.MaxLeases,
            (double)load.Watches / limits.MaxWatches,
            (double)load.Connections / limits.MaxConnections,
        ];
        var pressure = ratios.Max();
        var isImpaired = tenant.IsFenced || tenant.IsSuspended || entry?.RecentThrottling >= 0.5;
        return new(tenant.Id, isImpaired ? 1 + pressure : pressure, entry?.RecentRequests ?? 0, entry?.Series != null);
    }

    sealed class Entry
    {
        readonly long[] throttledBefore = new long[3];
        long requestsBefore;

        public Counter Requests { get; } = new();

        /// <summary>The tenant's own series, or <c>null</c> if it uses the shared series.</summary>
        public TenantSeries? Series { get; set; }

        /// <summary>The number of requests, which decays by half every <see cref="HalfLife"/>.</summary>
        public double RecentRequests { get; private set; }

        public double RecentThrottling { get; private set; }

        /// <summary>Accounts for the requests and the throttling since the previous scrape.</summary>
        public void Update(TenantShare? share, TenantSeries series, double decay)
        {
            var requests = Requests.Value;
            RecentRequests = RecentRequests * decay + requests - requestsBefore;
            requestsBefore = requests;
            RecentThrottling *= decay;
            if (share is null)
                return;
            Count(TenantLimit.WriteRate, share.DelayedWrites + share.RejectedWrites);
            Count(TenantLimit.Watches, share.RejectedWatches);
            Count(TenantLimit.Connections, share.RejectedConnections);

            void Count(TenantLimit limit, long total)
            {
                var added = Math.Max(0, total - throttledBefore[(int)limit]);
                throttledBefore[(int)limit] = total;
                series.Throttled[(int)limit].Add(added);
                RecentThrottling += added;
            }
        }
    }
}
