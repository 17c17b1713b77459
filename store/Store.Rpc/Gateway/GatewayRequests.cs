using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Rpc.FlowControl;
using Store.Rpc.Json;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Gateway;

/// <summary>Converts the JSON body of a gateway request to protobuf messages.</summary>
sealed class GatewayRequests(HttpContext http, MethodDescriptor method, JsonValueReader values, GatewayLimits limits)
{
    /// <summary>The most tokens that are converted without a scan permit, which takes about 0.1 ms.</summary>
    const int QuickTokens = 256;

    /// <summary>The memory of a parsed document for each token, in bytes.</summary>
    const int BytesPerToken = 32;

    /// <summary>
    /// The request that has not been sent yet. A local variable would keep it for the life of a stream.
    /// </summary>
    IMessage? next;

    /// <summary>
    /// Reads the first request and returns the error, if any. For a method without client streaming, an empty body is
    /// treated as an empty message.
    /// </summary>
    public async ValueTask<Status?> ReadFirstAsync()
    {
        using var partialRequest = ClientConnection.BeginPartialRequest(http);
        try
        {
            var problem = await ReadNextAsync(http.RequestAborted);
            if (!method.IsClientStreaming)
                next ??= method.InputType.Parser.ParseFrom(ByteString.Empty);
            return problem;
        }
        // The HTTP framing of the body is malformed, so no further request can be read from the connection.
        catch (IOException exception) when (!http.RequestAborted.IsCancellationRequested)
        {
            if (!http.Response.HasStarted && HttpProtocol.IsHttp11(http.Request.Protocol))
                http.Response.Headers.Connection = "close";
            return new Status(StatusCode.InvalidArgument, $"cannot read the request body: {exception.Message}");
        }
    }

    /// <summary>
    /// Forwards the first request to the call and, for a client stream, each subsequent request as it arrives. Returns
    /// OK at the end of the input, or the error that occurred.
    /// </summary>
    public async ValueTask<Status> SendAsync(InProcessCall call, CancellationToken cancellationToken)
    {
        while (next is not null)
        {
            await call.WriteAsync(Interlocked.Exchange(ref next, null));
            // As in etcd, ignore any data after the single request of a unary call.
            if (!method.IsClientStreaming)
                break;
            if (await ReadNextAsync(cancellationToken) is { } status)
                return status;
        }

        await call.EndRequestsAsync();
        return Status.DefaultSuccess;
    }

    /// <summary>
    /// Sets <see cref="next"/> unless the input has ended, and returns the error, if any.
    /// </summary>
    async ValueTask<Status?> ReadNextAsync(CancellationToken cancellationToken)
    {
        try
        {
            using var value = await values.NextAsync(cancellationToken);
            if (value is null)
                return null;
            if (values.Tokens <= QuickTokens)
                return Convert(value);
            using var charge = MemoryCharge.TryAdd(
                http,
                2 * GrpcFrame.SmallMessageBytes + BytesPerToken * values.Tokens
            );
            if (charge is null)
                return StatusMapping.ToStatus(StoreError.TooManyRequests);
            using var permit = await limits.Flow.Scheduler.Scans.For(http).AcquireAsync(cancellationToken);
            return Convert(value);
        }
        catch (FormatException exception)
        {
            return new Status(StatusCode.InvalidArgument, exception.Message);
        }
        catch (MessageTooLargeException)
        {
            return TooLarge($"({limits.MessageBytes})");
        }
        catch (TimeoutException exception)
        {
            return new Status(StatusCode.DeadlineExceeded, exception.Message);
        }
    }

    Status? Convert(JsonDocument value)
    {
        next = MessageReader.Read(method.InputType, value.RootElement, limits.MaxElements);
        var size = next.CalculateSize();
        return size <= limits.MessageBytes ? null : TooLarge($"({size} vs. {limits.MessageBytes})");
    }

    static Status TooLarge(string sizes) =>
        new(StatusCode.ResourceExhausted, "grpc: received message larger than max " + sizes);
}
