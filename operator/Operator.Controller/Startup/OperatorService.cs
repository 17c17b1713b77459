using System.Diagnostics.Metrics;
using k8s;
using k8s.Models;
using Operator.Controller.Controllers;
using Operator.Controller.Executors;
using Operator.Controller.Informers;
using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Controller.Members;
using Operator.Controller.Metrics;
using Operator.Controller.Observers;
using Operator.Controller.Queues;
using Operator.Core.Network;

namespace Operator.Controller.Startup;

/// <summary>
/// Runs the operator. The caches run from startup, and the controllers run only while this process is the leader.
/// </summary>
sealed partial class OperatorService(
    OperatorOptions options,
    Meter clusterMeter,
    IHostApplicationLifetime lifetime,
    ILogger<OperatorService> log
) : BackgroundService
{
    readonly TimeProvider time = TimeProvider.System;
    volatile Caches? caches;
    volatile WatchHealth? health;

    /// <inheritdoc cref="WatchHealth.Check"/>
    public string? LivenessError => health?.Check();

    public bool Ready => caches?.Synced.IsCompletedSuccessfully == true;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            if (!await RunAsync(stoppingToken))
                return;
            LogLeadershipLost();
            Environment.ExitCode = 1;
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            return;
        }
        catch (Exception failure)
        {
            LogFatalError(failure);
            Environment.ExitCode = 1;
        }

        lifetime.StopApplication();
    }

    /// <summary>Runs the caches and controllers until shutdown or the loss of leadership.</summary>
    /// <returns><c>true</c> if leadership was lost.</returns>
    async Task<bool> RunAsync(CancellationToken stoppingToken)
    {
        // This source is also canceled if a watch stops, because the controllers must not run on stale caches.
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
        var stopping = ending.Token;
        var api = KubeApi.Connect(KubernetesClientConfiguration.BuildDefaultConfig());
        using var queues = new WorkQueues(time);
        var caches = this.caches = new Caches(api, options.WatchNamespaces, queues, time, log, options.NetworkPolicies);
        health = new WatchHealth(caches.Reflectors, () => api.SinceSuccess, time);
        var metrics = new ClusterMetrics(caches.Clusters, caches.Schedules, caches.Tenants, time);
        metrics.Export(clusterMeter);
        OperatorMetrics.MaxWorkers.Observe(() => options.Workers, OperatorMetrics.ControllerName);
        LogStarting(
            OperatorMetrics.Version,
            options.WatchNamespaces.Count == 0 ? "all namespaces" : string.Join(", ", options.WatchNamespaces),
            options.DefaultImage
        );

        // The event recorder and the caches outlive the workers, so that events from the last reconcile are still sent.
        // Both stop with the process.
        using var background = new CancellationTokenSource();
        var events = new EventRecorder(api, options.Identity, time, log);
        var running = Task.WhenAll(WatchAsync(caches, ending, background.Token), events.RunAsync(background.Token));
        try
        {
            await caches.Synced.WaitAsync(stopping);
            LogSynced();
            Task Lead(LeadershipGuard guard) => LeadAsync(api, caches, queues, events, metrics, guard);
            var lease = new ObjectKey(options.LeaseNamespace, options.LeaseName);
            if (options.LeaderElect)
                return await new LeaderElector(api, lease, options.Identity, time, log).RunAsync(Lead, stopping);
            using var open = LeadershipGuard.Open(time, stopping);
            await Lead(open);
            return false;
        }
        finally
        {
            await background.CancelAsync();
            await running;
        }
    }

    static async Task WatchAsync(Caches caches, CancellationTokenSource ending, CancellationToken background)
    {
        try
        {
            await caches.RunAsync(background);
        }
        finally
        {
            await ending.CancelAsync();
        }
    }

    async Task LeadAsync(
        KubeApi api,
        Caches caches,
        WorkQueues queues,
        EventRecorder events,
        ClusterMetrics metrics,
        LeadershipGuard guard
    )
    {
        using var members = new MemberPool(time, MemberConnection.Open);
        var tokens = new LoginTokens(time);
        var hosts = new TenantHosts(members, tokens, cluster =>
        {
            foreach (var tenant in caches.TenantsOf(cluster))
                queues.Tenants.Add(ObjectKey.Of(tenant));
        });
        var statuses = new StatusClient(api, caches, guard);
        var authentication = new AuthObserver(api, members, tokens);
        var agents = new AgentClient(MemberConnection.Open);
        var backupRequester = new FullBackupRequester(api, members, agents, authentication, guard, time);
        var holds = new HoldKeeper(api, caches, agents, backupRequester, guard, events, time);
        var leadership = new NamespaceLeadership(
            api,
            caches.Clusters,
            guard,
            options.LeaderElect ? $"{options.LeaseNamespace}/{options.LeaseName}" : null,
            time
        );

        var controller = new StoreClusterController(
            new Observer(
                api,
                caches,
                members,
                agents,
                authentication,
                hosts,
                new HandshakeProbe(MemberConnection.Open),
                options.DefaultImage,
                time,
                options.Platform,
                options.NetworkPolicies
                    ? new NetworkPolicyPeers(options.OwnNamespace, options.MonitoringNamespaces)
                    : null
            ),
            new CacheRefresher(api, caches),
            new Executor(api, caches, members, authentication, tokens, hosts, events, guard),
            new StatusWriter(statuses, events, log),
            new RevisionWriter(api, caches.Revisions, guard, events),
            tokens,
            events,
            metrics,
            new RolloutLimiter(options.MaxConcurrentRollouts, time),
            leadership.Own,
            log
        );
        var failures = new FailureStatusWriter(api, guard, time);
        Task Run<T>(WorkQueue queue, ObjectCache<T> cache, IReconciler<T> reconciler, int workers = 1)
            where T : class, IKubernetesObject<V1ObjectMeta> =>
            new ReconcileLoop<T>(queue, cache, time, log, failures).RunAsync(
                new NamespaceLeaderFilter<T>(reconciler, leadership, caches, events),
                workers,
                guard.Lost
            );
        var tenantObserver = new StoreTenantObserver(api, caches, hosts, options.Platform.ClusterDomain, time);
        var tenants = new StoreTenantController(
            tenantObserver,
            new TenantExecutor(api, caches, hosts, guard),
            statuses,
            caches,
            events,
            log
        );
        var restores = new StoreRestoreController(
            api,
            statuses,
            caches,
            agents,
            backupRequester,
            holds,
            new TenantRewinder(tenantObserver, hosts, caches, guard, time),
            queues.Clusters.Add,
            events,
            time
        );
        await Task.WhenAll(
            Run(queues.Clusters, caches.Clusters, controller, options.Workers),
            Run(
                queues.Backups,
                caches.Backups,
                new StoreBackupController(statuses, caches, agents, backupRequester, holds, time)
            ),
            Run(
                queues.Schedules,
                caches.Schedules,
                new StoreBackupScheduleController(api, caches, guard, events, time)
            ),
            Run(queues.Restores, caches.Restores, restores),
            Run(queues.Tenants, caches.Tenants, tenants, options.Workers)
        );
    }

    [LoggerMessage(LogLevel.Error, "leadership was lost; exiting so that the process is restarted")]
    partial void LogLeadershipLost();

    [LoggerMessage(
        LogLevel.Critical,
        "the operator encountered a fatal error; exiting so that the process is restarted"
    )]
    partial void LogFatalError(Exception failure);

    [LoggerMessage(
        LogLevel.Information,
        "starting store-operator {Version}, watching {Namespaces}, default image {Image}"
    )]
    partial void LogStarting(string version, string namespaces, string image);

    [LoggerMessage(LogLevel.Information, "caches are synced")]
    partial void LogSynced();
}
