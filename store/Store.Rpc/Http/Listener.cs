using Microsoft.AspNetCore.Http;

namespace Store.Rpc.Http;

/// <summary>The groups of endpoints that a listener can serve.</summary>
[Flags]
public enum Endpoints
{
    None = 0,

    /// <summary>All rows of the <see cref="MethodTable"/>.</summary>
    Rpcs = 1 << 0,

    /// <summary>The JSON gateway and the web console. Public, because the pipeline authorizes each call.</summary>
    Web = 1 << 1,

    /// <summary>Health checks, the version and metrics. Public, because kubelets and Prometheus have no
    /// token.</summary>
    Probes = 1 << 2,

    /// <summary>/debug/vars.</summary>
    Variables = 1 << 3,

    /// <summary>The pages of --enable-pprof, which name keys and are expensive.</summary>
    Profiles = 1 << 4,
}

/// <summary>A path of plain HTTP. It requires the role root unless its group is public.</summary>
public sealed record HttpRoute(string Path, Endpoints Group, RequestDelegate Handler)
{
    /// <summary>The route also matches every path that starts with <see cref="Path"/>.</summary>
    public bool IsPrefix { get; init; }

    public bool IsPublic => Group is Endpoints.Web or Endpoints.Probes;

    public bool Matches(string path) => IsPrefix ? path.StartsWith(Path, StringComparison.Ordinal) : path == Path;
}

/// <summary>A kind of port, and what it serves. Each connection has its listener as a feature.</summary>
/// <param name="Flag">The flag that configures the port.</param>
public sealed record Listener(string Flag, Endpoints Groups)
{
    const Endpoints ClientPages = Endpoints.Web | Endpoints.Probes | Endpoints.Variables;

    public static readonly Listener Clients = new("listen-client-urls", Endpoints.Rpcs | ClientPages);

    /// <summary>The client port if --listen-client-http-urls is set. Deployments rely on a firewall between the
    /// two.</summary>
    public static readonly Listener GrpcClients = new("listen-client-urls", Endpoints.Rpcs);

    public static readonly Listener HttpClients = new("listen-client-http-urls", ClientPages);

    public static readonly Listener Metrics = new("listen-metrics-urls", Endpoints.Probes);

    /// <summary>The debug socket. It needs no token, because the data directory's permissions protect it.</summary>
    public static readonly Listener Debug = new(
        "data-dir",
        Endpoints.Probes | Endpoints.Variables | Endpoints.Profiles
    );

    public bool Serves(Endpoints group) => (Groups & group) != Endpoints.None;

    /// <summary>Adds the pages of --enable-pprof, if the listener serves plain HTTP.</summary>
    public Listener WithProfiles() =>
        Serves(Endpoints.Probes) ? this with { Groups = Groups | Endpoints.Profiles } : this;
}
