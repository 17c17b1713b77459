using System.CommandLine;
using System.Globalization;
using Store.Protocol;
using Store.Protocol.Tenants;
using Store.Telemetry.Logging;

namespace Store.Cli.Tenants;

/// <summary>The options that set a tenant's limits, or the cluster's default limits.</summary>
static class LimitOptions
{
    public const string SyntaxHelp = """
        Each limit also accepts 'default' and 'unlimited'. A SIZE is a number of bytes with an optional unit, such as
        500MiB or 2GiB.
        """;

    static readonly Option<string> Quota = Limit("--quota", "SIZE", "Maximum size of the current keys and values."),
        Leases = Limit("--max-leases", "N", "Maximum number of leases."),
        Watches = Limit("--max-watches", "N", "Maximum number of watches on each member."),
        Connections = Limit("--max-connections", "N", "Maximum number of connections to each member."),
        WriteRate = Limit("--write-rate", "SIZE", "Maximum bytes written per second through each member.");

    public static IReadOnlyList<Option> All { get; } = [Quota, Leases, Watches, Connections, WriteRate];

    /// <summary>Returns the limits that were specified, or <c>null</c> if there are none.</summary>
    public static TenantLimits? Read(ParseResult parsed)
    {
        var limits = new TenantLimits();
        if (Read(parsed, Quota) is { } quota)
            limits.QuotaBytes = quota;
        if (Read(parsed, Leases) is { } leases)
            limits.MaxLeases = leases;
        if (Read(parsed, Watches) is { } watches)
            limits.MaxWatches = watches;
        if (Read(parsed, Connections) is { } connections)
            limits.MaxConnections = connections;
        if (Read(parsed, WriteRate) is { } rate)
            limits.WriteBytesPerSecond = rate;
        return limits.CalculateSize() > 0 ? limits : null;
    }

    /// <summary>
    /// Rejects 0, which users would expect to mean either nothing or no limit, but never the default.
    /// </summary>
    static long? Read(ParseResult parsed, Option<string> option) =>
        (parsed.GetValue(option), IsSize: option.HelpName == "SIZE") switch
        {
            (null, _) => null,
            ("default", _) => 0,
            ("unlimited", _) => -1,
            (var text, true) when ByteSize.Parse(text) is > 0 and var size => size,
            (var text, false) when long.TryParse(text, CultureInfo.InvariantCulture, out var count) && count > 0 =>
                count,
            var (text, isSize) => throw new ConfigurationException(
                $"{option.Name} must be a positive {(isSize ? "size such as 500MiB" : "integer")}, 'default' or"
                    + $" 'unlimited', not '{text}'"
            ),
        };

    static Option<string> Limit(string name, string valueName, string description) =>
        new(name)
        {
            HelpName = valueName,
            Description = description,
            CompletionSources = { "default", "unlimited" },
        };
}
