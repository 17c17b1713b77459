using Google.Protobuf;
using Store.Protocol.Tenants;

namespace Chaos.Tests;

/// <summary>
/// Keeps changing the state that has no revisions, so that no two backups have the same. Each step creates a user with
/// a role, a long lease and, if there are tenants, another tenant. It removes those of the previous step.
/// </summary>
sealed class Administrator
{
    List<(string User, IMessage Request)> removals = [];

    /// <summary>Whether authentication is enabled and the first tenant exists.</summary>
    public bool ManagesTenants { get; set; }

    public async Task StepAsync(Client root)
    {
        var (id, tenantLease) = (Client.NewId(), Client.NewId());
        var (name, tenant) = ($"temporary-{id}", $"temporary-tenant-{id}");
        var previous = removals;
        List<(string User, IMessage Request)> requests =
        [
            (Users.Root, new AuthRoleAddRequest { Name = name }),
            (
                Users.Root,
                new AuthRoleGrantPermissionRequest
                {
                    Name = name,
                    Perm = new() { Key = Keys.Held[name] },
                }
            ),
            (
                Users.Root,
                new AuthUserAddRequest
                {
                    Name = name,
                    Options = new() { NoPassword = true },
                }
            ),
            (Users.Root, new AuthUserGrantRoleRequest { User = name, Role = name }),
            (Users.Root, new LeaseGrantRequest { ID = id, TTL = Facts.LongTtl }),
            (Users.Root, Client.NewPut(Keys.Held[name], lease: id)),
        ];
        removals =
        [
            (Users.Root, new AuthUserDeleteRequest { Name = name }),
            (Users.Root, new AuthRoleDeleteRequest { Role = name }),
            (Users.Root, new LeaseRevokeRequest { ID = id }),
        ];
        if (ManagesTenants)
        {
            requests.Add((Users.Root, new TenantCreateRequest { Name = tenant, Users = { tenant } }));
            requests.Add((Users.Tenant(1), new LeaseGrantRequest { ID = tenantLease, TTL = Facts.LongTtl }));
            removals.Add((Users.Root, new TenantDeleteRequest { Name = tenant, WithData = true }));
            removals.Add((Users.Root, new AuthUserDeleteRequest { Name = tenant }));
            removals.Add((Users.Tenant(1), new LeaseRevokeRequest { ID = tenantLease }));
        }
        foreach (var (user, request) in requests.Concat(previous))
            await new Client(root.Cluster, user, root.Random).CallAsync(request);
    }
}
