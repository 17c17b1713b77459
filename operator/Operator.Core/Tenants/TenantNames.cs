using System.Security.Cryptography;
using System.Text;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tenants;

/// <summary>The names of a StoreTenant's user and objects.</summary>
public static class TenantNames
{
    /// <summary>The label that contains the StoreTenant's name, on the objects in its namespace.</summary>
    public const string Label = "storecluster.io/tenant";

    /// <summary>The annotation that contains the tenant's name in the store, on the Secret of its CA.</summary>
    public const string CAAnnotation = "storecluster.io/tenant-ca";

    const int ReadableLength = 32,
        HashLength = 24;

    /// <summary>
    /// Returns the user name, such as <c>tenant.shop.orders.1f0c…</c>. It fits the 64 characters of a common name.
    /// </summary>
    /// <remarks>
    /// The suffix is a hash of the UID, which the API server assigns. The author of a StoreTenant therefore cannot
    /// choose the name of another user, and the credentials of a deleted StoreTenant are not valid for its successor.
    /// </remarks>
    public static string User(StoreTenant tenant)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{tenant.StoreName}/{tenant.Uid()}"));
        return UserPrefix(tenant.StoreName) + Convert.ToHexStringLower(hash)[..HashLength];
    }

    public static bool IsUser(string storeName, string user) =>
        UserPrefix(storeName) is var prefix
        && user.Length == prefix.Length + HashLength
        && user.StartsWith(prefix, StringComparison.Ordinal);

    /// <summary>Returns the name of the Service in the tenant's namespace.</summary>
    public static string Service(StoreTenant tenant) => $"{tenant.Name()}-tenant";

    public static string Endpoint(StoreTenant tenant) => $"https://{Host(tenant)}:{Ports.Client}";

    /// <summary>
    /// Returns the names for which members present the tenant's certificate. SERVICE.NAMESPACE is omitted, because a
    /// namespace could be named like a top-level domain in which the cluster itself has a name.
    /// </summary>
    public static IReadOnlyList<string> ServerNames(StoreTenant tenant, string clusterDomain) =>
        [Host(tenant), $"{Host(tenant)}.{clusterDomain}"];

    /// <summary>
    /// Returns the name of the Secret with the tenant's CA and server certificate, in the cluster's namespace.
    /// </summary>
    public static string CASecret(StoreTenant tenant, TenantClusterReference cluster) =>
        CASecretIn(cluster.Name, tenant.StoreName);

    public static string CASecretIn(string cluster, string storeName) => $"{cluster}-tenant-ca.{storeName}";

    static string Host(StoreTenant tenant) => $"{Service(tenant)}.{tenant.Namespace()}.svc";

    static string UserPrefix(string storeName) => $"tenant.{storeName[..Math.Min(storeName.Length, ReadableLength)]}.";
}
