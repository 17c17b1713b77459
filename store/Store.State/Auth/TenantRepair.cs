using Store.State.Keyspaces;
using PermissionType = Store.Protocol.Authpb.Permission.Types.Type;

namespace Store.State.Auth;

/// <summary>
/// Adds a tenant to users and roles from another point in time, as a point-in-time restore and a salvage must. The
/// result is always a state that tenant commands could have produced.
/// </summary>
static class TenantRepair
{
    /// <summary>Returns the role that a tenant has.</summary>
    public static AuthRole RoleOf(Tenant tenant) =>
        new(
            tenant.Role,
            tenant.IsRoleTenant ? [new(PermissionType.Readwrite, tenant.Keys.From, tenant.Keys.RangeEnd)] : []
        );

    /// <summary>Returns the tenants that cannot exist together with the given tenant.</summary>
    public static IEnumerable<Tenant> ConflictingTenants(TenantDirectory tenants, Tenant tenant) =>
        new[] { tenants.Find(tenant.Id), tenants.Find(tenant.Name), tenants.WithRole(tenant.Role) }
            .OfType<Tenant>()
            .Union(tenants.Overlaps(tenant.Keys) ? tenants.All.Where(other => other.Keys.Overlaps(tenant.Keys)) : []);

    public static bool IsServerNameTaken(TenantDirectory tenants, Tenant tenant) =>
        tenant.Record.Endpoint?.ServerNames.Any(name => tenants.WithServerName(name) is not null) == true;

    /// <summary>
    /// Adds a tenant and its role in place of its <see cref="ConflictingTenants"/>. It loses its endpoint if another
    /// tenant has one of the server names.
    /// </summary>
    /// <param name="users">
    /// The tenant's only users. An existing user keeps its current password, unless that password now belongs to
    /// another tenant's client.
    /// </param>
    public static AuthView Reinstate(AuthView auth, Tenant tenant, IReadOnlyList<AuthUser> users)
    {
        var reassigned = users.Where(user => (LatestTenantOf(auth, user.Name) ?? tenant.Id) != tenant.Id).ToList();
        auth = auth with { Users = auth.Users.RemoveRange(reassigned.Select(user => user.Name)) };
        foreach (var conflicting in ConflictingTenants(auth.Tenants, tenant).ToList())
            auth = WithoutRole(auth, conflicting.Role) with { Tenants = auth.Tenants.Without(conflicting) };
        if (IsServerNameTaken(auth.Tenants, tenant))
            tenant = tenant.With(record => record.Endpoint = null);
        auth = WithoutRole(auth, tenant.Role);
        foreach (var user in users.Select(user => auth.Users.GetValueOrDefault(user.Name, user)).ToList())
            auth = auth with { Users = auth.Users.SetItem(user.Name, Join(auth.Tenants, user, tenant)) };
        var catalog = auth.Tenants.Catalog.Clone();
        catalog.LastId = Math.Max(catalog.LastId, tenant.Id);
        if (tenant.IsRoleTenant)
            (catalog.Settings ??= new()).RoleTenants = true;
        return auth with
        {
            Enabled = true,
            Roles = auth.Roles.SetItem(tenant.Role, RoleOf(tenant)),
            Tenants = auth.Tenants.With(tenant) with { Catalog = catalog },
        };
    }

    static uint? LatestTenantOf(AuthView auth, string user) =>
        auth.TenantOf(user)?.Id ?? auth.Users.GetValueOrDefault(user)?.FormerTenant?.Id;

    static AuthUser Join(TenantDirectory tenants, AuthUser user, Tenant tenant)
    {
        var others = user.Roles.Where(role => tenants.WithRole(role) is null);
        return user.IsRoot
            ? user
            : user with
            {
                Roles = [.. others.Union([tenant.Role]).Order(AuthView.NameOrder)],
                FormerTenant = null,
            };
    }

    static AuthView WithoutRole(AuthView auth, string role) =>
        auth with
        {
            Roles = auth.Roles.Remove(role),
            Users = auth.Users.SetItems(
                auth.HoldersOf(role)
                    .Select(user => user.Leaving(auth.Tenants.WithRole(role)))
                    .Select(user => KeyValuePair.Create(user.Name, user with { Roles = user.Roles.Remove(role) }))
            ),
        };
}
