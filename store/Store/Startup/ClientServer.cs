using System.Collections.Immutable;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Store.Config;
using Store.Net.Certificates;
using Store.Net.Connections;
using Store.Net.Http2;
using Store.Net.Listeners;
using Store.Net.Output;
using Store.Node;
using Store.Rpc.Audit;
using Store.Rpc.FlowControl;
using Store.Rpc.Http;
using Store.Rpc.Pipeline;
using Store.Rpc.Security;
using Store.Rpc.Transports;
using Store.Rpc.Wire;

namespace Store.Startup;

/// <summary>
/// Hosts a member's client-facing web servers: gRPC and HTTP/1.1 on the client ports, and health checks and metrics on
/// the metrics ports.
/// </summary>
sealed class ClientServer(ImmutableArray<WebApplication> applications, ClientPorts ports, FlowController flow)
    : IAsyncDisposable
{
    public FlowController Flow => flow;

    /// <summary>
    /// Starts the web servers. The metrics ports serve requests immediately. The client ports start serving after
    /// <see cref="Admit"/> is called.
    /// </summary>
    public static async Task<ClientServer> StartAsync(
        ServerOptions options,
        ClientPorts ports,
        TlsAcceptor? tls,
        StoreNode member,
        AuditLog? audit,
        ILoggerProvider logging,
        CancellationToken cancellationToken
    )
    {
        var builder = NewBuilder(logging);
        var flow = new FlowController(
            options.FlowControl,
            options.Memory,
            options.MaxReadResponseBytes,
            TimeProvider.System
        )
        {
            CurrentAuth = () => member.Loop.View.Auth,
        };
        var endpoints = new TenantEndpoints(
            name => member.Loop.View.Auth.Tenants.WithServerName(name),
            logging.CreateLogger("Store.Listener")
        );
        var clients = new ClientRegistry(flow.Scheduler, flow.Memory, TimeProvider.System)
        {
            RequiresLogin = () => member.Loop.View.Auth.Enabled,
            FindShare = connection => flow.Tenants.OfCertificate(connection, member.Loop.View.Auth),
            Endpoints = new EndpointConnections(id =>
                member.Loop.View.Auth.Tenants.Find(id) is { } tenant ? endpoints.HostOf(tenant) : null
            ),
        };
        clients.Endpoints.OnPublished(member.Loop.View);
        member.Loop.Published += clients.Endpoints.OnPublished;
        builder.WebHost.ConfigureKestrel(kestrel => Configure(kestrel, options, ports, tls, clients, endpoints));
        GrpcEndpoint.AddServices(builder.Services.AddSingleton(flow));
        var application = builder.Build();
        var router = ClientApi.Create(options, member, tls, audit, flow, application);
        application.Run(router.InvokeAsync);
        ReplicaMetrics.Observe(options, member.Identity, member.Loop, () => member.Size);
        ImmutableArray<WebApplication> applications = ports.Metrics is []
            ? [application]
            : [application, BuildMetrics(options, ports, tls, router, logging)];
        foreach (var each in applications)
            await each.StartAsync(cancellationToken);
        foreach (var port in ports.Metrics)
            port.Release();
        ports.Debug?.Release();
        return new(applications, ports, flow);
    }

    static WebApplicationBuilder NewBuilder(ILoggerProvider logging)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ApplicationName = "store" });
        builder.Logging.AddProvider(logging).SetMinimumLevel(LogLevel.Trace);
        // If this category is enabled at any level, ASP.NET Core creates an activity and a logging scope for every
        // request, even though nothing would be logged.
        builder.Logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
        builder.WebHost.UseKestrelCore();
        builder.Services.AddSingleton<IConnectionListenerFactory, SharedPortListenerFactory>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = Shutdown.Timeout);
        return builder;
    }

    /// <summary>
    /// Builds a separate server for the metrics ports, which may be reachable by untrusted clients. This server keeps
    /// Kestrel's default limits on slow clients. The client ports cannot use those limits, because they would break
    /// long-lived watches.
    /// </summary>
    static WebApplication BuildMetrics(
        ServerOptions options,
        ClientPorts ports,
        TlsAcceptor? tls,
        RequestRouter router,
        ILoggerProvider logging
    )
    {
        // Allow only a few HTTP/2 streams, because Kestrel buffers small unread responses outside of StoreCluster's
        // memory accounting.
        const int maxStreams = 10;
        var builder = NewBuilder(logging);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.AllowAlternateSchemes = true;
            kestrel.Limits.Http2.MaxStreamsPerConnection = maxStreams;
            foreach (var port in ports.Metrics)
                Listen(kestrel, port, tls, Listener.Metrics);
        });
        builder.Services.AddRoutingCore();
        var application = builder.Build();
        application.Run(router.InvokeAsync);
        return application;
    }

    /// <inheritdoc cref="StreamBufferPool.Clear"/>
    public void TrimMemory() => flow.Memory.Blocks.Clear();

    /// <summary>Starts accepting connections on the client ports.</summary>
    public void Admit()
    {
        foreach (var port in ports.Clients.Concat(ports.Http))
            port.Release();
        ports.Owner?.Release();
    }

    /// <summary>
    /// Configures Kestrel for long-lived watches, with no minimum data rate and with keepalive pings on idle
    /// connections.
    /// </summary>
    static void Configure(
        KestrelServerOptions kestrel,
        ServerOptions options,
        ClientPorts ports,
        TlsAcceptor? tls,
        ClientRegistry clients,
        TenantEndpoints endpoints
    )
    {
        kestrel.AddServerHeader = false;
        kestrel.AllowAlternateSchemes = true;
        kestrel.RequestHeaderEncodingSelector = static header =>
            HostHeaderEncoding.Select(header) ?? ClientApiVersion.EncodingOf(header);
        var limits = kestrel.Limits;
        limits.MinRequestBodyDataRate = null;
        limits.MinResponseDataRate = null;
        limits.MaxRequestHeadersTotalSize = HeaderMemory.MaxBytes;
        limits.Http2.MaxRequestHeaderFieldSize = HeaderMemory.MaxBytes;
        limits.KeepAliveTimeout =
            options.KeepAliveInterval == Timeout.InfiniteTimeSpan
                ? Timeout.InfiniteTimeSpan
                : options.KeepAliveInterval + options.KeepAliveTimeout;
        limits.MaxRequestBodySize = null; // gRPC streams have no total size; messages are limited individually.
        limits.Http2.MaxStreamsPerConnection = options.MaxStreamsPerConnection;
        // Queued requests must not fill the connection window, or they would starve the admitted ones. A client can
        // queue 4,096 requests with one stream window each, or 256 MiB (see RequestReader), and Kestrel replenishes the
        // connection window only after half of it has been read.
        limits.Http2.InitialConnectionWindowSize = 1 << 30;
        limits.Http2.InitialStreamWindowSize = GrpcFrame.SmallMessageBytes;
        limits.Http2.KeepAlivePingDelay = options.KeepAliveInterval;
        limits.Http2.KeepAlivePingTimeout = options.KeepAliveTimeout;
        Listener Open(Listener listener) => options.ServesProfiles ? listener.WithProfiles() : listener;
        foreach (var port in ports.Clients)
            Listen(
                kestrel,
                port,
                tls,
                ports.Http is [] ? Open(Listener.Clients) : Listener.GrpcClients,
                clients,
                endpoints
            );
        foreach (var port in ports.Http)
            Listen(kestrel, port, tls, Open(Listener.HttpClients), clients, endpoints);
        if (ports.Owner is { } owner)
            Listen(kestrel, owner, tls, Listener.Clients, clients, endpoints);
        if (ports.Debug is { } debug)
            Listen(kestrel, debug, tls, Listener.Debug);
    }

    static void Listen(
        KestrelServerOptions kestrel,
        SharedPort port,
        TlsAcceptor? tls,
        Listener listener,
        ClientRegistry? clients = null,
        TenantEndpoints? endpoints = null
    )
    {
        foreach (var protocol in port.Protocols)
            kestrel.Listen(port.For(protocol), listen =>
            {
                listen.Protocols = protocol switch
                {
                    ClientProtocol.Http1 => HttpProtocols.Http1,
                    ClientProtocol.Http2 => HttpProtocols.Http2,
                    _ => HttpProtocols.Http1AndHttp2,
                };
                KestrelCloseReasons.Use(listen);
                LingeringClose.Use(listen, TimeProvider.System, () =>
                {
                    clients?.UsePacing(listen);
                    OutputBatching.Use(listen, () =>
                    {
                        if (protocol == ClientProtocol.Tls)
                            tls!.Use(listen, endpoints is null ? null : endpoints.Find);
                        else
                            InitialRead.AdmitPlaintext(listen);
                    });
                });
                clients?.Use(listen);
                listen.Use(next =>
                    connection =>
                    {
                        connection.Features.Set(
                            connection.Features.Get<VirtualHost>() is null ? listener : listener.ForTenant()
                        );
                        var isVerified = protocol == ClientProtocol.Tls && tls!.RequiresClientCertificate;
                        connection.Features.Set(new ConnectionOrigin(connection, isVerified));
                        connection.Features.Set(new MetricsEndpoint.ScrapeLimiter());
                        return next(connection);
                    }
                );
            });
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(applications.Select(application => application.StopAsync()));
        foreach (var application in applications)
            await application.DisposeAsync();
        await ports.DisposeAsync();
    }
}
