using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>Describes what root can read from a cluster. Fixtures store the text, so its form is fixed.</summary>
static class ClusterContent
{
    static readonly ByteString Everything = ByteString.CopyFrom(0);

    public static async Task<string> ReadAsync(MemberProcess member)
    {
        using var root = await UserClient.ConnectAsync(member, "root", certificates: null, default);
        IAsyncEnumerable<string>[] parts = [KeysAsync(root), LeasesAsync(root), UsersAsync(root), TenantsAsync(root)];
        var text = new StringBuilder();
        foreach (var part in parts)
        await foreach (var line in part)
            text.Append(line).Append('\n');
        return text.ToString();
    }

    static async IAsyncEnumerable<string> KeysAsync(UserClient root)
    {
        var range = new RangeRequest { Key = Everything, RangeEnd = Everything };
        var latest = await root.Kv.RangeAsync(range);
        foreach (var pair in latest.Kvs)
            yield return $"key {Convert.ToHexStringLower(pair.Key.Span)} created {pair.CreateRevision} modified"
                + $" {pair.ModRevision} version {pair.Version} lease {pair.Lease:x} value {Hash(pair.Value.Span)}";
        for (range.Revision = latest.Header.Revision - 3; range.Revision <= latest.Header.Revision; range.Revision++)
        {
            var pairs = (await root.Kv.RangeAsync(range)).Kvs;
            yield return $"revision {range.Revision} {Hash([.. pairs.SelectMany(pair => pair.ToByteArray())])}";
        }
    }

    static async IAsyncEnumerable<string> LeasesAsync(UserClient root)
    {
        foreach (var id in (await root.Leases.LeaseLeasesAsync(new())).Leases.Select(lease => lease.ID).Order())
        {
            var lease = await root.Leases.LeaseTimeToLiveAsync(new() { ID = id, Keys = true });
            yield return $"lease {id:x} for {lease.GrantedTTL} s with {lease.Keys.Count} keys";
        }
    }

    static async IAsyncEnumerable<string> UsersAsync(UserClient root)
    {
        foreach (var user in (await root.Auth.UserListAsync(new())).Users)
            yield return $"user {user} {(await root.Auth.UserGetAsync(new() { Name = user })).Roles}";
        foreach (var role in (await root.Auth.RoleListAsync(new())).Roles)
            yield return $"role {role} {(await root.Auth.RoleGetAsync(new() { Role = role })).Perm}";
    }

    static async IAsyncEnumerable<string> TenantsAsync(UserClient root)
    {
        foreach (var tenant in (await root.Tenants.ListAsync(new())).Tenants)
            yield return $"tenant {tenant.Id} {tenant.Name} {tenant.State} quota {tenant.Limits?.QuotaBytes} users"
                + $" {tenant.Users} keys {tenant.Keys} leases {tenant.Leases} suspended {tenant.Suspended}";
    }

    static string Hash(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes))[..16];
}
