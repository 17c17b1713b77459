using System.Collections.Immutable;

namespace Store.Rpc.Http;

/// <summary>The settings for plain HTTP on the client ports.</summary>
public sealed record HttpOptions
{
    public bool Gateway { get; init; } = true;

    /// <summary>"*" allows all.</summary>
    public ImmutableArray<string> Origins { get; init; } = ["*"];

    /// <summary>--cors is set. Otherwise cross-site pages may not use the gateway, although etcd allows them.</summary>
    public bool OriginsAreGiven { get; init; }

    /// <summary>"*" or an empty list allows all.</summary>
    public ImmutableArray<string> Hosts { get; init; } = ["*"];

    /// <summary>--host-whitelist is set.</summary>
    public bool HostsAreGiven { get; init; }
}
