using Store.Protocol.Replication;
using Store.Protocol.Tenants;

namespace Store.State.Keyspaces;

/// <summary>
/// What a keyspace serves. The cluster and each tenant are keyspaces. Each member is <c>None</c> if the keyspace serves
/// that kind of request, and otherwise the error that the request gets.
/// </summary>
/// <param name="Writes">Writes and linearizable reads, which only one cluster at a time may serve.</param>
/// <param name="LocalReads">Serializable reads and watches, which a standby serves too.</param>
/// <param name="Leases">
/// The renewal, revocation and expiry of leases. They pause while another cluster serves the keyspace or is about to,
/// and while the tenant is suspended.
/// </param>
public readonly record struct KeyspaceState(StoreError Writes, StoreError LocalReads, StoreError Leases)
{
    static readonly KeyspaceState Serving = Rejecting(StoreError.None);

    public bool ServesWrites => Writes == StoreError.None;

    public bool ServesLocalReads => LocalReads == StoreError.None;

    /// <summary>Root's writes to a tenant's keys, which pause only for a move.</summary>
    internal StoreError WritesByRoot => Leases == StoreError.TenantSuspended ? StoreError.None : Leases;

    /// <summary>
    /// Returns the state of a keyspace. This function is the only definition: the state machine, the request pipeline
    /// and the leader's jobs all use it. The cluster's state takes precedence over a tenant's.
    /// </summary>
    /// <param name="tenant">A tenant ID, or 0 for the cluster.</param>
    internal static KeyspaceState Of(ReplicationView links, TenantDirectory tenants, uint tenant)
    {
        var cluster = OfCluster(links);
        return tenant == 0 ? cluster : cluster.Then(OfTenant(tenants.Find(tenant)));
    }

    internal static KeyspaceState OfCluster(ReplicationView links) =>
        links.Role switch
        {
            ClusterRole.Fenced => Rejecting(StoreError.ClusterFenced),
            ClusterRole.Standby when links.IsCopying => Rejecting(StoreError.StandbyCopying),
            ClusterRole.Standby => Rejecting(StoreError.NotPrimary) with { LocalReads = StoreError.None },
            ClusterRole.Waiting => Rejecting(StoreError.ClusterWaiting),
            _ => Serving,
        };

    /// <summary>Returns why a tenant's users are not served, regardless of the cluster's state.</summary>
    /// <param name="tenant">The caller's tenant, or <c>null</c> if the caller has none.</param>
    public static StoreError RejectionOf(Tenant? tenant) => tenant is null ? StoreError.None : OfTenant(tenant).Writes;

    /// <summary>Leases keep expiring during an operation within this cluster, and after their tenant is gone.</summary>
    static KeyspaceState OfTenant(Tenant? tenant) =>
        tenant?.State switch
        {
            TenantState.Receiving or TenantState.Moved => Rejecting(StoreError.TenantUnavailable),
            _ when tenant is { IsSuspended: true } => Rejecting(StoreError.TenantSuspended),
            TenantState.Active => Serving,
            _ => Rejecting(StoreError.TenantUnavailable) with { Leases = StoreError.None },
        };

    static KeyspaceState Rejecting(StoreError error) => new(error, error, error);

    static StoreError First(StoreError a, StoreError b) => a != StoreError.None ? a : b;

    KeyspaceState Then(KeyspaceState inner) =>
        new(First(Writes, inner.Writes), First(LocalReads, inner.LocalReads), First(Leases, inner.Leases));
}
