using Store.Protocol;

namespace Store.Server;

/// <summary>Reads the flow control flags, which etcd does not have.</summary>
static class FlowControlFlags
{
    public static FlowControlOptions Read(FlagValues flags)
    {
        var timeout = flags.Duration("client-io-timeout");
        return new()
        {
            RequestsPerClient = flags.Number("client-requests-max", 1, 1_000_000),
            RequestsPerClientContended = flags.Number("client-requests-shared-max", 1, 1_000_000),
            ClientIoTimeout =
                timeout >= TimeSpan.FromSeconds(1) && timeout <= TimeSpan.FromDays(1)
                    ? timeout
                    : throw new ConfigurationException(
                        $"--client-io-timeout must be between 1s and 24h, not {flags.Text("client-io-timeout")}"
                    ),
        };
    }
}
