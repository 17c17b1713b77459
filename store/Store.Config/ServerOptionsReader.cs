using Store.Protocol;
using Store.Rpc.Security;

namespace Store.Config;

/// <summary>Validates the flags and converts them to <see cref="ServerOptions"/>.</summary>
static class ServerOptionsReader
{
    static readonly TimeSpan MinPingInterval = TimeSpan.FromSeconds(1);

    public static ServerOptions Read(FlagValues flags)
    {
        var options = ClusterFlags.Read(flags);
        foreach (var flag in FlagTable.All)
            if (flag is { Apply: { } apply, NewName: null })
                options = apply(options, flags[flag.Name]);
        options = ReadGroups(options, flags);
        RequireV2Stage(flags);
        if (flags["enable-v2"].Boolean || flags["experimental-enable-v2v3"].Text.Length > 0)
            flags.Notice("--enable-v2: the v2 API is not supported and /v2/ returns 404; clients must use the v3 API");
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
            Sites = SiteFlags.Read(flags),
            Shadow = ShadowFlags.Read(flags, options),
            ReplicationCredentials = SiteFlags.CredentialsDirectory(flags),
            AutoCompactionMode = mode,
            AutoCompactionPeriod = period,
            AutoCompactionRevisions = revisions,
            Memory = memory,
            MaxRequestBytes = MemoryFlags.RequestBytes(flags, memory),
            MaxReadResponseBytes = MemoryFlags.ResponseBytes(flags, memory),
            FlowControl = FlowControlFlags.Read(flags),
            KeepAliveInterval = PingInterval(flags["grpc-keepalive-interval"], flags["grpc-keepalive-timeout"]),
            KeepAliveTimeout = flags["grpc-keepalive-timeout"].AtLeast(MinPingInterval),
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

    /// <summary>
    /// Returns the keepalive ping interval. As in etcd, pings are disabled if either the interval or the timeout is
    /// zero.
    /// </summary>
    static TimeSpan PingInterval(FlagValue interval, FlagValue timeout) =>
        interval.Duration <= TimeSpan.Zero || timeout.Duration <= TimeSpan.Zero
            ? Timeout.InfiniteTimeSpan
            : interval.AtLeast(MinPingInterval);

    /// <summary>
    /// Validates --v2-deprecation, which otherwise has no effect. The value "not-yet" is rejected, as in etcd 3.6 and
    /// later, because it requires the v2 store. As in etcd, a value from a configuration file is not validated.
    /// </summary>
    static void RequireV2Stage(FlagValues flags)
    {
        string[] stages = ["write-only", "write-only-skip-check", "write-only-drop-data", "gone"];
        var stage = flags["v2-deprecation"].Text;
        if (!flags.FromFile && !stages.Contains(stage, StringComparer.Ordinal))
            throw new ConfigurationException(
                $"invalid value \"{stage}\" for flag -v2-deprecation: the v2 store is not supported; remove the flag or"
                    + $" use one of {string.Join(", ", stages)}"
            );
    }
}
