using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Json;
using Store.Rpc.Transports;

namespace Store.Rpc.Gateway;

/// <summary>
/// Serves one streaming call through the gateway. It reads requests as JSON values and writes responses as
/// newline-delimited JSON.
/// </summary>
sealed class GatewayStream(GrpcEndpoint grpc, RpcMethod method, GatewayLimits limits)
{
    /// <summary>
    /// The maximum size of a message that can be sent without a memory permit, in bytes. For a larger message, a permit
    /// is held until the client has read the message.
    /// </summary>
    const int SmallBytes = 64 << 10;

    /// <summary>
    /// The number of bytes of memory to reserve per byte of a message. The factor covers the message itself, its JSON
    /// form, and the transport's buffer.
    /// </summary>
    const int MemoryFactor = 5;

    /// <summary>
    /// Runs the stream until it completes or the client disconnects. An error is sent to the client as a separate line.
    /// If the first request cannot be read, no line is sent and the error is only returned.
    /// </summary>
    /// <param name="sendLine">
    /// A callback that sends one line. It also receives the status that the line represents.
    /// </param>
    public async Task<Status> RunAsync(
        HttpContext http,
        PipeReader body,
        Func<ReadOnlyMemory<byte>, Status, Task> sendLine
    )
    {
        using var values = limits.CreateReader(http, body);
        var requests = new GatewayRequests(http, method.Descriptor, values, limits);
        if (await requests.ReadFirstAsync() is { } error)
            return error;

        await using var call = new InProcessCall(http, grpc, method);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        var sending = SendAsync(http, call, requests, ended.Token);
        while (await call.PeekSizeAsync() is { } bytes && await ForwardResponseAsync(http, call, bytes, sendLine)) { }
        await ended.CancelAsync();
        var status = await sending;
        if (status.StatusCode == StatusCode.OK)
            status = await call.GetStatusAsync();
        if (status.StatusCode != StatusCode.OK && !http.RequestAborted.IsCancellationRequested)
            await sendLine(Line("error", json => StreamError.Write(json, status)), status);
        return status;
    }

    /// <summary>Forwards one response to the client. Returns <c>false</c> if the message was truncated.</summary>
    async Task<bool> ForwardResponseAsync(
        HttpContext http,
        InProcessCall call,
        long bytes,
        Func<ReadOnlyMemory<byte>, Status, Task> sendLine
    )
    {
        var flow = limits.Flow;
        var isLarge = bytes > SmallBytes;
        using var permit = isLarge
            ? await flow.Bytes.Json.For(http).AcquireAsync(http.RequestAborted, MemoryFactor * bytes)
            : default;
        using var charge = MemoryCharge.Add(http, isLarge ? 0 : MemoryFactor * bytes);
        if (await call.ReadAsync() is not { } message)
            return false;
        var sending = sendLine(Line("result", json => MessageWriter.Write(json, message)), Status.DefaultSuccess);
        await (isLarge ? flow.JsonSendTimeout.SendAsync(sending) : sending);

        return true;
    }

    /// <summary>Forwards the client's requests to the call. A malformed request aborts the stream.</summary>
    static async Task<Status> SendAsync(
        HttpContext http,
        InProcessCall call,
        GatewayRequests requests,
        CancellationToken ended
    )
    {
        try
        {
            var status = await requests.SendAsync(call, ended);
            if (status.StatusCode != StatusCode.OK)
                call.Abort();
            return status;
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            return Status.DefaultSuccess; // The call completed first.
        }
        catch (IOException exception)
        {
            // The HTTP framing of the body is malformed, so Kestrel must not read another request from the connection.
            http.Abort();
            call.Abort();
            return new(StatusCode.Cancelled, exception.Message);
        }
    }

    static ReadOnlyMemory<byte> Line(string name, Action<Utf8JsonWriter> write)
    {
        var line = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(line, MessageWriter.Options))
        {
            json.WriteStartObject();
            json.WritePropertyName(name);
            write(json);
            json.WriteEndObject();
        }

        line.Write("\n"u8);
        return line.WrittenMemory;
    }
}
