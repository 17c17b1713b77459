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
        // Reserve memory for one chunk, its copy in the connection's buffer, and the row metadata of a sorted range.
        using var permit = await call.AcquireAsync(
            flow.Bytes.Responses,
            4L * options.MaxRequestBytes + StreamedRange.SortBufferBytes(request, node.View.KeyCount)
        );
        using var view = await flow.PinnedViews.PinAsync(node, call.Http, request);
        call.Stream!.ThrowIfRevoked();
        var budget = flow.Bytes.Responses.Budget;
        RangeChunks.Begin(view, request, options.MaxRequestBytes, budget, out var chunks).ThrowIfFailed();
        while (chunks!.Next() is { } chunk)
        {
            if (!await SendAsync(chunk, view.View.Revision, call))
                return;
        }
    }

    /// <summary>Sends one chunk. Returns <c>false</c> if the client has disconnected.</summary>
    async ValueTask<bool> SendAsync(RangeChunk chunk, Revision revision, RpcCall call)
    {
        var writer = call.Http.Response.BodyWriter;
        var timeout = flow.SendTimeout;
        // Only the last chunk includes the header and the count.
        RangeEncoder? envelope = chunk.IsLast ? new(identity, revision, node.Status, chunk.More, chunk.Count) : null;
        var size = RangeEncoder.RowBytes(chunk.KeyValues, call.Keyspace) + (envelope?.EnvelopeBytes ?? 0);
        WriteStart(writer, size);
        envelope?.WriteHeader(writer);
        var rows = chunk.KeyValues;
        if (
            !await RangeEncoder.WriteRowsAsync(
                writer,
                rows,
                call.Keyspace,
                timeout,
                EncodedResponse.FlushBytes,
                call.Aborted
            )
        )
            return false;
        envelope?.WriteTail(writer);
        TrafficMetrics.SentBytes.Add(GrpcFrame.PrefixBytes + size);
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
