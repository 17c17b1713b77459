using Store.Node.Loop;
using Store.Protocol.Replication;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Links;
using Store.State.Views;

namespace Store.Replication.Service;

/// <summary>Implements <c>storecluster.replication.ReplicationSource</c>.</summary>
public sealed class SourceService(MemberIdentity identity, INode node, FlowController flow, TimeProvider time)
{
    public async ValueTask<RpcResult> DescribeAsync(DescribeRequest request, RpcCall call)
    {
        using var pinned = await PinAsync(call);
        var error = ChangeReader.Describe(pinned, request, out var info);
        return error != StoreError.None ? error : RpcResult.Of(info);
    }

    public async Task CopyAsync(CopyRequest request, RpcCall call)
    {
        using var permit = await call.AcquireAsync(flow.Snapshots);
        using var pinned = await PinAsync(call);
        var reader = ChangeReader.Open(pinned, request.Identity)
            ?? throw StatusMapping.ToException(StoreError.SourceChanged);
        using var batches = (await Task.Run(reader.Copy, call.Aborted)).GetEnumerator();
        while (await Task.Run(batches.MoveNext, call.Aborted))
        {
            call.Stream!.ThrowIfRevoked();
            await flow.SnapshotSendTimeout.SendAsync(call.Stream.WriteAsync(batches.Current, call.Aborted));
        }
    }

    public async ValueTask<RpcResult> PullAsync(PullRequest request, RpcCall call)
    {
        using var pinned = await PinAsync(call);
        if (ChangeReader.Open(pinned, request.Identity) is not { } reader)
            return StoreError.SourceChanged;
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        var (error, response) = await Task.Run(() => (reader.Pull(request, now, out var pulled), pulled));
        return error == StoreError.None ? RpcResult.Of(response) : Explain(error);
    }

    public async ValueTask<RpcResult> DigestAsync(DigestRequest request, RpcCall call)
    {
        using var pinned = await PinAsync(call);
        if (ChangeReader.Open(pinned, request.Identity) is not { } reader)
            return StoreError.SourceChanged;
        var (error, digest) = await NodeTarget.HashAsync(
            onPage => (reader.Digest(request, onPage, out var hashed), hashed),
            call.Aborted
        );
        return error == StoreError.None ? RpcResult.Of(digest) : StoreError.SourceChanged;
    }

    public ValueTask<RpcResult> FenceAsync(FenceRequest request, RpcCall call) =>
        node.ProposeAsync(new() { Replication = new() { Fence = request } }, call, identity);

    public ValueTask<RpcResult> UnfenceAsync(UnfenceRequest request, RpcCall call) =>
        node.ProposeAsync(new() { Replication = new() { Unfence = request } }, call, identity);

    /// <summary>
    /// A target that is ahead of the source must compare the two histories again. Unlike a target that is too far
    /// behind, it must not start a new copy, which would discard its newer writes.
    /// </summary>
    static StoreError Explain(StoreError error) =>
        error == StoreError.FutureRevision ? StoreError.SourceChanged : error;

    async ValueTask<PinnedView> PinAsync(RpcCall call)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        return await flow.PinnedViews.PinAsync(node, call.Http);
    }
}
