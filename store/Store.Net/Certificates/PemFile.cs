using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Store.Protocol;

namespace Store.Net.Certificates;

/// <summary>
/// Represents the contents of a certificate, key or revocation list file. Every failure is reported as a
/// <see cref="ConfigurationException"/> that includes the flag and the path.
/// </summary>
/// <param name="Source">The flag and the path, for use in error messages.</param>
public sealed record PemFile(string Source, byte[] Contents)
{
    /// <summary>The OID of Ed25519. .NET cannot load certificates with Ed25519 keys.</summary>
    const string Ed25519 = "1.3.101.112";

    /// <summary>Reads the file at <paramref name="path"/>. Returns <c>null</c> if the path is empty.</summary>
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

    /// <summary>Splits a file into its PEM blocks.</summary>
    /// <exception cref="FormatException">
    /// The file ends in the middle of a block, for example because it is still being written.
    /// </exception>
    public static List<(string Label, byte[] Data)> ParseBlocks(byte[] file)
    {
        var blocks = new List<(string, byte[])>();
        ReadOnlySpan<char> text = Encoding.UTF8.GetString(file);
        while (PemEncoding.TryFind(text, out var fields))
        {
            blocks.Add((text[fields.Label].ToString(), Convert.FromBase64String(text[fields.Base64Data].ToString())));
            text = text[fields.Location.End..];
        }

        return text.Contains("-----BEGIN", StringComparison.Ordinal)
            ? throw new FormatException("a PEM block is truncated or corrupt")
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

    /// <summary>
    /// Combines the first certificate in the file with its private key. The remaining certificates are treated as
    /// intermediates.
    /// </summary>
    public SslStreamCertificateContext WithKey(PemFile keyFile)
    {
        var chain = Certificates();
        if (chain[0].GetKeyAlgorithm() == Ed25519)
            throw new ConfigurationException(
                $"{Source}: Ed25519 keys are not supported; use a certificate with an ECDSA or RSA key"
            );
        var key = keyFile.Parse(ParseKey);
        try
        {
            var certificate = X509Certificate2.CreateFromPem(chain[0].ExportCertificatePem(), key);
            return SslStreamCertificateContext.Create(certificate, [.. chain.Skip(1)], offline: true);
        }
        catch (Exception exception)
            when (exception is CryptographicException or ArgumentException or NotSupportedException)
        {
            throw new ConfigurationException(
                $"{keyFile.Source}: the private key does not match the certificate in {Source}; specify a matching"
                    + $" certificate and key"
            );
        }
    }

    static X509Certificate2Collection ParseCertificates(byte[] file) =>
        ParseBlocks(file).FindAll(block => block.Label == "CERTIFICATE") is { Count: > 0 } blocks
            ? [.. blocks.Select(block => X509CertificateLoader.LoadCertificate(block.Data))]
            : throw new FormatException("no PEM-encoded certificate found");

    static string ParseKey(byte[] file)
    {
        var blocks = ParseBlocks(file);
        foreach (var (label, data) in blocks)
            if (label is "PRIVATE KEY" or "RSA PRIVATE KEY" or "EC PRIVATE KEY")
                return PemEncoding.WriteString(label, data);
        throw new FormatException(
            blocks.Any(block => block.Label == "ENCRYPTED PRIVATE KEY")
                ? "encrypted private keys are not supported; provide the key without a passphrase"
                : "no PEM-encoded private key found"
        );
    }
}
