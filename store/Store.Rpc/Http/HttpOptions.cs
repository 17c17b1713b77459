using System.Collections.Immutable;

namespace Store.Rpc.Http;

/// <summary>The settings for plain HTTP on the client ports.</summary>
public sealed record HttpOptions
{
    public bool Gateway { get; init; } = true;

    /// <summary>The origins that CORS allows. "*" allows all origins.</summary>
    public ImmutableArray<string> Origins { get; init; } = ["*"];

    /// <summary>
    /// Whether <c>--cors</c> is set. Without the flag, cross-site pages cannot use the gateway. This differs from etcd,
    /// which allows them by default.
    /// </summary>
    public bool HasExplicitOrigins { get; init; }

    /// <summary>The allowed host names. "*" or an empty list allows all hosts.</summary>
    public ImmutableArray<string> Hosts { get; init; } = ["*"];

    /// <summary>Whether <c>--host-whitelist</c> is set.</summary>
    public bool HasExplicitHosts { get; init; }
}
