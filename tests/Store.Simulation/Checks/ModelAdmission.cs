using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State;
using Store.State.Auth;
using Store.State.Mvcc;

namespace Store.Simulation;

/// <summary>Decides whether the model accepts a command of a user of <see cref="TenantWorkload"/>.</summary>
sealed class ModelAdmission(ModelStore store, ModelTenants tenants, ModelUsage usage)
{
    /// <summary>Checks the fence, the permissions and the quota for a command.</summary>
    public StoreError Admit(Command command, Revision? lacksSpaceAt)
    {
        var owner = tenants.All.Find(each => each.Id == store.Leases.GetValueOrDefault(command.LeaseRevoke?.ID ?? 0));
        if (IsMoving(owner) || (tenants.Of(command.Username) is null && WritesMovingTenant(command)))
            return StoreError.TenantUnavailable;
        if (command.Username is "" or AuthView.Root)
            return StoreError.None;
        var tenant = tenants.Of(command.Username);
        return tenant?.Operation is not null ? StoreError.TenantUnavailable
            : !IsPermitted(command, tenant) ? StoreError.PermissionDenied
            : tenant is null || FitsQuota(command, tenant, usage.FreedBy(lacksSpaceAt, tenant)) ? StoreError.None
            : RejectForQuota();
    }

    static bool IsMoving(ModelTenant? tenant) => tenant?.Operation?.State is TenantState.Receiving or TenantState.Moved;

    bool WritesMovingTenant(Command command)
    {
        var moving = tenants.All.FindAll(IsMoving);
        return Includes(command.Put?.Key, ByteString.Empty)
            || Includes(command.DeleteRange?.Key, command.DeleteRange?.RangeEnd)
            || Includes(command.Restore?.Key, command.Restore?.RangeEnd)
            || Writes(new() { RequestTxn = command.Txn });

        bool Writes(RequestOp operation) =>
            Includes(operation.RequestPut?.Key, ByteString.Empty)
            || Includes(operation.RequestDeleteRange?.Key, operation.RequestDeleteRange?.RangeEnd)
            || (operation.RequestTxn is { } txn && txn.Success.Concat(txn.Failure).Any(Writes));

        bool Includes(ByteString? key, ByteString? end) =>
            key is not null
            && moving.Exists(tenant =>
                key.Span.StartsWith(tenant.Prefix.Span)
                    ? end!.IsEmpty || IsBelow(key, end)
                    : key.Span.SequenceCompareTo(tenant.Prefix.Span) < 0 && IsBelow(tenant.Prefix, end!)
            );

        static bool IsBelow(ByteString key, ByteString end) =>
            end.Span is [0] || key.Span.SequenceCompareTo(end.Span) < 0;
    }

    bool IsPermitted(Command command, ModelTenant? tenant)
    {
        var key = command.Put?.Key ?? command.DeleteRange?.Key ?? command.Txn?.Compare[0].Key;
        var lease = command.Put?.Lease ?? command.LeaseRevoke?.ID ?? 0;
        if (store.Leases.TryGetValue(lease, out var owner) && owner != (tenant?.Id ?? 0))
            return false;
        if (tenant is not null)
            return key is null || key.Span.StartsWith(tenant.Prefix.Span);
        return command.Username switch
        {
            TenantWorkload.RoleUser => command.Compaction is null,
            // The range of a deletion always includes the role's prefix.
            TenantWorkload.SharedUser => command.DeleteRange is not { RangeEnd.IsEmpty: false }
                || tenants.Of(TenantWorkload.RoleUser) is null,
            _ => false,
        };
    }

    /// <summary>The workload is too small to use up the overdraft for updates and leases.</summary>
    bool FitsQuota(Command command, ModelTenant tenant, long unreleased) =>
        (command.Put ?? SelectedPut(command.Txn)) is not { } put
        || store.Live.ContainsKey(put.Key.ToStringUtf8())
        || usage.Recount(tenant).Bytes + unreleased + ModelUsage.Cost(put.Key, put.Value) <= tenant.Quota;

    PutRequest? SelectedPut(TxnRequest? txn) =>
        txn?.Compare is [var compare]
        && (store.Live.GetValueOrDefault(compare.Key.ToStringUtf8())?.ModRevision ?? 0) == compare.ModRevision
            ? txn.Success.Select(operation => operation.RequestPut).SingleOrDefault(put => put is not null)
            : null;

    StoreError RejectForQuota()
    {
        tenants.Report = tenants.Report with { QuotaRejections = tenants.Report.QuotaRejections + 1 };
        return StoreError.NoSpace;
    }
}
