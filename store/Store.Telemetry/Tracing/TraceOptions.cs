namespace Store.Telemetry.Tracing;

public sealed record TraceOptions
{
    /// <summary>The host and port of an OTLP collector that accepts plaintext gRPC.</summary>
    public required string Address { get; init; }
    public string ServiceName { get; init; } = "etcd";
    public string InstanceId { get; init; } = "";
    public int SamplesPerMillion { get; init; }
}
