using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Store.Server;

/// <summary>The answers to what is not there, in Go's words.</summary>
static class UnknownRequests
{
    public static Task RefuseAsync(HttpContext http)
    {
        if (!UnaryEndpoint.IsGrpc(http.Request))
            return RefusePathAsync(http);
        RefuseMethod(http);
        return Task.CompletedTask;
    }

    public static Task RefusePathAsync(HttpContext http) =>
        PlainResponse.WriteAsync(http, StatusCodes.Status404NotFound, PlainResponse.Text, "404 page not found\n");

    public static void RefuseMethod(HttpContext http)
    {
        var parts = http.Request.Path.Value!.Split('/');
        var (service, method) = parts.Length == 3 ? (parts[1], parts[2]) : (http.Request.Path.Value!, "");
        var known = EtcdServices.Descriptors.Any(s => s.FullName == service);
        UnaryEndpoint.Refuse(
            http,
            new(
                StatusCode.Unimplemented,
                known ? $"unknown method {method} for service {service}" : $"unknown service {service}"
            )
        );
    }
}
