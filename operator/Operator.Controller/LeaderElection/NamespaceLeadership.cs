using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;

namespace Operator.Controller.LeaderElection;

/// <summary>
/// Decides which of several operator installations manages a namespace. The installation that manages the oldest
/// StoreCluster in a namespace manages the whole namespace, for as long as that installation runs.
/// </summary>
/// <remarks>
/// A StoreCluster's status names the Lease of its operator. The pods of one installation share that Lease, and only the
/// Lease holder reconciles (see <see cref="LeaderElector"/>). This class monitors the Lease of the other installation,
/// and takes over the namespace if that Lease has not been renewed for a while.
/// <para>
/// With <c>watchNamespaces</c>, an operator may lack permission to read Leases in other namespaces. In that case, it
/// probes the other operator through the StoreCluster, which both installations can write. The probe sets
/// status.successor to the name of the probing operator's Lease. If the other operator is running, it sees the change
/// and rewrites the status without that field. If the field remains set, the namespace has no active operator.
/// </para>
/// </remarks>
/// <param name="own">
/// The Lease of this installation. If <c>null</c>, leader election is disabled and the installation manages all
/// namespaces.
/// </param>
sealed class NamespaceLeadership(
    KubeApi api,
    ObjectCache<StoreCluster> clusters,
    LeadershipGuard guard,
    string? own,
    TimeProvider time
)
{
    /// <summary>
    /// How long a Lease must go without renewal before its installation is considered removed. This is twice the Lease
    /// duration, to allow for the failover between pods during an upgrade.
    /// </summary>
    static readonly TimeSpan AbandonedAfter = 2 * LeaderElector.Duration;

    /// <summary>The maximum length of a NAMESPACE/NAME string, based on the Kubernetes limits for both parts.</summary>
    const int MaxNameLength = 63 + 1 + 253;

    /// <summary>
    /// The maximum number of tracked Leases, because a tenant could keep writing new names into the status.
    /// </summary>
    const int MaxLeases = 1000;

    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time to wait for a response to a probe. It is long enough for the other operator to restart with a new
    /// image.
    /// </summary>
    static readonly TimeSpan TakeoverDelay = TimeSpan.FromMinutes(2);
    static readonly TimeSpan ProbeInterval = TimeSpan.FromMinutes(10);

    /// <summary>The last observation of another installation's Lease.</summary>
    /// <param name="Since">The monotonic timestamp at which this version was first seen.</param>
    /// <param name="MayLead">Whether the Lease may belong to an operator.</param>
    /// <param name="ReadError">
    /// The error from reading the Lease, or <c>null</c> if it is readable or does not exist.
    /// </param>
    sealed record LeaseObservation(string? Version, long Since, long CheckedAt, bool MayLead, string? ReadError);

    readonly ConcurrentDictionary<string, LeaseObservation> leases = new(StringComparer.Ordinal);

    /// <summary>The timestamp of the last probe of each StoreCluster's operator.</summary>
    readonly ConcurrentDictionary<ObjectKey, long> probes = new();

    public string? Own => own;

    /// <summary>
    /// Checks whether another installation manages the namespace. Returns a message that names that installation and
    /// describes the remedy, or <c>null</c> if this installation manages the namespace.
    /// </summary>
    public async Task<string?> FindConflictAsync(string @namespace, CancellationToken cancellation)
    {
        if (own is null)
            return null;
        var oldest = clusters
            .All.Where(cluster =>
                cluster.Metadata.NamespaceProperty == @namespace
                && cluster.Status?.Operator is { Length: <= MaxNameLength }
            )
            .MinBy(cluster => (cluster.Metadata.CreationTimestamp, cluster.Metadata.Name));
        if (oldest?.Status!.Operator is not { } leader || leader == own)
            return null;
        var lease = await ObserveLeaseAsync(leader, cancellation);
        if (!lease.MayLead || time.GetElapsedTime(lease.Since) >= AbandonedAfter)
            return null;
        var conflict =
            $"this namespace is managed by the operator with Lease {leader}, so the operator with Lease {own} ignores"
            + $" it";
        if (lease.ReadError is null)
            return $"{conflict}; uninstall one of them, or configure them to watch different namespaces";
        return await IsAliveAsync(oldest, cancellation)
            ? $"{conflict}; the second operator cannot read the Lease of the first ({lease.ReadError}), so it sets"
                + $" status.successor and takes over if that field is not cleared within"
                + $" {TakeoverDelay.TotalMinutes:F0} minutes"
            : null;
    }

    /// <summary>
    /// Returns whether the cluster's operator still appears to be running, and probes it if a probe is due.
    /// </summary>
    async Task<bool> IsAliveAsync(StoreCluster cluster, CancellationToken cancellation)
    {
        var key = ObjectKey.Of(cluster);
        var now = time.GetTimestamp();
        if (probes.Count >= MaxLeases)
            probes.Clear();
        if (cluster.Status!.Successor == own)
            return time.GetElapsedTime(probes.GetOrAdd(key, now), now) < TakeoverDelay;
        if (probes.TryGetValue(key, out var probedAt) && time.GetElapsedTime(probedAt, now) < ProbeInterval)
            return true;
        guard.Require();
        var probe = new JsonObject
        {
            ["metadata"] = new JsonObject { ["resourceVersion"] = cluster.Metadata.ResourceVersion },
            ["status"] = new JsonObject { ["successor"] = own },
        };
        if (await api.PatchStatusAsync<StoreCluster>(key, probe.ToJsonString(), cancellation) is null)
            probes[key] = now;
        return true;
    }

    async Task<LeaseObservation> ObserveLeaseAsync(string lease, CancellationToken cancellation)
    {
        var now = time.GetTimestamp();
        var seen = leases.GetValueOrDefault(lease);
        if (seen is null || time.GetElapsedTime(seen.CheckedAt, now) >= CheckInterval)
        {
            var response = lease.Split('/') is [var @namespace, var name]
                ? await api.GetAsync<V1Lease>(new ObjectKey(@namespace, name), cancellation)
                : new ApiResult<V1Lease>(null, null);
            var version = response.Value?.Metadata.ResourceVersion;
            // A tenant could write the name of any Lease into the status, such as a system Lease that is renewed
            // constantly.
            var mayLead = response.Value is { } found
                ? LeaderElector.IsOperatorLease(found)
                : response.Error is { NotFound: false };
            var hasChanged = seen is null || version != seen.Version || response.Error is not null;
            if (leases.Count >= MaxLeases)
                leases.Clear();
            leases[lease] = seen = new LeaseObservation(
                version,
                hasChanged ? now : seen!.Since,
                now,
                mayLead,
                response.Error is { NotFound: false } error ? error.ToString() : null
            );
        }

        return seen;
    }
}
