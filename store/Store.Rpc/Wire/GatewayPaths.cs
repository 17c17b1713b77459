namespace Store.Rpc.Wire;

/// <summary>The path prefixes of the JSON gateway.</summary>
public static class GatewayPaths
{
    public const string Prefix = "/v3/";

    /// <summary>The prefix of etcd 3.3, which etcd still accepts.</summary>
    public const string BetaPrefix = "/v3beta/";

    public static bool Contains(string path) =>
        path.StartsWith(Prefix, StringComparison.Ordinal) || path.StartsWith(BetaPrefix, StringComparison.Ordinal);
}
