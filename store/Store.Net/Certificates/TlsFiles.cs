using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Store.Net.Certificates;

/// <summary>One reading of all files of a <see cref="TlsOptions"/>. Files that are not configured are null.</summary>
sealed record TlsFiles(
    PemFile Certificate,
    PemFile Key,
    PemFile? ClientCertificate,
    PemFile? ClientKey,
    PemFile? TrustedCas,
    PemFile? Revoked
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
            PemFile.Read(flag + "trusted-ca-file", options.TrustedCaFile),
            PemFile.Read(options.FlagPrefix.Length == 0 ? "--client-crl-file" : flag + "crl-file", options.CrlFile)
        );
    }

    public TlsMaterial Parse()
    {
        var server = Certificate.WithKey(Key);
        return new(
            server,
            ClientCertificate?.WithKey(ClientKey!) ?? server,
            TrustedCas?.Certificates(),
            Revoked?.Parse(RevocationList.Parse) ?? RevocationList.Empty
        );
    }
}

/// <summary>What a handshake needs. It comes from one reading, so certificates and keys always match.</summary>
/// <param name="Server">Presented on incoming connections.</param>
/// <param name="Client">Presented on outgoing connections.</param>
/// <param name="TrustedCas">Null selects the system's CAs.</param>
public sealed record TlsMaterial(
    SslStreamCertificateContext Server,
    SslStreamCertificateContext Client,
    X509Certificate2Collection? TrustedCas,
    RevocationList Revoked
);
