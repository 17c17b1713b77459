using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Tenants;

namespace Store.State.Links;

/// <summary>Copies a moving tenant's limits, endpoint and users, so that its credentials work at the target.</summary>
sealed class TenantDefinitions(AuthTable auth, TenantRunner tenants)
{
    /// <summary>
    /// Checks that the definition conflicts with nothing in a cluster. A user outside the tenant is never taken over,
    /// because the move would replace that user's password.
    /// </summary>
    /// <param name="name">The name of the tenant at the target, which may not exist yet.</param>
    public static StoreError Check(AuthView view, string name, AuthState definition)
    {
        var tenant = view.Tenants.Find(name);
        if (
            definition.Tenants is not [var source]
            || definition.Users.Any(user => user.User is not { Name.Length: > 0 })
        )
            return StoreError.InvalidBatch;
        if (tenant is not null && tenant.Record.RolePrefix != source.RolePrefix)
            return StoreError.TenantExists;
        if (source.Endpoint?.ServerNames.Any(name => (view.Tenants.WithServerName(name) ?? tenant) != tenant) == true)
            return StoreError.TenantServerNameTaken;
        var existing = definition
            .Users.Select(user => view.Users.GetValueOrDefault(user.User.Name.ToStringUtf8()))
            .OfType<AuthUser>()
            .ToList();
        if (existing.Exists(user => user.Roles.Length > 0 && (tenant is null || view.TenantOf(user.Name) != tenant)))
            return StoreError.TenantUserTaken;
        // An earlier copy of the tenant had another ID. The move replaces the passwords that it left behind.
        return existing.Exists(user => user.FormerTenant is { } former && former.Name != name)
            ? StoreError.TenantUserReused
            : StoreError.None;
    }

    /// <summary>Creates an empty tenant of the same kind as the source.</summary>
    public StoreError Create(string name, AuthState? definition, ByteString seed)
    {
        if (definition is not null && Check(auth.View, name, definition) is not StoreError.None and var conflict)
            return conflict;
        if (definition?.Tenants[0].RolePrefix is not { IsEmpty: false } prefix)
            return tenants.Create(new() { Name = name }, seed);
        var record = new TenantRecord { Name = name, RolePrefix = prefix };
        var error =
            tenants.Tenants.Catalog.Settings?.RoleTenants != true ? StoreError.RoleTenantsDisabled
            : tenants.Tenants.Overlaps(KeySpan.OfPrefix(prefix)) ? StoreError.TenantPrefixOverlap
            : tenants.HasKeys(KeySpan.OfPrefix(prefix)) ? StoreError.TenantNotEmpty
            : tenants.CheckReservedKeys();
        if (error != StoreError.None || (error = auth.AddRole(name)) != StoreError.None)
            return error;
        auth.GrantPermission(new() { Name = name, Perm = TenantRepair.RoleOf(new(record)).Permissions[0].ToMessage() });
        tenants.Add(record);
        return StoreError.None;
    }

    /// <param name="isMirror">
    /// Whether the move created the tenant. Otherwise, the tenant keeps its own limits, owner, endpoint and users,
    /// and the source can suspend it but cannot resume it.
    /// </param>
    public StoreError Update(Tenant tenant, AuthState definition, bool isMirror)
    {
        if (Check(auth.View, tenant.Name, definition) is not StoreError.None and var error)
            return error;
        var source = definition.Tenants[0];
        var updated = tenant.With(record =>
        {
            if (isMirror)
            {
                record.Limits = source.Limits;
                record.Owner = source.Owner;
            }
            if (isMirror || record.Endpoint is not { ServerNames.Count: > 0 })
                record.Endpoint = source.Endpoint;
            record.Suspended = source.Suspended || (!isMirror && record.Suspended);
            record.SuspendedByOwner = source.SuspendedByOwner || (!isMirror && record.SuspendedByOwner);
        });
        if (!updated.Record.Equals(tenant.Record))
            auth.SaveTenant(updated);
        var users = definition.Users.Select(user => AuthUser.FromMessage(user.User, 0)).ToList();
        foreach (var user in users)
            Join(user, tenant.Role);
        var others = auth.View.HoldersOf(tenant.Role).Select(user => user.Name).Except(users.Select(user => user.Name));
        foreach (var name in isMirror ? others.Order(AuthView.NameOrder).ToList() : [])
            auth.RevokeRole(name, tenant.Role);
        return StoreError.None;
    }

    void Join(AuthUser user, string role)
    {
        if (
            auth.View.Users.GetValueOrDefault(user.Name) is { } known
            && (known.NoPassword != user.NoPassword || !known.PasswordHash.Span.SequenceEqual(user.PasswordHash.Span))
        )
            auth.DeleteUser(user.Name);
        auth.AddUser(user.Name, user.PasswordHash, user.NoPassword);
        auth.GrantRole(user.Name, role);
    }
}
