using Store.Protocol;
using Store.Telemetry.Tracing;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the distributed tracing flags.</summary>
static class TraceFlags
{
    public static readonly IReadOnlyList<Flag> All =
    [
        Boolean("enable-distributed-tracing", "false", "Export traces over OTLP."),
        Text("distributed-tracing-address", "localhost:4317", "Host and port of the OTLP collector."),
        Text("distributed-tracing-service-name", "etcd", "Service name reported in traces."),
        Text("distributed-tracing-instance-id", "", "Service instance ID reported in traces."),
        Number(
            "distributed-tracing-sampling-rate",
            "0",
            "Number of requests to sample per million. Applies only to requests without a parent trace."
        ),
    ];

    /// <summary>Returns the tracing options, or <c>null</c> if tracing is disabled.</summary>
    public static TraceOptions? Read(FlagValues flags)
    {
        if (!flags["enable-distributed-tracing"].Boolean)
            return null;
        var address = flags["distributed-tracing-address"].Text;
        if (
            !Uri.TryCreate($"http://{address}", UriKind.Absolute, out var uri)
            || uri.AbsolutePath != "/"
            || address.Contains('/', StringComparison.Ordinal)
        )
            throw new ConfigurationException(
                $"--distributed-tracing-address must be a host and a port such as localhost:4317, not '{address}'"
            );
        return new()
        {
            Address = address,
            ServiceName = flags["distributed-tracing-service-name"].Text,
            InstanceId = flags["distributed-tracing-instance-id"].Text,
            SamplesPerMillion = flags["distributed-tracing-sampling-rate"].InRange(0, 1_000_000),
        };
    }
}
