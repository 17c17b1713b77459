using Store.Protocol;
using Store.Rpc.Security;

namespace Store.Config;

/// <summary>Validates the flags and converts them to <see cref="ServerOptions"/>.</summary>
static class ServerOptionsReader
{
    static readonly TimeSpan ShortestPing = TimeSpan.FromSeconds(1);

    public static ServerOptions Read(FlagValues flags)
    {
        var options = ClusterFlags.Read(flags);
        foreach (var flag in FlagTable.All)
            if (flag is { Apply: { } apply, NewName: null })
                options = apply(options, flags[flag.Name]);
        options = ReadGroups(options, flags);
        RequireV2Stage(flags);
        if (flags["enable-v2"].Boolean || flags["experimental-enable-v2v3"].Text.Length > 0)
            flags.Notice("--enable-v2: there is no v2 API here, and /v2/ answers 404; clients need the v3 API");
        return options with { Notices = [.. flags.Notices] };
    }

    /// <summary>Reads the flags that are validated together.</summary>
    static ServerOptions ReadGroups(ServerOptions options, FlagValues flags)
    {
        var (mode, period, revisions) = CompactionFlags.Read(flags);
        var memory = MemoryFlags.Read(flags);
        return options with
        {
            Discovery = DiscoveryFlags.Read(flags),
            AutoCompactionMode = mode,
            AutoCompactionPeriod = period,
            AutoCompactionRevisions = revisions,
            Memory = memory,
            RequestBytesMax = MemoryFlags.RequestBytes(flags, memory),
            ReadResponseBytesMax = MemoryFlags.ResponseBytes(flags, memory),
            FlowControl = FlowControlFlags.Read(flags),
            KeepAliveInterval = PingInterval(flags["grpc-keepalive-interval"], flags["grpc-keepalive-timeout"]),
            KeepAliveTimeout = flags["grpc-keepalive-timeout"].AtLeast(ShortestPing),
            FeatureGates = FeatureGates.All(flags),
            Integrity = IntegrityFlags.Read(flags),
            Http = HttpFlags.Read(flags),
            AuthRequirement = flags[AuthRequirement.Flag].Boolean
                ? new(flags[AuthRequirement.PasswordFlag].Text)
                : null,
            AuthTokens = AuthTokenFlags.Read(flags),
            Log = LogFlags.Read(flags),
            Warnings = new(flags["warning-apply-duration"].Duration, flags["warning-unary-request-duration"].Duration),
            Audit = AuditFlags.Read(flags),
            Traces = TraceFlags.Read(flags),
        };
    }

    /// <summary>As in etcd, zero for either flag disables pings.</summary>
    static TimeSpan PingInterval(FlagValue interval, FlagValue timeout) =>
        interval.Duration <= TimeSpan.Zero || timeout.Duration <= TimeSpan.Zero
            ? Timeout.InfiniteTimeSpan
            : interval.AtLeast(ShortestPing);

    /// <summary>The stage changes nothing, but "not-yet" asks for the v2 store, which etcd has rejected since 3.6. As
    /// there, the value in a configuration file is not checked.</summary>
    static void RequireV2Stage(FlagValues flags)
    {
        string[] stages = ["write-only", "write-only-skip-check", "write-only-drop-data", "gone"];
        var stage = flags["v2-deprecation"].Text;
        if (!flags.FromFile && !stages.Contains(stage, StringComparer.Ordinal))
            throw new ConfigurationException(
                $"invalid value \"{stage}\" for flag -v2-deprecation: there is no v2 store; remove the flag, or use"
                    + $" one of {string.Join(", ", stages)}"
            );
    }
}
