using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Store.Telemetry.Tracing;

/// <summary>Sends spans to a collector (`--enable-distributed-tracing`).</summary>
public static class OtlpTraces
{
    /// <summary>The name of the activity source whose spans are exported.</summary>
    public const string SourceName = "etcd";

    /// <summary>Returns null if tracing is disabled. Disposing the provider flushes pending spans.</summary>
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
            // The caller's sampling decision wins. The rate applies to calls without a parent trace.
            .SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(options.SamplesPerMillion / 1e6)))
            .AddOtlpExporter(exporter =>
            {
                exporter.Endpoint = new($"http://{options.Address}");
                exporter.Protocol = OtlpExportProtocol.Grpc;
            })
            .Build();
    }
}
