using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Store.Tls;

namespace Store.Net.Certificates;

/// <summary>
/// A snapshot of all files that a <see cref="TlsOptions"/> specifies. Files that are not configured are <c>null</c>.
/// </summary>
sealed record TlsFiles(
    PemFile Certificate,
    PemFile Key,
    PemFile? ClientCertificate,
    PemFile? ClientKey,
    PemFile? TrustedCAs,
    PemFile? Crl
)
{
    public static TlsFiles Read(TlsOptions options)
    {
        var flag = "--" + options.FlagPrefix;
        return new(
            PemFile.Read(flag + "cert-file", options.CertFile)!,
            PemFile.Read(flag + "key-file", options.KeyFile)!,
            PemFile.Read(flag + "client-cert-file", options.DialCertFile),
            PemFile.Read(flag + "client-key-file", options.DialKeyFile),
            PemFile.Read(flag + "trusted-ca-file", options.TrustedCAFile),
            ReadCrl(options)
        );
    }

    public static PemFile? ReadCrl(TlsOptions options) =>
        PemFile.Read($"--{(options.FlagPrefix.Length == 0 ? "client-" : options.FlagPrefix)}crl-file", options.CrlFile);

    public TlsMaterial Parse()
    {
        var server = Certificate.WithKey(Key);
        return new(
            server,
            ClientCertificate?.WithKey(ClientKey!) ?? server,
            TrustedCAs?.Certificates(),
            Crl?.Parse(RevocationList.Parse) ?? RevocationList.Empty
        );
    }
}

/// <summary>
/// The certificates and revocation list that a handshake needs. They are parsed from one snapshot of the files, so
/// certificates and keys always match.
/// </summary>
/// <param name="Server">The certificate presented on incoming connections.</param>
/// <param name="Client">The certificate presented on outgoing connections.</param>
/// <param name="TrustedCAs">The trusted CAs, or <c>null</c> to use the system trust store.</param>
public sealed record TlsMaterial(
    SslStreamCertificateContext Server,
    SslStreamCertificateContext Client,
    X509Certificate2Collection? TrustedCAs,
    RevocationList Crl
)
{
    /// <summary>Parses a certificate chain, its private key and the trusted CAs, which may be empty.</summary>
    /// <exception cref="PemException">One of them is invalid.</exception>
    public static TlsMaterial FromPem(ReadOnlySpan<byte> certificate, ReadOnlySpan<byte> key, ReadOnlySpan<byte> cas) =>
        new TlsFiles(
            new("the server certificate", certificate.ToArray()),
            new("the server key", key.ToArray()),
            ClientCertificate: null,
            ClientKey: null,
            cas.IsEmpty ? null : new("the client CA", cas.ToArray()),
            Crl: null
        ).Parse();
}
