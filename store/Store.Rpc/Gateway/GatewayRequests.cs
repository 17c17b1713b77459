using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Rpc.FlowControl;
using Store.Rpc.Json;

namespace Store.Rpc.Gateway;

/// <summary>Converts the JSON body of a gateway request to protobuf messages.</summary>
sealed class GatewayRequests(MethodDescriptor method, JsonValueReader values, GatewayLimits limits)
{
    /// <summary>
    /// Reads the first request. For a method without client streaming, an empty body is treated as an empty message.
    /// </summary>
    public async ValueTask<(IMessage? Request, Status? Problem)> ReadFirstAsync(HttpContext http)
    {
        using var partialRequest = ClientConnection.BeginPartialRequest(http);
        try
        {
            var (request, problem) = await ReadNextAsync(http.RequestAborted);
            if (request is null && problem is null && !method.IsClientStreaming)
                request = method.InputType.Parser.ParseFrom(ByteString.Empty);
            return (request, problem);
        }
        // The HTTP framing of the body is malformed, so no further request can be read from the connection.
        catch (IOException exception) when (!http.RequestAborted.IsCancellationRequested)
        {
            if (!http.Response.HasStarted && HttpProtocol.IsHttp11(http.Request.Protocol))
                http.Response.Headers.Connection = "close";
            return (null, new Status(StatusCode.InvalidArgument, $"cannot read the request body: {exception.Message}"));
        }
    }

    /// <summary>
    /// Forwards the first request to the call and, for a client stream, each subsequent request as it arrives. Returns
    /// OK at the end of the input, or the error that occurred.
    /// </summary>
    public async ValueTask<Status> SendAsync(InProcessCall call, IMessage? first, CancellationToken cancellationToken)
    {
        for (var request = first; request is not null; )
        {
            await call.WriteAsync(request);
            // As in etcd, ignore any data after the single request of a unary call.
            if (!method.IsClientStreaming)
                break;
            (request, var problem) = await ReadNextAsync(cancellationToken);
            if (problem is { } status)
                return status;
        }

        await call.EndRequestsAsync();
        return Status.DefaultSuccess;
    }

    /// <summary>
    /// Reads the next request. At the end of the input, both the request and the error are <c>null</c>.
    /// </summary>
    async ValueTask<(IMessage? Request, Status? Problem)> ReadNextAsync(CancellationToken cancellationToken)
    {
        try
        {
            using var value = await values.NextAsync(cancellationToken);
            if (value is null)
                return (null, null);
            var request = MessageReader.Read(method.InputType, value.RootElement, limits.MaxElements);
            var size = request.CalculateSize();
            return size <= limits.MessageBytes
                ? (request, null)
                : (null, TooLarge($"({size} vs. {limits.MessageBytes})"));
        }
        catch (FormatException exception)
        {
            return (null, new Status(StatusCode.InvalidArgument, exception.Message));
        }
        catch (MessageTooLargeException)
        {
            return (null, TooLarge($"({limits.MessageBytes})"));
        }
        catch (TimeoutException exception)
        {
            return (null, new Status(StatusCode.DeadlineExceeded, exception.Message));
        }
    }

    static Status TooLarge(string sizes) =>
        new(StatusCode.ResourceExhausted, "grpc: received message larger than max " + sizes);
}
