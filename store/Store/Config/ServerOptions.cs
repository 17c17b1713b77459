using System.Collections.Immutable;
using System.Net;
using Store.Api.Tokens;
using Store.Discovery;
using Store.Net.Certificates;
using Store.Node.Configuration;
using Store.Rpc.Audit;
using Store.Rpc.FlowControl;
using Store.Rpc.Http;
using Store.Rpc.Security;
using Store.Rpc.SlowLog;
using Store.Telemetry.Logging;
using Store.Telemetry.Tracing;

namespace Store.Config;

/// <summary>Everything that one member is told at its start. Urls are checked: absolute, http or https, with a
/// port.</summary>
public sealed record ServerOptions : NodeOptions
{
    public required ImmutableArray<Uri> ListenClientUrls { get; init; }
    public required ImmutableArray<Uri> ListenPeerUrls { get; init; }

    /// <summary>Where there are any, plain HTTP is served there alone, and gRPC on the client urls alone.</summary>
    public ImmutableArray<Uri> ListenClientHttpUrls { get; init; } = [];
    public ImmutableArray<Uri> ListenMetricsUrls { get; init; } = [];
    public TlsOptions ClientTls { get; init; } = new() { FlagPrefix = "" };
    public TlsOptions PeerTls { get; init; } = new() { FlagPrefix = "peer-" };

    /// <summary>Null without --require-auth.</summary>
    public AuthRequirement? AuthRequirement { get; init; }

    /// <summary>See <see cref="PeerSecurityCheck"/>.</summary>
    public bool AllowsOpenPeers { get; init; }

    /// <summary>What is advertised where the flags say localhost; null: nowhere.</summary>
    public IPAddress? DefaultHost { get; init; }

    /// <summary>Connections to other members come from here; null: the system chooses.</summary>
    public IPAddress? PeerLocalAddress { get; init; }

    /// <summary>Other processes may listen on the same ports.</summary>
    public bool ReusesPorts { get; init; }

    /// <summary>When there is one, <see cref="InitialCluster"/> names this member alone until the others are
    /// found.</summary>
    public DiscoveryOptions? Discovery { get; init; }

    /// <summary>More than honest clients have. An answer that is not taken is one, too, and takes some
    /// kilobytes.</summary>
    public const int StreamsPerConnectionDefault = 10_000;
    public int StreamsPerConnectionMax { get; init; } = StreamsPerConnectionDefault;

    /// <summary>Infinite: no pings.</summary>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromHours(2);
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);
    public TimeSpan WatchProgressInterval { get; init; } = TimeSpan.FromMinutes(10);

    public ImmutableArray<FeatureGate> FeatureGates { get; init; } = [];

    public SlowLogOptions Warnings { get; init; } = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(300));

    /// <summary>Null: none.</summary>
    public TraceOptions? Traces { get; init; }
    public HttpOptions Http { get; init; } = new();

    /// <summary>Serve <see cref="DebugPages"/> to clients.</summary>
    public bool ServesProfiles { get; init; }
    internal AuthTokenOptions AuthTokens { get; init; } = new();
    public int BcryptCost { get; init; } = 10;

    public LogOptions Log { get; init; } = new();

    /// <summary>Null: none.</summary>
    public AuditOptions? Audit { get; init; }

    /// <summary>What was found odd while the flags were read; one line each.</summary>
    public ImmutableArray<string> Notices { get; init; } = [];
    public TimeSpan ClusterReadyTimeout { get; init; } = TimeSpan.FromSeconds(5);
    public FlowControlOptions FlowControl { get; init; } = new();

    /// <summary>Room for a request of the largest size and what wraps it.</summary>
    public int MessageBytesMax => RequestBytesMax + 512 * 1024;
}
