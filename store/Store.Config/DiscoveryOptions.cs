using System.Collections.Immutable;

namespace Store.Config;

/// <summary>Specifies how the members of a new cluster discover each other.</summary>
public closed record DiscoveryOptions
{
    /// <summary>Configures v3 discovery, which uses keys in another etcd cluster.</summary>
    public sealed record Service(
        ImmutableArray<Uri> Endpoints,
        string Token,
        string User,
        string Password,
        TimeSpan RequestTimeout,
        DiscoveryTlsOptions Tls
    ) : DiscoveryOptions;

    /// <summary>Configures discovery through DNS SRV records.</summary>
    /// <param name="ServiceName">The suffix appended to "etcd-server" in the record name. May be empty.</param>
    public sealed record Srv(string Domain, string ServiceName) : DiscoveryOptions;
}
