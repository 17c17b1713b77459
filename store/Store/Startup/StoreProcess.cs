using System.Runtime;
using Microsoft.Extensions.Logging;
using Store.Cli.Invocations;
using Store.Config;
using Store.Debugging;
using Store.Memory;
using Store.Net.Certificates;
using Store.Net.Listeners;
using Store.Node;
using Store.Node.Bootstrap;
using Store.Node.Clocks;
using Store.Node.Loop;
using Store.Node.Maintenance;
using Store.Node.Versioning;
using Store.Protocol;
using Store.Raft.Recovery;
using Store.Rpc.Audit;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Engine;
using Store.Storage;
using Store.Telemetry.Logging;
using Store.Telemetry.Tracing;

namespace Store.Startup;

/// <summary>
/// Runs a member process with the given options and returns its exit code. At startup, the process binds the ports and
/// starts the node (data directory, WAL, engine, state, event loop and peers). It accepts clients once the member is
/// registered in the cluster. On SIGTERM or SIGINT, the process transfers leadership and shuts down in reverse order.
/// </summary>
sealed class StoreProcess(ServerOptions options, HeapLimit heap, ILogger logger, CancellationToken stopping)
{
    static readonly TimeSpan ReadyPollInterval = TimeSpan.FromMilliseconds(20);

    public static async Task<int> RunAsync(ServerOptions options)
    {
        // In the default latency mode, the GC runs a blocking collection as soon as the gen 2 small object heap is
        // two-thirds fragmented. Such fragmentation is common in this process and wastes little memory, because most
        // data is in slabs. The ConserveMemory setting in Store.csproj limits the total fragmentation.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        var heap = Allocators.Limit(options.Memory);
        try
        {
            using var lines = EtcdLoggerProvider.Open(options.Log, TimeProvider.System);
            ProcessExit.FlushOnCrash(lines.Flush);
            return await RunAsync(options, heap, lines);
        }
        catch (Exception exception)
            when (exception
                    is ConfigurationException
                        or BootException
                        or StorageException
                        or StateFormatException
                        or IOException
                        or UnauthorizedAccessException
            )
        {
            return await ExitAsync(new(NodeExit.CodeOf(exception), exception.Message));
        }
    }

    /// <summary>Reports why the process is exiting and returns the exit code.</summary>
    public static async Task<int> ExitAsync(NodeExit end)
    {
        // Kubernetes copies this file into the pod's status, where the operator shows it to users.
        const string terminationLog = "/dev/termination-log";
        ProcessExit.Print(end.Message);
        try
        {
            if (File.Exists(terminationLog))
                await File.WriteAllTextAsync(terminationLog, end.Message.Split('\n')[0]);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // Even without the termination log, the exit code identifies the cause.
        }
        return (int)end.ExitCode;
    }

    static async Task<int> RunAsync(ServerOptions options, HeapLimit heap, EtcdLoggerProvider lines)
    {
        using var logging = LoggerFactory.Create(builder => builder.SetMinimumLevel(LogLevel.Trace).AddProvider(lines));
        var logger = logging.CreateLogger("Store");
        using var signals = new StopSignals(signal => StartupLog.Stopping(logger, signal));
        try
        {
            return await new StoreProcess(options, heap, logger, signals.Stopping).RunMemberAsync(lines, logging);
        }
        catch (OperationCanceledException) when (signals.Stopping.IsCancellationRequested)
        {
            return 0; // The process was stopped during startup.
        }
    }

    async Task<int> RunMemberAsync(EtcdLoggerProvider lines, ILoggerFactory logging)
    {
        LogStart();
        foreach (var notice in options.Notices)
            StartupLog.ConfigurationNotice(logger, notice);
        CopyAccess.RequireSecurePeers(options);
        var tls = TlsStartup.ForClients(options, TimeProvider.System, logger);
        MetricRegistration.RegisterAll(options.FeatureGates);
        using var traces = OtlpTraces.Start(options.Traces, ServerVersion.Etcd);
        using var audit = AuditLog.Open(options.Audit, TimeProvider.System, options.Memory);
        if (audit is not null)
            ProcessExit.FlushOnCrash(audit.Flush);
        var listeners = new ListenerOptions(
            options.ListenClientUrls,
            options.ListenClientHttpUrls,
            options.ListenMetricsUrls,
            options.ReusesPorts,
            options.Memory.Shared.Connections.Usual,
            options.Memory.SocketBuffer,
            FileModes.Shared
        );
        await using var ports = await ClientPorts.BindAsync(listeners, logging, TimeProvider.System, stopping);
        await using var node = await NodeStartup.StartAsync(options, TimeProvider.System, logger, stopping);
        await ports.BindDebugAsync(options.DataDirectory, stopping);
        if (CopyAccess.HasOwnerSocket(options, node.Loop.View))
            await ports.BindOwnerAsync(options.DataDirectory, stopping);
        await using (var server = await ClientServer.StartAsync(options, ports, tls, node, audit, lines, stopping))
        {
            using var serving = new CancellationTokenSource();
            var compactor = new AutoCompactor(
                options,
                node.Loop,
                error => StatusMapping.ToStatus(error).Detail,
                TimeProvider.System,
                logger
            ).RunAsync(serving.Token);
            var trimmer = TrimWhenIdleAsync(node, server, serving.Token);
            var balancer = new MemoryBalancer(options.Memory, heap, node, server.Flow, ports.ClientLimit);
            var balancing = PollingThread.RunAsync("memory balancer", balancer.Poll, serving.Token);
            var end = await ServeAsync(ports, node, server);
            await serving.CancelAsync();
            await Task.WhenAll(compactor, trimmer, balancing);
            if (end is not null)
            {
                lines.Flush();
                return await ExitAsync(end);
            }

            StartupLog.Closing(
                logger,
                options.Name,
                options.DataDirectory,
                options.InitialAdvertisePeerUrls,
                options.AdvertiseClientUrls
            );
            await LeadershipHandover.RunAsync(options, node.Loop, logger);
        }

        StartupLog.Closed(
            logger,
            options.Name,
            options.DataDirectory,
            options.InitialAdvertisePeerUrls,
            options.AdvertiseClientUrls
        );
        return 0;
    }

    static Task TrimWhenIdleAsync(StoreNode node, ClientServer server, CancellationToken cancellationToken)
    {
        var trimmer = new IdleTrimmer(new ProcessMemory(), TrimBuffersAsync, TimeProvider.System);
        return PollingThread.RunAsync("idle trimmer", trimmer.Poll, cancellationToken);

        Task TrimBuffersAsync()
        {
            server.TrimMemory();
            return node.TrimMemoryAsync(cancellationToken);
        }
    }

    /// <summary>
    /// Serves clients until shutdown. Returns the reason that the member cannot continue, or <c>null</c> if a signal
    /// requested the shutdown.
    /// </summary>
    async Task<NodeExit?> ServeAsync(ClientPorts ports, StoreNode node, ClientServer server)
    {
        try
        {
            await WaitUnlessExitedAsync(ReadyAsync(node), node);
            if (!node.Ended.IsCompleted && options.Integrity.AtStart)
                await WaitUnlessExitedAsync(CompareContentAsync(node), node);
            if (!node.Ended.IsCompleted && !stopping.IsCancellationRequested)
            {
                server.Admit();
                foreach (var port in ports.Clients)
                    LogServing(port);
                foreach (var port in ports.Metrics)
                    StartupLog.ServingMetrics(logger, port.EndPoint.ToString()!);
                if (ClientApi.PeerSecurityOf(options, node.Loop).Warning is { } warning)
                    StartupLog.PeersUnauthenticated(logger, warning);
                LogServing(node.Identity);
                StartupLog.Ready(logger);
                SystemdNotifier.NotifyReady(logger);
            }

            return await node.Ended.WaitAsync(stopping);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Waits until the task completes or the node exits. Exceptions from the task are propagated.</summary>
    static async Task WaitUnlessExitedAsync(Task work, StoreNode node) => await await Task.WhenAny(work, node.Ended);

    /// <summary>
    /// Runs the initial corruption check before clients are accepted, and retries the check if the leader is lost.
    /// Without a quorum, there is no leader to compare the data with. In that case, the check is skipped as soon as
    /// <see cref="ReadyAsync"/> stops waiting for a leader.
    /// </summary>
    async Task CompareContentAsync(StoreNode node)
    {
        while (!await node.Loop.CompareContentAtLeaderAsync(stopping))
        {
            await Task.Delay(ReadyPollInterval, stopping);
            await ReadyAsync(node);
            if (node.Loop.HasLeader)
                continue;
            StartupLog.InitialCorruptCheckSkipped(logger);
            return;
        }
    }

    void LogServing(SharedPort port)
    {
        const string traffic = "grpc+http";
        if (port.Protocols.Contains(ClientProtocol.Tls))
            TlsLog.ServingSecurely(logger, traffic, port.EndPoint.ToString()!);
        if (port.Protocols.Contains(ClientProtocol.Http1))
            StartupLog.ServingInsecurely(logger, traffic, port.EndPoint.ToString()!);
    }

    void LogServing(MemberIdentity identity) =>
        StartupLog.Serving(
            logger,
            identity.MemberId.ToString(),
            options.InitialAdvertisePeerUrls,
            options.ListenPeerUrls.Select(url => url.OriginalString),
            options.AdvertiseClientUrls,
            options.ListenClientUrls.Select(url => url.OriginalString),
            options.ListenMetricsUrls.Select(url => url.OriginalString)
        );

    /// <summary>
    /// Waits until the cluster has registered this member's name and URLs, and the member has caught up.
    /// A restarted member that cannot catch up accepts clients after a timeout, so that its status and health probes
    /// report the reason. It serves keys only if it has replayed its log (see <see cref="INode.IsReplaying"/>).
    /// As in etcd, a member that has never joined the cluster keeps waiting, because it has no data to serve. This can
    /// happen if its peers reject its certificate, for example.
    /// </summary>
    async Task ReadyAsync(StoreNode node)
    {
        var wait = new CatchUpWait(options.ClusterReadyTimeout, node.Loop.View.Applied, TimeProvider.System);
        while (!node.Ended.IsCompleted && !await AcceptsClientsAsync())
            await Task.Delay(ReadyPollInterval, stopping);

        // A member that has lost both its log and its state does not find itself in the member list.
        async Task<bool> AcceptsClientsAsync() =>
            IsKnown()
                ? Remaining() == TimeSpan.Zero || await HasCaughtUpAsync()
                : Remaining() == TimeSpan.Zero && node.Loop.Status.Recovery == RecoveryPhase.WaitingForQuorum;

        TimeSpan Remaining() => wait.Remaining(node.Loop.View.Applied);

        // The read also covers the writes that the member has missed, and a disk that was reverted to an older copy.
        // It fails at once on a member that is being rebuilt, which then reports that to its clients.
        async Task<bool> HasCaughtUpAsync()
        {
            if (!node.Loop.HasLeader)
                return false;
            var before = node.Loop.View.Applied;
            var read = node.Loop.ReadIndexAsync(stopping).AsTask();
            return await Task.WhenAny(read, Task.Delay(Remaining(), stopping)) == read
                && node.Loop.StateError != StoreError.MemberReplaying
                && CatchUpWait.WasCurrent(before, node.Loop.View.Applied);
        }

        // The bootstrap flags already list every member, so presence in the member list does not prove registration.
        // Client URLs appear only after the member itself has published them.
        bool IsKnown() =>
            node.Loop.View.Cluster.Members.TryGetValue(node.Identity.MemberId, out var self)
            && !self.ClientUrls.IsDefaultOrEmpty;
    }

    void LogStart()
    {
        foreach (var variable in UnknownVariables())
            StartupLog.VariableUnknown(logger, variable);
        if (!logger.IsEnabled(LogLevel.Information))
            return;
        StartupLog.Running(logger, RedactedArguments.All);
        if (options.DefaultHost is { } host)
            StartupLog.HostDetected(logger, host.ToString());
        StartupLog.PeerListeners(logger, options.ListenPeerUrls.Select(url => url.OriginalString));
        StartupLog.ClientListeners(logger, options.ListenClientUrls.Select(url => url.OriginalString));
        var isInitialized = Directory.Exists(Path.Combine(options.DataDirectory, "member"));
        StartupLog.Starting(logger, StartupLogFields.Create(options, isInitialized));
        if (options.QuotaBytes == ServerOptions.DefaultQuotaBytes)
            StartupLog.DefaultQuota(logger, options.QuotaBytes, ByteSize.Format(options.QuotaBytes));
        else if (options.QuotaBytes > 0)
            StartupLog.Quota(logger, options.QuotaBytes, ByteSize.Format(options.QuotaBytes));
    }

    /// <summary>Returns the unrecognized ETCD_ environment variables, so that typos do not go unnoticed.</summary>
    static IEnumerable<string> UnknownVariables() =>
        Environment
            .GetEnvironmentVariables()
            .Keys.Cast<string>()
            .Where(name => name.StartsWith("ETCD_", StringComparison.Ordinal))
            .Except(FlagTable.All.Select(flag => "ETCD_" + flag.EnvironmentName), StringComparer.Ordinal)
            .Order(StringComparer.Ordinal);
}
