using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Rpc.FlowControl;
using Store.Rpc.Json;

namespace Store.Rpc.Gateway;

/// <summary>What the client sends, as messages.</summary>
sealed class GatewayRequests(MethodDescriptor method, JsonValueReader values, GatewayLimits bounds)
{
    /// <summary>Nothing at all is an empty message, if the method wants one.</summary>
    public async ValueTask<(IMessage? Request, Status? Problem)> FirstAsync(HttpContext http)
    {
        using var arrival = ClientConnection.BeginPartialRequest(http);
        try
        {
            var (request, problem) = await NextAsync(http.RequestAborted);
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

    /// <summary>The first, and of a stream each further one as it comes. OK at the end, or what was wrong.</summary>
    public async ValueTask<Status> SendAsync(InProcessCall call, IMessage? first, CancellationToken cancellationToken)
    {
        for (var request = first; request is not null; )
        {
            await call.WriteAsync(request);
            // Whatever stands after the one request of a unary call is passed over, as in etcd.
            if (!method.IsClientStreaming)
                break;
            (request, var problem) = await NextAsync(cancellationToken);
            if (problem is { } status)
                return status;
        }

        await call.EndRequestsAsync();
        return Status.DefaultSuccess;
    }

    /// <summary>Neither of them at the end.</summary>
    async ValueTask<(IMessage? Request, Status? Problem)> NextAsync(CancellationToken cancellationToken)
    {
        try
        {
            using var value = await values.NextAsync(cancellationToken);
            if (value is null)
                return (null, null);
            var request = MessageReader.Read(method.InputType, value.RootElement, bounds.Parts);
            var size = request.CalculateSize();
            return size <= bounds.MessageBytes
                ? (request, null)
                : (null, TooLarge($"({size} vs. {bounds.MessageBytes})"));
        }
        catch (FormatException exception)
        {
            return (null, new Status(StatusCode.InvalidArgument, exception.Message));
        }
        catch (MessageTooLargeException)
        {
            return (null, TooLarge($"({bounds.MessageBytes})"));
        }
        catch (TimeoutException exception)
        {
            return (null, new Status(StatusCode.DeadlineExceeded, exception.Message));
        }
    }

    static Status TooLarge(string sizes) =>
        new(StatusCode.ResourceExhausted, "grpc: received message larger than max " + sizes);
}
