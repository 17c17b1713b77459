using System.Buffers;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Json;
using Store.Rpc.Transports;
using Store.Rpc.Wire;

namespace Store.Rpc.Gateway;

/// <summary>
/// etcd's JSON gateway: POST a request as JSON to `/v3/...`, get the response as JSON; of a stream, a
/// line for each. Patroni, APISIX and shell scripts know nothing else. A call goes into the gRPC endpoint of this
/// process (<see cref="InProcessCall"/>), not over a socket as in etcd.
/// </summary>
public sealed class JsonGateway(MethodTable methods, GrpcEndpoint grpc, GatewayLimits bounds)
{
    /// <summary>Responses above this size are never held whole.</summary>
    const int WholeBytesMax = 1 << 20;

    readonly SendTimeout sendTimeout = bounds.Flow.SendTimeout;

    public async Task ServeAsync(HttpContext http)
    {
        try
        {
            await RouteAsync(http);
        }
        catch (SendTimeoutException)
        {
            http.Abort();
        }
        catch (Exception exception)
            when (http.RequestAborted.IsCancellationRequested && exception is OperationCanceledException or IOException)
        {
            // The client is gone.
        }
        finally
        {
            // Kestrel would otherwise read a next request while its read of this body is still open, and fail.
            if (HttpProtocol.IsHttp11(http.Request.Protocol) && http.RequestAborted.IsCancellationRequested)
                http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        }
    }

    Task RouteAsync(HttpContext http)
    {
        if (methods.FindRoute(http.Request.Path.Value!) is not { } method)
            return RefuseAsync(http, new(StatusCode.NotFound, "Not Found"));
        if (http.WebSockets.IsWebSocketRequest && method.Type != MethodType.Unary)
            return GatewayWebSocket.ServeAsync(http, new(grpc, method, bounds));
        if (!HttpMethods.IsPost(http.Request.Method))
            return RefuseAsync(http, new(StatusCode.Unimplemented, "Method Not Allowed"));
        return method.Type != MethodType.Unary ? StreamAsync(http, method) : CallAsync(http, method);
    }

    async Task CallAsync(HttpContext http, RpcMethod method)
    {
        using var values = bounds.ValuesOf(http, http.Request.BodyReader);
        var requests = new GatewayRequests(method.Descriptor, values, bounds);
        var (request, problem) = await requests.FirstAsync(http);
        if (problem is { } wrong)
        {
            await RefuseAsync(http, wrong);
            return;
        }

        await using var call = new InProcessCall(http, grpc, method);
        await requests.SendAsync(call, request, http.RequestAborted);
        var measured = await call.SizeAsync();
        using var held = await HoldAsync(http, measured);
        if (measured is > WholeBytesMax and var size)
        {
            Begin(http);
            // What broke off cannot be told any more, but by the missing end.
            using var large = new LargeResponse(
                method.Descriptor.OutputType,
                size,
                http.Response.BodyWriter,
                sendTimeout
            );
            if (await call.CopyAsync(large, http.RequestAborted))
                await call.StatusAsync();
            else
                http.Abort();
            return;
        }

        var response = await call.ReadAsync();
        var status = await call.StatusAsync();
        if (status.StatusCode != StatusCode.OK || response is null)
        {
            await RefuseAsync(http, status);
            return;
        }

        http.Response.Headers["Grpc-Metadata-Content-Type"] = "application/grpc";
        await WriteAsync(http, StatusCodes.Status200OK, json => MessageWriter.Write(json, response));
    }

    /// <summary>Memory for the message, or for its largest row, and for the same as JSON until the client has read
    /// it.</summary>
    ValueTask<FairLimiter.Permit> HoldAsync(HttpContext http, long? bytes) =>
        bytes is > GrpcFrame.SmallMessageBytes and var size
            ? bounds
                .Flow.Bytes.Json.For(http)
                .AcquireAsync(http.RequestAborted, 3 * Math.Min(size, WholeBytesMax * 3 / 2))
            : default;

    async Task StreamAsync(HttpContext http, RpcMethod method)
    {
        var stream = new GatewayStream(grpc, method, bounds);
        var status = await stream.RunAsync(http, http.Request.BodyReader, async (line, told) =>
        {
            if (!http.Response.HasStarted && told.StatusCode != StatusCode.OK)
            {
                // The call has ended without headers of its own.
                http.Response.StatusCode = GatewayStatus.HttpCode(told.StatusCode);
                http.Response.ContentType = "application/json";
            }
            else
                Begin(http);
            await http.Response.BodyWriter.WriteAsync(line, http.RequestAborted);
        });
        var refused =
            status.StatusCode != StatusCode.OK
            && !http.Response.HasStarted
            && !http.RequestAborted.IsCancellationRequested;
        if (refused)
            await RefuseAsync(http, status);
    }

    static void Begin(HttpContext http)
    {
        if (http.Response.HasStarted)
            return;
        http.Response.ContentType = "application/json";
        http.Response.Headers["Grpc-Metadata-Content-Type"] = "application/grpc";
    }

    Task RefuseAsync(HttpContext http, Status status)
    {
        // As grpc-gateway has it. It names no scheme, so that no browser asks for a password of its own.
        if (status.StatusCode == StatusCode.Unauthenticated)
            http.Response.Headers.WWWAuthenticate = status.Detail;
        return WriteAsync(http, GatewayStatus.HttpCode(status.StatusCode), json => GatewayStatus.Write(json, status));
    }

    async Task WriteAsync(HttpContext http, int code, Action<Utf8JsonWriter> write)
    {
        var body = new ArrayBufferWriter<byte>();
        await using (var json = new Utf8JsonWriter(body, MessageWriter.Options))
            write(json);
        http.Response.StatusCode = code;
        http.Response.ContentType = "application/json";
        http.Response.ContentLength = body.WrittenCount;
        http.Response.BodyWriter.Write(body.WrittenSpan);
        await sendTimeout.FlushAsync(http.Response.BodyWriter, http.RequestAborted);
    }
}
