using System.Diagnostics;
using System.Runtime;
using Microsoft.Extensions.Logging;
using Store.Config;
using Store.Debugging;
using Store.Net.Certificates;
using Store.Net.Listeners;
using Store.Node;
using Store.Node.Bootstrap;
using Store.Node.Maintenance;
using Store.Node.Replication;
using Store.Node.Versioning;
using Store.Protocol;
using Store.Rpc.Audit;
using Store.Rpc.Wire;
using Store.State;
using Store.Storage;
using Store.Telemetry.Logging;
using Store.Telemetry.Tracing;

namespace Store.Startup;

/// <summary>
/// One member from flags to exit code: ports, then the member itself (data directory, log, engine, state, loop, peers),
/// then clients, when the cluster has heard of this member. SIGTERM and SIGINT undo it in the opposite order after
/// leadership was handed over.
/// </summary>
public sealed class StoreProcess(ServerOptions options, ILogger logger, CancellationToken stopping)
{
    static readonly TimeSpan ReadyPollInterval = TimeSpan.FromMilliseconds(20);

    public static async Task<int> RunAsync(ServerOptions options)
    {
        // Else the collector stops everything as soon as two thirds of its oldest small objects are holes. That is
        // usual here, and little memory: most stands in slabs. ConserveMemory in Store.csproj bounds all holes.
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        Allocators.Limit(options.Memory);
        try
        {
            using var lines = EtcdLoggerProvider.Open(options.Log, TimeProvider.System);
            ProcessExit.FlushOnCrash(lines.Flush);
            return await RunAsync(options, lines);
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

    /// <summary>Reports why the process exits.</summary>
    /// <returns>The exit code.</returns>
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
            // The exit code still reports the cause.
        }
        return (int)end.ExitCode;
    }

    static async Task<int> RunAsync(ServerOptions options, EtcdLoggerProvider lines)
    {
        using var logging = LoggerFactory.Create(builder => builder.SetMinimumLevel(LogLevel.Trace).AddProvider(lines));
        var logger = logging.CreateLogger("Store");
        using var signals = new StopSignals(signal => StartupLog.Stopping(logger, signal));
        try
        {
            return await new StoreProcess(options, logger, signals.Stopping).RunMemberAsync(lines, logging);
        }
        catch (OperationCanceledException) when (signals.Stopping.IsCancellationRequested)
        {
            return 0; // Stopped before it had started.
        }
    }

    async Task<int> RunMemberAsync(EtcdLoggerProvider lines, ILoggerFactory logging)
    {
        LogStart();
        foreach (var notice in options.Notices)
            StartupLog.ConfigurationNotice(logger, notice);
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
            options.Memory.Connections,
            options.Memory.SocketBuffer,
            FileModes.Shared
        );
        await using var ports = await ClientPorts.BindAsync(listeners, logging, TimeProvider.System, stopping);
        await using var node = await NodeStartup.StartAsync(options, TimeProvider.System, logger, stopping);
        await ports.BindDebugAsync(options.DataDirectory, stopping);
        await using (var server = await ClientServer.StartAsync(options, ports, tls, node, audit, lines, stopping))
        {
            using var compacting = new CancellationTokenSource();
            var compactor = new AutoCompactor(
                options,
                node.Loop,
                error => StatusMapping.ToStatus(error).Detail,
                TimeProvider.System,
                logger
            ).RunAsync(compacting.Token);
            var end = await ServeAsync(ports, node, server);
            await compacting.CancelAsync();
            await compactor;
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

    /// <summary>Null when told to stop, else why the member cannot go on.</summary>
    async Task<NodeExit?> ServeAsync(ClientPorts ports, StoreNode node, ClientServer server)
    {
        try
        {
            await UnlessEndedAsync(ReadyAsync(node), node);
            if (!node.Ended.IsCompleted && options.Integrity.AtStart)
                await UnlessEndedAsync(CompareContentAsync(node), node);
            if (!node.Ended.IsCompleted && !stopping.IsCancellationRequested)
            {
                server.Admit();
                foreach (var port in ports.Clients)
                    LogServing(port);
                foreach (var port in ports.Metrics)
                    StartupLog.ServingMetrics(logger, port.EndPoint.ToString()!);
                if (ClientApi.PeerSecurityOf(options, node.Loop).Warning is { } warning)
                    StartupLog.PeersOpen(logger, warning);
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

    /// <summary>Waits for the work, or for the end of the member. What fails in the work is thrown.</summary>
    static async Task UnlessEndedAsync(Task work, StoreNode node) => await await Task.WhenAny(work, node.Ended);

    /// <summary>
    /// Before clients are let in. The leader may be lost on the way, and is asked again. Without a quorum there is
    /// nothing to compare: then clients are let in as <see cref="ReadyAsync"/> does it.
    /// </summary>
    async Task CompareContentAsync(StoreNode node)
    {
        while (!await node.Loop.CompareContentAtLeaderAsync(stopping))
        {
            await Task.Delay(ReadyPollInterval, stopping);
            await ReadyAsync(node);
            if (node.Loop.HasLeader)
                continue;
            StartupLog.ContentNotCompared(logger);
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
    /// The cluster knows this member's name and addresses, and it has a leader. Without a quorum a member that comes
    /// back does not see one: then clients are let in after a while all the same, for serializable reads and for probes
    /// that tell them why. Who has never been let into the cluster has nothing to serve, as in etcd: the others may
    /// refuse its certificate.
    /// </summary>
    async Task ReadyAsync(StoreNode node)
    {
        var started = Stopwatch.GetTimestamp();
        while (!node.Ended.IsCompleted && (!IsKnown() || (!node.Loop.HasLeader && IsEarly())))
            await Task.Delay(ReadyPollInterval, stopping);

        bool IsEarly() => Stopwatch.GetElapsedTime(started) < options.ClusterReadyTimeout;

        // The flags of a new cluster name its members. Only the member itself tells the others its client URLs.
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
        StartupLog.Starting(logger, StartupLogFields.Of(options, isInitialized));
        if (options.QuotaBytes == ServerOptions.QuotaDefaultBytes)
            StartupLog.DefaultQuota(logger, options.QuotaBytes, ByteSize.Of(options.QuotaBytes));
        else if (options.QuotaBytes > 0)
            StartupLog.Quota(logger, options.QuotaBytes, ByteSize.Of(options.QuotaBytes));
    }

    /// <summary>Mistyped ones do nothing, and nobody would notice.</summary>
    static IEnumerable<string> UnknownVariables() =>
        Environment
            .GetEnvironmentVariables()
            .Keys.Cast<string>()
            .Where(name => name.StartsWith("ETCD_", StringComparison.Ordinal))
            .Except(FlagTable.All.Select(flag => "ETCD_" + flag.EnvironmentName), StringComparer.Ordinal)
            .Order(StringComparer.Ordinal);
}
