using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace EndToEnd.Tests;

/// <summary>
/// Tests RangeStream by comparison with an etcd version that does not implement it. The merged chunks from the store
/// must equal etcd's Range response. The expected errors are based on etcd's documentation.
/// </summary>
static class RangeStreaming
{
    public static async Task<Reply> ExecuteAsync(Calls calls, Step.Streamed step)
    {
        if (calls.Member.Product == Product.Etcd)
        {
            if (UnsupportedFeature(step.Request) is { } rejection)
                throw new RpcException(
                    new Status(StatusCode.Unimplemented, $"RangeStream does not support {rejection}")
                );
            return new Reply(null, Normalizer.Normalize(await calls.CallAsync(step.Request, step.As)));
        }
        using var stream = new KV.KVClient(calls.Invoker).RangeStream(step.Request, calls.Options(step.As));
        var merged = new RangeResponse();
        await foreach (var chunk in stream.ResponseStream.ReadAllAsync())
            merged.MergeFrom(chunk.RangeResponse);
        return new Reply(null, Normalizer.Normalize(merged));
    }

    /// <summary>
    /// Returns the name of the unsupported feature that a request uses. Returns <c>null</c> if the request uses only
    /// supported features or has an empty key.
    /// </summary>
    static string? UnsupportedFeature(RangeRequest request) =>
        request.Key.IsEmpty ? null
        : request.SortOrder == SortOrder.Descend
        || (request.SortOrder == SortOrder.Ascend && request.SortTarget != SortTarget.Key)
            ? "custom sort orders"
        : (request.MinModRevision | request.MaxModRevision | request.MinCreateRevision | request.MaxCreateRevision) != 0
            ? "revision filters"
        : null;
}
