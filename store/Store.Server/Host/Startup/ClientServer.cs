using System.Collections.Immutable;
using System.Net.Security;
using Grpc.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Store.Server;

/// <summary>What the client side needs of the member behind it.</summary>
sealed record ServedMember(
    MemberIdentity Identity,
    INode Loop,
    Func<StoreSize> Size,
    Func<DateTime> LastWrite,
    Action GiveSpaceBack,
    AuditLog? Audit
);

/// <summary>The web server in front of one member: gRPC and HTTP/1.1 on the client ports, health and metrics on the
/// metrics ports.</summary>
sealed class ClientServer : IAsyncDisposable
{
    readonly ImmutableArray<WebApplication> applications;
    readonly ClientPorts ports;

    ClientServer(ImmutableArray<WebApplication> applications, ClientPorts ports) =>
        (this.applications, this.ports) = (applications, ports);

    /// <summary>Starts the web server: metrics ports answer at once, client ports once <see cref="AdmitAsync"/> was
    /// called.</summary>
    public static async Task<ClientServer> StartAsync(
        ServerOptions options,
        ClientPorts ports,
        TlsAcceptor? tls,
        ServedMember member,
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
        AddServices(builder.Services, options, member, flow);
        var application = builder.Build();
        var probes = Route(application, options, member);
        ImmutableArray<WebApplication> applications = ports.Metrics is []
            ? [application]
            : [application, BuildMetrics(options, ports, tls, probes, logging)];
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
        RequestDelegate probes,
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
        application.Run(probes);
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
        limits.Http2.InitialStreamWindowSize = UnaryEndpoint.ShortMessageBytes;
        limits.Http2.KeepAlivePingDelay = options.KeepAliveInterval;
        limits.Http2.KeepAlivePingTimeout = options.KeepAliveTimeout;
        var clients = new ClientRegistry(flow.Requests, flow.Memory, TimeProvider.System);
        Listener Open(Listener listener) => options.ServesProfiles ? listener.WithDebugPages() : listener;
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
                clients?.Know(listen);
                listener.Mark(listen);
            });
    }

    /// <summary>In clear the preface has told the protocol before.</summary>
    internal static bool SpeaksHttp2(ListenOptions listen, ConnectionContext connection) =>
        connection.Features.Get<ISslStreamFeature>()?.SslStream is { } ssl
            ? ssl.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2
            : listen.Protocols == HttpProtocols.Http2;

    static void AddServices(
        IServiceCollection services,
        ServerOptions options,
        ServedMember member,
        FlowController flow
    )
    {
        services.AddSingleton(options);
        services.AddSingleton(member.Identity);
        services.AddSingleton(member.Loop);
        services.AddSingleton(TimeProvider.System);
        services.AddSingleton(WatchFeed.Of(member.Loop));
        services.AddSingleton(
            new LeaderLossMonitor(
                () => member.Loop.ExpectsLeader,
                TimeSpan.FromMilliseconds(options.ElectionTimeoutMs),
                TimeProvider.System
            )
        );
        ITokens tokens = options.AuthTokens is { Key: { } key, SignedTimeToLive: var life }
            ? new JsonWebTokens(member.Loop, key, life, TimeProvider.System)
            : new SimpleTokens(
                member.Loop,
                options.AuthTokens.SimpleTimeToLive,
                options.Memory.Tokens,
                TimeProvider.System
            );
        services.AddSingleton(tokens);
        services.AddSingleton(
            new AccessControl(
                member.Loop,
                tokens,
                certificatesCount: options.ClientTls.ClientCertAuth,
                isAudited: member.Audit is not null
            )
        );
        services.AddSingleton<WatchService>();
        services.AddSingleton(flow);
        services.AddSingleton(new KvService(options, member.Identity, member.Loop, flow));
        services.AddSingleton(new LeaseService(member.Identity, member.Loop, flow.Bytes.Responses));
        services.AddSingleton<LockQueue>();
        services.AddSingleton<ElectionObservers>();
        services.AddSingleton<LeaseKeepAlives>();
        services.AddSingleton<RangeStreams>();
        services.AddSingleton<SnapshotStreams>();
        services.AddSingleton<AgentPool>();
        services.AddSingleton<BackupService>();
        services.AddSingleton<HistoryStreams>();
        services.AddSingleton<HealthService>();
        services.AddSingleton(new ReflectionServiceImpl(EtcdServices.WithHealth));
        services.AddSingleton(new ReflectionV1ServiceImpl(EtcdServices.WithHealth));
        services.AddRouting();
        services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = options.MessageBytesMax;
            grpc.MaxSendMessageSize = null;
            grpc.IgnoreUnknownServices = true;
            grpc.Interceptors.Add<StreamFaults>();
            if (member.Audit is not null)
                grpc.Interceptors.Add<AuditedStreams>();
        });
        ReplicaMetrics.Observe(options, member.Identity, member.Loop, member.Size);
    }

    /// <returns>What answers on the metrics ports.</returns>
    static RequestDelegate Route(WebApplication application, ServerOptions options, ServedMember member)
    {
        var logger = application.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Store.Requests");
        var running = new RunningRequests();
        var unary = new UnaryEndpoint(
            UnaryMethods(application.Services, options, member, logger),
            options.MessageBytesMax,
            member.Loop,
            application.Services.GetRequiredService<FlowController>(),
            running,
            new(options.Warnings, TimeProvider.System, logger),
            logger
        )
        {
            AuthRequirement = options.AuthRequirement,
        };
        var health = new HealthChecks(member.Loop, options.RequestTimeout, logger);

        application.Use(ClientConnection.BeginAsync);
        if (member.Audit is { } audit)
        {
            audit.Limiter.RequiresAuthentication = () =>
                member.Loop.View.Auth.Enabled || options.AuthRequirement is not null;
            application.Use(audit.InvokeAsync);
        }
        var door = new HttpPolicyMiddleware(
            options.Http,
            new(options.Http, options.AdvertiseClientUrls.Select(url => new Uri(url))),
            application.Services.GetRequiredService<AccessControl>()
        )
        {
            AuthRequirement = options.AuthRequirement,
        };
        application.Use((http, next) => Listener.InvokeAsync(http, next, door));
        application.Use(unary.InvokeAsync);
        application.Use(door.InvokeAsync);
        application.Use((http, next) => ServePlainAsync(http, next, health, member.Loop));
        application.Use(new DebugPages(running, member.Loop).InvokeAsync);
        if (options.Http.Gateway)
        {
            application.Use(ConsolePages.InvokeAsync);
            application.UseWebSockets();
            var bounds = GatewayLimits.Of(options, application.Services.GetRequiredService<FlowController>());
            application.Use(next => ServeGateway(unary, next, bounds, member.Audit));
        }

        application.Use(StreamMetrics.MeasureAsync);
        application.UseRouting();
        foreach (var map in StreamServices)
            map(application);
        // Not Run: what was mapped is executed behind everything here.
        application.Use((http, next) => http.GetEndpoint() is null ? UnknownRequests.RefuseAsync(http) : next(http));
        return Probes(door, health, member);
    }

    /// <summary>The same for the metrics ports, which serve nothing else.</summary>
    static RequestDelegate Probes(HttpPolicyMiddleware door, HealthChecks health, ServedMember member)
    {
        RequestDelegate plain = http => ServePlainAsync(http, UnknownRequests.RefuseAsync, health, member.Loop);
        RequestDelegate probes = http => Listener.InvokeAsync(http, served => door.InvokeAsync(served, plain), door);
        return member.Audit is { } audit ? http => audit.InvokeAsync(http, probes) : probes;
    }

    /// <summary>Services on Grpc.AspNetCore: streams, and what belongs to them.</summary>
    static ImmutableArray<Action<WebApplication>> StreamServices =>
        [
            static application => application.MapGrpcService<WatchService>(),
            static application => application.MapGrpcService<LeaseKeepAlives>(),
            static application => application.MapGrpcService<ElectionObservers>(),
            static application => application.MapGrpcService<RangeStreams>(),
            static application => application.MapGrpcService<SnapshotStreams>(),
            static application => application.MapGrpcService<BackupService>(),
            static application => application.MapGrpcService<HistoryStreams>(),
            static application => application.MapGrpcService<HealthService>(),
            static application => application.MapGrpcService<ReflectionServiceImpl>(),
            static application => application.MapGrpcService<ReflectionV1ServiceImpl>(),
        ];

    static IEnumerable<UnaryMethod> UnaryMethods(
        IServiceProvider services,
        ServerOptions options,
        ServedMember member,
        ILogger logger
    )
    {
        var guarded = new GuardedMethods(services.GetRequiredService<AccessControl>(), options);
        var auth = new AuthService(
            member.Identity,
            member.Loop,
            services.GetRequiredService<ITokens>(),
            new(options.BcryptCost, services.GetRequiredService<FlowController>().Work.Passwords),
            new(options, member.Loop),
            isRequired: options.AuthRequirement is not null,
            logger
        );
        var methods = PlainMethods(services, options, member).Concat(auth.Methods).Select(guarded.Guard);
        if (member.Audit is not null)
            methods = methods.Select(method => new AuditedMethod(method));
        return methods.Select(method =>
            method.Path == BoundedTxn.TxnPath ? new BoundedTxn(method, options.TxnOperationsMax) : method
        );
    }

    static IEnumerable<UnaryMethod> PlainMethods(
        IServiceProvider services,
        ServerOptions options,
        ServedMember member
    ) =>
        [
            .. services.GetRequiredService<KvService>().Methods,
            .. services.GetRequiredService<LeaseService>().Methods,
            .. new LockService(services.GetRequiredService<LockQueue>()).Methods,
            .. new ElectionService(services.GetRequiredService<LockQueue>()).Methods,
            .. new ClusterService(member.Identity, member.Loop, new(options, member.Loop)).Methods,
            .. new MaintenanceService(
                options,
                member.Identity,
                member.Loop,
                member.Size,
                member.LastWrite,
                member.GiveSpaceBack,
                CompactionHashes.Of(member.Loop, TimeProvider.System),
                services.GetRequiredService<FlowController>()
            ).Methods,
        ];

    static RequestDelegate ServeGateway(
        UnaryEndpoint unary,
        RequestDelegate next,
        GatewayLimits bounds,
        AuditLog? audit
    )
    {
        RequestDelegate grpc = inner => unary.InvokeAsync(inner, next);
        var gateway = new JsonGateway(audit is null ? grpc : inner => audit.InvokeAsync(inner, grpc), bounds);
        return http => gateway.InvokeAsync(http, next);
    }

    static async Task ServePlainAsync(HttpContext http, RequestDelegate next, HealthChecks health, INode loop)
    {
        if (await health.TryServeAsync(http))
            return;
        if (http.Request.Path == "/version")
            await VersionEndpoint.ServeAsync(http, loop);
        else if (http.Request.Path == "/metrics")
            await MetricsEndpoint.ServeAsync(http);
        else
            await next(http);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(applications.Select(application => application.StopAsync()));
        foreach (var application in applications)
            await application.DisposeAsync();
        await ports.DisposeAsync();
    }
}
