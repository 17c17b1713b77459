using System.Buffers.Binary;
using System.Collections.Immutable;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Engine;
using Store.State.Keyspaces;

namespace Store.State.Auth;

/// <summary>
/// Stores the applied users, roles and permissions. Each change creates a new <see cref="View"/> with a higher
/// revision.
/// </summary>
sealed class AuthTable(AppliedBatch batch)
{
    const byte Format = 1;
    const int RowBytes = 18;

    public AuthView View { get; private set; } = AuthView.Initial;

    public RemovalLog Removals { get; } = new(batch);

    public void Restore(IKeyValueEngine engine)
    {
        IEnumerable<EngineRow> Rows(byte[] kind) => engine.Scan(Table.Meta, kind, MetaKeys.EndOf(kind));
        Removals.Restore(engine);
        if (engine.Get(Table.Meta, MetaKeys.Auth) is not { } row)
            return;
        if (row.Length == 0 || row[0] != Format)
            throw new StateFormatException(row.Length == 0 ? (byte)0 : row[0], Format);
        Invariant.Require(row.Length == RowBytes);
        View = new(
            row[1] == 1,
            BinaryPrimitives.ReadUInt64BigEndian(row.AsSpan(2)),
            BinaryPrimitives.ReadUInt64BigEndian(row.AsSpan(10)),
            Rows(MetaKeys.Users)
                .Select(each => AuthUser.Decode(each.Value))
                .ToImmutableDictionary(user => user.Name, StringComparer.Ordinal),
            Rows(MetaKeys.Roles)
                .Select(each => AuthRole.Decode(each.Value))
                .ToImmutableDictionary(role => role.Name, StringComparer.Ordinal)
        )
        {
            Tenants = Rows(MetaKeys.Tenants)
                .Select(each => new Tenant(TenantRecord.Parser.ParseFrom(each.Value)))
                .Aggregate(
                    TenantDirectory.Empty with
                    {
                        Catalog = TenantCatalog.Parser.ParseFrom(engine.Get(Table.Meta, MetaKeys.TenantCatalog) ?? []),
                    },
                    (tenants, tenant) => tenants.With(tenant)
                ),
        };
    }

    /// <summary>Replaces all users, roles and tenants, and writes only the rows that differ.</summary>
    public void Replace(AuthView next)
    {
        var stale = RowsOf(View).ToDictionary(row => ByteString.CopyFrom(row.Key), row => row.Value);
        foreach (var (key, value) in RowsOf(next))
            if (!stale.Remove(ByteString.CopyFrom(key), out var stored) || !stored.AsSpan().SequenceEqual(value))
                batch.Put(Table.Meta, key, value);
        foreach (var key in stale.Keys.Order(KeyOrder))
            batch.Delete(Table.Meta, key.ToByteArray());
        Save(next);
    }

    /// <summary>Returns the rows of the users, roles and tenants in a deterministic order.</summary>
    public static IEnumerable<EngineRow> RowsOf(AuthView view) =>
        [
            .. view.UsersInOrder.Select(user => new EngineRow(MetaKeys.User(user.Name), user.Encode())),
            .. view.RolesInOrder.Select(role => new EngineRow(MetaKeys.Role(role.Name), role.Encode())),
            .. view.Tenants.All.Select(tenant => new EngineRow(
                MetaKeys.Tenant(tenant.Id),
                tenant.Record.ToByteArray()
            )),
            .. view.Tenants.Catalog.ToByteArray() is { Length: > 0 } catalog
                ? [new EngineRow(MetaKeys.TenantCatalog, catalog)]
                : Array.Empty<EngineRow>(),
        ];

    public void SaveTenant(Tenant tenant)
    {
        batch.Put(Table.Meta, MetaKeys.Tenant(tenant.Id), tenant.Record.ToByteArray());
        Advance(View with { Tenants = View.Tenants.With(tenant) });
    }

    public void RemoveTenant(Tenant tenant)
    {
        batch.Delete(Table.Meta, MetaKeys.Tenant(tenant.Id));
        Advance(View with { Tenants = View.Tenants.Without(tenant) });
    }

    /// <summary>Records that the users of a removed tenant have left it.</summary>
    /// <param name="before">The users and roles as they were while the tenant still had its role.</param>
    public void RecordFormerUsers(Tenant tenant, AuthView before)
    {
        var names = before.HoldersOf(tenant.Role).Select(user => user.Name).Order(AuthView.NameOrder);
        Advance(names.Aggregate(View, (next, name) => Put(next, next.Users[name].Leaving(tenant))));
    }

    public void SaveCatalog(TenantCatalog catalog)
    {
        batch.Put(Table.Meta, MetaKeys.TenantCatalog, catalog.ToByteArray());
        Advance(View with { Tenants = View.Tenants with { Catalog = catalog } });
    }

    /// <summary>
    /// Enables authentication. As in etcd, the auth revision does not change. Can return <c>RootUserNotExist</c>,
    /// <c>RootRoleNotExist</c> or <c>AuthRevisionOld</c>.
    /// </summary>
    /// <param name="ifRevision">
    /// The auth revision at which the caller verified the users and roles, or 0 to skip this check. Any client can
    /// change users and roles until authentication is enabled.
    /// </param>
    public StoreError Enable(ulong ifRevision)
    {
        if (ifRevision != 0 && ifRevision != View.Revision)
            return StoreError.AuthRevisionOld;
        if (View.Enabled)
            return StoreError.None;
        if (!View.Users.TryGetValue(AuthView.Root, out var root))
            return StoreError.RootUserNotExist;
        if (!root.IsRoot)
            return StoreError.RootRoleNotExist;
        Save(View with { Enabled = true, EnabledSince = View.Revision });
        return StoreError.None;
    }

    public StoreError Disable()
    {
        if (View.Enabled)
            Advance(View with { Enabled = false });
        return StoreError.None;
    }

    /// <summary>Adds a user. Can return <c>UserEmpty</c> or <c>UserAlreadyExists</c>.</summary>
    public StoreError AddUser(string name, ReadOnlyMemory<byte> hash, bool noPassword)
    {
        if (name.Length == 0)
            return StoreError.UserEmpty;
        if (View.Users.ContainsKey(name))
            return StoreError.UserAlreadyExists;
        Advance(Put(View, new AuthUser(name, noPassword ? default : hash, noPassword, [], View.Revision + 1)));
        return StoreError.None;
    }

    /// <summary>Changes a user's password. Can return <c>UserNotFound</c>.</summary>
    public StoreError ChangePassword(string name, ReadOnlyMemory<byte> hash)
    {
        if (!View.Users.TryGetValue(name, out var user))
            return StoreError.UserNotFound;
        Advance(
            Put(View, user with { PasswordHash = user.NoPassword ? default : hash, PasswordSince = View.Revision + 1 })
        );
        return StoreError.None;
    }

    /// <summary>Deletes a user. Can return <c>InvalidAuthManagement</c> or <c>UserNotFound</c>.</summary>
    public StoreError DeleteUser(string name)
    {
        if (View.Enabled && name == AuthView.Root)
            return StoreError.InvalidAuthManagement;
        if (!View.Users.ContainsKey(name))
            return StoreError.UserNotFound;
        batch.Delete(Table.Meta, MetaKeys.User(name));
        Advance(View with { Users = View.Users.Remove(name) });
        return StoreError.None;
    }

    /// <summary>
    /// Grants a role to a user. Built-in roles do not have to be created first, and granting a role twice has no
    /// effect. Can return <c>UserNotFound</c> or <c>RoleNotFound</c>.
    /// </summary>
    public StoreError GrantRole(string name, string role)
    {
        if (!View.Users.TryGetValue(name, out var user))
            return StoreError.UserNotFound;
        if (role is not (AuthView.Root or AuthView.ReadWrite or AuthView.History) && !View.Roles.ContainsKey(role))
            return StoreError.RoleNotFound;
        if (View.Tenants.WithRole(role) is not null)
            user = user with { FormerTenant = null };
        if (!user.Roles.Contains(role))
            Advance(Put(View, user with { Roles = [.. user.Roles.Append(role).Order(AuthView.NameOrder)] }));
        return StoreError.None;
    }

    /// <summary>
    /// Revokes a role from a user. Can return <c>InvalidAuthManagement</c>, <c>UserNotFound</c> or
    /// <c>RoleNotGranted</c>.
    /// </summary>
    public StoreError RevokeRole(string name, string role)
    {
        if (View.Enabled && name == AuthView.Root && role == AuthView.Root)
            return StoreError.InvalidAuthManagement;
        if (!View.Users.TryGetValue(name, out var user))
            return StoreError.UserNotFound;
        if (!user.Roles.Contains(role))
            return StoreError.RoleNotGranted;
        Advance(Put(View, user.Leaving(View.Tenants.WithRole(role)) with { Roles = user.Roles.Remove(role) }));
        return StoreError.None;
    }

    /// <summary>Adds a role. Can return <c>RoleEmpty</c> or <c>RoleAlreadyExists</c>.</summary>
    public StoreError AddRole(string name)
    {
        if (name.Length == 0)
            return StoreError.RoleEmpty;
        if (View.Roles.ContainsKey(name))
            return StoreError.RoleAlreadyExists;
        Advance(Put(View, new AuthRole(name, [])));
        return StoreError.None;
    }

    /// <summary>
    /// Deletes a role and revokes it from all users. Can return <c>InvalidAuthManagement</c> or <c>RoleNotFound</c>.
    /// </summary>
    public StoreError DeleteRole(string name)
    {
        if (View.Enabled && name == AuthView.Root)
            return StoreError.InvalidAuthManagement;
        if (!View.Roles.ContainsKey(name))
            return StoreError.RoleNotFound;
        batch.Delete(Table.Meta, MetaKeys.Role(name));
        var next = View with { Roles = View.Roles.Remove(name) };
        foreach (var user in View.UsersInOrder)
            if (user.Roles.Contains(name))
                next = Put(next, user with { Roles = user.Roles.Remove(name) });
        Advance(next);
        return StoreError.None;
    }

    /// <summary>
    /// Grants a permission to a role, replacing any permission for the same range. Can return
    /// <c>PermissionNotGiven</c>, <c>RoleNotFound</c>, or <c>InvalidAuthManagement</c> if the range is empty.
    /// </summary>
    public StoreError GrantPermission(AuthRoleGrantPermissionRequest request)
    {
        if (request.Perm is not { } requested)
            return StoreError.PermissionNotGiven;
        if (!IsRange(requested.Key.Span, requested.RangeEnd.Span))
            return StoreError.InvalidAuthManagement;
        if (!View.Roles.TryGetValue(request.Name, out var role))
            return StoreError.RoleNotFound;
        var permission = new RangePermission(requested.PermType, requested.Key, requested.RangeEnd);
        var same = role.Permissions.FirstOrDefault(each =>
            each.Key == requested.Key && each.RangeEnd == requested.RangeEnd
        );
        var all = same is null
            ? [.. role.Permissions.Append(permission).OrderBy(each => each.Key, KeyOrder)]
            : role.Permissions.Replace(same, permission);
        Advance(Put(View, role with { Permissions = all }));
        return StoreError.None;
    }

    /// <summary>
    /// Revokes a permission from a role. Can return <c>RoleNotFound</c> or <c>PermissionNotGranted</c>.
    /// </summary>
    public StoreError RevokePermission(AuthRoleRevokePermissionRequest request)
    {
        if (!View.Roles.TryGetValue(request.Role, out var role))
            return StoreError.RoleNotFound;
        var left = role.Permissions.RemoveAll(each => each.Key == request.Key && each.RangeEnd == request.RangeEnd);
        if (left.Length == role.Permissions.Length)
            return StoreError.PermissionNotGranted;
        Advance(Put(View, role with { Permissions = left }));
        return StoreError.None;
    }

    static readonly IComparer<ByteString> KeyOrder = Comparer<ByteString>.Create(
        (a, b) => a.Span.SequenceCompareTo(b.Span)
    );

    static bool IsRange(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        !key.IsEmpty && (rangeEnd.IsEmpty || rangeEnd is [0] || key.SequenceCompareTo(rangeEnd) < 0);

    AuthView Put(AuthView view, AuthUser user)
    {
        batch.Put(Table.Meta, MetaKeys.User(user.Name), user.Encode());
        return view with { Users = view.Users.SetItem(user.Name, user) };
    }

    AuthView Put(AuthView view, AuthRole role)
    {
        batch.Put(Table.Meta, MetaKeys.Role(role.Name), role.Encode());
        return view with { Roles = view.Roles.SetItem(role.Name, role) };
    }

    void Advance(AuthView next) => Save(next with { Revision = View.Revision + 1 });

    void Save(AuthView next)
    {
        View = next;
        batch.Put(Table.Meta, MetaKeys.Auth, Encode(next));
    }

    internal static byte[] Encode(AuthView view) =>
        [
            Format,
            view.Enabled ? (byte)1 : (byte)0,
            .. BigEndian.GetBytes(view.Revision),
            .. BigEndian.GetBytes(view.EnabledSince),
        ];
}
