using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3lockpb;

namespace Store.Server;

/// <summary>v3lockpb.Lock: a lock is held as long as its key is there, hence at most as long as its
/// lease. Holders that act outside the store need the key's create revision as a fence.</summary>
sealed class LockService(LockQueue line)
{
    public async ValueTask<RpcResult> LockAsync(LockRequest request, RpcCall call)
    {
        var (lease, noLease) = await line.LeaseAsync(request.Lease, call);
        if (noLease is { } refused)
            return refused;
        var key = LockQueue.Key(request.Name, lease);
        var (entered, refusal) = await line.IfCreatedAtAsync(
            key,
            0,
            [LockQueue.Put(key, Google.Protobuf.ByteString.Empty, lease), LockQueue.First(request.Name)],
            [LockQueue.Get(key), LockQueue.First(request.Name)],
            call
        );
        if (entered is null)
            return refusal!.Value;
        var own = entered.Succeeded
            ? entered.Header.Revision
            : entered.Responses[0].ResponseRange.Kvs[0].CreateRevision;
        var first = entered.Responses[1].ResponseRange.Kvs;
        if (first.Count == 0 || first[0].CreateRevision == own)
            return RpcResult.Of(new LockResponse { Header = entered.Header, Key = key });
        return await WaitAsync(request, key, own, call);
    }

    async ValueTask<RpcResult> WaitAsync(LockRequest request, Google.Protobuf.ByteString key, long own, RpcCall call)
    {
        ResponseHeader? header = null;
        try
        {
            (header, var refusal) = await line.WaitAsync(request.Name, key, own, "mutex: session is expired", call);
            return header is null ? refusal!.Value : RpcResult.Of(new LockResponse { Header = header, Key = key });
        }
        finally
        {
            // Whoever has given up must not hold up those behind.
            if (header is null)
                await line.IfCreatedAtAsync(key, own, [LockQueue.Delete(key)], [], call);
        }
    }

    public async ValueTask<RpcResult> UnlockAsync(UnlockRequest request, RpcCall call)
    {
        var (response, refusal) = await line.DoAsync(call, LockQueue.Delete(request.Key));
        return response is null ? refusal!.Value : RpcResult.Of(new UnlockResponse { Header = response.Header });
    }
}
