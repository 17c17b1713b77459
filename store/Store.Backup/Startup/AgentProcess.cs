using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Store.Backup.Loops;
using Store.Backup.Monitoring;
using Store.Backup.Scratch;
using Store.Storage.Files;

namespace Store.Backup.Startup;

/// <summary>
/// Runs the agent until it is stopped. In addition to running the loops, the agent serves <c>/metrics</c>,
/// <c>/status</c> (the backup status as JSON) and <c>/health</c> (the health of the process only). Failed operations
/// are reported through the metrics and the status, and are retried. A failure never terminates the process, because
/// the pod that also runs the member would then become unready.
/// </summary>
public static class AgentProcess
{
    static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long the loops have to stop. A loop can block on a volume or a file, and the member's pod is not replaced
    /// until the agent exits. An interrupted backup is harmless.
    /// </summary>
    static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    static readonly TimeProvider Time = TimeProvider.System;

    public static async Task RunAsync(
        AgentOptions options,
        string version,
        ILoggerFactory logging,
        CancellationToken stopping
    )
    {
        var logger = logging.CreateLogger("Store.Agent");
        LowPriority.Apply(idle: false);
        PrepareScratch(options.ScratchDirectory);
        var second = options.SecondLocation is null ? null : new AgentState { Metrics = AgentMetrics.Second };
        var state = new AgentState { Second = second };
        state.Metrics.Observe(state, Time);
        second?.Metrics.Observe(second, Time);
        using var metrics = StartMetrics();
        await using var control = options.ControlUrl is { } url
            ? await ControlEndpoint.ServeAsync(url, options.Member, state)
            : null;
        // Start this server last, so that the control port is open by the time the agent reports its status.
        await using var server = await ServeAsync(options, state, metrics);
        AgentLog.Serving(logger, options.ListenUrl.ToString(), options.ControlUrl?.ToString() ?? "");
        if (options.EncryptionKeyFile is null)
            AgentLog.NoKey(logger);
        var scratch = new ScratchSpace(options.ScratchDirectory, options.MaxScratchBytes)
        {
            Eviction = options.Eviction,
        };
        // Each location starts on its own thread, because opening a volume that hangs blocks.
        List<Task> locations =
        [
            Task.Run(() => BackUpAsync(options, version, state, scratch, logger, stopping), CancellationToken.None),
        ];
        if (options.SecondLocation is { } location)
        {
            var (secondOptions, secondLogger) = (
                options with
                {
                    Location = location,
                },
                logging.CreateLogger("Store.Agent.Second")
            );
            locations.Add(
                Task.Run(
                    () => BackUpAsync(secondOptions, version, second!, scratch, secondLogger, stopping),
                    CancellationToken.None
                )
            );
        }
        await await Task.WhenAny(Task.WhenAll(locations), StopDeadlineAsync(stopping));
        AgentLog.Stopped(logger);
    }

    static async Task StopDeadlineAsync(CancellationToken stopping)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(StopTimeout, CancellationToken.None);
    }

    /// <summary>Runs the loops of one location until the agent stops.</summary>
    static async Task BackUpAsync(
        AgentOptions options,
        string version,
        AgentState state,
        ScratchSpace scratch,
        ILogger logger,
        CancellationToken stopping
    )
    {
        // Only the first location serves history queries, which an outage of the second would otherwise fail.
        var servesQueries = options.Location != options.SecondLocation;
        while (!stopping.IsCancellationRequested)
        {
            using var services = await OpenAsync(options, version, state, scratch, logger, stopping);
            if (services is null)
                continue;
            AgentLog.Starting(
                logger,
                version,
                options.Member.Endpoint.ToString(),
                services.Location,
                options.EncryptionKeyFile is not null,
                options.Schedule.IncrementalInterval.TotalSeconds,
                options.Schedule.FullInterval.TotalSeconds
            );
            using var loopCancellation = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            try
            {
                await Task.WhenAll(
                    RunThenCancelAsync(
                        new BackupLoop(options, services, state, Time, logger).RunAsync,
                        loopCancellation
                    ),
                    RunThenCancelAsync(
                        new VerificationLoop(options, services, state, Time, logger).RunAsync,
                        loopCancellation
                    ),
                    servesQueries
                        ? RunThenCancelAsync(
                            new QueryLoop(options, services, state, Time, logger).RunAsync,
                            loopCancellation
                        )
                        : Task.CompletedTask,
                    RunThenCancelAsync(services.WatchKeyFileAsync, loopCancellation)
                );
                if (!stopping.IsCancellationRequested)
                    AgentLog.KeyReplaced(logger);
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                await ReportAndWaitAsync(e, state, logger, stopping);
            }
        }
    }

    /// <summary>
    /// Creates the agent's services. Key and certificate files may be created or corrected after the agent starts. The
    /// agent waits for valid files instead of exiting, because an exit would affect the member in the same pod.
    /// </summary>
    /// <returns>
    /// The services, or <c>null</c> if the attempt failed. In that case, the method returns after the retry delay.
    /// </returns>
    static async Task<AgentServices?> OpenAsync(
        AgentOptions options,
        string version,
        AgentState state,
        ScratchSpace scratch,
        ILogger logger,
        CancellationToken stopping
    )
    {
        try
        {
            var services = AgentServices.Open(options, scratch, version, Time);
            state.Reset(services.Location, services.Reader.Recipient, services.KeyId);
            return services;
        }
        catch (Exception e)
        {
            await ReportAndWaitAsync(e, state, logger, stopping);
            return null;
        }
    }

    static async Task ReportAndWaitAsync(Exception e, AgentState state, ILogger logger, CancellationToken stopping)
    {
        var failure = BackupException.From(e);
        state.RecordFailure(failure, Time.GetUtcNow());
        AgentLog.AttemptFailed(logger, failure.Failure.ToString(), failure.Message, RetryInterval.TotalSeconds);
        await Task.Delay(RetryInterval, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// Runs a loop and cancels the other loops when it returns. A loop returns only on shutdown, on a key change or
    /// after an unexpected error. In the last two cases, all loops restart from the state at the backup target.
    /// </summary>
    static async Task RunThenCancelAsync(Func<CancellationToken, Task> loop, CancellationTokenSource loopCancellation)
    {
        try
        {
            await loop(loopCancellation.Token);
        }
        finally
        {
            await loopCancellation.CancelAsync();
        }
    }

    /// <summary>Recreates the scratch directory. Any existing files are left over from unfinished backups.</summary>
    static void PrepareScratch(string directory)
    {
        try
        {
            if (Directory.Exists(directory))
                Directory.Delete(directory, recursive: true);
            PrivateFile.CreateDirectory(directory);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BackupException(BackupFailure.Misconfigured, $"cannot use --scratch-dir: {e.Message}", e);
        }
    }

    static MeterProvider StartMetrics() =>
        Sdk.CreateMeterProviderBuilder()
            .AddMeter(AgentMetrics.MeterName)
            .AddPrometheusExporter(prometheus =>
            {
                prometheus.DisableTotalNameSuffixForCounters = true;
                prometheus.ScopeInfoEnabled = false;
                prometheus.TargetInfoEnabled = false;
                prometheus.ScrapeResponseCacheDurationMilliseconds = 0;
            })
            .Build();

    static Task<WebApplication> ServeAsync(AgentOptions options, AgentState state, MeterProvider metrics) =>
        SidecarServer.ListenPlaintextAsync("listen-metrics-urls", options.ListenUrl, application =>
        {
            application.UseOpenTelemetryPrometheusScrapingEndpoint(metrics, null, "/metrics", null, null);
            application.Run(http => RespondAsync(http, state, options));
        });

    static Task RespondAsync(HttpContext http, AgentState state, AgentOptions options)
    {
        switch (http.Request.Path.Value)
        {
            case "/status":
                http.Response.ContentType = "application/json";
                var status = state.Status with { Second = state.Second?.Status };
                return http.Response.WriteAsync(JsonSerializer.Serialize(status, StatusJson.Default.AgentStatus));
            case FullBackupEndpoint.Path or FullBackupEndpoint.ReleasePath when HttpMethods.IsPost(http.Request.Method):
                return options.Member.CertFile is null
                    ? FullBackupEndpoint.HandleAsync(http, state, options.Member, options.RequestToken)
                    : FullBackupEndpoint.RejectAsync(http);
            case "/health":
                http.Response.ContentType = "application/json";
                return http.Response.WriteAsync("{\"health\":\"true\"}");
            default:
                http.Response.StatusCode = StatusCodes.Status404NotFound;
                return http.Response.WriteAsync("404 page not found\n");
        }
    }
}

[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(AgentStatus))]
sealed partial class StatusJson : JsonSerializerContext;
