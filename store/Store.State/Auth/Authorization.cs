namespace Store.State;

/// <summary>Who asks, and the auth revision at which that was established; nobody has an empty name and revision
/// 0.</summary>
public readonly record struct Credentials(string? User, ulong Revision)
{
    public static readonly Credentials Nobody;

    public bool IsNobody => string.IsNullOrEmpty(User);
}

/// <summary>The one rule of who may do what: asked at the door, and again when the command is applied,
/// by then perhaps of other users and roles.</summary>
public static class Authorization
{
    /// <summary>
    /// UserEmpty, AuthRevisionOld, PermissionDenied. That the revision is old is only held against accesses to keys, as
    /// in etcd: changes of users and roles that one administrator makes at a time would get into each other's way.
    /// </summary>
    /// <param name="findLease">Null when there is no such lease.</param>
    public static StoreError Check(
        AuthView auth,
        Credentials who,
        RequiredAccess required,
        Func<LeaseId, LeaseInfo?> findLease
    )
    {
        if (!auth.Enabled || required.Kind == AccessKind.Open)
            return StoreError.None;
        if (who.IsNobody || who.Revision == 0)
            return StoreError.UserEmpty;
        if (required.Kind == AccessKind.Keys && who.Revision < auth.Revision)
            return StoreError.AuthRevisionOld;
        if (!auth.Users.TryGetValue(who.User!, out var user))
            return StoreError.PermissionDenied;
        if (user.IsRoot)
            return StoreError.None;
        var allowed = required.Kind switch
        {
            AccessKind.Authenticated => true,
            AccessKind.BackUp => user.Roles.Contains(AuthView.Backup),
            AccessKind.Compact => user.Roles.Contains(AuthView.ReadWrite),
            AccessKind.ReadCompacted => user.Roles.Contains(AuthView.History),
            AccessKind.ReadUser => user.Name == required.Name,
            AccessKind.ReadRole => user.Roles.Contains(required.Name),
            AccessKind.ReadAnyKey => !auth.RightsOf(user).Readable.IsEmpty,
            AccessKind.Keys => MayAccess(auth.RightsOf(user), required, findLease),
            _ => false,
        };
        return allowed ? StoreError.None : StoreError.PermissionDenied;
    }

    static bool MayAccess(KeyPermissions rights, RequiredAccess required, Func<LeaseId, LeaseInfo?> findLease)
    {
        foreach (var (writes, key, rangeEnd) in required.Keys)
            if (!Ranges(rights, writes).Cover(key.Span, rangeEnd.Span))
                return false;
        foreach (var (writes, id) in required.Leases)
            if (findLease(id) is { } lease && !Ranges(rights, writes).Cover(lease))
                return false;
        return true;
    }

    /// <summary>Who puts an old value back writes it, and has to have been able to read it.</summary>
    internal static bool MayRestore(KeyPermissions rights, IEnumerable<byte[]> keys) =>
        keys.All(key => rights.Readable.Cover(key, []) && rights.Writable.Cover(key, []));

    static KeyRanges Ranges(KeyPermissions rights, bool writes) => writes ? rights.Writable : rights.Readable;
}
