using System.Collections.Immutable;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Store.Api;
using Store.Api.Auth;
using Store.Api.Backups;
using Store.Api.Clusters;
using Store.Api.Concurrency;
using Store.Api.Health;
using Store.Api.Kv;
using Store.Api.Leases;
using Store.Api.Maintenance;
using Store.Api.Methods;
using Store.Api.Tenants;
using Store.Api.Tokens;
using Store.Api.Upgrades;
using Store.Api.Watches;
using Store.Cli.LocalConsole;
using Store.Config;
using Store.Debugging;
using Store.History;
using Store.History.Service;
using Store.History.Tenants;
using Store.Net.Listeners;
using Store.Node;
using Store.Node.Loop;
using Store.Replication.Service;
using Store.Replication.Sources;
using Store.Rpc.Audit;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Gateway;
using Store.Rpc.Http;
using Store.Rpc.Monitoring;
using Store.Rpc.Pipeline;
using Store.Rpc.Security;
using Store.Rpc.SlowLog;
using Store.Rpc.Transports;
using Store.Rpc.Wire;
using Store.State.Requests;
using TenantState = Store.Protocol.Tenants.TenantState;

namespace Store.Startup;

/// <summary>
/// Assembles a member's client API: the services, the method table, the request pipeline and the HTTP routes.
/// </summary>
static class ClientApi
{
    static TimeProvider Time => TimeProvider.System;

    public static RequestRouter Create(
        ServerOptions options,
        StoreNode member,
        TlsAcceptor? tls,
        AuditLog? audit,
        FlowController flow,
        WebApplication host
    )
    {
        var node = member.Loop;
        var logger = host.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Store.Requests");
        ITokens tokens = options.AuthTokens is { Key: { } key, SignedTimeToLive: var timeToLive }
            ? new JsonWebTokens(node, key, timeToLive, Time)
            : new SimpleTokens(node, options.AuthTokens.SimpleTimeToLive, options.Memory.Work.Tokens, Time);
        var access = new AccessControl(node, tokens, options.ClientTls.ClientCertAuth, options.AuthRequirement)
        {
            Gate = CopyAccess.StartGate(options, node, logger, host.Lifetime.ApplicationStopping),
        };
        audit?.Limiter.RequiresAuthentication = () => !access.IsAuthDisabled || options.AuthRequirement is not null;
        var leaderLoss = new LeaderLossMonitor(
            () => node.ExpectsLeader,
            TimeSpan.FromMilliseconds(options.ElectionTimeoutMs),
            Time
        );
        host.Lifetime.ApplicationStopped.Register(leaderLoss.Dispose);

        var agents = new AgentPool(Time);
        var pacer = new BatchPacer(Time);
        var tenants = new TenantActivity(node, flow, Time);
        var (role, sites, replication) = StartReplication(
            options,
            member,
            flow,
            agents,
            pacer,
            logger,
            host.Lifetime.ApplicationStopping
        );
        var upgrades = new UpgradeService(
            member.Identity,
            node,
            () => member.UnreachablePeers,
            sites.SurveyStandbysAsync
        );
        if (options.AutoFinalizeAfter is { } delay)
            _ = new AutoFinalizer(upgrades, node, Time, logger).RunAsync(delay, host.Lifetime.ApplicationStopping);
        var table = new MethodTable([
            .. Methods(options, member, flow, tenants, access, tokens, agents, pacer, tls, logger),
            .. replication,
            .. UpgradeMethods.Methods(upgrades),
        ]);
        StartTenantJobs(
            node,
            new(node, agents, OptionsOf(options), Time),
            pacer,
            logger,
            host.Lifetime.ApplicationStopping
        );
        var running = new RunningRequests();
        var shutdown = new Shutdown(host.Lifetime.ApplicationStopping);
        host.Lifetime.ApplicationStopped.Register(shutdown.Dispose);
        var settings = new PipelineOptions(options.MaxRequestBytes, options.MaxMessageBytes, options.Warnings, shutdown)
        {
            Role = role,
        };
        TenantMetrics.Observe(node, tenants);
        var pipeline = new RpcPipeline(settings, node, flow, access, audit, leaderLoss, running, tenants, logger);
        var grpc = new GrpcEndpoint(table, pipeline, flow.SendTimeout, host.Services);

        var limits = new GatewayLimits(options.MaxMessageBytes, ElementCount.MaxCount(options.MaxTxnOperations), flow);
        var gateway = options.Http.Gateway ? WithWebSockets(new(table, grpc, limits), host.Services) : null;
        var health = new HealthChecks(node, options.RequestTimeout, logger) { Role = role };
        var routes = Routes(gateway, health, running, node, role);
        var guard = new CrossSiteGuard(options.Http, options.AdvertiseClientUrls.Select(url => new Uri(url)));
        return new(table, grpc, routes, new(options.Http, guard, access), audit);
    }

    public static ApiOptions OptionsOf(ServerOptions options) =>
        new()
        {
            MaxRequestBytes = options.MaxRequestBytes,
            MaxMessageBytes = options.MaxMessageBytes,
            MaxTxnOperations = options.MaxTxnOperations,
            QuotaBytes = options.QuotaBytes,
            RequestTimeout = options.RequestTimeout,
            WatchProgressInterval = options.WatchProgressInterval,
            Memory = options.Memory,
        };

    public static PeerSecurityCheck PeerSecurityOf(ServerOptions options, INode node) =>
        new(options.UnauthenticatedPeerUrl, node, isProtectedShadow: options.Shadow is { HasCredentials: true });

    static ImmutableArray<RpcMethod> Methods(
        ServerOptions options,
        StoreNode member,
        FlowController flow,
        TenantActivity activity,
        AccessControl access,
        ITokens tokens,
        AgentPool agents,
        BatchPacer pacer,
        TlsAcceptor? tls,
        ILogger logger
    )
    {
        var identity = member.Identity;
        var node = member.Loop;
        var api = OptionsOf(options);
        var feed = WatchFeed.Create(node);
        var peers = PeerSecurityOf(options, node);
        var kv = new KvService(api, identity, node, flow);
        var leases = new LeaseService(identity, node, flow);
        var queue = new LockQueue(kv, leases, feed, access, flow, node);
        var passwords = new PasswordHashing(options.BcryptCost, flow.Scheduler.Passwords);
        var auth = new AuthService(identity, node, tokens, passwords, peers, options.AuthRequirement, logger);
        var maintenance = new MaintenanceService(
            api,
            identity,
            node,
            () => member.Size,
            () => member.LastWrite,
            member.Defragment,
            CompactionHashes.Create(node, Time),
            flow
        );
        var snapshots = new SnapshotService(node, identity, flow, logger);
        var tenants = new TenantService(identity, node, api, activity);
        var backups = new BackupStatusCache(agents, Time);
        return
        [
            .. EtcdMethods.Methods(kv, new(node, identity, api, flow)),
            .. EtcdMethods.Methods(new WatchService(feed, node, identity, api, Time, flow)),
            .. EtcdMethods.Methods(leases),
            .. EtcdMethods.Methods(new ClusterService(identity, node, peers)),
            .. EtcdMethods.Methods(maintenance, snapshots),
            .. EtcdMethods.Methods(auth),
            .. SessionMethods.Methods(new(tokens)),
            .. EtcdMethods.Methods(new LockService(queue), new(queue), new(queue, node, identity, flow)),
            .. EtcdMethods.Methods(
                new HealthService(node, EtcdMethods.Services.Select(service => service.FullName), Time)
            ),
            .. TenantMethods.Methods(tenants),
            .. TenantMethods.Methods(snapshots, new(node, tenants, new(node, api), pacer, api)),
            .. HistoryMethods.Create(api, identity, node, flow, access, agents, backups, tenants),
            .. HistoryMethods.Methods(
                new MemberHealthHandler(member, maintenance, backups, () => tls?.CertificateExpiry, Time)
            ),
            .. BackupMethods.Create(new(node, identity, flow, TimeProvider.System), agents),
        ];
    }

    /// <summary>Starts following this cluster's sources, and returns the methods of the replication API.</summary>
    static (MemberRole Role, SiteService Sites, RpcMethod[] Methods) StartReplication(
        ServerOptions options,
        StoreNode member,
        FlowController flow,
        AgentPool agents,
        BatchPacer pacer,
        ILogger logger,
        CancellationToken stopping
    )
    {
        var identity = member.Identity;
        var node = member.Loop;
        var target = new NodeTarget(node, pacer, OptionsOf(options), () => member.FreeDiskBytes, Time)
        {
            RevisionFloor = options.RevisionFloor,
        };
        var sources = new SourceFactory(
            Path.Combine(options.DataDirectory, "replication"),
            options.ReplicationCredentials,
            options.Sites,
            options.Shadow
        );
        var confirmation = new Confirmation(() => node.Clock.MonotonicMs);
        var role = new MemberRole(confirmation, options.Sites?.Urls, isShadow: options.Shadow is not null);
        var startup = new SiteStartup(node, node.Confirmations, target, sources, confirmation, logger);
        _ = startup.RunAsync(options.ElectionTimeout, stopping);
        LinkMetrics.Observe(node, role, target);
        _ = new LinkRunner(node, target, sources, role, agents.FindBackedUpRevisionAsync, logger).RunAsync(stopping);
        var links = new LinkService(identity, node, target, sources, role);
        var sites = new SiteService(links, node, target, sources, role, flow);
        RpcMethod[] methods =
        [
            .. ReplicationMethods.Methods(links, sites),
            .. ReplicationMethods.Methods(
                new SourceService(identity, node, flow, target, sources),
                new LinkAuthentication(node, sources)
            ),
        ];
        return (role, sites, methods);
    }

    static void StartTenantJobs(
        INode node,
        TenantRewindJob restore,
        BatchPacer pacer,
        ILogger logger,
        CancellationToken stopping
    )
    {
        Dictionary<TenantState, Func<TenantJob, Task>> jobs = new()
        {
            [TenantState.Deleting] = TenantDeletion.RunAsync,
            [TenantState.Restoring] = restore.RunAsync,
        };
        _ = new TenantJobRunner(node, jobs, pacer, Time, logger).RunAsync(stopping);
    }

    /// <summary>Returns every HTTP route. Without a gateway, the web console is not served either.</summary>
    public static ImmutableArray<HttpRoute> Routes(
        RequestDelegate? gateway,
        HealthChecks health,
        RunningRequests running,
        INode node,
        MemberRole role
    ) =>
        [
            .. gateway is null ? [] : WebRoutes(gateway),
            .. ProbeRoutes(health, node),
            new("/primary", Endpoints.Probes, http => PrimaryEndpoint.ServeAsync(http, node, role)),
            .. new DebugPages(running, node).Routes,
        ];

    static HttpRoute[] ProbeRoutes(HealthChecks health, INode node) =>
        [
            new("/health", Endpoints.Probes, health.HealthAsync),
            new("/livez", Endpoints.Probes, health.LivezAsync),
            new("/livez/", Endpoints.Probes, health.LivezAsync) { IsPrefix = true },
            new("/readyz", Endpoints.Probes, health.ReadyzAsync),
            new("/readyz/", Endpoints.Probes, health.ReadyzAsync) { IsPrefix = true },
            new("/version", Endpoints.Probes, http => VersionEndpoint.ServeAsync(http, node)),
            new("/metrics", Endpoints.Metrics, MetricsEndpoint.ServeAsync),
        ];

    static HttpRoute[] WebRoutes(RequestDelegate gateway) =>
        [
            new(GatewayPaths.Prefix, Endpoints.Web, gateway) { IsPrefix = true },
            new(GatewayPaths.BetaPrefix, Endpoints.Web, gateway) { IsPrefix = true },
            .. ConsoleRoutes.All,
        ];

    static RequestDelegate WithWebSockets(JsonGateway gateway, IServiceProvider services) =>
        new ApplicationBuilder(services).UseWebSockets().Use(_ => gateway.ServeAsync).Build();
}
