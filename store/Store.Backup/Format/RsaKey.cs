using System.Security.Cryptography;

namespace Store.Backup.Format;

/// <summary>
/// An RSA public or private key. A public key can only encrypt, and a private key can also decrypt. The algorithm is
/// RSA-OAEP with SHA-256, which OpenSSL also supports.
/// </summary>
sealed class RsaKey
{
    const int MinBits = 2048;
    const int IdBytes = 8;
    const string GenerateCommand = "openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:3072";

    readonly byte[] publicKey;
    readonly byte[]? privateKey;

    RsaKey(RSA key, bool isPrivate)
    {
        publicKey = key.ExportSubjectPublicKeyInfo();
        privateKey = isPrivate ? key.ExportPkcs8PrivateKey() : null;
        Id = Convert.ToHexStringLower(SHA256.HashData(publicKey).AsSpan(0, IdBytes));
    }

    /// <summary>
    /// The key ID, which is the same for the public and the private key. It is the start of the output of <c>openssl
    /// pkey -pubout -outform DER | sha256sum</c>.
    /// </summary>
    public string Id { get; }

    public bool IsPrivate => privateKey is not null;

    public static RsaKey? Read(string pem, out string problem)
    {
        problem = $"the PEM block is not an RSA key of at least {MinBits} bits; generate one with: {GenerateCommand}";
        if (pem.Contains("ENCRYPTED", StringComparison.Ordinal))
        {
            problem =
                "passphrase-protected private keys are not supported; remove the passphrase with: openssl pkey -in"
                + " FILE";
            return null;
        }
        try
        {
            using var rsa = RSA.Create();
            rsa.ImportFromPem(pem);
            return rsa.KeySize >= MinBits ? new(rsa, pem.Contains("PRIVATE", StringComparison.Ordinal)) : null;
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            // The PEM block is corrupt, or it contains a certificate or a different type of key.
            return null;
        }
    }

    public byte[] Encrypt(byte[] secret)
    {
        using var rsa = RSA.Create();
        rsa.ImportSubjectPublicKeyInfo(publicKey, out _);
        return rsa.Encrypt(secret, RSAEncryptionPadding.OaepSHA256);
    }

    /// <summary>
    /// Decrypts data with the private key. Returns <c>null</c> if the data was encrypted with a different key.
    /// </summary>
    public byte[]? Decrypt(byte[] encrypted)
    {
        using var rsa = RSA.Create();
        rsa.ImportPkcs8PrivateKey(privateKey, out _);
        try
        {
            return rsa.Decrypt(encrypted, RSAEncryptionPadding.OaepSHA256);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}
