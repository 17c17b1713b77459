using Store.Protocol.Replication;
using Store.State.Auth;
using Store.State.Keyspaces;

namespace Store.State.Links;

/// <summary>Converts users, roles and tenants to and from the form in which they are replicated.</summary>
static class AuthStates
{
    public static AuthState Of(AuthView auth) =>
        new()
        {
            Enabled = auth.Enabled,
            Revision = auth.Revision,
            EnabledSince = auth.EnabledSince,
            Users = { auth.UsersInOrder.Select(Of) },
            Roles = { auth.RolesInOrder.Select(role => role.ToMessage()) },
            Tenants = { auth.Tenants.All.Select(tenant => tenant.Record) },
            Catalog = auth.Tenants.Catalog,
        };

    /// <summary>Returns the parts of a tenant's definition that move with it.</summary>
    public static AuthState Of(AuthView auth, Tenant tenant) =>
        new()
        {
            Users = { auth.HoldersOf(tenant.Role).OrderBy(user => user.Name, AuthView.NameOrder).Select(Of) },
            Tenants =
            {
                new Protocol.Replicated.TenantRecord
                {
                    Id = tenant.Id,
                    Name = tenant.Name,
                    RolePrefix = tenant.Record.RolePrefix,
                    Limits = tenant.Record.Limits,
                    Endpoint = tenant.Record.Endpoint,
                    Owner = tenant.Record.Owner,
                    Suspended = tenant.Record.Suspended,
                    SuspendedByOwner = tenant.Record.SuspendedByOwner,
                },
            },
        };

    /// <summary>Returns <c>null</c> if the tenants contradict each other or a user is malformed.</summary>
    public static AuthView? TryRead(AuthState state)
    {
        var tenants = TenantDirectory.Empty with { Catalog = state.Catalog ?? new() };
        foreach (var tenant in state.Tenants.Select(record => new Tenant(record)))
        {
            if (tenant.Id == 0 || TenantRepair.ConflictingTenants(tenants, tenant).Any())
                return null;
            tenants = tenants.With(tenant);
        }
        if (state.Revision == 0 || state.Users.Any(user => user.User is null))
            return null;
        var users = state.Users.Select(user => AuthUser.FromMessage(user.User, user.PasswordSince));
        var roles = state.Roles.Select(AuthRole.FromMessage);
        return new(
            state.Enabled,
            state.Revision,
            state.EnabledSince,
            AuthView.Initial.Users.SetItems(users.Select(user => KeyValuePair.Create(user.Name, user))),
            AuthView.Initial.Roles.SetItems(roles.Select(role => KeyValuePair.Create(role.Name, role)))
        )
        {
            Tenants = tenants,
        };
    }

    static ReplicatedUser Of(AuthUser user) => new() { User = user.ToMessage(), PasswordSince = user.PasswordSince };
}
