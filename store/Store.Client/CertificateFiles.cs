using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Store.Client;

/// <summary>
/// Reads certificates and CA bundles. Callers reread them for every handshake, because they are rotated while the
/// process runs.
/// </summary>
public static class CertificateFiles
{
    public static X509Certificate2 ReadCertificate(string certFile, string keyFile) =>
        Read(certFile, path => X509Certificate2.CreateFromPemFile(path, keyFile));

    public static X509Certificate2Collection ReadCACertificates(string caFile) => Read(caFile, path =>
        {
            var found = new X509Certificate2Collection();
            found.ImportFromPemFile(path);
            return found.Count > 0 ? found : throw new CryptographicException("the file contains no PEM certificate");
        });

    public static T Read<T>(string path, Func<string, T> read)
    {
        try
        {
            return read(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ClientException($"cannot read {path}: {e.Message}", e) { IsUnreadableFile = true };
        }
    }
}
