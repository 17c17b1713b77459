using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Store.Telemetry.Tracing;

/// <summary>Exports spans to an OpenTelemetry collector (<c>--enable-distributed-tracing</c>).</summary>
public static class OtlpTraces
{
    /// <summary>The name of the activity source whose spans are exported.</summary>
    public const string SourceName = "etcd";

    /// <summary>
    /// Starts the exporter, or returns <c>null</c> if tracing is disabled. Disposing the provider flushes pending
    /// spans.
    /// </summary>
    public static TracerProvider? Start(TraceOptions? options, string serviceVersion)
    {
        if (options is null)
            return null;
        var resource = ResourceBuilder
            .CreateEmpty()
            .AddTelemetrySdk()
            .AddService(
                options.ServiceName,
                serviceVersion: serviceVersion,
                autoGenerateServiceInstanceId: false,
                serviceInstanceId: options.InstanceId.Length > 0 ? options.InstanceId : null
            );
        return Sdk.CreateTracerProviderBuilder()
            .SetResourceBuilder(resource)
            .AddSource(SourceName)
            // The caller's sampling decision takes precedence. The sampling rate applies to requests without a parent
            // trace.
            .SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(options.SamplesPerMillion / 1e6)))
            .AddOtlpExporter(exporter =>
            {
                exporter.Endpoint = new($"http://{options.Address}");
                exporter.Protocol = OtlpExportProtocol.Grpc;
            })
            .Build();
    }
}
