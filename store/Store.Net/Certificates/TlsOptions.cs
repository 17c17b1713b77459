using System.Collections.Immutable;
using System.Net.Security;
using System.Security.Authentication;

namespace Store.Net.Certificates;

/// <summary>The TLS settings for either client or peer connections. Paths that are not configured are empty.</summary>
public sealed record TlsOptions
{
    /// <summary>
    /// The time after which a handshake is aborted (GHSA-6vch-q96h-7gc3). <see cref="ReadDeadline"/> extends it during
    /// a burst of connections.
    /// </summary>
    public static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The prefix of the flag names, which is empty for clients and "peer-" for peers.</summary>
    public required string FlagPrefix { get; init; }
    public string CertFile { get; init; } = "";
    public string KeyFile { get; init; } = "";

    /// <summary>The certificate for outgoing connections. If empty, the server certificate is used.</summary>
    public string DialCertFile { get; init; } = "";
    public string DialKeyFile { get; init; } = "";
    public string TrustedCAFile { get; init; } = "";
    public string CrlFile { get; init; } = "";
    public bool ClientCertAuth { get; init; }
    public ImmutableArray<string> AllowedCommonNames { get; init; } = [];
    public ImmutableArray<string> AllowedHostNames { get; init; } = [];

    /// <summary>
    /// Whether the member generates its own certificate and skips verification on outgoing connections (--auto-tls,
    /// --peer-auto-tls). This provides encryption without authentication.
    /// </summary>
    public bool SelfSigned { get; init; }
    public int SelfSignedYears { get; init; } = 1;

    /// <summary>
    /// Whether to accept a peer certificate whose subject alternative names do not match the source address of the
    /// connection.
    /// </summary>
    public bool SkipClientSanVerification { get; init; }
    public SslProtocols Protocols { get; init; } = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>The allowed cipher suites. If empty, the platform defaults apply.</summary>
    public ImmutableArray<TlsCipherSuite> CipherSuites { get; init; } = [];

    /// <summary>Whether a server certificate is available.</summary>
    public bool IsConfigured => CertFile.Length > 0 || SelfSigned;

    /// <summary>
    /// Whether clients must present a certificate. As in etcd, configuring a trusted CA is enough to require one.
    /// </summary>
    public bool RequiresClientCertificate => ClientCertAuth || TrustedCAFile.Length > 0;
}
