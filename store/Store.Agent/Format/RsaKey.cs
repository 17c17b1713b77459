using System.Security.Cryptography;

namespace Store.Agent.Format;

/// <summary>
/// A public key, which encrypts, or a private one, which also decrypts: RSA-OAEP with SHA-256, which openssl knows,
/// too.
/// </summary>
sealed class RsaKey
{
    const int BitsMin = 2048;
    const int IdBytes = 8;
    const string Made = "openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:3072";

    readonly byte[] publicKey;
    readonly byte[]? privateKey;

    RsaKey(RSA key, bool isPrivate)
    {
        publicKey = key.ExportSubjectPublicKeyInfo();
        privateKey = isPrivate ? key.ExportPkcs8PrivateKey() : null;
        Id = Convert.ToHexStringLower(SHA256.HashData(publicKey).AsSpan(0, IdBytes));
    }

    /// <summary>The same for both halves: what `openssl pkey -pubout -outform DER | sha256sum` begins with.</summary>
    public string Id { get; }

    public bool IsPrivate => privateKey is not null;

    public static RsaKey? Read(string pem, out string problem)
    {
        problem = $"its PEM is no RSA key of {BitsMin} bits or more; make one with: {Made}";
        if (pem.Contains("ENCRYPTED", StringComparison.Ordinal))
        {
            problem =
                "its private key has a passphrase, which nobody could give here; openssl pkey -in FILE prints"
                + " it without";
            return null;
        }
        try
        {
            using var rsa = RSA.Create();
            rsa.ImportFromPem(pem);
            return rsa.KeySize >= BitsMin ? new(rsa, pem.Contains("PRIVATE", StringComparison.Ordinal)) : null;
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            // Another kind of key, a certificate, or damaged.
            return null;
        }
    }

    public byte[] Encrypt(byte[] secret)
    {
        using var rsa = RSA.Create();
        rsa.ImportSubjectPublicKeyInfo(publicKey, out _);
        return rsa.Encrypt(secret, RSAEncryptionPadding.OaepSHA256);
    }

    /// <returns>Null for what was encrypted for another key.</returns>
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
