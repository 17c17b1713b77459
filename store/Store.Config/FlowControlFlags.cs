using Store.Rpc.FlowControl;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Reads the flow control flags, which etcd does not have.</summary>
static class FlowControlFlags
{
    public static readonly IReadOnlyList<Flag> All =
    [
        Number(
            "max-client-requests",
            "1024",
            "Maximum concurrent requests per client. Further requests are queued. (StoreCluster only)"
        ),
        Duration(
            "client-io-timeout",
            "30s",
            "Timeout for a client to send a request or to read the next part of a response. (StoreCluster only)"
        ),
    ];

    public static FlowControlOptions Read(FlagValues flags)
    {
        var timeout = flags["client-io-timeout"];
        return new()
        {
            RequestsPerClient = flags["max-client-requests"].InRange(1, 1_000_000),
            ClientIoTimeout =
                timeout.Duration >= TimeSpan.FromSeconds(1) && timeout.Duration <= TimeSpan.FromDays(1)
                    ? timeout.Duration
                    : throw timeout.MustBe($"between 1s and 24h, not {timeout.Text}"),
        };
    }
}
