using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State.Engine;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Requests;

namespace Store.State.Writes;

/// <summary>
/// Applies Put, DeleteRange and Txn requests to the writer's state and keeps lease attachments up to date.
/// </summary>
sealed class KeyValueWriter(
    MvccStore store,
    LeaseTable leases,
    UsageTable usage,
    ResponseMemoryLimit responseLimit,
    OperationCounter counter
) : ITxnOperations
{
    public StoreError Check(PutRequest request)
    {
        if (request.Lease != 0 && !leases.Contains(new(request.Lease)))
            return StoreError.LeaseNotFound;
        return (request.IgnoreValue || request.IgnoreLease) && store.Find(request.Key.Span) is null
            ? StoreError.KeyNotFound
            : StoreError.None;
    }

    /// <summary>Applies a put. The request must already have passed <see cref="Check"/>.</summary>
    public PutResponse Put(PutRequest request)
    {
        var old = request.IgnoreValue || request.IgnoreLease || request.PrevKv ? store.Find(request.Key.Span) : null;
        var withPrevious = request.PrevKv && old is not null && TryReserve(old.Value);
        var oldRow =
            request.IgnoreValue ? store.RowOf(old!.Value)
            : withPrevious ? RowForResponse(old!.Value)
            : null;
        var value = request.IgnoreValue ? Row.Fields(oldRow!.Value.Span).Value : request.Value.Span;
        var lease = request.IgnoreLease ? old!.Value.Change.Lease : request.Lease;
        store.Put(request.Key.Span, value, lease, out var previous);
        Reattach(request.Key.Span, previous, lease);
        var response = new PutResponse { Header = Responses.Header(store.Reader.Current) };
        if (withPrevious && oldRow is { } row)
            response.PrevKv = Responses.KeyValueOf(row);
        return response;
    }

    /// <inheritdoc cref="MvccStore.Replicate"/>
    public void Replicate(in KeyValueFields fields, bool isDelete)
    {
        counter.Add(OperationCounts.OfChange(isDelete));
        store.Replicate(fields, isDelete, out var previous);
        Reattach(fields.Key, previous, fields.Lease);
    }

    public DeleteRangeResponse DeleteRange(DeleteRangeRequest request)
    {
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        var response = new DeleteRangeResponse();
        List<KeyEntry> entries =
            !range.IsSingle ? store.Reader.LiveEntries(range)
            : store.Find(range.From) is { } found ? [found]
            : [];
        foreach (var entry in entries)
            Delete(entry, request.PrevKv ? response : null);
        response.Deleted = entries.Count;
        response.Header = Responses.Header(store.Reader.Current);
        return response;
    }

    public RangeResponse Range(RangeRequest request) => Range(request, store.Reader);

    public RangeResponse Range(RangeRequest request, RangeReader reader)
    {
        if (!responseLimit.IsAwaited || responseLimit.IsExceeded)
            return new();
        try
        {
            var result = reader.Range(request, responseLimit.Remaining);
            Invariant.Require(result is not null);
            return responseLimit.Reserve(result);
        }
        catch (EngineException e) when (e.IsCorruption)
        {
            responseLimit.AbandonAsCorrupt();
            return new();
        }
    }

    /// <summary>Applies a transaction whose plan has been checked.</summary>
    /// <param name="operations">Runs the operations. It is this writer unless the transaction is sliced.</param>
    public TxnResponse Txn(TxnRequest request, TxnPlan plan, ITxnOperations operations)
    {
        var response = TxnExecutor.Run(plan, request, operations);
        response.Header.Revision = store.Reader.Current;
        return response;
    }

    /// <summary>Adds a lease. Can return <c>LeaseTtlTooLarge</c> or <c>LeaseExists</c>.</summary>
    public StoreError Grant(LeaseGrantRequest request, uint tenant)
    {
        var error = RequestValidation.CheckLeaseGrant(request);
        if (error == StoreError.None)
            error = leases.Grant(new(request.ID), request.TTL, tenant);
        if (error == StoreError.None)
            usage.CountLeases(tenant, +1);
        return error;
    }

    /// <summary>Removes a lease and deletes its keys in sorted order, all in one revision.</summary>
    public StoreError Revoke(LeaseId id)
    {
        if (leases.Find(id) is not { } lease)
            return StoreError.LeaseNotFound;
        foreach (var key in lease.AttachedKeys)
        {
            if (store.Find(key) is { } entry)
                store.Delete(entry);
            lease.Detach(key);
        }
        Remove(lease);
        return StoreError.None;
    }

    /// <summary>Removes a lease without deleting its keys.</summary>
    public void Remove(LeaseInfo lease)
    {
        leases.Remove(lease.Id);
        usage.CountLeases(lease.Tenant, -1);
    }

    /// <summary>Deletes a live key.</summary>
    /// <param name="receiver">The response to which the previous value is added, if it was requested.</param>
    public void Delete(in KeyEntry entry, DeleteRangeResponse? receiver)
    {
        if (receiver is not null && TryReserve(entry) && RowForResponse(entry) is { } row)
            receiver.PrevKvs.Add(Responses.KeyValueOf(row));
        store.Delete(entry);
        if (entry.Change.Lease != 0)
            leases.Detach(new(entry.Change.Lease), entry.Key);
    }

    /// <summary>
    /// Reads a row for a response, or returns <c>null</c> if the row is corrupt. A corrupt row causes only this
    /// response to fail and must not block later writes.
    /// </summary>
    ReadOnlyMemory<byte>? RowForResponse(in KeyEntry entry)
    {
        try
        {
            return store.RowOf(entry);
        }
        catch (EngineException e) when (e.IsCorruption)
        {
            responseLimit.AbandonAsCorrupt();
            return null;
        }
    }

    bool TryReserve(in KeyEntry entry) => responseLimit.Reserve(RangeReader.EncodedSize(entry, keysOnly: false));

    void Reattach(ReadOnlySpan<byte> key, KeyEntry? previous, long lease)
    {
        var before = previous?.Change.Lease ?? 0;
        if (before == lease)
            return;
        if (before != 0)
            leases.Detach(new(before), key);
        if (lease != 0)
            leases.Attach(new(lease), key);
    }
}
