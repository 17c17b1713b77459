using Google.Protobuf;
using Store.Protocol.History;
using Store.Protocol.Replicated;

namespace Store.State;

/// <summary>Applies a restore atomically in a single revision.</summary>
sealed class RestoreRunner(MvccStore store, AuthRunner auth, Quota quota, TenantQuota tenantQuota)
{
    const int PageKeys = 1_000;

    /// <summary>
    /// Applies a restore command. Can return <c>Compacted</c>, <c>FutureRevision</c>, <c>PermissionDenied</c>,
    /// <c>PlanOutdated</c> or <c>NoSpace</c>.
    /// </summary>
    public StoreError Run(Command command, out IMessage? response)
    {
        response = null;
        var restore = command.Restore;
        var mayReadRetained =
            Authorization.Check(
                auth.View,
                new(command.Username, command.AuthRevision),
                RequiredAccess.ReadCompacted,
                _ => null
            ) == StoreError.None;
        var reader = mayReadRetained ? store.Reader with { Compacted = store.Floors } : store.Reader;
        var oldest = reader.Compacted.HighestIn(restore.Key.Span, restore.RangeEnd.Span);
        var error = RestoreRules.Check(new(store.Revision), new(oldest), restore);
        if (error != StoreError.None)
            return error;
        var plan = new RestorePlan(reader, restore);
        var keys = new List<RestoredKey>();
        while (plan.Next(PageKeys) is { } page)
            keys.AddRange(page);
        if (auth.Enabled && !auth.CanRestore(command, keys.Select(key => key.Key.Entry.Key)))
            return StoreError.PermissionDenied;
        if (plan.IsOutdated)
            return StoreError.PlanOutdated;
        if (auth.View.TenantOf(command.Username) is { } tenant)
            error = tenantQuota.Admit(tenant, plan.Cost, addsKeys: plan.Totals.Recreated > 0);
        if (error == StoreError.None)
            error = quota.Admit(plan.Cost, command.QuotaBytes);
        if (error != StoreError.None)
            return error;
        foreach (var key in keys)
            Write(key);
        response = new RestoreResponse { Header = Responses.Header(store.Reader.Current), Totals = plan.Totals };
        return StoreError.None;
    }

    /// <summary>
    /// Writes one restored key. The lease table does not need to be updated, because the plan excludes keys that are
    /// attached to a lease.
    /// </summary>
    void Write(RestoredKey restored)
    {
        var entry = restored.Key.Entry;
        if (restored.Kind == ChangeKind.Deleted)
            store.Delete(entry);
        else
            store.Put(entry.Key, Row.Fields(store.RowOf(restored.Key.Before).Span).Value, lease: 0, out _);
    }
}
