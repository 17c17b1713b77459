using System.Globalization;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.State;

namespace Store.Server;

/// <summary>What a step came to: a response, or why there is none.</summary>
readonly record struct Step<T>(T? Response, RpcResult? Refusal)
    where T : class;

/// <summary>
/// The queue behind locks and elections. Each client puts a key "name/lease" under its lease, and the lowest create
/// revision is the owner. The keys are ordinary keys, so clients of Go's concurrency package share the queue.
/// </summary>
/// <remarks>
/// "a/7f" was created at revision 5, "a/80" at 8, "a/81" at 9. The third waits for the deletion of the second, not of
/// the first: each release wakes one. The second gives up while the first still holds: the third looks again, finds the
/// first, and waits for that.
/// </remarks>
sealed class LockQueue(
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

    public static ByteString Prefix(ByteString name) => ByteString.CopyFrom([.. name.Span, (byte)'/']);

    /// <summary>The lease in hexadecimal, negative ones with a sign, as Go prints them.</summary>
    public static ByteString Key(ByteString name, long lease)
    {
        var digits = Math.Abs((decimal)lease);
        var text = (lease < 0 ? "-" : "") + ((ulong)digits).ToString("x", CultureInfo.InvariantCulture);
        return ByteString.CopyFrom([.. name.Span, (byte)'/', .. System.Text.Encoding.ASCII.GetBytes(text)]);
    }

    /// <summary>The one in front.</summary>
    public static RequestOp First(ByteString name) =>
        new() { RequestRange = InLine(name, RangeRequest.Types.SortOrder.Ascend) };

    public static RequestOp Get(ByteString key) => new() { RequestRange = new() { Key = key } };

    public static RequestOp Put(ByteString key, ByteString value, long lease) =>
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

    /// <summary>Then, when the key was created at this revision (0: when there is no such key); else
    /// otherwise.</summary>
    public async Task<Step<TxnResponse>> IfCreatedAtAsync(
        ByteString key,
        long revision,
        RequestOp[] then,
        RequestOp[] otherwise,
        RpcCall call
    )
    {
        var request = new TxnRequest();
        request.Compare.Add(
            new Compare
            {
                Target = Compare.Types.CompareTarget.Create,
                Result = Compare.Types.CompareResult.Equal,
                Key = key,
                CreateRevision = revision,
            }
        );
        request.Success.Add(then);
        request.Failure.Add(otherwise);
        return await RunAsync(request, call);
    }

    /// <summary>Without a condition: linearizable, and the response has an answer for each.</summary>
    public async Task<Step<TxnResponse>> DoAsync(RpcCall call, params RequestOp[] operations)
    {
        var request = new TxnRequest();
        request.Success.Add(operations);
        return await RunAsync(request, call);
    }

    /// <summary>A transaction that has found who stands in front. It may hold memory for that, until it is
    /// released.</summary>
    public ValueTask<RpcResult> FirstAsync(ByteString name, RpcCall call) =>
        RunStepAsync(new() { Success = { First(name) } }, call);

    /// <summary>The lease itself, or a new one for 0.</summary>
    public async Task<(long Lease, RpcResult? Refusal)> LeaseAsync(long lease, RpcCall call)
    {
        if (lease != 0)
            return (lease, null);
        using var turn = await AcquireAsync(call, call.Aborted);
        var request = new LeaseGrantRequest { TTL = LeaseSeconds };
        var answer = await access.RunAsync(call, RequiredAccess.GrantLease, () => leases.GrantAsync(request, call));
        return answer.Message is LeaseGrantResponse granted ? (granted.ID, null) : (0, answer.AsUnknown());
    }

    /// <summary>
    /// Returns once the key, created at the revision, stands in front, at once if so. A refusal when the line cannot be
    /// read.
    /// </summary>
    /// <param name="gone">The refusal when the key is deleted meanwhile: its lease has run out, or somebody has pushed
    /// it out.</param>
    /// <exception cref="OperationCanceledException">The caller has gone. Its key is still there.</exception>
    public async Task<Step<ResponseHeader>> WaitAsync(
        ByteString name,
        ByteString key,
        long revision,
        string gone,
        RpcCall call
    )
    {
        while (true)
        {
            var last = InLine(name, RangeRequest.Types.SortOrder.Descend);
            last.MaxCreateRevision = revision - 1;
            var (response, refusal) = await DoAsync(call, new RequestOp { RequestRange = last }, Get(key));
            if (response is null)
                return new(null, refusal);
            if (response.Responses[1].ResponseRange.Kvs is not [var own] || own.CreateRevision != revision)
                return new(null, RpcResult.Unknown(gone));
            if (response.Responses[0].ResponseRange.Kvs is not [var before])
                return new(response.Header, null);
            call.Trace?.Enter(RequestSteps.Clients);
            if (await DeletedAsync(before.Key, key, response.Header.Revision + 1, call) is { } denied)
                return new(null, denied);
            call.Trace?.Enter(RequestSteps.Working);
        }
    }

    /// <summary>What happens from the revision on to one key, or to all who stand in a line.</summary>
    public InternalWatch WatchKey(ByteString key, long start) => new(feed, start, WatchRange.Of(key.Span, []));

    public InternalWatch WatchLine(ByteString name, long start) =>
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
        if (
            !authorization.IsValid
            && await access.AdmitAsync(call.Http, required) is { Error: not StoreError.None } denied
        )
            return call.Method.Denial(denied.Error);
        return null;
    }

    async Task<Step<TxnResponse>> RunAsync(TxnRequest request, RpcCall call)
    {
        var answer = await RunStepAsync(request, call);
        answer.Release();
        return answer.Message is TxnResponse response ? new(response, null) : new(null, answer.AsUnknown());
    }

    /// <summary>Each step is a transaction of the caller's own, with the caller's permissions, as in etcd: watches
    /// follow only what a step has read.</summary>
    async ValueTask<RpcResult> RunStepAsync(TxnRequest request, RpcCall call)
    {
        // Whoever gives up still has to leave the line.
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

    static RangeRequest InLine(ByteString name, RangeRequest.Types.SortOrder order) =>
        new()
        {
            Key = Prefix(name),
            RangeEnd = EndOf(name),
            Limit = 1,
            SortTarget = RangeRequest.Types.SortTarget.Create,
            SortOrder = order,
        };

    /// <summary>The end of all keys that begin with "name/".</summary>
    static ByteString EndOf(ByteString name) => ByteString.CopyFrom([.. name.Span, (byte)'/' + 1]);
}
