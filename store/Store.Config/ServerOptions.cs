using System.Collections.Immutable;
using System.Net;
using Store.Api.Auth;
using Store.Api.Tokens;
using Store.Net.Certificates;
using Store.Node.Configuration;
using Store.Replication.Sources;
using Store.Rpc.Audit;
using Store.Rpc.FlowControl;
using Store.Rpc.Http;
using Store.Rpc.Security;
using Store.Rpc.SlowLog;
using Store.Telemetry.Logging;
using Store.Telemetry.Tracing;

namespace Store.Config;

/// <summary>
/// Contains the complete startup configuration of a member. All URLs have been validated: they are absolute, use http
/// or https, and include a port.
/// </summary>
public sealed record ServerOptions : NodeOptions
{
    public required ImmutableArray<Uri> ListenClientUrls { get; init; }
    public required ImmutableArray<Uri> ListenPeerUrls { get; init; }

    /// <summary>The URLs dedicated to HTTP requests. If any are set, the client URLs serve only gRPC.</summary>
    public ImmutableArray<Uri> ListenClientHttpUrls { get; init; } = [];
    public ImmutableArray<Uri> ListenMetricsUrls { get; init; } = [];
    public TlsOptions ClientTls { get; init; } = new() { FlagPrefix = "" };
    public TlsOptions PeerTls { get; init; } = new() { FlagPrefix = "peer-" };

    /// <summary>The authentication requirement, or <c>null</c> if --require-auth is not set.</summary>
    public AuthRequirement? AuthRequirement { get; init; }

    /// <summary>The sites that hold the cluster's data, or <c>null</c> if it has no standby and is none.</summary>
    public SiteOptions? Sites { get; init; }

    public override bool HasSites => Sites is not null;

    /// <summary>The etcd cluster that this cluster follows, or <c>null</c> if it is not a shadow.</summary>
    public ShadowOptions? Shadow { get; init; }

    /// <summary>The delay after which an upgrade is finalized, or <c>null</c> if that is done manually.</summary>
    public TimeSpan? AutoFinalizeAfter { get; init; }

    /// <summary>The directory with the credentials for other clusters, or <c>null</c>.</summary>
    public string? ReplicationCredentials { get; init; }

    /// <summary>
    /// Whether authentication may be enabled without peer certificates. See <see cref="PeerSecurityCheck"/>.
    /// </summary>
    public bool AllowsUnauthenticatedPeers { get; init; }

    /// <summary>A peer URL that any host can use without a certificate, unless that is explicitly allowed.</summary>
    public Uri? UnauthenticatedPeerUrl =>
        ListenPeerUrls.FirstOrDefault(url =>
            !AllowsUnauthenticatedPeers
            && PeerSecurityCheck.AcceptsUnauthenticatedPeers(url, PeerTls.RequiresClientCertificate)
        );

    /// <summary>Whether a copy may be more open than its source. See <see cref="CopyGate"/>.</summary>
    public bool AllowsUnauthenticatedClients { get; init; }

    /// <summary>The names or IDs of the local users that a copy trusts like its own user.</summary>
    public ImmutableArray<string> TrustedLocalUsers { get; init; } = [];

    /// <summary>Whether any client URL accepts clients without a certificate.</summary>
    public bool HasOpenListener =>
        !ClientTls.RequiresClientCertificate
        || ListenClientUrls.Concat(ListenClientHttpUrls).Any(url => url.Scheme is "http" or "unix");

    /// <summary>The detected address that is advertised instead of localhost, or <c>null</c> if none is used.</summary>
    public IPAddress? DefaultHost { get; init; }

    /// <summary>The source address for peer connections, or <c>null</c> to let the operating system choose.</summary>
    public IPAddress? PeerLocalAddress { get; init; }

    /// <summary>Whether other processes may listen on the same ports (SO_REUSEPORT).</summary>
    public bool ReusesPorts { get; init; }

    /// <summary>
    /// The discovery settings, or <c>null</c> if discovery is not used. With discovery, <see cref="InitialCluster"/>
    /// contains only this member until the other members are found.
    /// </summary>
    public DiscoveryOptions? Discovery { get; init; }

    /// <summary>
    /// The default maximum number of streams per connection, which is more than well-behaved clients need. A limit is
    /// necessary because each response that a client has not read keeps a stream open and uses a few kilobytes of
    /// memory.
    /// </summary>
    public const int DefaultStreamsPerConnection = 10_000;
    public int MaxStreamsPerConnection { get; init; } = DefaultStreamsPerConnection;

    /// <summary>The interval between keepalive pings. An infinite value disables pings.</summary>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromHours(2);
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);
    public TimeSpan WatchProgressInterval { get; init; } = TimeSpan.FromMinutes(10);

    public ImmutableArray<FeatureGate> FeatureGates { get; init; } = [];

    public SlowLogOptions Warnings { get; init; } = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(300));

    /// <summary>The tracing settings, or <c>null</c> if tracing is disabled.</summary>
    public TraceOptions? Traces { get; init; }
    public HttpOptions Http { get; init; } = new();

    /// <summary>Whether <see cref="DebugPages"/> are served on the client URLs.</summary>
    public bool ServesProfiles { get; init; }
    public AuthTokenOptions AuthTokens { get; init; } = new();
    public int BcryptCost { get; init; } = 10;

    public LogOptions Log { get; init; } = new();

    /// <summary>The audit log settings, or <c>null</c> if audit logging is disabled.</summary>
    public AuditOptions? Audit { get; init; }

    /// <summary>The one-line warnings produced while parsing the flags.</summary>
    public ImmutableArray<string> Notices { get; init; } = [];
    public TimeSpan ClusterReadyTimeout { get; init; } = TimeSpan.FromSeconds(5);
    public FlowControlOptions FlowControl { get; init; } = new();

    /// <summary>The maximum gRPC message size, which covers the largest request plus its encoding overhead.</summary>
    public int MaxMessageBytes => MaxRequestBytes + 512 * 1024;
}
