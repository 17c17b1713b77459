using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Store.Tls;

/// <summary>
/// The contents of a certificate, key or revocation list file, or of such an entry in a Secret. The store, the agent,
/// the operator and the plugin load all TLS certificates with this type. Every failure is a <see cref="PemException"/>.
/// </summary>
/// <param name="Source">Where the contents came from, such as a flag and a path, for use in error messages.</param>
public sealed record PemFile(string Source, byte[] Contents)
{
    /// <summary>Reads the file that a flag specifies. Returns <c>null</c> if the path is empty.</summary>
    public static PemFile? Read(string flag, string path) => path.Length == 0 ? null : ReadAs($"{flag} {path}", path);

    public static PemFile Read(string path) => ReadAs(source: path, path);

    public static PemFile FromText(string source, string text) => new(source, Encoding.UTF8.GetBytes(text));

    /// <summary>Splits a file into its PEM blocks.</summary>
    /// <exception cref="FormatException">
    /// The file ends in the middle of a block, for example because it is still being written.
    /// </exception>
    public static List<(string Label, byte[] Data)> ParseBlocks(byte[] file)
    {
        var blocks = new List<(string, byte[])>();
        // A byte order mark would hide the block that follows it, also in a concatenation of files.
        ReadOnlySpan<char> text = Encoding.UTF8.GetString(file).Replace('\uFEFF', '\n');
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
        catch (Exception exception) when (exception is FormatException or CryptographicException or AsnContentException)
        {
            throw new PemException($"{Source}: {exception.Message}");
        }
    }

    public X509Certificate2Collection Certificates() => Parse(ParseCertificates);

    /// <summary>
    /// Returns what a client or server presents in a handshake: the first certificate in the file with its private key,
    /// and the intermediates that follow it. Neither missing issuers nor OCSP responses are downloaded.
    /// </summary>
    public SslStreamCertificateContext WithKey(PemFile keyFile)
    {
        var chain = Certificates();
        if (Parse(_ => PresentedChain.FindProblem(chain)) is { } problem)
            throw new PemException($"{Source}: {problem}");
        var leaf = AddKey(chain[0], keyFile);
        // A root is never sent, and would take the place of its cross-signed version in the chain.
        var intermediates = Parse(_ => chain.Skip(1).Where(ca => !PresentedChain.IsRoot(ca)).ToArray());
        return Parse(_ => SslStreamCertificateContext.Create(leaf, [.. intermediates], offline: true));
    }

    /// <summary>Returns the first certificate, for inspecting it or signing with it. The caller disposes it.</summary>
    /// <param name="keyFile">The certificate's private key, or <c>null</c> if it is not needed.</param>
    public X509Certificate2 Leaf(PemFile? keyFile = null)
    {
        var chain = Certificates();
        try
        {
            return keyFile is null ? new X509Certificate2(chain[0]) : AddKey(chain[0], keyFile);
        }
        finally
        {
            foreach (var certificate in chain)
                certificate.Dispose();
        }
    }

    X509Certificate2 AddKey(X509Certificate2 certificate, PemFile keyFile)
    {
        if (certificate.GetKeyAlgorithm() == CertificateKey.Ed25519)
            throw new PemException(
                $"{Source}: Ed25519 keys are not supported; use a certificate with an ECDSA or RSA key"
            );
        var key = keyFile.Parse(ParseKey);
        try
        {
            return X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), key);
        }
        catch (Exception exception)
            when (exception is CryptographicException or ArgumentException or NotSupportedException)
        {
            throw new PemException(
                $"{keyFile.Source}: the private key does not match the certificate in {Source}; specify a matching"
                    + $" certificate and key"
            );
        }
    }

    static PemFile ReadAs(string source, string path)
    {
        try
        {
            return new(source, File.ReadAllBytes(path));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            var isMissing = exception is FileNotFoundException or DirectoryNotFoundException;
            throw new PemException($"{source}: {(isMissing ? "no such file" : exception.Message)}");
        }
    }

    static X509Certificate2Collection ParseCertificates(byte[] file) =>
        ParseBlocks(file).FindAll(block => block.Label is "CERTIFICATE" or "X509 CERTIFICATE") is { Count: > 0 } blocks
            ? [.. blocks.Select(block => X509CertificateLoader.LoadCertificate(block.Data))]
            : throw new FormatException("no PEM-encoded certificate found");

    /// <summary>Returns the first private key. As in etcd, its content decides the format, not its label.</summary>
    static string ParseKey(byte[] file)
    {
        const string Encrypted = "encrypted private keys are not supported; provide the key without a passphrase";
        if (file.AsSpan().IndexOf("Proc-Type: 4,ENCRYPTED"u8) >= 0)
            throw new FormatException(Encrypted);
        var (label, key) = ParseBlocks(file)
            .Find(block => block.Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal));
        return label switch
        {
            null => throw new FormatException("no PEM-encoded private key found"),
            "ENCRYPTED PRIVATE KEY" => throw new FormatException(Encrypted),
            _ => PemEncoding.WriteString(LabelOf(key), key),
        };
    }

    /// <summary>Distinguishes PKCS #1, SEC 1 and PKCS #8 by the field that follows the version.</summary>
    static string LabelOf(byte[] key)
    {
        try
        {
            var fields = new AsnReader(key, AsnEncodingRules.BER).ReadSequence();
            fields.ReadInteger();
            return (UniversalTagNumber)fields.PeekTag().TagValue switch
            {
                UniversalTagNumber.Integer => "RSA PRIVATE KEY",
                UniversalTagNumber.OctetString => "EC PRIVATE KEY",
                _ => "PRIVATE KEY",
            };
        }
        catch (AsnContentException)
        {
            throw new FormatException("the private key is not in the PKCS #1, PKCS #8 or SEC 1 format");
        }
    }
}
