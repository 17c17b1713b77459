using System.Collections.Immutable;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Store.Net.Connections;
using Store.Rpc.Audit;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Transports;
using Store.Rpc.Wire;

namespace Store.Rpc.Http;

/// <summary>
/// The entry point for all requests on the client and metrics ports. It resolves the gRPC method or HTTP route, and
/// rejects requests that the connection's <see cref="Listener"/> does not serve.
/// </summary>
public sealed class RequestRouter(
    MethodTable methods,
    GrpcEndpoint grpc,
    ImmutableArray<HttpRoute> routes,
    HttpPolicyMiddleware policy,
    AuditLog? audit
)
{
    public Task InvokeAsync(HttpContext http)
    {
        http.Features.Get<ClientConnection>()?.MarkStarted();
        ConnectionMemory.EnterHandlerContext();
        var listener = http.Features.GetRequiredFeature<Listener>();
        var headerBytes = HeaderMemory.Track(http);
        if (!GrpcHeaders.IsGrpc(http.Request))
            return ServeHttpAsync(http, listener, headerBytes);
        if (listener.Serves(Endpoints.Rpcs) && methods.Find(http.Request.Path.Value!) is { } method)
            return grpc.ServeAsync(new(http, method) { HeaderBytes = headerBytes });

        var status = new Status(StatusCode.Unimplemented, UnimplementedMessage(http.Request.Path.Value!, listener));
        GrpcHeaders.WriteError(http, status);
        audit?.Begin(http).WriteCompleted(status);
        return Task.CompletedTask;
    }

    /// <summary>Returns the error message for an unimplemented method, using the same wording as grpc-go.</summary>
    string UnimplementedMessage(string path, Listener listener)
    {
        if (!listener.Serves(Endpoints.Rpcs))
            return $"gRPC is not served on --{listener.Flag}; use --{Listener.GrpcClients.Flag}";
        var (service, name) = path.Split('/') is [_, var first, var second] ? (first, second) : (path, "");
        return methods.Methods.Any(method => method.Descriptor.Service.FullName == service)
            ? $"unknown method {name} for service {service}"
            : $"unknown service {service}";
    }

    async Task ServeHttpAsync(HttpContext http, Listener listener, long headerBytes)
    {
        var route = routes.FirstOrDefault(route => route.Matches(http.Request.Path.Value!));
        // Probes are public and frequent, so they are not audited even if they fail.
        var audited = route?.Group is Endpoints.Probes ? null : audit?.Begin(http);
        // The request is not rejected, because probes and scrapes can share their address with a greedy client.
        using var charge = MemoryCharge.Add(http, ConnectionMemory.CallBytes + headerBytes);
        try
        {
            if (route is not null && listener.Serves(route.Group))
                await ServeRouteAsync(http, listener, route);
            else if (listener.Groups == Endpoints.Rpcs)
                await PlainResponse.WriteAsync(
                    http,
                    StatusCodes.Status404NotFound,
                    PlainResponse.Text,
                    $"this port serves only gRPC; for HTTP, use --{Listener.HttpClients.Flag}\n"
                );
            else
                await policy.InvokeAsync(http, PlainResponse.NotFoundAsync);
        }
        finally
        {
            audited?.WriteIfRejected();
        }
    }

    Task ServeRouteAsync(HttpContext http, Listener listener, HttpRoute route)
    {
        RequestDelegate serve = http => policy.InvokeAsync(http, route.Handler);
        var activity = http.Features.GetRequiredFeature<ConnectionSlot>().Activity;
        return route.IsPublicOn(listener, policy.HasTenants) || listener == Listener.Debug
            ? activity.ServeAsync(http, serve)
            : activity.ServeAsync(http, http => policy.RequireRootAsync(http, serve));
    }
}
