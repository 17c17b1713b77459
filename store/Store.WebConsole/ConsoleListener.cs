using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Store.Client;
using Store.Protocol;
using Store.Protocol.LocalConsole;

namespace Store.WebConsole;

/// <summary>
/// Serves the console on the loopback interface, so that the browser needs neither a certificate nor a password. It
/// performs what <see cref="ConsoleRouter"/> decides.
/// </summary>
public sealed class ConsoleListener : IAsyncDisposable
{
    const int MaxRequestBytes = 16 << 20,
        MaxSessionRequestBytes = 1 << 10;

    static readonly JsonFormatter Formatter = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    readonly ConsoleOptions options;
    readonly ConsoleRouter router;
    readonly WebApplication application;

    ConsoleListener(ConsoleOptions options)
    {
        this.options = options;
        router = new(options.Command);
        // The default content root is the current directory, which the user may be unable to read.
        var builder = WebApplication.CreateEmptyBuilder(
            new() { ApplicationName = "console", ContentRootPath = AppContext.BaseDirectory }
        );
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.Limits.MaxRequestBodySize = MaxRequestBytes;
                kestrel.Listen(IPAddress.Loopback, options.Port);
            });
        // Do not wait for requests, because the console's watches never complete.
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.Zero);
        application = builder.Build();
        application.Run(ServeAsync);
    }

    /// <summary>The link that opens the console once.</summary>
    public Uri Link => new(router.LinkAt(application.Urls.Single()));

    /// <exception cref="ConfigurationException">The port is not available.</exception>
    public static async Task<ConsoleListener> StartAsync(ConsoleOptions options, CancellationToken cancellation)
    {
        var listener = new ConsoleListener(options);
        try
        {
            await listener.application.StartAsync(cancellation);
            return listener;
        }
        catch (Exception exception) when (exception is IOException or SocketException)
        {
            await listener.DisposeAsync();
            throw new ConfigurationException(
                $"cannot listen on port {options.Port} ({exception.GetBaseException().Message}); specify another --port"
            );
        }
    }

    /// <summary>Waits until the process receives SIGINT or SIGTERM.</summary>
    public Task WaitForShutdownAsync() => application.WaitForShutdownAsync();

    public ValueTask DisposeAsync() => application.DisposeAsync();

    async Task ServeAsync(HttpContext http)
    {
        ConsoleResponse.SetHeaders(http.Response);
        try
        {
            await RouteAsync(http, http.Request);
        }
        catch (Exception exception) when (StatusOf(exception) is { } status)
        {
            await ConsoleResponse.FailAsync(http.Response, status);
        }
    }

    Task RouteAsync(HttpContext http, HttpRequest request) =>
        router.Route(request.Method, request.Path.Value ?? "", name => request.Headers[name].ToString()) switch
        {
            ConsoleRoute.Denied denied => throw Error(StatusCode.PermissionDenied, denied.Reason),
            // A member's own redirect could lead anywhere.
            ConsoleRoute.Page { Path: "/console" } => ConsolePages.RedirectAsync(http),
            ConsoleRoute.Page page => options.Backend.PageAsync(http, page.Path),
            ConsoleRoute.Session => OpenSessionAsync(http),
            ConsoleRoute.Info => RespondAsync(http, options.Info),
            ConsoleRoute.PlanRestore when options.ObjectUndo is { } undo => undo.PlanAsync(http),
            ConsoleRoute.ApplyRestore when options.ObjectUndo is { } undo => undo.ApplyAsync(http),
            ConsoleRoute.CancelRestore when options.ObjectUndo is { } undo => undo.CancelAsync(http),
            ConsoleRoute.Metrics => options.Backend.MetricsAsync(http),
            ConsoleRoute.Rpc rpc => options.Backend.CallAsync(http, rpc),
            _ => throw Error(StatusCode.NotFound, "the console has no such path"),
        };

    async Task OpenSessionAsync(HttpContext http)
    {
        // Every local user can send this request.
        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = MaxSessionRequestBytes;
        using var body = new StreamReader(http.Request.Body);
        var request = SessionRequest.Parser.ParseJson(await body.ReadToEndAsync(http.RequestAborted));
        var secret = router.OpenSession(request.Token)
            ?? throw Error(StatusCode.PermissionDenied, router.UsedLinkMessage);
        await RespondAsync(http, new SessionResponse { Session = secret });
    }

    static Task RespondAsync(HttpContext http, IMessage response) =>
        ConsoleResponse.WriteLineAsync(http.Response, json => json.WriteRawValue(Formatter.Format(response)));

    static RpcException Error(StatusCode code, string message) => new(new Status(code, message));

    static Status? StatusOf(Exception exception) =>
        exception switch
        {
            RpcException rejected => rejected.Status,
            ClientException { InnerException: RpcException { Status.DebugException: null } inner } => inner.Status,
            ClientException or HttpRequestException => new(StatusCode.Unavailable, exception.Message),
            ConfigurationException => new(StatusCode.FailedPrecondition, exception.Message),
            InvalidJsonException or InvalidProtocolBufferException => new(
                StatusCode.InvalidArgument,
                exception.Message
            ),
            _ => null,
        };
}
