using System.Collections.Immutable;

namespace Store.Discovery;

/// <summary>How the members of a new cluster find each other.</summary>
public abstract record DiscoveryOptions
{
    DiscoveryOptions() { }

    /// <summary>Through keys in another etcd (v3 discovery).</summary>
    public sealed record Service(
        ImmutableArray<Uri> Endpoints,
        string Token,
        string User,
        string Password,
        TimeSpan RequestTimeout,
        DiscoveryTlsOptions Tls
    ) : DiscoveryOptions;

    /// <summary>Through SRV records.</summary>
    /// <param name="ServiceName">Stands behind "etcd-server" in the record's name; may be empty.</param>
    public sealed record Srv(string Domain, string ServiceName) : DiscoveryOptions;
}
