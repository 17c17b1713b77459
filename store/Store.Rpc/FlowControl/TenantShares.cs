using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http.Features;
using Store.Net.Certificates;
using Store.State.Auth;
using Store.State.Keyspaces;

namespace Store.Rpc.FlowControl;

/// <summary>Holds a <see cref="TenantShare"/> for each tenant that has connected to this member.</summary>
public sealed class TenantShares(TimeProvider time)
{
    readonly ConcurrentDictionary<uint, TenantShare> shares = new();

    /// <summary>Returns a tenant's share, or <c>null</c> if the tenant has not connected yet.</summary>
    public TenantShare? Find(uint id) => shares.GetValueOrDefault(id);

    /// <summary>Returns a tenant's share. Adding one discards the shares of deleted tenants.</summary>
    /// <param name="tenants">The current tenants.</param>
    public TenantShare GetOrAdd(uint id, TenantDirectory tenants)
    {
        if (shares.TryGetValue(id, out var known))
            return known;
        // The directory may be slightly stale, so IDs that it has not assigned yet are kept.
        if (shares.Count >= tenants.All.Length)
            foreach (var (other, _) in shares)
                if (other <= tenants.Catalog.LastId && tenants.Find(other) is null)
                    shares.TryRemove(other, out _);
        return shares.GetOrAdd(id, new TenantShare(id, time));
    }

    /// <summary>
    /// Returns the share of the tenant that a connection's client certificate belongs to, or <c>null</c>. A server name
    /// alone does not identify the tenant, because any client can request it.
    /// </summary>
    public TenantShare? OfCertificate(IFeatureCollection connection, AuthView auth) =>
        connection.Get<ClientCertificateName>() is { } certificate
        && (connection.Get<VirtualHost>()?.Id ?? auth.TenantOf(certificate.CommonName)?.Id) is { } id
            ? GetOrAdd(id, auth.Tenants)
            : null;
}
