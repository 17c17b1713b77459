using System.Diagnostics.Metrics;
using System.Net;
using k8s;
using OpenTelemetry.Metrics;
using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Metrics;

namespace Operator.Controller.Startup;

/// <summary>The process: two HTTP ports around <see cref="OperatorService"/>.</summary>
static class OperatorHost
{
    /// <summary>For one metric of the process. Memory for each series is reserved at startup.</summary>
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
                (console.TimestampFormat, console.UseUtcTimestamp) = ("yyyy-MM-ddTHH:mm:ss.fffZ", true)
            );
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
                // Names are written in full, and labels of the exporter's own would make every series another than what
                // dashboards ask for.
                exporter.DisableTotalNameSuffixForCounters = true;
                exporter.ScopeInfoEnabled = false;
                exporter.TargetInfoEnabled = false;
            });

    static void Guard(WebApplication app)
    {
        var gate = new MetricsAuthorizer(
            KubeApi.Connect(KubernetesClientConfiguration.BuildDefaultConfig()),
            TimeProvider.System
        );
        app.Use(
            async (context, next) =>
            {
                var code =
                    context.Request.Path == "/metrics"
                        ? await gate.AuthorizeAsync(context.Request.Headers.Authorization, context.RequestAborted)
                        : HttpStatusCode.OK;
                if (code == HttpStatusCode.OK)
                    await next(context);
                else
                    context.Response.StatusCode = (int)code;
            }
        );
    }

    /// <summary>Writes them behind the metrics of the process. Those are asked for as plain text: nothing can follow
    /// what is compressed, or ends with OpenMetrics' mark. OpenTelemetry makes no further page until everybody has
    /// taken the last one. So it writes into memory: who reads slowly would keep all others from theirs.</summary>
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
            Guard(app);
        // By the port that was connected to: the Host header names somebody else when a proxy stands between.
        bool IsMetrics(HttpContext context) =>
            context.Request.Path == "/metrics" && context.Connection.LocalPort == options.MetricsPort;
        AddClusters(app, IsMetrics);
        app.UseOpenTelemetryPrometheusScrapingEndpoint(IsMetrics);
        app.MapGet("/healthz", (OperatorService service) =>
            service.LivenessError is { } sickness ? Results.Text(sickness, statusCode: 503) : Results.Text("ok")
        );
        app.MapGet("/readyz", (OperatorService service) =>
            service.Ready ? Results.Text("ok") : Results.Text("the caches are not in step yet", statusCode: 503)
        );
    }
}
