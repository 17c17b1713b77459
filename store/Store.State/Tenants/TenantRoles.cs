using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using static Store.State.Auth.RolePrefixes;

namespace Store.State.Tenants;

/// <summary>
/// Keeps tenants consistent with etcd's user and role commands. If role tenants are enabled, a role is a tenant for as
/// long as its only permission is read and write access to one prefix.
/// </summary>
sealed class TenantRoles(AuthTable auth, TenantRunner tenants)
{
    TenantDirectory Tenants => auth.View.Tenants;

    bool IsEnabled => Tenants.Catalog.Settings?.RoleTenants == true;

    /// <summary>Whether authentication must stay enabled, because tenants depend on it.</summary>
    public bool RequiresAuth => !Tenants.All.IsEmpty || IsEnabled;

    public StoreError Configure(TenantSettings change, ByteString seed)
    {
        var settings = Tenants.Catalog.Settings?.Clone() ?? new();
        settings.MergeFrom(change);
        if (settings.Equals(Tenants.Catalog.Settings))
            return StoreError.None;
        var error = settings.RoleTenants ? CheckAllRoles() : StoreError.None;
        if (!settings.RoleTenants && Tenants.All.Any(tenant => tenant is { IsRoleTenant: true, IsFenced: true }))
            error = StoreError.TenantBusy;
        // The role would keep its permission, so the tenant's users would be served again.
        if (!settings.RoleTenants && Tenants.All.Any(tenant => tenant is { IsRoleTenant: true, IsSuspended: true }))
            error = StoreError.TenantSuspended;
        if (error != StoreError.None)
            return error;
        tenants.Seed(seed);
        auth.SaveCatalog(new(Tenants.Catalog) { Settings = settings });
        foreach (var role in auth.View.RolesInOrder.ToList())
            Synchronize(role.Name, auth.View);
        return StoreError.None;
    }

    /// <summary>Checks that a user may be granted a role without breaking the isolation of a tenant.</summary>
    public StoreError CheckGrant(string user, string role) =>
        role == AuthView.Root && auth.View.TenantOf(user) is not null ? StoreError.TenantUserIsRoot
        : Tenants.WithRole(role) is { } tenant ? tenants.CheckUser(user, tenant)
        : StoreError.None;

    /// <summary>
    /// Deletes a role or changes its permissions if every tenant stays isolated, and then creates or removes the role's
    /// tenant.
    /// </summary>
    /// <param name="change">Applies the command to the role.</param>
    public StoreError ChangeRole(Command command, Func<StoreError> change)
    {
        var before = auth.View;
        var name = RoleOf(command)!;
        var error = before.Roles.TryGetValue(name, out var role) ? CheckChange(command, role) : StoreError.None;
        if (error == StoreError.None)
            error = change();
        if (error == StoreError.None)
            Synchronize(name, before);
        return error;
    }

    /// <summary>Returns the keys of the role tenant that a command may create or remove, if there is one.</summary>
    public KeySpan? KeysAffectedBy(Command command) =>
        IsEnabled
        && RoleOf(command) is { } name
        && auth.View.Roles.TryGetValue(name, out var role)
        && (PrefixOf(role) ?? PrefixAfter(command, role)) is { } prefix
            ? KeySpan.OfPrefix(prefix)
            : null;

    void Synchronize(string role, AuthView before)
    {
        var prefix = IsEnabled && auth.View.Roles.TryGetValue(role, out var found) ? PrefixOf(found) : null;
        var tenant = Tenants.WithRole(role);
        if (tenant is null && prefix is not null)
            tenants.Add(new() { Name = role, RolePrefix = prefix });
        else if (tenant is { IsRoleTenant: true } && prefix is null)
            tenants.Remove(tenant, before);
    }

    StoreError CheckChange(Command command, AuthRole role)
    {
        var prefix = PrefixAfter(command, role);
        return Tenants.WithRole(role.Name) switch
        {
            null => IsEnabled && prefix is not null ? CheckNew(role.Name, prefix) : StoreError.None,
            { IsRoleTenant: false } => StoreError.TenantRoleManaged,
            { IsFenced: true } => StoreError.TenantBusy,
            { IsSuspended: true } when prefix is null => StoreError.TenantSuspended,
            // Another permission would silently turn the tenant back into an ordinary role without limits.
            _ when command.RoleGrantPermission is not null && prefix is null => StoreError.TenantRoleManaged,
            _ => StoreError.None,
        };
    }

    StoreError CheckNew(string role, ByteString prefix) =>
        Tenants.Find(role) is not null ? StoreError.TenantExists
        : Tenants.Overlaps(KeySpan.OfPrefix(prefix)) ? StoreError.TenantPrefixOverlap
        : auth.View.HoldersOf(role).Any(user => auth.View.TenantOf(user.Name) is not null) ? StoreError.TenantUserTaken
        : auth.View.HoldersOf(role).Any(user => user.FormerTenant is not null) ? StoreError.TenantUserReused
        : tenants.CheckReservedKeys();

    /// <summary>Checks the roles that are about to become tenants against the tenants and against each other.</summary>
    StoreError CheckAllRoles()
    {
        var spans = new List<KeySpan>();
        var users = new HashSet<string>(StringComparer.Ordinal);
        foreach (var role in auth.View.RolesInOrder)
        {
            if (Tenants.WithRole(role.Name) is not null || PrefixOf(role) is not { } prefix)
                continue;
            if (CheckNew(role.Name, prefix) is not StoreError.None and var error)
                return error;
            if (spans.Exists(KeySpan.OfPrefix(prefix).Overlaps))
                return StoreError.TenantPrefixOverlap;
            if (!auth.View.HoldersOf(role.Name).All(user => users.Add(user.Name)))
                return StoreError.TenantUserTaken;
            spans.Add(KeySpan.OfPrefix(prefix));
        }
        return StoreError.None;
    }
}
