using System.Text;
using Google.Protobuf;
using Store.Api.Kv;
using Store.Api.Leases;
using Store.Api.Watches;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Security;
using Store.Rpc.SlowLog;
using Store.State;
using Store.State.Auth;
using Store.State.Watch;

namespace Store.Api.Concurrency;

/// <summary>
/// The wait queue that implements locks and elections. Each client creates a key "name/lease" that is attached to its
/// lease. The client whose key has the lowest create revision holds the lock or is the leader. These are ordinary keys,
/// so clients that use etcd's Go concurrency package share the same queue.
/// </summary>
/// <remarks>
/// For example, "a/7f" was created at revision 5, "a/80" at revision 8, and "a/81" at revision 9. The third client
/// waits for the deletion of the second key, not the first, so each release wakes only one waiter. If the second client
/// cancels while the first client still holds the lock, the third client reads the queue again and waits for the
/// deletion of the first key.
/// </remarks>
public sealed class LockQueue(
    KvService kv,
    LeaseService leases,
    WatchFeed feed,
    AccessControl access,
    FlowController flow,
    INode node
)
{
    /// <summary>
    /// The TTL of the lease that is granted when the caller does not provide a lease. As in etcd, it is never renewed.
    /// </summary>
    const long DefaultLeaseTtlSeconds = 60;

    static ByteString Prefix(ByteString name) => ByteString.CopyFrom([.. name.Span, (byte)'/']);

    /// <summary>
    /// Returns the queue key for a lease. The lease ID is formatted as in Go: in hexadecimal, with a sign if it is
    /// negative.
    /// </summary>
    public static ByteString Key(ByteString name, long lease) =>
        ByteString.CopyFrom([
            .. Prefix(name).Span,
            .. Encoding.ASCII.GetBytes(lease < 0 ? $"-{-lease:x}" : $"{lease:x}"),
        ]);

    /// <summary>Creates an operation that reads the first key in the queue.</summary>
    public static RequestOp First(ByteString name, bool keysOnly = false) =>
        InQueue(name, RangeRequest.Types.SortOrder.Ascend, keysOnly);

    static RequestOp Get(ByteString key, bool keysOnly) =>
        new()
        {
            RequestRange = new() { Key = key, KeysOnly = keysOnly },
        };

    static RequestOp Put(ByteString key, ByteString value, long lease) =>
        new()
        {
            RequestPut = new()
            {
                Key = key,
                Value = value,
                Lease = lease,
            },
        };

    public static RequestOp Delete(ByteString key) => new() { RequestDeleteRange = new() { Key = key } };

    /// <summary>Creates the key unless it exists. The position is <c>null</c> if that fails.</summary>
    /// <param name="value">The value of a candidate, or <c>null</c> for a lock.</param>
    public async Task<(QueuePosition? Position, RpcResult Failure)> EnqueueAsync(
        ByteString name,
        ByteString? value,
        long lease,
        RpcCall call
    )
    {
        var key = Key(name, call.Keyspace.Lease(lease));
        RequestOp[] first = value is null ? [First(name, keysOnly: true)] : [];
        var request = new TxnRequest
        {
            Compare = { CreatedAt(key, 0) },
            Success = { Put(key, value ?? ByteString.Empty, lease), first },
            Failure = { Get(key, keysOnly: value is null), first },
        };
        var result = await RunAsync(request, call);
        return result.Message is TxnResponse response ? (PositionOf(key, value, response), default) : (null, result);
    }

    static QueuePosition PositionOf(ByteString key, ByteString? value, TxnResponse enqueued)
    {
        var existing = enqueued.Responses[0].ResponseRange?.Kvs[0];
        var revision = existing?.CreateRevision ?? enqueued.Header.Revision;
        return new QueuePosition(key, revision, enqueued.Header)
        {
            HoldsLock =
                value is null && enqueued.Responses[1].ResponseRange.Kvs.All(first => first.CreateRevision == revision),
            HasOtherValue = existing is not null && existing.Value != value,
        };
    }

    public Task<RpcResult> UpdateAsync(ByteString key, long revision, ByteString value, long lease, RpcCall call) =>
        RunAsync(new() { Compare = { CreatedAt(key, revision) }, Success = { Put(key, value, lease) } }, call);

    public Task<RpcResult> DequeueAsync(ByteString key, long revision, RpcCall call) =>
        RunAsync(new() { Compare = { CreatedAt(key, revision) }, Success = { Delete(key) } }, call);

    /// <summary>Reads the first key in the queue. The result may hold a memory permit until it is released.</summary>
    public ValueTask<RpcResult> ReadFirstAsync(ByteString name, RpcCall call) =>
        RunStepAsync(new() { Success = { First(name) } }, call);

    /// <summary>
    /// Invokes the <paramref name="next"/> callback with the given lease. If the lease ID is 0, a new lease is granted
    /// first.
    /// </summary>
    public async ValueTask<RpcResult> WithLeaseAsync(long lease, RpcCall call, Func<long, ValueTask<RpcResult>> next)
    {
        if (lease != 0)
            return await next(lease);
        var request = new LeaseGrantRequest { TTL = DefaultLeaseTtlSeconds };
        RpcResult result;
        using (await AcquireAsync(stepBytes: 0, call, call.Aborted))
            result = await access.RunAsync(call, RequiredAccess.GrantLease, () => leases.GrantAsync(request, call));
        return result.Message is LeaseGrantResponse granted ? await next(granted.ID) : result.AsUnknown();
    }

    /// <summary>
    /// Waits until the key is first in the queue. Returns the response header of the read that confirmed the key's
    /// position.
    /// </summary>
    /// <param name="keyDeletedMessage">
    /// The error message to return if the key is deleted during the wait, for example because its lease expired.
    /// </param>
    /// <exception cref="OperationCanceledException">The call was canceled. The caller's key is not deleted.</exception>
    public async Task<RpcResult> WaitAsync(
        ByteString name,
        ByteString key,
        long revision,
        string keyDeletedMessage,
        RpcCall call
    )
    {
        while (true)
        {
            var last = InQueue(name, RangeRequest.Types.SortOrder.Descend, keysOnly: true);
            last.RequestRange.MaxCreateRevision = revision - 1;
            var result = await RunAsync(new() { Success = { last, Get(key, keysOnly: true) } }, call);
            if (result.Message is not TxnResponse response)
                return result;
            if (response.Responses[1].ResponseRange.Kvs is not [var own] || own.CreateRevision != revision)
                return RpcResult.Unknown(keyDeletedMessage);
            if (response.Responses[0].ResponseRange.Kvs is not [var before])
                return RpcResult.Of(response.Header);
            call.Trace?.Enter(RequestSteps.WaitingForClients);
            if (await WaitForDeletionAsync(before.Key, key, response.Header.Revision + 1, call) is { } denied)
                return denied;
            call.Trace?.Enter(RequestSteps.Working);
        }
    }

    /// <summary>Watches a single key, starting at the given revision.</summary>
    public InternalWatch WatchKey(ByteString key, long start, RpcCall call) =>
        new(feed, flow, call, start, WatchRange.Create(key.Span, []));

    public InternalWatch WatchQueue(ByteString name, long start, RpcCall call) =>
        new(feed, flow, call, start, WatchRange.Create(Prefix(name).Span, PrefixEnd(name).Span));

    /// <summary>
    /// Waits until either key is deleted. Returns an error result if the caller loses access to its own key.
    /// </summary>
    async Task<RpcResult?> WaitForDeletionAsync(ByteString predecessor, ByteString own, long start, RpcCall call)
    {
        var required = RequiredAccess.Restore(own, ByteString.Empty);
        using var watch = new InternalWatch(
            feed,
            flow,
            call,
            start,
            WatchRange.Create(predecessor.Span, []),
            WatchRange.Create(own.Span, [])
        );
        var bearer = await access.AdmitAsync(call.Http, required);
        if (bearer.Error != StoreError.None)
            return call.Method.Denial(bearer.Error);
        using var authorization = access.Streams.Open();
        authorization.Grant(bearer);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Aborted, authorization.Revoked);
        try
        {
            // A null result means that the events were compacted, so the caller must read the queue again.
            while (await watch.NextAsync(ended.Token) is { } events && !events.Any(e => e.IsDelete)) { }
        }
        catch (OperationCanceledException) when (!call.Aborted.IsCancellationRequested)
        {
            // The caller keeps its position in the queue if the revoked permission is unrelated to its key.
        }
        if (authorization.IsValid)
            return null;
        var error = (await access.AdmitAsync(call.Http, required)).Error;
        return error == StoreError.None ? default(RpcResult?) : call.Method.Denial(error);
    }

    /// <summary>
    /// Runs a transaction and returns a <see cref="TxnResponse"/>. As in etcd, failures have the status code Unknown.
    /// </summary>
    public async Task<RpcResult> RunAsync(TxnRequest request, RpcCall call)
    {
        var result = await RunStepAsync(request, call);
        result.Release();
        return result.Message is TxnResponse response ? RpcResult.Of(response) : result.AsUnknown();
    }

    /// <summary>
    /// Runs one step of a lock or election operation as a transaction with the caller's permissions, as etcd does.
    /// Watches are opened only on keys that such a transaction has already read.
    /// </summary>
    async ValueTask<RpcResult> RunStepAsync(TxnRequest request, RpcCall call)
    {
        // A canceled call must still delete its key.
        var isDequeue = request.Success is [{ RequestDeleteRange: not null }];
        using var permit = await AcquireAsync(
            request.CalculateSize(),
            call,
            isDequeue ? CancellationToken.None : call.Aborted
        );
        return await access.RunAsync(call, RequiredAccess.For(request), () => kv.RunStepAsync(request, call));
    }

    /// <summary>
    /// Acquires a request permit for one step of a lock or election operation. Long-running calls do not hold a permit
    /// while they wait, so each step acquires its own permit like an ordinary request.
    /// </summary>
    ValueTask<FairLimiter.Permit> AcquireAsync(int stepBytes, RpcCall call, CancellationToken cancellationToken) =>
        node.HasLeader && call.Method.Flow == FlowClass.LongRunning
            ? call.AcquireAsync(flow.Scheduler.Seats, Scheduler.SeatsFor(stepBytes), cancellationToken)
            : default;

    /// <summary>
    /// Creates a comparison on the create revision of a key. Revision 0 means that the key does not exist.
    /// </summary>
    static Compare CreatedAt(ByteString key, long revision) =>
        new()
        {
            Target = Compare.Types.CompareTarget.Create,
            Key = key,
            CreateRevision = revision,
        };

    static RequestOp InQueue(ByteString name, RangeRequest.Types.SortOrder order, bool keysOnly) =>
        new()
        {
            RequestRange = new()
            {
                Key = Prefix(name),
                RangeEnd = PrefixEnd(name),
                Limit = 1,
                KeysOnly = keysOnly,
                SortTarget = RangeRequest.Types.SortTarget.Create,
                SortOrder = order,
            },
        };

    /// <summary>Returns the range end for all keys with the prefix "name/".</summary>
    static ByteString PrefixEnd(ByteString name) => ByteString.CopyFrom([.. name.Span, (byte)'/' + 1]);
}

/// <summary>
/// What a waiting call keeps. It contains no stored value, because a call can wait for days, and is charged only for
/// the memory of its request.
/// </summary>
/// <param name="Revision">The key's create revision, which determines its position in the queue.</param>
public sealed record QueuePosition(ByteString Key, long Revision, ResponseHeader Header)
{
    public bool HoldsLock { get; init; }

    /// <summary>Whether a candidate was already in the queue, with a value that it must replace.</summary>
    public bool HasOtherValue { get; init; }
}
