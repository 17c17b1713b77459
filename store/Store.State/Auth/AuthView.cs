using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using Google.Protobuf;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.State.Auth;

/// <summary>
/// An immutable view of the users, the roles, and whether authentication is enabled. It is part of every
/// <see cref="StateView"/>, so that a read and its permission check use the same state.
/// </summary>
/// <param name="Revision">
/// The auth revision, which starts at 1 and increases with every change to users, roles or permissions.
/// </param>
/// <param name="EnabledSince">
/// The auth revision at which authentication was last enabled. Older tokens are invalid.
/// </param>
public sealed record AuthView(
    bool Enabled,
    ulong Revision,
    ulong EnabledSince,
    ImmutableDictionary<string, AuthUser> Users,
    ImmutableDictionary<string, AuthRole> Roles
)
{
    /// <summary>The name of the mandatory administrator user and of the role that grants all permissions.</summary>
    public const string Root = "root";

    /// <summary>
    /// The role for backup agents. It allows a user to back up all data but grants no key permissions. The role is
    /// recognized by its name alone, so it can also be created as an ordinary role in an etcd cluster. The name
    /// contains a colon so that users of an existing role named "backup" do not gain access.
    /// </summary>
    public const string Backup = "store:backup";

    /// <summary>
    /// A built-in role that may read and write every key and run compactions. kube-apiserver needs exactly these
    /// permissions, and etcd allows compaction only for the root role.
    /// </summary>
    public const string ReadWrite = "store:readwrite";

    /// <summary>
    /// A built-in role that may read compacted history from backups, but only for keys that the user is allowed to
    /// read. A separate role is required because administrators rely on compaction to remove deleted secrets.
    /// Permission to read a key must not be enough to recover such a secret.
    /// </summary>
    public const string History = "store:history";

    static readonly RangePermission EveryKey = new(
        Protocol.Authpb.Permission.Types.Type.Readwrite,
        ByteString.CopyFrom(0),
        ByteString.CopyFrom(0)
    );

    public static readonly AuthView Initial = new(
        false,
        1,
        0,
        ImmutableDictionary<string, AuthUser>.Empty,
        ImmutableDictionary<string, AuthRole>.Empty
    );

    /// <summary>Increases with every change, including enabling authentication, which keeps the revision.</summary>
    public ulong Version => VersionOf(Revision, Enabled);

    /// <summary>Returns the <see cref="Version"/> of a state.</summary>
    public static ulong VersionOf(ulong revision, bool isEnabled) => 2 * revision + (isEnabled ? 1UL : 0);

    /// <summary>Orders names by their UTF-8 bytes, which is how etcd lists and stores them.</summary>
    public static readonly IComparer<string> NameOrder = Comparer<string>.Create(
        (a, b) => Encoding.UTF8.GetBytes(a).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(b))
    );

    /// <summary>
    /// The merged permissions of each user, computed on first use. Every change to users or roles creates a new view
    /// with an empty cache.
    /// </summary>
    readonly ConcurrentDictionary<string, KeyPermissions> permissionCache = new(StringComparer.Ordinal);

    AuthView(AuthView other)
    {
        Enabled = other.Enabled;
        Revision = other.Revision;
        EnabledSince = other.EnabledSince;
        Users = other.Users;
        Roles = other.Roles;
        Tenants = other.Tenants;
        permissionCache = new(StringComparer.Ordinal);
    }

    /// <summary>The tenants. They are part of this view because they determine which keys a user can reach.</summary>
    public TenantDirectory Tenants { get; init; } = TenantDirectory.Empty;

    /// <summary>Returns the tenant that a user belongs to, or <c>null</c>. Root never belongs to a tenant.</summary>
    public Tenant? TenantOf(string? user) =>
        Tenants.All.IsEmpty || user is null ? null
        : permissionCache.TryGetValue(user, out var cached) ? cached.Tenant
        : Users.TryGetValue(user, out var known) ? PermissionsOf(known).Tenant
        : null;

    /// <summary>Returns the keyspace in which a user's requests are interpreted.</summary>
    public Keyspace KeyspaceOf(string? user) =>
        !Enabled || !Tenants.IsInUse ? Keyspace.Whole
        : TenantOf(user) is { } tenant ? tenant.Keyspace
        : user is not null && Users.GetValueOrDefault(user)?.IsRoot == true ? Keyspace.Whole
        : Keyspace.Shared;

    /// <summary>
    /// Returns whether the caller must be authenticated again. As in etcd, this is the case after any change to users
    /// or roles. For a tenant's users, only changes that concern them count, so that managing one tenant cannot fail
    /// the requests of another.
    /// </summary>
    public bool IsOutdated(Credentials caller) =>
        caller.Revision < Revision
        && (
            TenantOf(caller.User) is not { } tenant
            || caller.Revision < Math.Max(tenant.Since, Users[caller.User!].PasswordSince)
        );

    /// <summary>The estimated memory usage of users and roles, in bytes. It is computed once per view.</summary>
    public long Bytes =>
        field != 0
            ? field
            : field = 1 + Tenants.Bytes + Users.Values.Sum(user => user.Bytes) + Roles.Values.Sum(role => role.Bytes);

    public IEnumerable<AuthUser> UsersInOrder => Users.Values.OrderBy(user => user.Name, NameOrder);

    public IEnumerable<AuthRole> RolesInOrder => Roles.Values.OrderBy(role => role.Name, NameOrder);

    /// <summary>Returns the users other than root who hold a role, in no particular order.</summary>
    internal IEnumerable<AuthUser> HoldersOf(string role) =>
        Users.Values.Where(user => !user.IsRoot && user.Roles.Contains(role));

    /// <summary>Returns whether a user who authenticated at the given auth revision is still authenticated.</summary>
    public bool IsAuthenticated(string user, ulong revision) =>
        Enabled
        && revision >= EnabledSince
        && Users.TryGetValue(user, out var known)
        && revision >= known.PasswordSince;

    /// <summary>Returns whether <see cref="Backup"/> is the user's only role.</summary>
    public bool IsBackupOnly(string? user) =>
        user is not null && Users.TryGetValue(user, out var known) && known.Roles is [Backup];

    /// <summary>Returns whether the user still has all permissions that the earlier view granted.</summary>
    public bool RetainsPermissions(AuthView earlier, string user)
    {
        if (!Enabled)
            return true;
        if (!earlier.Enabled || EnabledSince != earlier.EnabledSince)
            return false;
        return Users.TryGetValue(user, out var now)
            && earlier.Users.TryGetValue(user, out var previous)
            && now.PasswordSince == previous.PasswordSince
            && RetainsKeyspace(earlier, now)
            && previous.Roles.All(role => now.Roles.Contains(role) && RoleRetainsPermissions(earlier, role));
    }

    /// <summary>
    /// Returns whether the user is in the same tenant, or no new tenant has taken keys from the user.
    /// </summary>
    bool RetainsKeyspace(AuthView earlier, AuthUser user) =>
        TenantOf(user.Name)?.Id is var tenant
        && tenant == earlier.TenantOf(user.Name)?.Id
        && (tenant is not null || user.IsRoot || !HasTakenKeysSince(earlier.Tenants));

    bool HasTakenKeysSince(TenantDirectory earlier) =>
        Tenants.Catalog.LastId != earlier.Catalog.LastId
        && (!earlier.IsInUse || Tenants.All.Any(tenant => tenant.IsRoleTenant && tenant.Id > earlier.Catalog.LastId));

    bool RoleRetainsPermissions(AuthView earlier, string role)
    {
        var previous = earlier.Roles.GetValueOrDefault(role);
        var now = Roles.GetValueOrDefault(role);
        return ReferenceEquals(now, previous)
            || (previous?.Permissions.All(each => now?.Permissions.Contains(each) == true) ?? true);
    }

    internal KeyPermissions PermissionsOf(AuthUser user) =>
        permissionCache.GetOrAdd(
            user.Name,
            static (_, state) => state.View.Merge(state.User),
            (View: this, User: user)
        );

    KeyPermissions Merge(AuthUser user)
    {
        if (!user.IsRoot && user.Roles.Select(Tenants.WithRole).OfType<Tenant>().FirstOrDefault() is { } tenant)
        {
            var own = KeyRanges.FromPermissions([
                EveryKey with
                {
                    Key = tenant.Keys.From,
                    RangeEnd = tenant.Keys.RangeEnd,
                },
            ]);
            return new(own, own, tenant);
        }
        var permissions = user
            .Roles.SelectMany(name => Roles.TryGetValue(name, out var role) ? role.Permissions : [])
            .ToList();
        if (user.Roles.Contains(ReadWrite))
            permissions.Add(EveryKey);
        KeySpan[] foreign = Tenants.IsInUse
            ? [.. Tenants.All.Where(each => each.IsRoleTenant).Select(each => each.Keys), Keyspace.Reserved]
            : [];
        return new(
            KeyRanges.FromPermissions(permissions.Where(each => each.Reads)).Except(foreign),
            KeyRanges.FromPermissions(permissions.Where(each => each.Writes)).Except(foreign),
            null
        );
    }
}

sealed record KeyPermissions(KeyRanges Readable, KeyRanges Writable, Tenant? Tenant);
