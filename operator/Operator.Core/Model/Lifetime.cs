using Operator.Api;

namespace Operator.Core.Model;

/// <summary>How long things last: numbers in specs, words such as 2160h in the flags of the store and in
/// cert-manager's.</summary>
public static class Lifetime
{
    /// <summary>Of a leaf of this side.</summary>
    public static TimeSpan OfLeaf(StoreClusterSpec spec, TlsSide side) =>
        TimeSpan.FromHours(spec.Issuer(side).SelfSigned?.ValidityHours ?? SelfSignedSpec.DefaultValidityHours);

    public static TimeSpan OfAuthority(StoreClusterSpec spec, TlsSide side) =>
        TimeSpan.FromHours(spec.Issuer(side).SelfSigned?.CAValidityHours ?? SelfSignedSpec.DefaultCAValidityHours);

    /// <summary>In the largest unit that fits: 21600 is 6h, and 90 is 90s.</summary>
    public static string Words(long seconds) =>
        (seconds % 3600, seconds % 60) switch
        {
            (0, _) => $"{seconds / 3600}h",
            (_, 0) => $"{seconds / 60}m",
            _ => $"{seconds}s",
        };
}
