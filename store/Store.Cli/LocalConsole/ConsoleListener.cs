using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Store.Client;
using Store.Protocol;
using Store.Protocol.LocalConsole;
using Store.Rpc.Http;
using Store.WebConsole;

namespace Store.Cli.LocalConsole;

/// <summary>
/// Serves the console on the loopback interface. The pages come from this program instead of the member, so a member
/// cannot run code that has access to the user's kubeconfig.
/// </summary>
sealed class ConsoleListener(MemberForwarder member, ObjectUndoRoutes restores, ProxyInfo info)
{
    const int MaxRequestBytes = 16 << 20;

    readonly ConsoleRouter router = new("store console");
    readonly Dictionary<string, RequestDelegate> pages = ConsolePages.Routes.ToDictionary(
        route => route.Path,
        route => route.Handler
    );

    /// <summary>Serves until the process receives SIGINT or SIGTERM.</summary>
    /// <param name="port">The port, or 0 for a free one.</param>
    /// <param name="started">Receives the link.</param>
    /// <exception cref="ConfigurationException">The port is not available.</exception>
    public async Task RunAsync(int port, Action<Uri> started)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ApplicationName = "store" });
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.Limits.MaxRequestBodySize = MaxRequestBytes;
                kestrel.Listen(IPAddress.Loopback, port);
            });
        // Do not wait for requests, because the console's watches never complete.
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.Zero);
        await using var application = builder.Build();
        application.Run(ServeAsync);
        try
        {
            await application.StartAsync();
        }
        catch (Exception exception) when (exception is IOException or System.Net.Sockets.SocketException)
        {
            throw new ConfigurationException(
                $"cannot listen on port {port} ({exception.GetBaseException().Message}); specify another --port"
            );
        }
        started(new Uri(router.LinkAt(application.Urls.Single())));
        await application.WaitForShutdownAsync();
    }

    async Task ServeAsync(HttpContext http)
    {
        var exchange = new JsonExchange(http);
        try
        {
            await RouteAsync(exchange, http.Request);
        }
        catch (Exception exception) when (StatusOf(exception) is { } status)
        {
            await exchange.FailAsync(status);
        }
    }

    Task RouteAsync(JsonExchange exchange, HttpRequest request)
    {
        var route = router.Route(request.Method, request.Path.Value ?? "", name => request.Headers[name].ToString());
        if (route is ConsoleRoute.Page page && pages.TryGetValue(page.Path, out var servePage))
            return servePage(exchange.Http);
        if (route is ConsoleRoute.Page syntax && SyntaxRoute.Route.Matches(syntax.Path))
            return SyntaxRoute.Route.Handler(exchange.Http);
        exchange.Http.Response.Headers.XContentTypeOptions = "nosniff";
        exchange.Http.Response.Headers.CacheControl = "no-store";
        return route switch
        {
            ConsoleRoute.Denied denied => throw Denied(denied.Reason),
            ConsoleRoute.Session => OpenSessionAsync(exchange),
            ConsoleRoute.Info => exchange.RespondAsync(info),
            ConsoleRoute.PlanRestore => restores.PlanAsync(exchange),
            ConsoleRoute.ApplyRestore => restores.ApplyAsync(exchange),
            ConsoleRoute.Metrics => member.MetricsAsync(exchange),
            ConsoleRoute.Rpc rpc => member.CallAsync(exchange, rpc.Method),
            _ => PlainResponse.NotFoundAsync(exchange.Http),
        };
    }

    async Task OpenSessionAsync(JsonExchange exchange)
    {
        var secret = router.OpenSession((await exchange.ReadAsync<SessionRequest>()).Token)
            ?? throw Denied(router.UsedLinkMessage);
        await exchange.RespondAsync(new SessionResponse { Session = secret });
    }

    static RpcException Denied(string reason) => new(new Status(StatusCode.PermissionDenied, reason));

    static Status? StatusOf(Exception exception) =>
        exception switch
        {
            RpcException rejected => rejected.Status,
            ClientException { InnerException: RpcException { Status.DebugException: null } inner } => inner.Status,
            ClientException or HttpRequestException => new(StatusCode.Unavailable, exception.Message),
            ConfigurationException => new(StatusCode.FailedPrecondition, exception.Message),
            _ => null,
        };
}
