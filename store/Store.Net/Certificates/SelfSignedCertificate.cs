using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Store.Protocol;
using Store.Tls;

namespace Store.Net.Certificates;

/// <summary>
/// Provides the certificate for --auto-tls and --peer-auto-tls. As in etcd, it is stored as cert.pem and key.pem under
/// fixtures/client or fixtures/peer in the data directory. A new certificate is generated if it is missing or expired.
/// </summary>
public static class SelfSignedCertificate
{
    /// <summary>
    /// Returns <paramref name="tls"/> with the paths of the self-signed certificate and key, and generates both if
    /// necessary. Returns the options unchanged if automatic TLS is disabled.
    /// </summary>
    /// <exception cref="ConfigurationException">The data directory is not writable.</exception>
    public static TlsOptions EnsureCreated(
        TlsOptions tls,
        string dataDirectory,
        IEnumerable<Uri> urls,
        TimeProvider time
    )
    {
        if (!tls.SelfSigned)
            return tls;
        var directory = Path.Combine(dataDirectory, "fixtures", tls.FlagPrefix.Length == 0 ? "client" : "peer");
        var cert = Path.Combine(directory, "cert.pem");
        var key = Path.Combine(directory, "key.pem");
        try
        {
            if (!IsUsable(cert, key, time))
                Write(directory, cert, key, urls.Select(url => url.DnsSafeHost).Distinct(), tls.SelfSignedYears, time);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException(
                $"--{tls.FlagPrefix}auto-tls: cannot store the certificate in {directory}: {exception.Message}"
            );
        }

        return tls with
        {
            CertFile = cert,
            KeyFile = key,
        };
    }

    static bool IsUsable(string cert, string key, TimeProvider time)
    {
        try
        {
            using var certificate = PemFile.Read(cert).Leaf(PemFile.Read(key));
            return certificate.NotAfter.ToUniversalTime() > time.GetUtcNow().UtcDateTime;
        }
        catch (PemException)
        {
            return false;
        }
    }

    static void Write(
        string directory,
        string cert,
        string key,
        IEnumerable<string> hosts,
        int years,
        TimeProvider time
    )
    {
        const UnixFileMode onlyOwner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        Directory.CreateDirectory(directory, onlyOwner);
        using var pair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("O=store", pair, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true)
        );
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension(
                [new(ChainValidator.ServerAuth), new(ChainValidator.ClientAuth)],
                critical: false
            )
        );
        request.CertificateExtensions.Add(CreateSubjectAlternativeNames(hosts));
        var now = time.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddMinutes(-5), now.AddYears(years));
        // Write the key first. After a crash, a certificate without a matching key is regenerated and never served.
        File.Delete(key);
        var secret = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        };
        using (var file = new StreamWriter(key, secret))
            file.Write(pair.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(cert, certificate.ExportCertificatePem());
    }

    static X509Extension CreateSubjectAlternativeNames(IEnumerable<string> hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        return names.Build();
    }
}
