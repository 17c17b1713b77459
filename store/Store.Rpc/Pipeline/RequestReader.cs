using System.Buffers;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;

namespace Store.Rpc.Pipeline;

/// <summary>
/// Reads the request messages of all calls from the HTTP body, within the limits on time and memory. Grpc.AspNetCore's
/// reader would buffer and decompress without those limits, before the caller is authenticated.
/// </summary>
sealed class RequestReader(FlowController flow, int messageBytesMax)
{
    /// <summary>Sets <see cref="RpcCall.Payload"/> to the next message, or fails.</summary>
    /// <returns>Null at the end of a duplex stream.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RpcResult?> ReadAsync(RpcCall call, CancellationToken cancellationToken)
    {
        var body = call.Http.Request.BodyReader;
        // A duplex stream may be idle indefinitely, but a message that has begun has a deadline.
        var isDue = !call.Method.IsDuplex;
        while (true)
        {
            if (!body.TryRead(out var read))
                read = await body.ReadAsync(isDue ? Incoming(call, cancellationToken).Deadline : cancellationToken);
            var buffer = read.Buffer;
            var length = GrpcFrame.PayloadBytes(buffer);
            if (length is { } bytes)
            {
                call.Trace?.MessageBytes = bytes;
                var format = buffer.FirstSpan[0];
                if (format > 1)
                    return new Status(StatusCode.Internal, $"grpc: received unexpected payload format {format}");
                if (bytes > messageBytesMax)
                    return GrpcFrame.TooLarge(bytes, messageBytesMax);
                if (buffer.Length >= GrpcFrame.PrefixBytes + bytes)
                {
                    TrafficMetrics.ReceivedBytes.Add(GrpcFrame.PrefixBytes + bytes);
                    (call.Payload, call.RequestBytes) = (buffer.Slice(GrpcFrame.PrefixBytes, bytes), bytes);
                    call.PayloadEnd = call.Method.IsDuplex ? call.Payload.End : buffer.End;
                    return format == 1 ? await DecompressAsync(call, cancellationToken) : default(RpcResult);
                }
            }

            // Always mark everything as examined. If less were examined than before, Kestrel would deduct the
            // difference from the connection's window, and disconnect a client that uses its whole window.
            isDue |= !buffer.IsEmpty;
            body.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted)
                return isDue
                    ? (RpcResult)new Status(StatusCode.Internal, "the request ended before its message")
                    : null;
            if (call.Incoming is not { HoldsMemory: true })
                await ReserveAsync(call, length ?? 0, cancellationToken);
        }
    }

    /// <summary>Runs before flow control, whose cost depends on the decompressed length.</summary>
    async ValueTask<RpcResult> DecompressAsync(RpcCall call, CancellationToken cancellationToken)
    {
        var encoding = call.Http.Request.Headers["grpc-encoding"].ToString();
        if (encoding != "gzip")
        {
            if (!call.Http.Response.HasStarted)
                call.Http.Response.Headers["grpc-accept-encoding"] = "identity,gzip";
            return new Status(
                StatusCode.Unimplemented,
                $"grpc: Decompressor is not installed for grpc-encoding \"{encoding}\""
            );
        }

        var bytesMax = Math.Min(messageBytesMax, GrpcFrame.CompressionRatioMax * call.RequestBytes);
        await ReserveAsync(call, bytesMax, cancellationToken);
        try
        {
            if (GrpcFrame.Decompress(call.Payload, messageBytesMax) is not { } plain)
                return GrpcFrame.TooLarge(messageBytesMax + 1L, messageBytesMax);
            (call.Payload, call.RequestBytes) = (new ReadOnlySequence<byte>(plain), plain.Length);
            return default;
        }
        catch (InvalidDataException exception)
        {
            return DecodingStage.Malformed(call, exception);
        }
    }

    async ValueTask ReserveAsync(RpcCall call, long bytes, CancellationToken cancellationToken)
    {
        if (bytes > GrpcFrame.SmallMessageBytes)
            await Incoming(call, cancellationToken)
                .ReserveAsync(() =>
                    call.AcquireAsync(flow.Bytes.Requests, bytes, call.Stream is null ? null : cancellationToken)
                );
    }

    IncomingMessage Incoming(RpcCall call, CancellationToken cancellationToken)
    {
        // A stream is pending from its start; see FlowControlStage.
        if (call.Stream is null)
            call.Pending ??= ClientConnection.BeginPartialRequest(call.Http);
        return call.Incoming ??= new(flow.SendTimeout.Time, cancellationToken);
    }
}
