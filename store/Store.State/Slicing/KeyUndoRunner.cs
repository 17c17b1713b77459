using Google.Protobuf;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.State.Auth;
using Store.State.History;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Requests;

namespace Store.State.Slicing;

/// <summary>
/// Applies a restore atomically in a single revision. A large restore makes two passes in slices: the first only plans,
/// because a restore that fails must not take a revision, and the second writes.
/// </summary>
sealed class KeyUndoRunner(
    MvccStore store,
    AuthTable auth,
    Quota quota,
    TenantQuota tenantQuota,
    OperationCounter counter
)
{
    /// <summary>The number of keys after which the size of a slice is checked. Each can have large values.</summary>
    const int PageKeys = 8;

    /// <summary>Restoring a key reads its old value, which takes about as long as this many deletions.</summary>
    const int DeletionsPerKey = 4;

    public static RestoreResponse ResponseOf(SlicedCommand sliced, long revision) =>
        new() { Header = Responses.Header(revision), Totals = sliced.Totals };

    /// <summary>
    /// Plans the first slice, and applies the restore if no keys remain. Can return <c>Compacted</c>,
    /// <c>FutureRevision</c> or the errors of <see cref="Continue"/>.
    /// </summary>
    public StoreError Start(SlicedCommand sliced)
    {
        var command = sliced.Command;
        var restore = sliced.Command.Restore;
        var mayReadRetained = Authorize(command, RequiredAccess.ReadCompacted) == StoreError.None;
        var oldest = (mayReadRetained ? store.Floors : store.Points).HighestIn(restore.Key.Span, restore.RangeEnd.Span);
        var error = KeyUndoRules.Check(new(store.Revision), new(oldest), restore);
        if (error != StoreError.None)
            return error;
        error = Plan(sliced, out var keys);
        if (error == StoreError.None && sliced.Remaining.Count == 0)
            keys.ForEach(Write);
        return error;
    }

    /// <summary>
    /// Plans or writes the next slice. Planning can return <c>PermissionDenied</c>, <c>PlanOutdated</c>,
    /// <c>ResponseTooLarge</c> or <c>NoSpace</c>. Returns <c>Compacted</c> if a salvage has discarded the history in
    /// the meantime.
    /// </summary>
    public StoreError Continue(SlicedCommand sliced)
    {
        if (sliced.Command.Restore.ToRevision < store.Floors.Lowest)
            return StoreError.Compacted;
        if (sliced.Revision > 0)
        {
            WriteSlice(sliced);
            return StoreError.None;
        }
        var error = Plan(sliced, out _);
        var changes = sliced.Totals.Recreated + sliced.Totals.Changed + sliced.Totals.Deleted;
        if (error != StoreError.None || sliced.Remaining.Count > 0 || changes == 0)
            return error;
        sliced.Revision = store.Revision + 1;
        sliced.SupersededBytes = store.Space.SupersededBytes;
        sliced.Remaining.Add(
            new SlicedRange
            {
                Key = sliced.Command.Restore.Key,
                RangeEnd = sliced.Command.Restore.RangeEnd,
                NextSub = store.Reserve((int)changes),
            }
        );
        store.EndCommand();
        WriteSlice(sliced);
        return StoreError.None;
    }

    StoreError Plan(SlicedCommand sliced, out List<UndoneKey> keys)
    {
        var command = sliced.Command;
        var plan = NextSlice(sliced, sliced.Totals, out keys);
        sliced.Cost += plan.Cost;
        sliced.ResidentBytes += plan.ResidentBytes;
        // Users and roles can change between the slices.
        if (Authorize(command, RequiredAccess.For(command.Restore)) is not StoreError.None and var denial)
            return denial;
        if (auth.View.Enabled && !MayRestore(command.Username, keys))
            return StoreError.PermissionDenied;
        if (plan.IsOutdated)
            return StoreError.PlanOutdated;
        if (command.MaxResponseBytes > 0 && sliced.Cost > command.MaxResponseBytes)
            return StoreError.ResponseTooLarge;
        if (sliced.Remaining.Count > 0)
            return StoreError.None;
        var error = auth.View.TenantOf(command.Username) is { } tenant
            ? tenantQuota.Admit(command, tenant, new(sliced.Cost, sliced.ResidentBytes, sliced.Totals.Recreated > 0))
            : StoreError.None;
        return error == StoreError.None ? quota.Admit(sliced.Cost, command.QuotaBytes) : error;
    }

    StoreError Authorize(Command command, RequiredAccess required) =>
        Authorization.Check(auth.View, new Credentials(command.Username, auth.View.Revision), required, _ => null);

    bool MayRestore(string username, List<UndoneKey> keys) =>
        auth.View.Users.TryGetValue(username, out var user)
        && (
            user.IsRoot
            || Authorization.CanRestore(auth.View.PermissionsOf(user), keys.Select(key => key.Key.Entry.Key))
        );

    void WriteSlice(SlicedCommand sliced)
    {
        var range = sliced.Remaining[0];
        NextSlice(sliced, new(), out var keys);
        store.BeginSlice(new RowId(new Revision(sliced.Revision), range.NextSub), sliced.SupersededBytes);
        keys.ForEach(Write);
        range.NextSub = store.EndSlice();
    }

    /// <summary>Plans the keys of one slice and removes them from the remaining range.</summary>
    KeyUndoPlan NextSlice(SlicedCommand sliced, RestoreTotals totals, out List<UndoneKey> keys)
    {
        var range = sliced.Remaining[0];
        var limit = sliced.Command.SliceKeys;
        var plan = new KeyUndoPlan(store.Reader, new(sliced.Command.Restore) { Key = range.Key }) { Totals = totals };
        keys = [];
        while (plan.Next(limit == 0 ? int.MaxValue : (int)Math.Min(limit, PageKeys)) is { } page)
        {
            keys.AddRange(page);
            if (plan.Examined.Keys * DeletionsPerKey >= limit || plan.ReadBytes >= SliceBudget.MaxBytes)
                break;
        }
        if (plan.NextKey is { } next)
            range.Key = UnsafeByteOperations.UnsafeWrap(next);
        else
            sliced.Remaining.Clear();
        return plan;
    }

    /// <summary>
    /// Writes one restored key. The lease table does not need to be updated, because the plan excludes keys that are
    /// attached to a lease.
    /// </summary>
    void Write(UndoneKey restored)
    {
        var entry = restored.Key.Entry;
        counter.Add(OperationCounts.OfChange(isDelete: restored.Kind == ChangeKind.Deleted));
        if (restored.Kind == ChangeKind.Deleted)
            store.Delete(entry);
        else
            store.Put(entry.Key, Row.Fields(store.RowOf(restored.Key.Before).Span).Value, lease: 0, out _);
    }
}
