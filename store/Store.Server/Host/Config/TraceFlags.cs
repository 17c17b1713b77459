using Store.Protocol;

namespace Store.Server;

/// <summary>The flags of traces.</summary>
static class TraceFlags
{
    /// <summary>Null: none.</summary>
    public static TraceOptions? Read(FlagValues flags)
    {
        if (!flags.Boolean("enable-distributed-tracing"))
            return null;
        var address = flags.Text("distributed-tracing-address");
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
            ServiceName = flags.Text("distributed-tracing-service-name"),
            InstanceId = flags.Text("distributed-tracing-instance-id"),
            SamplesPerMillion = flags.Number("distributed-tracing-sampling-rate", 0, 1_000_000),
        };
    }
}
