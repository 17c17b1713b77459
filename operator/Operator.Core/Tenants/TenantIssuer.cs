using System.Text.Json;
using k8s.Models;
using Operator.Api;
using Operator.Core.Tls;

namespace Operator.Core.Tenants;

/// <summary>
/// Converts a tenant's CA to and from the copy that is stored with the tenant. That copy reaches every place that the
/// data reaches, so the clients' credentials survive a move, a promotion and the loss of the Secret.
/// </summary>
static class TenantIssuer
{
    /// <summary>The prefix of the entries that contain a copy of each site's <see cref="TenantUsers"/> list.</summary>
    const string UsersOf = "users.";

    /// <summary>Returns the text to store. The lists of other sites are kept.</summary>
    public static string Write(TenantView view, CertificateAuthority ca)
    {
        var entries = new SortedDictionary<string, string?>(ca.Entries(), StringComparer.Ordinal);
        foreach (
            var (key, users) in Entries(view.Stored!)
                .Where(entry => entry.Key.StartsWith(UsersOf, StringComparison.Ordinal))
        )
            entries[key] = users;
        entries[UsersEntry(view.Cluster!)] = TenantUsers.List(view);
        return JsonSerializer.Serialize(entries);
    }

    /// <summary>Returns the users that the cluster's site has listed, or <c>null</c> if it has listed none.</summary>
    public static string? ReadUsers(TenantRecord stored, StoreCluster cluster) =>
        Entries(stored).GetValueOrDefault(UsersEntry(cluster));

    /// <summary>Returns the CA, or <c>null</c> if the tenant does not have one with its private key.</summary>
    public static CertificateAuthority? Read(TenantRecord stored) =>
        CertificateAuthority.Read(TenantObjects.Secret(new V1ObjectMeta(), "Opaque", Entries(stored)))
            is { Current.KeyPem: not null } ca
            ? ca
            : null;

    static string UsersEntry(StoreCluster cluster) => UsersOf + cluster.Spec.Replication?.Site;

    static Dictionary<string, string?> Entries(TenantRecord stored)
    {
        try
        {
            return JsonSerializer.Deserialize<Dictionary<string, string?>>(stored.Tls.Issuer) ?? [];
        }
        catch (JsonException)
        {
            return [];
        }
    }
}
