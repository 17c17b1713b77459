using System.Diagnostics.Metrics;
using System.Net;
using k8s;
using OpenTelemetry.Metrics;
using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Metrics;

namespace Operator.Controller.Startup;

/// <summary>Hosts <see cref="OperatorService"/> together with the metrics and health endpoints.</summary>
static class OperatorHost
{
    /// <summary>
    /// The maximum number of series per process metric. Memory for each series is reserved at startup.
    /// </summary>
    const int MaxSeries = 200;

    public static async Task<int> RunAsync(OperatorOptions options)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder
            .Logging.ClearProviders()
            .SetMinimumLevel(options.LogLevel)
            .AddFilter("Microsoft", LogLevel.Warning)
            .AddFilter("System", LogLevel.Warning)
            .AddJsonConsole(console =>
            {
                console.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ";
                console.UseUtcTimestamp = true;
            });
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.ListenAnyIP(options.MetricsPort);
            kestrel.ListenAnyIP(options.HealthPort);
        });
        builder.Services.AddSingleton(options);
        builder.Services.AddSingleton<OperatorService>();
        builder.Services.AddHostedService(services => services.GetRequiredService<OperatorService>());
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(20));
        builder.Services.AddOpenTelemetry().WithMetrics(Metrics);
        using var clusterMeter = new Meter("StoreOperator.Clusters");
        builder.Services.AddSingleton(clusterMeter);
        builder.Services.AddSingleton(_ => new ClusterMetricsExporter(clusterMeter, TimeProvider.System));
        await using var app = builder.Build();
        Map(app, options);
        await app.RunAsync();
        return Environment.ExitCode;
    }

    static void Metrics(MeterProviderBuilder metrics) =>
        metrics
            .AddMeter(OperatorMetrics.Meter)
            .AddView(_ => new MetricStreamConfiguration { CardinalityLimit = MaxSeries })
            .AddPrometheusExporter(exporter =>
            {
                // Metric names already include their suffix, and the exporter's extra labels would break dashboard
                // queries.
                exporter.DisableTotalNameSuffixForCounters = true;
                exporter.ScopeInfoEnabled = false;
                exporter.TargetInfoEnabled = false;
            });

    static void UseMetricsAuthorization(WebApplication app)
    {
        var authorizer = new MetricsAuthorizer(
            KubeApi.Connect(KubernetesClientConfiguration.BuildDefaultConfig()),
            TimeProvider.System
        );
        app.Use(
            async (context, next) =>
            {
                var code =
                    context.Request.Path == "/metrics"
                        ? await authorizer.AuthorizeAsync(context.Request.Headers.Authorization, context.RequestAborted)
                        : HttpStatusCode.OK;
                if (code == HttpStatusCode.OK)
                    await next(context);
                else
                    context.Response.StatusCode = (int)code;
            }
        );
    }

    /// <summary>
    /// Appends the cluster metrics to the process metrics. The process metrics are requested as uncompressed plain
    /// text, because no data can be appended after a compressed body or the OpenMetrics end marker. The response is
    /// buffered in memory so that a slow client cannot block other clients. OpenTelemetry does not render a new
    /// response until all readers have consumed the previous response.
    /// </summary>
    static void AddClusters(WebApplication app, Func<HttpContext, bool> isMetrics)
    {
        var clusters = app.Services.GetRequiredService<ClusterMetricsExporter>();
        app.Use(
            async (context, next) =>
            {
                if (!isMetrics(context))
                {
                    await next(context);
                    return;
                }

                context.Request.Headers.Remove("Accept");
                context.Request.Headers.Remove("Accept-Encoding");
                var body = context.Response.Body;
                using var page = new MemoryStream();
                context.Response.Body = page;
                await next(context);
                context.Response.Body = body;
                await body.WriteAsync(page.GetBuffer().AsMemory(0, (int)page.Length), context.RequestAborted);
                if (context.Response.StatusCode != StatusCodes.Status200OK)
                    return;
                foreach (var part in clusters.Write())
                    await body.WriteAsync(part, context.RequestAborted);
            }
        );
    }

    static void Map(WebApplication app, OperatorOptions options)
    {
        if (options.MetricsAuth)
            UseMetricsAuthorization(app);
        // Check the local port, because the Host header is unreliable behind a proxy.
        bool IsMetrics(HttpContext context) =>
            context.Request.Path == "/metrics" && context.Connection.LocalPort == options.MetricsPort;
        AddClusters(app, IsMetrics);
        app.UseOpenTelemetryPrometheusScrapingEndpoint(IsMetrics);
        app.MapGet("/healthz", (OperatorService service) =>
            service.LivenessError is { } error ? Results.Text(error, statusCode: 503) : Results.Text("ok")
        );
        app.MapGet("/readyz", (OperatorService service) =>
            service.Ready ? Results.Text("ok") : Results.Text("the caches have not synced yet", statusCode: 503)
        );
    }
}
