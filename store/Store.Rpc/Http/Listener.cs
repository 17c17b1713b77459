using Microsoft.AspNetCore.Http;

namespace Store.Rpc.Http;

/// <summary>The groups of endpoints that a listener can serve.</summary>
[Flags]
public enum Endpoints
{
    None = 0,

    /// <summary>All methods in the <see cref="MethodTable"/>.</summary>
    Rpcs = 1 << 0,

    /// <summary>
    /// The JSON gateway and the web console. These endpoints need no token at the HTTP level, because the pipeline
    /// authorizes each call.
    /// </summary>
    Web = 1 << 1,

    /// <summary>
    /// The health and version endpoints. They are public, because kubelets do not have a token.
    /// </summary>
    Probes = 1 << 2,

    /// <summary>The /debug/vars endpoint.</summary>
    Variables = 1 << 3,

    /// <summary>
    /// The endpoints enabled by <c>--enable-pprof</c>, which can reveal key names and are expensive to serve.
    /// </summary>
    Profiles = 1 << 4,

    /// <summary>
    /// The /metrics endpoint. It is public, because Prometheus does not have a token. Once the cluster has had a
    /// tenant, it requires the root role on the ports that serve clients, because it counts the keys of all tenants.
    /// </summary>
    Metrics = 1 << 5,
}

/// <summary>A plain HTTP route. It requires the root role unless its group is public.</summary>
public sealed record HttpRoute(string Path, Endpoints Group, RequestDelegate Handler)
{
    /// <summary>Whether the route also matches every path that starts with <see cref="Path"/>.</summary>
    public bool IsPrefix { get; init; }

    public bool IsPublicOn(Listener listener, bool hasTenants) =>
        Group is Endpoints.Web or Endpoints.Probes
        || (Group is Endpoints.Metrics && !(hasTenants && listener.Serves(Endpoints.Web)));

    public bool Matches(string path) => IsPrefix ? path.StartsWith(Path, StringComparison.Ordinal) : path == Path;
}

/// <summary>
/// Describes a type of port and the endpoint groups that the port serves. The listener of a connection is available as
/// a connection feature.
/// </summary>
/// <param name="Flag">The flag that configures the port.</param>
public sealed record Listener(string Flag, Endpoints Groups)
{
    const Endpoints ClientPages = Endpoints.Web | Endpoints.Probes | Endpoints.Metrics | Endpoints.Variables;

    public static readonly Listener Clients = new("listen-client-urls", Endpoints.Rpcs | ClientPages);

    /// <summary>
    /// The gRPC-only client port that is used when <c>--listen-client-http-urls</c> is set. Deployments rely on this
    /// separation to apply different firewall rules to the two ports.
    /// </summary>
    public static readonly Listener GrpcClients = new("listen-client-urls", Endpoints.Rpcs);

    public static readonly Listener HttpClients = new("listen-client-http-urls", ClientPages);

    public static readonly Listener Metrics = new("listen-metrics-urls", Endpoints.Probes | Endpoints.Metrics);

    /// <summary>
    /// The debug socket. It does not require a token, because it is protected by the permissions of the data directory.
    /// </summary>
    public static readonly Listener Debug = new(
        "data-dir",
        Endpoints.Probes | Endpoints.Metrics | Endpoints.Variables | Endpoints.Profiles
    );

    public bool Serves(Endpoints group) => (Groups & group) != Endpoints.None;

    /// <summary>Removes the endpoints that describe the whole member, for connections to a tenant's endpoint.</summary>
    public Listener ForTenant() => this with { Groups = Groups & (Endpoints.Rpcs | Endpoints.Web | Endpoints.Probes) };

    /// <summary>Adds the <c>--enable-pprof</c> endpoints if the listener serves plain HTTP.</summary>
    public Listener WithProfiles() =>
        Serves(Endpoints.Probes) ? this with { Groups = Groups | Endpoints.Profiles } : this;
}
