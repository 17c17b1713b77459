using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Store.Protocol;

namespace Store.Net.Certificates;

/// <summary>
/// The contents of a certificate, key or revocation list file. Every failure is a <see cref="ConfigurationException"/>
/// that names the flag and the path.
/// </summary>
/// <param name="Source">The flag and the path.</param>
public sealed record PemFile(string Source, byte[] Contents)
{
    /// <summary>.NET cannot load certificates with such keys.</summary>
    const string Ed25519 = "1.3.101.112";

    /// <summary>Returns null if the path is empty.</summary>
    public static PemFile? Read(string flag, string path)
    {
        try
        {
            return path.Length == 0 ? null : new($"{flag} {path}", File.ReadAllBytes(path));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            var isMissing = exception is FileNotFoundException or DirectoryNotFoundException;
            throw new ConfigurationException($"{flag} {path}: {(isMissing ? "no such file" : exception.Message)}");
        }
    }

    /// <exception cref="FormatException">The file ends inside a block, as it does while it is being
    /// written.</exception>
    public static List<(string Label, byte[] Data)> Blocks(byte[] file)
    {
        var blocks = new List<(string, byte[])>();
        ReadOnlySpan<char> text = Encoding.UTF8.GetString(file);
        while (PemEncoding.TryFind(text, out var fields))
        {
            blocks.Add((text[fields.Label].ToString(), Convert.FromBase64String(text[fields.Base64Data].ToString())));
            text = text[fields.Location.End..];
        }

        return text.Contains("-----BEGIN", StringComparison.Ordinal)
            ? throw new FormatException("it ends, or is damaged, inside a PEM block")
            : blocks;
    }

    public bool Equals(PemFile? other) => other is not null && Contents.AsSpan().SequenceEqual(other.Contents);

    public override int GetHashCode() => Contents.Length;

    public T Parse<T>(Func<byte[], T> parse)
    {
        try
        {
            return parse(Contents);
        }
        catch (Exception exception) when (exception is FormatException or CryptographicException)
        {
            throw new ConfigurationException($"{Source}: {exception.Message}");
        }
    }

    public X509Certificate2Collection Certificates() => Parse(ParseCertificates);

    /// <summary>Combines the first certificate with its key. The other certificates are its intermediates.</summary>
    public SslStreamCertificateContext WithKey(PemFile keyFile)
    {
        var chain = Certificates();
        if (chain[0].GetKeyAlgorithm() == Ed25519)
            throw new ConfigurationException(
                $"{Source}: its key is Ed25519, which is not supported; use a certificate with an ECDSA or RSA key"
            );
        var key = keyFile.Parse(ParseKey);
        try
        {
            var certificate = X509Certificate2.CreateFromPem(chain[0].ExportCertificatePem(), key);
            return SslStreamCertificateContext.Create(certificate, [.. chain.Skip(1)], offline: true);
        }
        catch (Exception exception) when (exception is CryptographicException or ArgumentException)
        {
            throw new ConfigurationException(
                $"{keyFile.Source}: not the private key of the certificate in {Source}; give the two"
                    + " that were made together"
            );
        }
    }

    static X509Certificate2Collection ParseCertificates(byte[] file) =>
        Blocks(file).FindAll(block => block.Label == "CERTIFICATE") is { Count: > 0 } blocks
            ? [.. blocks.Select(block => X509CertificateLoader.LoadCertificate(block.Data))]
            : throw new FormatException("no certificate in it; PEM is expected");

    static string ParseKey(byte[] file)
    {
        var blocks = Blocks(file);
        foreach (var (label, data) in blocks)
            if (label is "PRIVATE KEY" or "RSA PRIVATE KEY" or "EC PRIVATE KEY")
                return PemEncoding.WriteString(label, data);
        throw new FormatException(
            blocks.Any(block => block.Label == "ENCRYPTED PRIVATE KEY")
                ? "the key is encrypted; give it without a password"
                : "no private key in it; PEM is expected"
        );
    }
}
