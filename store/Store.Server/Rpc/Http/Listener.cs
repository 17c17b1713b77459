using System.Collections.Frozen;
using System.Collections.Immutable;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Store.Server;

/// <summary>
/// What each listener serves: this list, and nothing else. It is asked before any service, so that whoever maps a new
/// route or service somewhere opens it nowhere until it stands here. (The metrics port once gave the whole database to
/// everybody: the streams had been mapped for all ports.)
/// </summary>
sealed class Listener
{
    static readonly ImmutableArray<string> Probes = ["/health", "/livez", "/readyz", "/version", "/metrics"];

    static readonly ImmutableArray<string> ForClients =
    [
        "etcdserverpb.KV",
        "etcdserverpb.Watch",
        "etcdserverpb.Lease",
        "etcdserverpb.Cluster",
        "etcdserverpb.Maintenance",
        "etcdserverpb.Auth",
        "v3lockpb.Lock",
        "v3electionpb.Election",
        "storecluster.backup.Backup",
        "storecluster.history.HistoryService",
        "grpc.health.v1.Health",
        "grpc.reflection.v1.ServerReflection",
        "grpc.reflection.v1alpha.ServerReflection",
    ];

    public static readonly Listener Clients = new(
        "listen-client-urls",
        [.. Probes, DebugPages.Variables, .. ConsolePages.Paths],
        ForClients,
        hasGateway: true
    );

    /// <summary>`--listen-client-urls` where `--listen-client-http-urls` takes the rest. etcd has the flag because Go's
    /// HTTP/2 server starves one of the two under load, and manifests that pass it count on a firewall between
    /// them.</summary>
    public static readonly Listener GrpcClients = new("listen-client-urls", [], ForClients, hasGateway: false);

    public static readonly Listener HttpClients = new(
        "listen-client-http-urls",
        [.. Probes, DebugPages.Variables, .. ConsolePages.Paths],
        [],
        hasGateway: true
    );

    /// <summary>Open to everybody who reaches it: probes and Prometheus have no certificates.</summary>
    public static readonly Listener Metrics = new("listen-metrics-urls", Probes, [], hasGateway: false);

    public static readonly Listener Peers = new(
        "listen-peer-urls",
        [PeerHandshake.Path, "/members", "/version", "/health", "/raft/probing", "/downgrade/enabled"],
        [],
        hasGateway: false
    );

    /// <summary>The socket in the data directory (<see cref="DebugSocket"/>).</summary>
    public static readonly Listener Debug = new(
        "data-dir",
        [.. Probes, DebugPages.Variables, .. DebugPages.Guarded],
        [],
        hasGateway: false
    );

    /// <summary>Probes that answer for a single check, too: /readyz/linearizable_read.</summary>
    static readonly string[] Folders = ["/livez/", "/readyz/"];

    readonly FrozenSet<string>.AlternateLookup<ReadOnlySpan<char>> services;

    Listener(string flag, ImmutableArray<string> paths, ImmutableArray<string> services, bool hasGateway)
    {
        (Flag, Paths, Services, HasGateway) = (flag, paths, services, hasGateway);
        this.services = services.ToFrozenSet(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();
    }

    public string Flag { get; }

    /// <summary>Of plain HTTP.</summary>
    public ImmutableArray<string> Paths { get; }

    /// <summary>Of gRPC.</summary>
    public ImmutableArray<string> Services { get; }

    /// <summary>The JSON gateway.</summary>
    public bool HasGateway { get; }

    /// <summary>The same with the pages of --enable-pprof, where it serves plain HTTP.</summary>
    public Listener WithDebugPages() =>
        Paths.IsEmpty ? this : new(Flag, [.. Paths, .. DebugPages.Guarded], Services, HasGateway);

    /// <summary>Marks the listener's connections; a connection without a mark is served nothing.</summary>
    public void Mark(ListenOptions listen) =>
        listen.Use(next =>
            connection =>
            {
                connection.Features.Set(
                    new Visitor(this, connection.Features.GetRequiredFeature<ConnectionSlot>().Use)
                );
                connection.Features.Set(new MetricsEndpoint.Reader());
                return next(connection);
            }
        );

    /// <summary>Middleware that marks the connection as in use while the request runs.</summary>
    public static Task CountAsync(HttpContext http, RequestDelegate next) =>
        http.Features.GetRequiredFeature<Visitor>().Use.ServeAsync(http, next);

    /// <summary>The first middleware of the client side.</summary>
    /// <param name="door">Has a word on every path of plain HTTP, also on those that are not there.</param>
    public static Task InvokeAsync(HttpContext http, RequestDelegate next, HttpPolicyMiddleware door)
    {
        var visitor = http.Features.Get<Visitor>();
        if (visitor is null || !visitor.Listener.Serves(http.Request))
            return RefuseAsync(http, visitor?.Listener, door);
        // Calls of gRPC count where they are served: they must not cost more for it.
        if (UnaryEndpoint.IsGrpc(http.Request))
            return next(http);
        return visitor.Listener.RequiresRoot(http.Request)
            ? ServeToRootAsync(http, next, door, visitor)
            : visitor.Use.ServeAsync(http, next);
    }

    static Task ServeToRootAsync(HttpContext http, RequestDelegate next, HttpPolicyMiddleware door, Visitor visitor) =>
        visitor.Use.ServeAsync(http, served => door.RequireRootAsync(served, next));

    /// <summary>
    /// A new HTTP path requires root until it is listed here. The gateway authorizes each call itself, and the debug
    /// socket is protected by the permissions of the data directory.
    /// </summary>
    bool RequiresRoot(HttpRequest request) =>
        this != Debug
        && !Metrics.Serves(request)
        && !ConsolePages.Paths.Contains(request.Path.Value!)
        && !GatewayRoutes.IsGateway(request.Path.Value!);

    public bool Serves(HttpRequest request)
    {
        var path = request.Path.Value!;
        if (UnaryEndpoint.IsGrpc(request))
            return path.LastIndexOf('/') is > 0 and var end && services.Contains(path.AsSpan(1, end - 1));
        return Paths.Contains(path)
            || (HasGateway && GatewayRoutes.IsGateway(path))
            || Folders.Any(folder => path.StartsWith(folder, StringComparison.Ordinal) && Paths.Contains(folder[..^1]));
    }

    static Task RefuseAsync(HttpContext http, Listener? listener, HttpPolicyMiddleware door)
    {
        if (UnaryEndpoint.IsGrpc(http.Request))
        {
            if (listener is { Services: [] })
                UnaryEndpoint.Refuse(
                    http,
                    new(StatusCode.Unimplemented, $"no gRPC is served at --{listener.Flag}; see --{GrpcClients.Flag}")
                );
            else
                UnknownRequests.RefuseMethod(http);
            return Task.CompletedTask;
        }

        if (listener != GrpcClients)
            return door.InvokeAsync(http, UnknownRequests.RefusePathAsync);
        return PlainResponse.WriteAsync(
            http,
            StatusCodes.Status404NotFound,
            PlainResponse.Text,
            $"only gRPC is served here; see --{HttpClients.Flag}\n"
        );
    }

    /// <summary>One connection, and where it came in.</summary>
    sealed record Visitor(Listener Listener, ConnectionActivity Use);
}
