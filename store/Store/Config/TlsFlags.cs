using System.Collections.Immutable;
using System.Net.Security;
using System.Security.Authentication;
using Store.Net.Certificates;
using Store.Protocol;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>The flags for TLS, for clients and, with "peer-" in front, for peers.</summary>
static class TlsFlags
{
    /// <summary>etcd has it in `--config-file` alone.</summary>
    public const string ClientNames = "client-cert-allowed-cn";

    public static readonly IReadOnlyList<Flag> All =
    [
        Text("cert-file", "", "Certificate of this member for clients; PEM, read anew for every handshake."),
        Text("key-file", "", "Key of --cert-file."),
        Text(
            "client-cert-file",
            "",
            "Certificate for connections to client ports; must be readable with --client-key-file."
        ),
        Text("client-key-file", "", "Key of --client-cert-file."),
        Boolean("client-cert-auth", "false", "Require certificates of clients."),
        Text("client-crl-file", "", "Revoked client certificates."),
        Text(ClientNames, "", "Ours: common names, one of which client certificates must carry: a,b,..."),
        Text("client-cert-allowed-hostname", "", "Host names, one of which client certificates must carry: a,b,..."),
        Text("trusted-ca-file", "", "Authorities of client certificates; client certificates are then required."),
        Boolean("auto-tls", "false", "Serve clients with a certificate made here when none is given."),
        Text("peer-cert-file", "", "Certificate for peers."),
        Text("peer-key-file", "", "Key for peers."),
        Text("peer-client-cert-file", "", "Certificate for outgoing peer connections."),
        Text("peer-client-key-file", "", "Key for outgoing peer connections."),
        Boolean("peer-client-cert-auth", "false", "Require certificates of peers."),
        Text("peer-trusted-ca-file", "", "Authorities of peer certificates; certificates of peers are then required."),
        Text("peer-cert-allowed-cn", "", "Common names, one of which peer certificates must carry: a,b,..."),
        Text("peer-cert-allowed-hostname", "", "Host names, one of which peer certificates must carry: a,b,..."),
        Boolean("peer-auto-tls", "false", "Talk to peers with a certificate made here when none is given."),
        Number("self-signed-cert-validity", "1", "Years of certificates made here."),
        Text("peer-crl-file", "", "Revoked peer certificates."),
        Boolean(
            "peer-skip-client-san-verification",
            "false",
            "Let peers come from addresses that their certificates do not name."
        ),
        Text("cipher-suites", "", "Cipher suites of TLS 1.2, by IANA's names: a,b,..."),
        Text("tls-min-version", "TLS1.2", "Lowest TLS version."),
        Text("tls-max-version", "", "Highest TLS version."),
    ];

    public static TlsOptions Clients(FlagValues flags) => Read(flags, prefix: "", side: "client-");

    public static TlsOptions Peers(FlagValues flags) =>
        Read(flags, prefix: "peer-", side: "peer-") with
        {
            SkipClientSanVerification = flags["peer-skip-client-san-verification"].Boolean,
        };

    /// <summary>Every https URL of a listener needs a certificate.</summary>
    public static void Require(TlsOptions tls, IEnumerable<Uri> urls, string kind)
    {
        if (!tls.IsConfigured && urls.FirstOrDefault(url => url.Scheme is "https" or "unixs") is { } url)
            throw new ConfigurationException(
                $"TLS key/cert (--{tls.FlagPrefix}cert-file, --{tls.FlagPrefix}key-file) must be provided for"
                    + $" {kind} url {url.OriginalString} with HTTPS scheme"
            );
    }

    /// <param name="side">The prefix of those flags that have one for clients, too.</param>
    static TlsOptions Read(FlagValues flags, string prefix, string side)
    {
        var (cert, key) = Pair(flags, prefix + "cert-file", prefix + "key-file");
        var (dialCert, dialKey) = Pair(flags, prefix + "client-cert-file", prefix + "client-key-file");
        var (protocols, suites) = Versions(flags);
        var years = flags["self-signed-cert-validity"].InRange(1, 100);
        var (names, hosts) = (side + "cert-allowed-cn", side + "cert-allowed-hostname");
        if (flags[names].List.Length > 0 && flags[hosts].List.Length > 0)
            throw new ConfigurationException($"--{names} and --{hosts} are mutually exclusive; give one of them");
        return new()
        {
            FlagPrefix = prefix,
            CertFile = cert,
            KeyFile = key,
            DialCertFile = dialCert,
            DialKeyFile = dialKey,
            TrustedCaFile = flags[prefix + "trusted-ca-file"].Text,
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
        var (cert, key) = (flags[certFlag].Text, flags[keyFlag].Text);
        return cert.Length > 0 == key.Length > 0
            ? (cert, key)
            : throw new ConfigurationException(
                $"--{certFlag} and --{keyFlag} must both be present[cert: {cert}, key: {key}]"
            );
    }

    static (SslProtocols Protocols, ImmutableArray<TlsCipherSuite> Suites) Versions(FlagValues flags)
    {
        var (min, max) = (
            Version(flags, "tls-min-version", SslProtocols.Tls12),
            Version(flags, "tls-max-version", SslProtocols.Tls13)
        );
        if (min > max)
            throw new ConfigurationException(
                $"min version ({flags["tls-min-version"].Text}) is greater than max version"
                    + $" ({flags["tls-max-version"].Text})"
            );
        ImmutableArray<TlsCipherSuite> suites = [.. flags["cipher-suites"].List.Select(Suite)];
        if (min == SslProtocols.Tls13 && suites.Length > 0)
            throw new ConfigurationException("cipher suites cannot be configured when only TLS1.3 is enabled");
        // The list is for TLS 1.2, as it is for Go: the suites of 1.3 are always there.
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

    static SslProtocols Version(FlagValues flags, string flag, SslProtocols otherwise) =>
        flags[flag].Text switch
        {
            "" => otherwise,
            "TLS1.2" => SslProtocols.Tls12,
            "TLS1.3" => SslProtocols.Tls13,
            var other => throw new ConfigurationException(
                $"unexpected TLS version \"{other}\" for --{flag}, must be one of: TLS1.2, TLS1.3"
            ),
        };

    /// <summary>IANA's names, and Go's older ones for two of them.</summary>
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
