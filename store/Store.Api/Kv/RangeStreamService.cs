using System.Buffers;
using System.IO.Pipelines;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.Requests;
using Store.State.Views;

namespace Store.Api.Kv;

/// <summary>
/// Implements <c>KV.RangeStream</c>, which sends a range in chunks. Each chunk is read only after the client has
/// received the previous chunk.
/// </summary>
public sealed class RangeStreamService(INode node, MemberIdentity identity, ApiOptions options, FlowController flow)
{
    /// <summary>The maximum size of the tag and length prefix of the only field in RangeStreamResponse.</summary>
    const int MaxWrapperBytes = 1 + 10;
    const byte ResponseTag = 1 << 3 | 2;

    public async Task RangeStreamAsync(RangeRequest request, RpcCall call)
    {
        KvMetrics.Ranges.Add();
        if (!request.Serializable && await node.ReadIndexAsync(call) is not StoreError.None and var error)
            throw StatusMapping.ToException(error);
        if (!request.Serializable)
            node.CheckServes(call).ThrowIfFailed();
        using var pages = new RangePageWriter(call, flow);
        await pages.ReserveAsync(node.View, request);
        using var view = await flow.PinnedViews.PinAsync(node, call.Http, request);
        call.Stream!.ThrowIfRevoked();
        var budget = flow.Bytes.Responses.Budget;
        RangeChunks? chunks;
        using (
            RequestValidation.RequiresFullScan(request)
                ? await KvService.AcquireScanAsync(flow, view.View, request, call)
                : default
        )
            RangeChunks
                .Begin(view, request, options.MaxRequestBytes, budget, out chunks, call.Keyspace)
                .ThrowIfFailed();
        var revision = view.View.Revision;
        var timeout = flow.SendTimeout with { CanWait = () => CanWait(request, revision, call) };
        while (await NextAsync(chunks!, request, call) is { } chunk)
        {
            if (!await SendAsync(chunk, revision, pages, timeout, call))
                return;
        }
    }

    /// <summary>
    /// A client may read only as fast as it processes the keys, as kube-apiserver does with a conversion webhook. The
    /// stream waits for it unless memory is short, or the pinned view keeps rows that a compaction has deleted.
    /// </summary>
    bool CanWait(RangeRequest request, Revision pinned, RpcCall call) =>
        flow.Bytes.Responses.Waiting == 0
        && call.Connection?.Memory.HasCapacity(MemoryUse.LongLived) == true
        && node.View.CompactionPoints.HighestIn(request.Key.Span, request.RangeEnd.Span) <= pinned.Value;

    /// <summary>
    /// At an old revision, a chunk can skip any number of newer keys, and loads values to measure them. A sorted chunk
    /// must be merged.
    /// </summary>
    async ValueTask<RangeChunk?> NextAsync(RangeChunks chunks, RangeRequest request, RpcCall call)
    {
        using var permit =
            request.Revision > 0 || RequestValidation.RequiresFullScan(request)
                ? await call.AcquireAsync(flow.Scheduler.Scans)
                : default;
        return chunks.Next();
    }

    /// <summary>Sends one chunk. Returns <c>false</c> if the client has disconnected.</summary>
    async ValueTask<bool> SendAsync(
        RangeChunk chunk,
        Revision revision,
        RangePageWriter pages,
        SendTimeout timeout,
        RpcCall call
    )
    {
        call.Stream!.ThrowIfStopped();
        var writer = call.Http.Response.BodyWriter;
        // Only the last chunk includes the header and the count.
        RangeEncoder? envelope = chunk.IsLast ? new(identity, revision, node.Status, chunk.More, chunk.Count) : null;
        var size = chunk.Rows.KeyValueBytes + (envelope?.EnvelopeBytes ?? 0);
        WriteStart(writer, size);
        envelope?.WriteHeader(writer);
        if (!await pages.WriteAsync(chunk.Rows, writer, timeout))
            return false;
        envelope?.WriteTail(writer);
        TrafficMetrics.SentBytes.Add(size);
        return await timeout.FlushAsync(writer, call.Aborted);
    }

    /// <summary>
    /// Writes the gRPC message prefix, followed by the tag and length of the field that contains the RangeResponse.
    /// </summary>
    static void WriteStart(PipeWriter writer, long responseBytes)
    {
        Span<byte> wrapper = stackalloc byte[MaxWrapperBytes];
        wrapper[0] = ResponseTag;
        wrapper = wrapper[..(1 + Varint.Write(wrapper[1..], (ulong)responseBytes))];
        GrpcFrame.WritePrefix(writer, wrapper.Length + responseBytes);
        writer.Write(wrapper);
    }
}
