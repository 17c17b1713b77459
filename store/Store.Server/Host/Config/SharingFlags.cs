using Store.Protocol;

namespace Store.Server;

/// <summary>The flags of how clients share a member; etcd has none of them.</summary>
static class SharingFlags
{
    public static SharingOptions Read(FlagValues flags)
    {
        var timeout = flags.Duration("answer-timeout");
        return new()
        {
            RequestsAlone = flags.Number("client-requests-max", 1, 1_000_000),
            RequestsBesideOthers = flags.Number("client-requests-shared-max", 1, 1_000_000),
            AnswerTimeout =
                timeout >= TimeSpan.FromSeconds(1) && timeout <= TimeSpan.FromDays(1)
                    ? timeout
                    : throw new ConfigurationException(
                        $"--answer-timeout must be between 1s and 24h, not {flags.Text("answer-timeout")}"
                    ),
        };
    }
}
