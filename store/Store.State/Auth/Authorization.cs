using Store.State.Keyspaces;
using Store.State.Leases;

namespace Store.State.Auth;

/// <summary>
/// The identity of a caller and the auth revision at which the caller was authenticated. An anonymous caller has an
/// empty name and revision 0.
/// </summary>
public readonly record struct Credentials(string? User, ulong Revision)
{
    public static readonly Credentials Anonymous;

    public bool IsAnonymous => string.IsNullOrEmpty(User);
}

/// <summary>
/// Implements all authorization rules. A request is checked on arrival and again when its command is applied, because
/// users and roles can change in between.
/// </summary>
public static class Authorization
{
    /// <summary>
    /// Authorizes a request. Can return <c>UserEmpty</c>, <c>AuthRevisionOld</c>, the tenant's rejection or
    /// <c>PermissionDenied</c>. As in etcd, a stale auth revision is an error only for requests that access keys.
    /// Otherwise, an administrator's concurrent changes to users and roles would cause each other to fail.
    /// </summary>
    /// <param name="findLease">Returns the lease with the given ID, or <c>null</c> if it does not exist.</param>
    public static StoreError Check(
        AuthView auth,
        Credentials caller,
        RequiredAccess required,
        Func<LeaseId, LeaseInfo?> findLease
    )
    {
        if (!auth.Enabled || required.Kind == AccessKind.Open)
            return StoreError.None;
        // etcd lets every caller look up its own name. That of an anonymous caller is empty, and never exists.
        if (caller.IsAnonymous && required is { Kind: AccessKind.ReadUser, Name: "" })
            return StoreError.UserNotFound;
        if (caller.IsAnonymous || caller.Revision == 0)
            return StoreError.UserEmpty;
        var tenant = auth.TenantOf(caller.User);
        if (KeyspaceState.RejectionOf(tenant) is not StoreError.None and var unserved)
            return unserved;
        if (required.Kind == AccessKind.Keys && auth.IsOutdated(caller))
            return StoreError.AuthRevisionOld;
        if (!auth.Users.TryGetValue(caller.User!, out var user))
            return StoreError.PermissionDenied;
        if (user.IsRoot)
            return StoreError.None;
        // The credentials of a deleted tenant may still be valid, but they must not grant anything.
        if (auth.Tenants.IsInUse && user.Roles is [] or [AuthView.History])
            return StoreError.PermissionDenied;
        var allowed = required.Kind switch
        {
            AccessKind.Authenticated => true,
            AccessKind.Backup => tenant is null && user.Roles.Contains(AuthView.Backup),
            AccessKind.Compact => tenant is not null || user.Roles.Contains(AuthView.ReadWrite),
            AccessKind.ReadCompacted => user.Roles.Contains(AuthView.History),
            AccessKind.ReadUser => user.Name == required.Name,
            AccessKind.ReadRole => user.Roles.Contains(required.Name),
            AccessKind.ReadAnyKey => !auth.PermissionsOf(user).Readable.IsEmpty,
            AccessKind.Keys => CanAccess(auth.PermissionsOf(user), required, findLease),
            _ => false,
        };
        return allowed ? StoreError.None : StoreError.PermissionDenied;
    }

    static bool CanAccess(KeyPermissions permissions, RequiredAccess required, Func<LeaseId, LeaseInfo?> findLease)
    {
        foreach (var (writes, key, rangeEnd) in required.Keys)
            if (!Ranges(permissions, writes).Covers(key.Span, rangeEnd.Span))
                return false;
        foreach (var (writes, id) in required.Leases)
            if (
                findLease(id) is { } lease
                && (lease.Tenant != (permissions.Tenant?.Id ?? 0) || !Ranges(permissions, writes).Covers(lease))
            )
                return false;
        return true;
    }

    /// <summary>
    /// Returns whether the user may restore the keys. Restoring an old value requires both read and write permission.
    /// </summary>
    internal static bool CanRestore(KeyPermissions permissions, IEnumerable<byte[]> keys) =>
        keys.All(key => permissions.Readable.Covers(key, []) && permissions.Writable.Covers(key, []));

    static KeyRanges Ranges(KeyPermissions permissions, bool writes) =>
        writes ? permissions.Writable : permissions.Readable;
}
