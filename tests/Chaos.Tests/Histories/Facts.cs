using Store.Protocol.Authpb;

namespace Chaos.Tests;

/// <summary>
/// Describes the state other than keys as a set of sentences. The workload never reuses a name, so a fact becomes true
/// at most once.
/// </summary>
static class Facts
{
    /// <summary>The workload's other leases can expire before a restored cluster has been read.</summary>
    public const long LongTtl = 3600;

    public const string AuthEnabled = "authentication is enabled";

    public static string User(string user) => $"user {user}";

    public static string Role(string role) => $"role {role}";

    public static string Grant(string user, string role) => $"user {user} has role {role}";

    public static string Permission(string role, Permission permission) =>
        $"role {role} may {permission.PermType} {permission.Key.ToStringUtf8()}..{permission.RangeEnd.ToStringUtf8()}";

    public static string Tenant(string tenant) => $"tenant {tenant}";

    public static string TenantUser(string tenant, string user) => $"tenant {tenant} has user {user}";

    public static string Lease(string keyspace, long id, long ttl) => $"{keyspace} has lease {id} of {ttl} s";

    public static bool IsLeaseOf(string keyspace, string fact) =>
        fact.StartsWith($"{keyspace} has lease ", StringComparison.Ordinal);
}
