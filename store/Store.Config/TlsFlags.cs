using System.Collections.Immutable;
using System.Net.Security;
using System.Security.Authentication;
using Store.Net.Certificates;
using Store.Protocol;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the TLS flags for client connections and, with the "peer-" prefix, for peer connections.</summary>
static class TlsFlags
{
    /// <summary>
    /// The flag for allowed client common names. etcd supports this setting only in <c>--config-file</c>.
    /// </summary>
    public const string ClientNames = "client-cert-allowed-cn";

    public static readonly IReadOnlyList<Flag> All =
    [
        Text("cert-file", "", "Server certificate (PEM) for client connections. Reloaded on every handshake."),
        Text("key-file", "", "Private key for --cert-file."),
        Text(
            "client-cert-file",
            "",
            "Client certificate for outgoing connections to client ports. Requires --client-key-file."
        ),
        Text("client-key-file", "", "Private key for --client-cert-file."),
        Boolean(
            "client-cert-auth",
            "false",
            "Require clients to authenticate with a certificate from --trusted-ca-file."
        ),
        Text("client-crl-file", "", "Certificate revocation list for client certificates."),
        Text(
            ClientNames,
            "",
            "Comma-separated list of allowed common names in client certificates. (StoreCluster only)"
        ),
        Text("client-cert-allowed-hostname", "", "Comma-separated list of allowed host names in client certificates."),
        Text(
            "trusted-ca-file",
            "",
            "CA bundle used to verify client certificates. If set, client certificates are required."
        ),
        Boolean(
            "auto-tls",
            "false",
            "Serve clients with a generated self-signed certificate if --cert-file is not set."
        ),
        Text("peer-cert-file", "", "Certificate for peer connections."),
        Text("peer-key-file", "", "Private key for --peer-cert-file."),
        Text("peer-client-cert-file", "", "Client certificate for outgoing peer connections."),
        Text("peer-client-key-file", "", "Private key for --peer-client-cert-file."),
        Boolean(
            "peer-client-cert-auth",
            "false",
            "Require peers to authenticate with a certificate from --peer-trusted-ca-file."
        ),
        Text(
            "peer-trusted-ca-file",
            "",
            "CA bundle used to verify peer certificates. If set, peer certificates are required."
        ),
        Text("peer-cert-allowed-cn", "", "Comma-separated list of allowed common names in peer certificates."),
        Text("peer-cert-allowed-hostname", "", "Comma-separated list of allowed host names in peer certificates."),
        Boolean(
            "peer-auto-tls",
            "false",
            "Use a generated self-signed certificate for peer connections if --peer-cert-file is not set."
        ),
        Number("self-signed-cert-validity", "1", "Validity period of generated self-signed certificates, in years."),
        Text("peer-crl-file", "", "Certificate revocation list for peer certificates."),
        Boolean(
            "peer-skip-client-san-verification",
            "false",
            "Accept peer connections from addresses that are not listed in the peer certificate's SANs."
        ),
        Text("cipher-suites", "", "Comma-separated list of allowed TLS 1.2 cipher suites, by IANA name."),
        Text("tls-min-version", "TLS1.2", "Minimum TLS version."),
        Text("tls-max-version", "", "Maximum TLS version."),
    ];

    public static TlsOptions Clients(FlagValues flags) => Read(flags, prefix: "", side: "client-");

    public static TlsOptions Peers(FlagValues flags) =>
        Read(flags, prefix: "peer-", side: "peer-") with
        {
            SkipClientSanVerification = flags["peer-skip-client-san-verification"].Boolean,
        };

    /// <summary>
    /// Verifies the settings that a listen URL with TLS needs: a certificate and, if clients must present one, the CAs
    /// that may sign it.
    /// </summary>
    public static void Require(TlsOptions tls, IEnumerable<Uri> urls, string kind)
    {
        if (urls.FirstOrDefault(url => url.Scheme is "https" or "unixs") is not { } url)
            return;
        var prefix = tls.FlagPrefix;
        if (!tls.IsConfigured)
            throw new ConfigurationException(
                $"TLS key/cert (--{prefix}cert-file, --{prefix}key-file) must be provided for"
                    + $" {kind} url {url.OriginalString} with HTTPS scheme"
            );
        if (tls is { ClientCertAuth: true, TrustedCAFile: "" })
            throw new ConfigurationException(
                $"--{prefix}client-cert-auth requires --{prefix}trusted-ca-file (in a configuration file,"
                    + $" trusted-ca-file under {(prefix.Length == 0 ? "client-" : prefix)}transport-security);"
                    + $" without it, {url.OriginalString} would accept a certificate from any public CA"
            );
    }

    /// <summary>Reads the TLS flags for either client or peer connections.</summary>
    /// <param name="side">
    /// Either "client-" or "peer-". This prefix is used for the flags whose client variant is also prefixed, such as
    /// --client-cert-allowed-hostname.
    /// </param>
    static TlsOptions Read(FlagValues flags, string prefix, string side)
    {
        var (cert, key) = Pair(flags, prefix + "cert-file", prefix + "key-file");
        var (dialCert, dialKey) = Pair(flags, prefix + "client-cert-file", prefix + "client-key-file");
        var (protocols, suites) = Versions(flags);
        var years = flags["self-signed-cert-validity"].InRange(1, 100);
        var names = side + "cert-allowed-cn";
        var hosts = side + "cert-allowed-hostname";
        if (flags[names].List.Length > 0 && flags[hosts].List.Length > 0)
            throw new ConfigurationException($"--{names} and --{hosts} are mutually exclusive; specify only one");
        return new()
        {
            FlagPrefix = prefix,
            CertFile = cert,
            KeyFile = key,
            DialCertFile = dialCert,
            DialKeyFile = dialKey,
            TrustedCAFile = flags[prefix + "trusted-ca-file"].Text,
            CrlFile = flags[side + "crl-file"].Text,
            ClientCertAuth = flags[prefix + "client-cert-auth"].Boolean,
            SelfSigned = flags[prefix + "auto-tls"].Boolean && cert.Length == 0,
            SelfSignedYears = years,
            AllowedCommonNames = flags[names].List,
            AllowedHostNames = flags[hosts].List,
            Protocols = protocols,
            CipherSuites = suites,
        };
    }

    static (string Cert, string Key) Pair(FlagValues flags, string certFlag, string keyFlag)
    {
        var cert = flags[certFlag].Text;
        var key = flags[keyFlag].Text;
        return cert.Length > 0 == key.Length > 0
            ? (cert, key)
            : throw new ConfigurationException(
                $"--{certFlag} and --{keyFlag} must both be present[cert: {cert}, key: {key}]"
            );
    }

    static (SslProtocols Protocols, ImmutableArray<TlsCipherSuite> Suites) Versions(FlagValues flags)
    {
        var min = Version(flags, "tls-min-version", SslProtocols.Tls12);
        var max = Version(flags, "tls-max-version", SslProtocols.Tls13);
        if (min > max)
            throw new ConfigurationException(
                $"min version ({flags["tls-min-version"].Text}) is greater than max version"
                    + $" ({flags["tls-max-version"].Text})"
            );
        ImmutableArray<TlsCipherSuite> suites = [.. flags["cipher-suites"].List.Select(Suite)];
        if (min == SslProtocols.Tls13 && suites.Length > 0)
            throw new ConfigurationException("cipher suites cannot be configured when only TLS1.3 is enabled");
        // As in Go, --cipher-suites applies only to TLS 1.2. The TLS 1.3 suites are always enabled.
        if (suites.Length > 0 && max == SslProtocols.Tls13)
            suites =
            [
                .. suites,
                TlsCipherSuite.TLS_AES_128_GCM_SHA256,
                TlsCipherSuite.TLS_AES_256_GCM_SHA384,
                TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
            ];
        return (min | max, [.. suites.Distinct()]);
    }

    static SslProtocols Version(FlagValues flags, string flag, SslProtocols defaultVersion) =>
        flags[flag].Text switch
        {
            "" => defaultVersion,
            "TLS1.2" => SslProtocols.Tls12,
            "TLS1.3" => SslProtocols.Tls13,
            var other => throw new ConfigurationException(
                $"unexpected TLS version \"{other}\" for --{flag}, must be one of: TLS1.2, TLS1.3"
            ),
        };

    /// <summary>
    /// Parses a cipher suite by its IANA name. Also accepts Go's legacy names for the two ChaCha20-Poly1305 suites.
    /// </summary>
    static TlsCipherSuite Suite(string name)
    {
        var full = name is "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305" or "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305"
            ? name + "_SHA256"
            : name;
        return Enum.TryParse<TlsCipherSuite>(full, out var suite) && suite.ToString() == full
            ? suite
            : throw new ConfigurationException($"unexpected TLS cipher suite \"{name}\" in --cipher-suites");
    }
}
