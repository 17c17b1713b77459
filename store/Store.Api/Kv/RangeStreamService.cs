using System.Buffers;
using System.IO.Pipelines;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Api.Kv;

/// <summary>KV.RangeStream: sends a range in chunks, and reads each when the client has taken the previous
/// one.</summary>
public sealed class RangeStreamService(INode loop, MemberIdentity identity, ApiOptions options, FlowController flow)
{
    /// <summary>Of the only field of RangeStreamResponse: its number and wire type, and the length.</summary>
    const int WrapperBytesMax = 1 + 10;
    const byte ResponseTag = 1 << 3 | 2;

    public async Task RangeStreamAsync(RangeRequest request, RpcCall call)
    {
        KvMetrics.Ranges.Add();
        if (!request.Serializable && await loop.ReadIndexAsync(call) is not StoreError.None and var error)
            throw StatusMapping.ToException(error);
        // A chunk, its rows in the connection's buffer, and what is known of those that were sorted.
        using var held = await call.AcquireAsync(
            flow.Bytes.Responses,
            4L * options.RequestBytesMax + StreamedRange.FoundBytes(request, loop.View.KeyCount)
        );
        using var view = flow.PinnedViews.Pin(loop, call.Http);
        call.Stream!.ThrowIfRevoked();
        var budget = flow.Bytes.Responses.Budget;
        RangeChunks.Begin(view, request, options.RequestBytesMax, budget, out var chunks).ThrowIfFailed();
        while (chunks!.Next() is { } chunk)
        {
            if (!await SendAsync(chunk, view.View.Revision, call))
                return;
        }
    }

    /// <summary>False when the client is gone.</summary>
    async ValueTask<bool> SendAsync(RangeChunk chunk, Revision revision, RpcCall call)
    {
        var (writer, timeout) = (call.Http.Response.BodyWriter, flow.SendTimeout);
        // Only the last chunk has the header and the count.
        RangeEncoder? envelope = chunk.IsLast ? new(identity, revision, loop.Status, chunk.More, chunk.Count) : null;
        var size = chunk.KeyValueBytes + (envelope?.EnvelopeBytes ?? 0);
        WriteStart(writer, size);
        envelope?.WriteHeader(writer);
        var rows = chunk.KeyValues;
        if (!await RangeEncoder.WriteRowsAsync(writer, rows, timeout, EncodedResponse.FlushBytes, call.Aborted))
            return false;
        envelope?.WriteTail(writer);
        TrafficMetrics.SentBytes.Add(GrpcFrame.PrefixBytes + size);
        return await timeout.FlushAsync(writer, call.Aborted);
    }

    /// <summary>gRPC's prefix and the field that holds the RangeResponse.</summary>
    static void WriteStart(PipeWriter writer, long responseBytes)
    {
        Span<byte> wrapper = stackalloc byte[WrapperBytesMax];
        wrapper[0] = ResponseTag;
        wrapper = wrapper[..(1 + Varint.Write(wrapper[1..], (ulong)responseBytes))];
        GrpcFrame.WritePrefix(writer, wrapper.Length + responseBytes);
        writer.Write(wrapper);
    }
}
