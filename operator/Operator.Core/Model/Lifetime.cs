using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// Converts durations in the spec to time spans and to strings such as 2160h, as used by the store's flags and by
/// cert-manager.
/// </summary>
public static class Lifetime
{
    /// <summary>Returns the validity period of a client or peer leaf certificate.</summary>
    public static TimeSpan ForLeaf(StoreClusterSpec spec, TlsSide side) =>
        TimeSpan.FromHours(spec.Issuer(side).SelfSigned?.ValidityHours ?? SelfSignedSpec.DefaultValidityHours);

    public static TimeSpan ForCA(StoreClusterSpec spec, TlsSide side) =>
        TimeSpan.FromHours(spec.Issuer(side).SelfSigned?.CAValidityHours ?? SelfSignedSpec.DefaultCAValidityHours);

    /// <summary>
    /// Formats a duration in the largest unit that divides it evenly: 21600 becomes 6h, and 90 becomes 90s.
    /// </summary>
    public static string Format(long seconds) =>
        (seconds % 3600, seconds % 60) switch
        {
            (0, _) => $"{seconds / 3600}h",
            (_, 0) => $"{seconds / 60}m",
            _ => $"{seconds}s",
        };
}
