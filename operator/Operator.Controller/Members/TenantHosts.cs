using System.Collections.Concurrent;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Tenants;

namespace Operator.Controller.Members;

/// <summary>A cluster as its last reconcile observed it.</summary>
/// <param name="Cluster">The StoreCluster with the spec that is in effect.</param>
/// <param name="Member">The member that listed the tenants, or <c>null</c> if no member did.</param>
/// <param name="Defaults">The default limits that are in effect in the store.</param>
sealed record TenantHost(StoreCluster Cluster, MemberEndpoint? Member, LimitValues Defaults)
{
    /// <summary>
    /// The URLs and credentials with which the target of a move replicates from this cluster, or <c>null</c> if no
    /// member is available over TLS.
    /// </summary>
    public SourceAccess? Access { get; init; }
}

/// <summary>
/// Shares each cluster's observation, connection and token with the reconciles of its tenants. A tenant's reconcile
/// therefore never reads the cluster's Secrets, authenticates or opens a connection.
/// </summary>
/// <param name="onChange">Called when a cluster has changed in a way that affects its tenants.</param>
sealed class TenantHosts(MemberPool members, LoginTokens tokens, Action<ObjectKey> onChange)
{
    readonly ConcurrentDictionary<ObjectKey, TenantHost> hosts = new();

    /// <summary>Returns the last observation of this StoreCluster, or <c>null</c> if there is none yet.</summary>
    public TenantHost? Find(StoreCluster cluster) =>
        hosts.TryGetValue(ObjectKey.Of(cluster), out var host) && host.Cluster.Uid() == cluster.Uid() ? host : null;

    /// <summary>Returns a client for the cluster's tenants, or <c>null</c> if no member is available.</summary>
    public TenantClient? Connect(StoreCluster cluster, CancellationToken cancellation) =>
        Find(cluster)?.Member is { } member ? Connect(cluster, member, cancellation) : null;

    public TenantClient Connect(StoreCluster cluster, MemberEndpoint member, CancellationToken cancellation) =>
        new(
            members.Session(
                member with
                {
                    MaxResponseBytes = TenantClient.MaxResponseBytes,
                },
                tokens.Find(cluster)?.Token,
                cancellation
            )
        );

    public void Publish(TenantHost host)
    {
        var key = ObjectKey.Of(host.Cluster);
        var before = Find(host.Cluster);
        hosts[key] = host;
        if (before is null || Version(before) != Version(host))
            onChange(key);
    }

    public void Forget(ObjectKey cluster)
    {
        if (hosts.TryRemove(cluster, out _))
            onChange(cluster);
    }

    static (long?, string?, long?, bool, LimitValues) Version(TenantHost host) =>
        (
            host.Cluster.Generation(),
            host.Cluster.Status?.ClusterId,
            host.Cluster.Status?.Replication?.Epoch,
            host.Member is null,
            host.Defaults
        );
}
