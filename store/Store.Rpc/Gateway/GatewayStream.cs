using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Rpc.Calls;
using Store.Rpc.Json;
using Store.Rpc.Transports;

namespace Store.Rpc.Gateway;

/// <summary>One stream through the gateway: JSON values in, lines of JSON out.</summary>
sealed class GatewayStream(GrpcEndpoint grpc, RpcMethod method, GatewayLimits bounds)
{
    /// <summary>A larger message takes memory of its client's until that has taken it.</summary>
    const int SmallBytes = 64 << 10;

    /// <summary>The message, its JSON, and what lies there for the client.</summary>
    const int JsonCost = 5;

    ArrayBufferWriter<byte> line = new();

    /// <summary>
    /// Until the stream or its client ends. An error is told as a line of its own, but for a first request that cannot
    /// be read, which is told in the result alone.
    /// </summary>
    /// <param name="sendLine">Gets the status that the line tells of, too.</param>
    public async Task<Status> RunAsync(
        HttpContext http,
        PipeReader body,
        Func<ReadOnlyMemory<byte>, Status, Task> sendLine
    )
    {
        using var values = bounds.ValuesOf(http, body);
        var requests = new GatewayRequests(method.Descriptor, values, bounds);
        var (first, problem) = await requests.FirstAsync(http);
        if (problem is { } wrong)
            return wrong;

        await using var call = new InProcessCall(http, grpc, method);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        var sending = SendAsync(http, call, requests, first, ended.Token);
        while (await call.SizeAsync() is { } bytes && await PassAsync(http, call, bytes, sendLine)) { }
        await ended.CancelAsync();
        var status = await sending;
        if (status.StatusCode == StatusCode.OK)
            status = await call.StatusAsync();
        if (status.StatusCode != StatusCode.OK && !http.RequestAborted.IsCancellationRequested)
            await sendLine(Line("error", json => GatewayStatus.WriteOfStream(json, status)), status);
        return status;
    }

    /// <summary>False when the message has broken off.</summary>
    async Task<bool> PassAsync(
        HttpContext http,
        InProcessCall call,
        long bytes,
        Func<ReadOnlyMemory<byte>, Status, Task> sendLine
    )
    {
        var flow = bounds.Flow;
        var isLarge = bytes > SmallBytes;
        using var held = isLarge
            ? await flow.Bytes.Json.For(http).AcquireAsync(http.RequestAborted, JsonCost * bytes)
            : default;
        if (await call.ReadAsync() is not { } message)
            return false;
        var sending = sendLine(Line("result", json => MessageWriter.Write(json, message)), Status.DefaultSuccess);
        await (isLarge ? flow.JsonSendTimeout.SendAsync(sending) : sending);
        if (isLarge)
            line = new();
        return true;
    }

    /// <summary>Whoever sends nonsense ends the stream.</summary>
    static async Task<Status> SendAsync(
        HttpContext http,
        InProcessCall call,
        GatewayRequests requests,
        IMessage? first,
        CancellationToken ended
    )
    {
        try
        {
            var status = await requests.SendAsync(call, first, ended);
            if (status.StatusCode != StatusCode.OK)
                call.Abort();
            return status;
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            return Status.DefaultSuccess; // The call has ended first.
        }
        catch (IOException exception)
        {
            // The HTTP framing of the body is broken, so Kestrel must not read another request from the connection.
            http.Abort();
            call.Abort();
            return new(StatusCode.Cancelled, exception.Message);
        }
    }

    ReadOnlyMemory<byte> Line(string name, Action<Utf8JsonWriter> write)
    {
        line.ResetWrittenCount();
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
