using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Store.Agent.Loops;
using Store.Agent.Monitoring;
using Store.Agent.Scratch;

namespace Store.Agent.Startup;

/// <summary>
/// The agent from its options to its end. Beside the loops it serves `/metrics`, `/status` (JSON, everything it knows
/// of the backups) and `/health`, which is that of the process. Whatever is wrong is told by metrics and status and
/// tried again, and never ends the process: its pod would be unready, and the store in it with it.
/// </summary>
public static class AgentProcess
{
    static readonly TimeSpan FilesInterval = TimeSpan.FromSeconds(5);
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
        PrepareScratch(options.ScratchFolder);
        var state = new AgentState();
        AgentMetrics.Observe(state, Time);
        using var metrics = StartMetrics();
        await using var control = options.ControlUrl is { } url
            ? await ControlEndpoint.ServeAsync(url, options.Member, state)
            : null;
        // Last, so that the control port is open once the agent reports its status.
        await using var server = await ServeAsync(options, state, metrics);
        AgentLog.Serving(logger, options.ListenUrl.ToString(), options.ControlUrl?.ToString() ?? "");
        while (!stopping.IsCancellationRequested)
        {
            using var services = await OpenAsync(options, version, state, logger, stopping);
            if (services is null)
                continue;
            AgentLog.Starting(
                logger,
                version,
                options.Member.Endpoint.ToString(),
                services.Location,
                options.EncryptionKeyFile is not null,
                options.Schedule.DeltaInterval.TotalSeconds,
                options.Schedule.FullInterval.TotalSeconds
            );
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            try
            {
                await Task.WhenAll(
                    RunThenCancelAsync(new BackupLoop(options, services, state, Time, logger).RunAsync, ending),
                    RunThenCancelAsync(new VerificationLoop(options, services, state, Time, logger).RunAsync, ending),
                    RunThenCancelAsync(new QueryLoop(services, state, Time, logger).RunAsync, ending),
                    RunThenCancelAsync(services.WatchKeyFileAsync, ending)
                );
                if (!stopping.IsCancellationRequested)
                    AgentLog.KeyReplaced(logger);
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                await WaitAsync(e, state, logger, stopping);
            }
        }
        AgentLog.Stopped(logger);
    }

    /// <summary>Files with a key or certificates may come later than the agent, or be set right while it runs: it waits
    /// for them, since it shares its fate with a member.</summary>
    /// <returns>Null after a failure and a delay.</returns>
    static async Task<AgentServices?> OpenAsync(
        AgentOptions options,
        string version,
        AgentState state,
        ILogger logger,
        CancellationToken stopping
    )
    {
        try
        {
            var services = new AgentServices(options, version, Time);
            state.Reset(services.Location, services.Reader.Recipient);
            return services;
        }
        catch (Exception e)
        {
            await WaitAsync(e, state, logger, stopping);
            return null;
        }
    }

    static async Task WaitAsync(Exception e, AgentState state, ILogger logger, CancellationToken stopping)
    {
        var failure = BackupException.Of(e);
        state.RecordFailure(failure, Time.GetUtcNow());
        AgentLog.AttemptFailed(logger, failure.Failure.ToString(), failure.Message, FilesInterval.TotalSeconds);
        await Task.Delay(FilesInterval, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>
    /// A loop only ends when it was told to, when another key is to be used, or by a fault. Then all begin anew from
    /// what is at the target.
    /// </summary>
    static async Task RunThenCancelAsync(Func<CancellationToken, Task> loop, CancellationTokenSource ending)
    {
        try
        {
            await loop(ending.Token);
        }
        finally
        {
            await ending.CancelAsync();
        }
    }

    /// <summary>Everything in it is of backups that were not finished.</summary>
    static void PrepareScratch(string folder)
    {
        try
        {
            if (Directory.Exists(folder))
                Directory.Delete(folder, recursive: true);
            PrivateFile.CreateFolder(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BackupException(BackupFailure.Misconfigured, $"--scratch-dir cannot be used: {e.Message}", e);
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
                return http.Response.WriteAsync(JsonSerializer.Serialize(state.Status, StatusJson.Default.AgentStatus));
            case FullBackupEndpoint.Path when HttpMethods.IsPost(http.Request.Method):
                return options.Member.CertFile is null
                    ? FullBackupEndpoint.TakeAsync(http, state, options.Member.PasswordFile, options.RequestToken)
                    : FullBackupEndpoint.RefuseAsync(http);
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
