using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3lockpb;
using Store.Rpc.Calls;

namespace Store.Api.Concurrency;

/// <summary>
/// Implements <c>v3lockpb.Lock</c>. A lock is held while its key exists, so it cannot outlive its lease. A lock holder
/// that accesses resources outside the store must use the key's create revision as a fencing token.
/// </summary>
public sealed class LockService(LockQueue queue)
{
    public ValueTask<RpcResult> LockAsync(LockRequest request, RpcCall call) =>
        queue.WithLeaseAsync(request.Lease, call, lease => LockAsync(request.Name, lease, call));

    public async ValueTask<RpcResult> UnlockAsync(UnlockRequest request, RpcCall call)
    {
        var result = await queue.RunAsync(new() { Success = { LockQueue.Delete(request.Key) } }, call);
        return result.Message is TxnResponse deleted
            ? RpcResult.Of(new UnlockResponse { Header = deleted.Header })
            : result;
    }

    async ValueTask<RpcResult> LockAsync(ByteString name, long lease, RpcCall call)
    {
        var (enqueued, result) = await queue.EnqueueAsync(name, value: null, lease, call);
        if (enqueued is not var (key, revision, _))
            return result;
        if (enqueued.HoldsLock)
            return RpcResult.Of(new LockResponse { Header = enqueued.Header, Key = key });
        ResponseHeader? header = null;
        try
        {
            result = await queue.WaitAsync(name, key, revision, "mutex: session is expired", call);
            header = result.Message as ResponseHeader;
            return header is null ? result : RpcResult.Of(new LockResponse { Header = header, Key = key });
        }
        finally
        {
            // A client that has stopped waiting must not block the clients behind it.
            if (header is null)
                await queue.DequeueAsync(key, revision, call);
        }
    }
}
