using System.Text;
using Google.Protobuf;
using Store.Api.Kv;
using Store.Api.Leases;
using Store.Api.Watches;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Security;
using Store.Rpc.SlowLog;
using Store.State;

namespace Store.Api.Concurrency;

/// <summary>
/// The queue behind locks and elections. Each client puts a key "name/lease" under its lease, and the lowest create
/// revision is the owner. The keys are ordinary keys, so clients of Go's concurrency package share the queue.
/// </summary>
/// <remarks>
/// "a/7f" was created at revision 5, "a/80" at 8, "a/81" at 9. The third waits for the deletion of the second, not of
/// the first: each release wakes one. The second gives up while the first still holds: the third looks again, finds the
/// first, and waits for that.
/// </remarks>
public sealed class LockQueue(
    KvService kv,
    LeaseService leases,
    WatchFeed feed,
    AccessControl access,
    FlowController flow,
    INode loop
)
{
    /// <summary>Of a lease granted because the caller has brought none; nobody renews it, as in etcd.</summary>
    const long LeaseSeconds = 60;

    static ByteString Prefix(ByteString name) => ByteString.CopyFrom([.. name.Span, (byte)'/']);

    /// <summary>The lease in hexadecimal, negative ones with a sign, as Go prints them.</summary>
    public static ByteString Key(ByteString name, long lease) =>
        ByteString.CopyFrom([
            .. Prefix(name).Span,
            .. Encoding.ASCII.GetBytes(lease < 0 ? $"-{-lease:x}" : $"{lease:x}"),
        ]);

    /// <summary>The one in front.</summary>
    public static RequestOp First(ByteString name) => InQueue(name, RangeRequest.Types.SortOrder.Ascend);

    static RequestOp Get(ByteString key) => new() { RequestRange = new() { Key = key } };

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

    /// <summary>Creates the key, or reads it if it exists. Then runs the other operations.</summary>
    public Task<RpcResult> EnqueueAsync(
        ByteString key,
        ByteString value,
        long lease,
        RpcCall call,
        params RequestOp[] then
    ) =>
        RunAsync(
            new()
            {
                Compare = { CreatedAt(key, 0) },
                Success = { Put(key, value, lease), then },
                Failure = { Get(key), then },
            },
            call
        );

    /// <summary>Returns the key's position from the response of <see cref="EnqueueAsync"/>.</summary>
    public static long CreateRevision(TxnResponse enqueued) =>
        enqueued.Succeeded ? enqueued.Header.Revision : enqueued.Responses[0].ResponseRange.Kvs[0].CreateRevision;

    public Task<RpcResult> UpdateAsync(ByteString key, long revision, ByteString value, long lease, RpcCall call) =>
        RunAsync(new() { Compare = { CreatedAt(key, revision) }, Success = { Put(key, value, lease) } }, call);

    public Task<RpcResult> DequeueAsync(ByteString key, long revision, RpcCall call) =>
        RunAsync(new() { Compare = { CreatedAt(key, revision) }, Success = { Delete(key) } }, call);

    /// <summary>A transaction that has found who stands in front. It may hold memory for that, until it is
    /// released.</summary>
    public ValueTask<RpcResult> FirstAsync(ByteString name, RpcCall call) =>
        RunStepAsync(new() { Success = { First(name) } }, call);

    /// <summary>Continues with the given lease, or with a new one if it is 0.</summary>
    public async ValueTask<RpcResult> WithLeaseAsync(long lease, RpcCall call, Func<long, ValueTask<RpcResult>> next)
    {
        if (lease != 0)
            return await next(lease);
        var request = new LeaseGrantRequest { TTL = LeaseSeconds };
        RpcResult result;
        using (await AcquireAsync(call, call.Aborted))
            result = await access.RunAsync(call, RequiredAccess.GrantLease, () => leases.GrantAsync(request, call));
        return result.Message is LeaseGrantResponse granted ? await next(granted.ID) : result.AsUnknown();
    }

    /// <summary>Waits until the key is first in the queue, and returns the header of the read that showed it.</summary>
    /// <param name="gone">The error text if the key is deleted meanwhile, such as when its lease expires.</param>
    /// <exception cref="OperationCanceledException">The caller has gone. Its key is still there.</exception>
    public async Task<RpcResult> WaitAsync(ByteString name, ByteString key, long revision, string gone, RpcCall call)
    {
        while (true)
        {
            var last = InQueue(name, RangeRequest.Types.SortOrder.Descend);
            last.RequestRange.MaxCreateRevision = revision - 1;
            var result = await RunAsync(new() { Success = { last, Get(key) } }, call);
            if (result.Message is not TxnResponse response)
                return result;
            if (response.Responses[1].ResponseRange.Kvs is not [var own] || own.CreateRevision != revision)
                return RpcResult.Unknown(gone);
            if (response.Responses[0].ResponseRange.Kvs is not [var before])
                return RpcResult.Of(response.Header);
            call.Trace?.Enter(RequestSteps.Clients);
            if (await DeletedAsync(before.Key, key, response.Header.Revision + 1, call) is { } denied)
                return denied;
            call.Trace?.Enter(RequestSteps.Working);
        }
    }

    /// <summary>What happens from the revision on to one key, or to a whole queue.</summary>
    public InternalWatch WatchKey(ByteString key, long start) => new(feed, start, WatchRange.Of(key.Span, []));

    public InternalWatch WatchQueue(ByteString name, long start) =>
        new(feed, start, WatchRange.Of(Prefix(name).Span, EndOf(name).Span));

    /// <summary>Waits until one of the two keys is deleted. Returns the rejection if the caller loses access to its
    /// own key.</summary>
    async Task<RpcResult?> DeletedAsync(ByteString predecessor, ByteString own, long start, RpcCall call)
    {
        var required = RequiredAccess.Restore(own, ByteString.Empty);
        using var watch = new InternalWatch(
            feed,
            start,
            WatchRange.Of(predecessor.Span, []),
            WatchRange.Of(own.Span, [])
        );
        var bearer = await access.AdmitAsync(call.Http, required);
        if (bearer.Error != StoreError.None)
            return call.Method.Denial(bearer.Error);
        using var authorization = access.Streams.Open();
        authorization.Grant(bearer);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Aborted, authorization.Revoked);
        try
        {
            // Null means that events were compacted: the caller reads the queue again.
            while (await watch.NextAsync(ended.Token) is { } events && !events.Any(e => e.IsDelete)) { }
        }
        catch (OperationCanceledException) when (!call.Aborted.IsCancellationRequested)
        {
            // The caller keeps its place in the queue if the permission that it lost was an unrelated one.
        }
        if (authorization.IsValid)
            return null;
        var error = (await access.AdmitAsync(call.Http, required)).Error;
        return error == StoreError.None ? default(RpcResult?) : call.Method.Denial(error);
    }

    /// <summary>Returns a <see cref="TxnResponse"/>, or a failure with the code Unknown, as etcd does.</summary>
    public async Task<RpcResult> RunAsync(TxnRequest request, RpcCall call)
    {
        var result = await RunStepAsync(request, call);
        result.Release();
        return result.Message is TxnResponse response ? RpcResult.Of(response) : result.AsUnknown();
    }

    /// <summary>Each step is a transaction of the caller's own, with the caller's permissions, as in etcd: watches
    /// follow only what a step has read.</summary>
    async ValueTask<RpcResult> RunStepAsync(TxnRequest request, RpcCall call)
    {
        // A canceled call must still delete its key.
        var leaves = request.Success is [{ RequestDeleteRange: not null }];
        using var turn = await AcquireAsync(call, leaves ? CancellationToken.None : call.Aborted);
        return await access.RunAsync(call, RequiredAccess.Of(request), () =>
            kv.ValidateTxn(request) is { Failed: true } invalid ? new(invalid) : kv.TxnAsync(request, call)
        );
    }

    /// <summary>A long-running call holds no permit, so each of its steps takes one, as a request would.</summary>
    ValueTask<FairLimiter.Permit> AcquireAsync(RpcCall call, CancellationToken cancellationToken) =>
        loop.HasLeader && call.Method.Flow == FlowClass.LongRunning
            ? call.AcquireAsync(flow.Requests, 1, cancellationToken)
            : default;

    /// <summary>Revision 0 means that the key does not exist.</summary>
    static Compare CreatedAt(ByteString key, long revision) =>
        new()
        {
            Target = Compare.Types.CompareTarget.Create,
            Key = key,
            CreateRevision = revision,
        };

    static RequestOp InQueue(ByteString name, RangeRequest.Types.SortOrder order) =>
        new()
        {
            RequestRange = new()
            {
                Key = Prefix(name),
                RangeEnd = EndOf(name),
                Limit = 1,
                SortTarget = RangeRequest.Types.SortTarget.Create,
                SortOrder = order,
            },
        };

    /// <summary>The end of all keys that begin with "name/".</summary>
    static ByteString EndOf(ByteString name) => ByteString.CopyFrom([.. name.Span, (byte)'/' + 1]);
}
