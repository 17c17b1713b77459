using Store.Rpc.FlowControl;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Reads the flow control flags, which etcd does not have.</summary>
static class FlowControlFlags
{
    public static readonly IReadOnlyList<Flag> All =
    [
        Number(
            "client-requests-max",
            "1024",
            "Ours: requests of one client that are worked on at a time while nobody else asks; more of them queue."
        ),
        Number("client-requests-shared-max", "16", "Ours: the same while other clients ask, too."),
        Duration(
            "client-io-timeout",
            "30s",
            "Ours: time for a client to read the next part of a response, or to send a request."
        ),
    ];

    public static FlowControlOptions Read(FlagValues flags)
    {
        var timeout = flags["client-io-timeout"];
        return new()
        {
            RequestsPerClient = flags["client-requests-max"].InRange(1, 1_000_000),
            RequestsPerClientContended = flags["client-requests-shared-max"].InRange(1, 1_000_000),
            ClientIoTimeout =
                timeout.Duration >= TimeSpan.FromSeconds(1) && timeout.Duration <= TimeSpan.FromDays(1)
                    ? timeout.Duration
                    : throw timeout.MustBe($"between 1s and 24h, not {timeout.Text}"),
        };
    }
}
