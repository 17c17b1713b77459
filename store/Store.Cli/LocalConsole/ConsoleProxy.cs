using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Store.Client;
using Store.History.WebConsole;
using Store.Protocol;
using Store.Protocol.LocalConsole;
using Store.Rpc.Http;

namespace Store.Cli.LocalConsole;

/// <summary>
/// Serves the console on the loopback interface. The pages come from this program instead of the member, so a member
/// cannot run code that has access to the user's kubeconfig.
/// </summary>
sealed class ConsoleProxy(MemberForwarder member, RestoreRoutes restores, ProxyInfo info)
{
    const int MaxRequestBytes = 16 << 20;

    readonly BrowserSession session = new();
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
        started(new($"{application.Urls.Single()}/console/?token={session.Token}"));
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
        var path = request.Path.Value ?? "";
        if (!BrowserSession.IsLoopbackHost(request))
            throw Denied("the console accepts only the host names 127.0.0.1 and localhost");
        // The pages contain no data.
        if (pages.TryGetValue(path is "/" ? "/console" : path, out var page))
            return page(exchange.Http);
        exchange.Http.Response.Headers.XContentTypeOptions = "nosniff";
        exchange.Http.Response.Headers.CacheControl = "no-store";
        if (!BrowserSession.IsSameOrigin(request))
            throw Denied("cross-site requests are not allowed");
        if (path == "/local/session")
            return OpenSessionAsync(exchange);
        if (!session.Admits(request))
            throw Denied("this browser has no session; run 'store console' again for a new link");
        return path switch
        {
            "/local/info" => exchange.RespondAsync(info),
            "/local/restore/plan" => restores.PlanAsync(exchange),
            "/local/restore/apply" => restores.ApplyAsync(exchange),
            "/metrics" => member.MetricsAsync(exchange),
            _ when MemberForwarder.Methods.TryGetValue(path, out var method) => member.CallAsync(exchange, method),
            _ => PlainResponse.NotFoundAsync(exchange.Http),
        };
    }

    async Task OpenSessionAsync(JsonExchange exchange)
    {
        var secret = session.Exchange((await exchange.ReadAsync<SessionRequest>()).Token)
            ?? throw Denied("this link has already been used; run 'store console' again for a new link");
        await exchange.RespondAsync(new SessionResponse { Session = secret });
    }

    static RpcException Denied(string reason) => new(new(StatusCode.PermissionDenied, reason));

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
