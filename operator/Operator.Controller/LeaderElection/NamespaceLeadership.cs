using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;

namespace Operator.Controller.LeaderElection;

/// <summary>Of several installations of the operator, one looks after a namespace: the one that looks after its oldest
/// StoreCluster, for as long as it runs.</summary>
/// <remarks>
/// A StoreCluster's status names the Lease of its operator. Pods of one installation share that Lease, and only its
/// holder works (<see cref="LeaderElector"/>). The Lease of another one is looked at here. When it has not moved for a
/// while, nobody holds it, and this installation takes over.
/// <para>
/// With `watchNamespaces` an operator may not read Leases elsewhere. Then it asks in the StoreCluster, which both can
/// write: (1) it puts its own Lease into status.successor;
/// (2) an operator that runs sees the change and writes the status anew, without a successor;
/// (3) if the question stays, nobody looks after the namespace.
/// </para>
/// </remarks>
/// <param name="own">This installation's Lease; null where it has none, and then it looks after everything.</param>
sealed class NamespaceLeadership(
    KubeApi api,
    ObjectCache<StoreCluster> clusters,
    Fence fence,
    string? own,
    TimeProvider time
)
{
    /// <summary>Twice as long as a Lease lasts: the pods of an installation that is upgraded follow one
    /// another.</summary>
    static readonly TimeSpan GoneAfter = 2 * LeaderElector.Duration;

    /// <summary>Of a namespace and a name, as Kubernetes limits them.</summary>
    const int MaxNameLength = 63 + 1 + 253;

    /// <summary>A tenant may write another name each time.</summary>
    const int MaxLeases = 1000;

    static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(5);

    /// <summary>An operator that is started anew, with a new image, must be able to answer.</summary>
    static readonly TimeSpan TakeoverDelay = TimeSpan.FromMinutes(2);
    static readonly TimeSpan ProbeInterval = TimeSpan.FromMinutes(10);

    /// <param name="Since">When it was first seen at this version. A timestamp: the wall clock may be set.</param>
    /// <param name="MayLead">It is an operator's, as far as is known.</param>
    /// <param name="Refused">Why it cannot be read; null when it can, or is not there.</param>
    sealed record Seen(string? Version, long Since, long LookedAt, bool MayLead, string? Refused);

    readonly ConcurrentDictionary<string, Seen> leases = new(StringComparer.Ordinal);

    /// <summary>When each StoreCluster's operator was asked last.</summary>
    readonly ConcurrentDictionary<ObjectKey, long> questions = new();

    public string? Own => own;

    /// <summary>Who else looks after this namespace, and what to do; null when this installation does.</summary>
    public async Task<string?> ObjectionAsync(string @namespace, CancellationToken cancellation)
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
        var lease = await LookAsync(leader, cancellation);
        if (!lease.MayLead || time.GetElapsedTime(lease.Since) >= GoneAfter)
            return null;
        var who =
            $"the operator with the Lease {leader} looks after this namespace, and the one with the Lease"
            + $" {own} leaves it alone";
        if (lease.Refused is null)
            return $"{who}; uninstall one of them, or give them other namespaces";
        return await IsAliveAsync(oldest, cancellation)
            ? $"{who}; it cannot read that Lease ({lease.Refused}), so it asks in status.successor, and takes"
                + $" over when nobody answers within {TakeoverDelay.TotalMinutes:F0} minutes"
            : null;
    }

    /// <summary>Whether somebody still looks after it, as far as is known.</summary>
    async Task<bool> IsAliveAsync(StoreCluster cluster, CancellationToken cancellation)
    {
        var key = ObjectKey.Of(cluster);
        var now = time.GetTimestamp();
        if (questions.Count >= MaxLeases)
            questions.Clear();
        if (cluster.Status!.Successor == own)
            return time.GetElapsedTime(questions.GetOrAdd(key, now), now) < TakeoverDelay;
        if (questions.TryGetValue(key, out var asked) && time.GetElapsedTime(asked, now) < ProbeInterval)
            return true;
        fence.Require();
        var question = new JsonObject
        {
            ["metadata"] = new JsonObject { ["resourceVersion"] = cluster.Metadata.ResourceVersion },
            ["status"] = new JsonObject { ["successor"] = own },
        };
        if (await api.PatchStatusAsync<StoreCluster>(key, question.ToJsonString(), cancellation) is null)
            questions[key] = now;
        return true;
    }

    async Task<Seen> LookAsync(string lease, CancellationToken cancellation)
    {
        var now = time.GetTimestamp();
        var seen = leases.GetValueOrDefault(lease);
        if (seen is null || time.GetElapsedTime(seen.LookedAt, now) >= LookInterval)
        {
            var there = lease.Split('/') is [var @namespace, var name]
                ? await api.GetAsync<V1Lease>(new ObjectKey(@namespace, name), cancellation)
                : new ApiResult<V1Lease>(null, null);
            var version = there.Value?.Metadata.ResourceVersion;
            // A tenant may have written any Lease into the status, such as one of Kubernetes' own, which always moves.
            var mayLead = there.Value is { } found
                ? LeaderElector.IsOperators(found)
                : there.Error is { NotFound: false };
            var moves = seen is null || version != seen.Version || there.Error is not null;
            if (leases.Count >= MaxLeases)
                leases.Clear();
            leases[lease] = seen = new Seen(
                version,
                moves ? now : seen!.Since,
                now,
                mayLead,
                there.Error is { NotFound: false } error ? error.ToString() : null
            );
        }

        return seen;
    }
}
