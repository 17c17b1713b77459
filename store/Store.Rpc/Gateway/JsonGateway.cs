using System.Buffers;
using System.Text.Json;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Store.Protocol;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Json;
using Store.Rpc.Transports;
using Store.Rpc.Wire;

namespace Store.Rpc.Gateway;

/// <summary>
/// Implements etcd's JSON gateway, which Patroni, APISIX, and shell scripts depend on. A client posts a JSON request to
/// <c>/v3/...</c> and receives a JSON response, or one line per response for a stream. Unlike in etcd, calls reach the
/// gRPC endpoint in-process (see <see cref="InProcessCall"/>) instead of through a socket.
/// </summary>
public sealed class JsonGateway(MethodTable methods, GrpcEndpoint grpc, GatewayLimits limits)
{
    /// <summary>
    /// The maximum size of a response that is buffered in full, in bytes. Larger responses are streamed.
    /// </summary>
    const int MaxBufferedResponseBytes = 1 << 20;

    readonly SendTimeout sendTimeout = limits.Flow.SendTimeout;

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
            // The client has disconnected.
        }
        finally
        {
            // Close the HTTP/1.1 connection after an aborted request. A read of the request body may still be pending,
            // which would make Kestrel fail when it reads the next request.
            if (HttpProtocol.IsHttp11(http.Request.Protocol) && http.RequestAborted.IsCancellationRequested)
                http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        }
    }

    Task RouteAsync(HttpContext http)
    {
        if (methods.FindRoute(http.Request.Path.Value!) is not { } method)
            return WriteErrorAsync(http, new(StatusCode.NotFound, "Not Found"));
        if (http.WebSockets.IsWebSocketRequest && method.Type != MethodType.Unary)
            return GatewayWebSocket.ServeAsync(http, new(grpc, method, limits));
        if (!HttpMethods.IsPost(http.Request.Method))
            return WriteErrorAsync(http, new(StatusCode.Unimplemented, "Method Not Allowed"));
        return method.Type != MethodType.Unary ? StreamAsync(http, method) : CallAsync(http, method);
    }

    async Task CallAsync(HttpContext http, RpcMethod method)
    {
        using var values = limits.CreateReader(http, http.Request.BodyReader);
        var requests = new GatewayRequests(http, method.Descriptor, values, limits);
        if (await requests.ReadFirstAsync() is { } error)
        {
            await WriteErrorAsync(http, error);
            return;
        }

        await using var call = new InProcessCall(http, grpc, method);
        await requests.SendAsync(call, http.RequestAborted);
        var measured = await call.PeekSizeAsync();
        using var permit = await ReserveMemoryAsync(http, measured);
        if (measured is > MaxBufferedResponseBytes and var size)
        {
            SetResponseHeaders(http);
            // After the response has started, a failure can be signaled only by aborting the response before it is
            // complete.
            using var large = new LargeResponse(
                method.Descriptor.OutputType,
                size,
                http.Response.BodyWriter,
                sendTimeout
            );
            if (await call.CopyAsync(large, http.RequestAborted))
                await call.GetStatusAsync();
            else
                http.Abort();
            return;
        }

        var response = await call.ReadAsync();
        var status = await call.GetStatusAsync();
        if (status.StatusCode != StatusCode.OK || response is null)
        {
            await WriteErrorAsync(http, status);
            return;
        }

        http.Response.Headers["Grpc-Metadata-Content-Type"] = "application/grpc";
        await WriteAsync(http, StatusCodes.Status200OK, json => MessageWriter.Write(json, response));
    }

    /// <summary>
    /// Reserves memory for a response and its JSON form until the client has read the response. For a streamed
    /// response, the reservation covers only the largest row.
    /// </summary>
    ValueTask<FairLimiter.Permit> ReserveMemoryAsync(HttpContext http, long? bytes) =>
        bytes is > GrpcFrame.SmallMessageBytes and var size
            ? limits
                .Flow.Bytes.Json.For(http)
                .AcquireAsync(http.RequestAborted, 3 * Math.Min(size, MaxBufferedResponseBytes * 3 / 2))
            : default;

    async Task StreamAsync(HttpContext http, RpcMethod method)
    {
        var stream = new GatewayStream(grpc, method, limits);
        var status = await stream.RunAsync(http, http.Request.BodyReader, async (line, lineStatus) =>
        {
            if (!http.Response.HasStarted && lineStatus.StatusCode != StatusCode.OK)
            {
                // The call failed before any response headers were sent.
                http.Response.StatusCode = GatewayStatus.HttpCode(lineStatus.StatusCode);
                http.Response.ContentType = "application/json";
            }
            else
                SetResponseHeaders(http);
            await http.Response.BodyWriter.WriteAsync(line, http.RequestAborted);
        });
        var rejected =
            status.StatusCode != StatusCode.OK
            && !http.Response.HasStarted
            && !http.RequestAborted.IsCancellationRequested;
        if (rejected)
            await WriteErrorAsync(http, status);
    }

    static void SetResponseHeaders(HttpContext http)
    {
        if (http.Response.HasStarted)
            return;
        http.Response.ContentType = "application/json";
        http.Response.Headers["Grpc-Metadata-Content-Type"] = "application/grpc";
    }

    Task WriteErrorAsync(HttpContext http, Status status)
    {
        // Set WWW-Authenticate as grpc-gateway does. The value is not a known authentication scheme, so browsers do not
        // prompt for a password.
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
