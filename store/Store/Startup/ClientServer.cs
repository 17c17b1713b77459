using System.Collections.Immutable;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Store.Config;
using Store.Net.Http2;
using Store.Net.Listeners;
using Store.Node;
using Store.Rpc.Audit;
using Store.Rpc.FlowControl;
using Store.Rpc.Http;
using Store.Rpc.Pipeline;
using Store.Rpc.Transports;
using Store.Rpc.Wire;

namespace Store.Startup;

/// <summary>The web server in front of one member: gRPC and HTTP/1.1 on the client ports, health and metrics on the
/// metrics ports.</summary>
sealed class ClientServer(ImmutableArray<WebApplication> applications, ClientPorts ports) : IAsyncDisposable
{
    /// <summary>Starts the web server: metrics ports answer at once, client ports once <see cref="Admit"/> was
    /// called.</summary>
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
            options.ReadResponseBytesMax,
            TimeProvider.System
        );
        builder.WebHost.ConfigureKestrel(kestrel => Configure(kestrel, options, ports, tls, flow));
        GrpcEndpoint.AddServices(builder.Services.AddSingleton(flow));
        var application = builder.Build();
        var router = ClientApi.Create(options, member, audit, flow, application);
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
        return new(applications, ports);
    }

    static WebApplicationBuilder NewBuilder(ILoggerProvider logging)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ApplicationName = "store" });
        builder.Logging.AddProvider(logging).SetMinimumLevel(LogLevel.Trace);
        // Where hosting may log at all it makes an activity and a scope for each request, though nothing of ours would
        // write a line.
        builder.Logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
        builder.WebHost.UseKestrelCore();
        builder.Services.AddSingleton<IConnectionListenerFactory, SharedPortListenerFactory>();
        // Watches end at once when the host stops; what else is in flight is answered within its own bounds or given
        // up.
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(5));
        return builder;
    }

    /// <summary>
    /// The metrics ports have a server of their own, since everybody may reach them. There Kestrel's limits on slow
    /// clients hold, with which long watches could not live.
    /// </summary>
    static WebApplication BuildMetrics(
        ServerOptions options,
        ClientPorts ports,
        TlsAcceptor? tls,
        RequestRouter router,
        ILoggerProvider logging
    )
    {
        // Over HTTP/2 a short answer that is not taken lies in memory, and nobody but Kestrel knows of it.
        const int streamsMax = 10;
        var builder = NewBuilder(logging);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.AllowAlternateSchemes = true;
            kestrel.Limits.Http2.MaxStreamsPerConnection = streamsMax;
            foreach (var port in ports.Metrics)
                Listen(kestrel, port, tls, Listener.Metrics);
        });
        builder.Services.AddRoutingCore();
        var application = builder.Build();
        application.Run(router.InvokeAsync);
        return application;
    }

    /// <summary>Lets clients in.</summary>
    public void Admit()
    {
        foreach (var port in ports.Clients.Concat(ports.Http))
            port.Release();
    }

    /// <summary>Long watches: no limit on slowness, pings in silence.</summary>
    static void Configure(
        KestrelServerOptions kestrel,
        ServerOptions options,
        ClientPorts ports,
        TlsAcceptor? tls,
        FlowController flow
    )
    {
        kestrel.AddServerHeader = false;
        kestrel.AllowAlternateSchemes = true;
        kestrel.RequestHeaderEncodingSelector = static header =>
            AuthorityEncoding.Of(header) ?? ClientApiVersion.EncodingOf(header);
        var limits = kestrel.Limits;
        limits.MinRequestBodyDataRate = null;
        limits.MinResponseDataRate = null;
        limits.KeepAliveTimeout =
            options.KeepAliveInterval == Timeout.InfiniteTimeSpan
                ? Timeout.InfiniteTimeSpan
                : options.KeepAliveInterval + options.KeepAliveTimeout;
        limits.MaxRequestBodySize = null; // A gRPC stream has no end; each message is bounded by its prefix.
        limits.Http2.MaxStreamsPerConnection = options.StreamsPerConnectionMax;
        // What a client sends ahead of its turn is bounded for each request, and the number of those for each client
        // (BackpressureReader). If the connection window were the limit, queued requests would fill it, and
        // those whose turn it is could not come.
        limits.Http2.InitialConnectionWindowSize = 128 << 20;
        limits.Http2.InitialStreamWindowSize = GrpcFrame.SmallMessageBytes;
        limits.Http2.KeepAlivePingDelay = options.KeepAliveInterval;
        limits.Http2.KeepAlivePingTimeout = options.KeepAliveTimeout;
        var clients = new ClientRegistry(flow.Requests, flow.Memory, TimeProvider.System);
        Listener Open(Listener listener) => options.ServesProfiles ? listener.WithProfiles() : listener;
        foreach (var port in ports.Clients)
            Listen(kestrel, port, tls, ports.Http is [] ? Open(Listener.Clients) : Listener.GrpcClients, clients);
        foreach (var port in ports.Http)
            Listen(kestrel, port, tls, Open(Listener.HttpClients), clients);
        if (ports.Debug is { } debug)
            Listen(kestrel, debug, tls, Listener.Debug);
    }

    static void Listen(
        KestrelServerOptions kestrel,
        SharedPort port,
        TlsAcceptor? tls,
        Listener listener,
        ClientRegistry? clients = null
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
                if (protocol == ClientProtocol.Tls)
                    tls!.Use(listen);
                else
                    FirstBytes.AdmitPlaintext(listen);
                clients?.Use(listen);
                listen.Use(next =>
                    connection =>
                    {
                        connection.Features.Set(listener);
                        connection.Features.Set(new MetricsEndpoint.Reader());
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
