using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.State.Links;

/// <summary>
/// Applies the source's side of a switchover. A fence belongs to one attempt of one target, so two targets cannot both
/// be promoted, and a delayed request of a canceled attempt has no effect.
/// </summary>
sealed class FenceRunner(MvccStore store, AuthTable auth, ReplicationTable table, LeaseReplicator leases)
{
    const int MaxCanceled = 64;

    /// <summary>
    /// Several targets can copy a tenant at once, and a later one must not lock out the one that fences it.
    /// </summary>
    const int MaxMoveKeys = 4;

    /// <summary>Lets the holder of a key read and fence a tenant.</summary>
    public StoreError Authorize(AuthorizeMoveRequest request)
    {
        if (auth.View.Tenants.Find(request.Tenant) is not { } tenant)
            return StoreError.TenantNotFound;
        if (tenant.Record.MoveKeys.Contains(request.KeyHash))
            return StoreError.None;
        if (KeyspaceState.OfCluster(table.View).Writes is not StoreError.None and var error)
            return error;
        auth.SaveTenant(
            tenant.With(record =>
            {
                if (record.MoveKeys.Count == MaxMoveKeys)
                    record.MoveKeys.RemoveAt(0);
                record.MoveKeys.Add(request.KeyHash);
            })
        );
        return StoreError.None;
    }

    public StoreError Revoke(RevokeMoveKey revoke)
    {
        if (KeyspaceState.OfCluster(table.View).Writes is not StoreError.None and var error)
            return error;
        if (auth.View.Tenants.Find(revoke.Tenant) is { } tenant)
            auth.SaveTenant(tenant.With(record => record.MoveKeys.Remove(revoke.KeyHash)));
        return StoreError.None;
    }

    public StoreError Fence(FenceRequest request, LogIndex index)
    {
        if (request is not { Identity: { } identity, Attempt: { Number: > 0 } attempt })
            return StoreError.UnknownMethod;
        if (table.View.Epochs is not [.., var epoch] || epoch.Id != identity.Epoch)
            return StoreError.SourceChanged;
        if (IsCanceled(attempt))
            return StoreError.FenceRejected;
        var error = identity.Tenant != 0 ? FenceTenant(identity.Tenant, attempt, index) : FenceCluster(request);
        // The fence may have been left by an earlier attempt, whose delayed cancellation must no longer lift it.
        if (error == StoreError.None)
            Cancel(new(attempt) { Number = attempt.Number - 1 });
        return error;
    }

    public StoreError Unfence(UnfenceRequest request)
    {
        if (request.Attempt is not { } attempt)
            return StoreError.UnknownMethod;
        // Tenants cannot be changed on a standby. The request must be sent to the primary.
        if (request.Tenant != 0 && KeyspaceState.OfCluster(table.View).Writes is not StoreError.None and var error)
            return error;
        if (!Cancel(attempt))
            return StoreError.None;
        if (auth.View.Tenants.Find(request.Tenant) is { } tenant && IsFencedFor(tenant, attempt))
            UnfenceTenant(tenant);
        if (request.Tenant != 0 || !IsFencedFor(attempt))
            return StoreError.None;
        table.Change(record => record.Fence = null);
        leases.Release(tenant: 0);
        return StoreError.None;
    }

    /// <summary>Serves a moved tenant again. Nothing has changed, so its clients resume their watches.</summary>
    public void UnfenceTenant(Tenant tenant)
    {
        auth.SaveTenant(
            tenant.With(record =>
            {
                record.Operation.EndRevision = store.Revision;
                record.Operation.Failure = "the move was canceled";
                record.Since = auth.View.Revision + 1;
            })
        );
        leases.Release(tenant.Id);
    }

    /// <summary>
    /// Rejects all further requests of the link that moved a tenant away. Otherwise, a delayed duplicate of its fence
    /// could stop the tenant after it has returned, when no target is left to lift the fence.
    /// </summary>
    public void ForgetMove(Tenant moved)
    {
        if (table.View.Record.Canceled.FirstOrDefault(each => IsFencedFor(moved, each)) is { } attempt)
            Cancel(new(attempt) { Number = ulong.MaxValue });
    }

    StoreError FenceCluster(FenceRequest request)
    {
        if (table.View is not { Role: ClusterRole.Primary, Cluster: not null })
            return IsFencedFor(request.Attempt) ? StoreError.None : StoreError.FenceRejected;
        table.Change(record => record.Fence = request);
        return StoreError.None;
    }

    StoreError FenceTenant(uint id, Attempt attempt, LogIndex index)
    {
        if (KeyspaceState.OfCluster(table.View).Writes is not StoreError.None and var error)
            return error;
        if (auth.View.Tenants.Find(id) is not { } tenant)
            return StoreError.SourceChanged;
        if (tenant.IsFenced)
            return IsFencedFor(tenant, attempt) ? StoreError.None : StoreError.FenceRejected;
        var operation = new TenantOperation
        {
            State = TenantState.Moved,
            Id = index.Value,
            Token = TokenOf(attempt),
            StartRevision = store.Revision,
        };
        auth.SaveTenant(tenant.With(record => (record.Operation, record.Since) = (operation, auth.View.Revision + 1)));
        return StoreError.None;
    }

    bool IsCanceled(Attempt attempt) =>
        table.View.Record.Canceled.Any(each => each.Link == attempt.Link && each.Number >= attempt.Number);

    /// <summary>Cancels an attempt and all earlier ones. Returns <c>false</c> if it was already canceled.</summary>
    bool Cancel(Attempt attempt)
    {
        if (IsCanceled(attempt))
            return false;
        var canceled = table.View.Record.Canceled;
        table.Change(record =>
        {
            record.Canceled.Clear();
            record.Canceled.Add(
                canceled.Where(each => each.Link != attempt.Link).Append(attempt).TakeLast(MaxCanceled)
            );
        });
        return true;
    }

    bool IsFencedFor(Attempt attempt) => table.View.Record.Fence?.Attempt.Link == attempt.Link;

    static bool IsFencedFor(Tenant tenant, Attempt attempt) =>
        tenant.State == TenantState.Moved && tenant.Record.Operation.Token == TokenOf(attempt);

    static string TokenOf(Attempt attempt) => $"link {attempt.Link:x16}";
}
