using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Store.Tls;

namespace Store.Client;

/// <summary>
/// Reads a client's certificates and passwords, and reports failures as <see cref="ClientException"/>. Callers reread
/// the files for every use, because they are rotated while the process runs.
/// </summary>
public static class CredentialFiles
{
    public static SslStreamCertificateContext ReadCertificate(string certFile, string keyFile) =>
        Read(() => PemFile.Read(certFile).WithKey(PemFile.Read(keyFile)));

    public static X509Certificate2Collection ReadCAs(string caFile) => Read(() => PemFile.Read(caFile).Certificates());

    /// <summary>Reads a password or token, without the whitespace around it.</summary>
    public static string ReadSecret(string path)
    {
        try
        {
            return File.ReadAllText(path).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ClientException($"cannot read {path}: {e.Message}", e) { IsUnreadableFile = true };
        }
    }

    static T Read<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (PemException e)
        {
            throw new ClientException($"cannot read {e.Message}") { IsUnreadableFile = true };
        }
    }
}
