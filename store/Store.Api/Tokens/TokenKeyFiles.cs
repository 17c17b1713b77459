using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Security;
using static Org.BouncyCastle.Math.EC.Rfc8032.Ed25519;

namespace Store.Api.Tokens;

/// <summary>
/// Loads JWT keys from the contents of their files. All files are PEM-encoded, except the secret of the HMAC (HS)
/// methods.
/// </summary>
/// <param name="secret">The contents of the private key file, or <c>null</c> if it was not specified.</param>
/// <param name="publicFile">
/// The contents of the public key or certificate file, or <c>null</c> if it was not specified.
/// </param>
public sealed class TokenKeyFiles(byte[]? secret, byte[]? publicFile)
{
    /// <summary>Loads the key for a signing method.</summary>
    /// <exception cref="InvalidDataException">
    /// The method is unknown, or the keys do not match the method or each other.
    /// </exception>
    /// <exception cref="CryptographicException">A file does not contain a valid key.</exception>
    /// <exception cref="ArgumentException">A file is not PEM-encoded.</exception>
    public TokenKey Load(string method) =>
        method switch
        {
            "HS256" or "HS384" or "HS512" => Hmac(method),
            "RS256" or "RS384" or "RS512" => Rsa(method, RSASignaturePadding.Pkcs1),
            "PS256" or "PS384" or "PS512" => Rsa(method, RSASignaturePadding.Pss),
            "ES256" => Ecdsa(method, 256),
            "ES384" => Ecdsa(method, 384),
            "ES512" => Ecdsa(method, 521),
            "EdDSA" => Ed25519(),
            _ => throw new InvalidDataException(
                "sign-method must be HS256, RS256, PS256, ES256 (or any of these with 384 or 512) or EdDSA,"
                    + $" not '{method}'"
            ),
        };

    static HashAlgorithmName HashOf(string method) => new("SHA" + method[2..]);

    /// <summary>
    /// Creates an HMAC key. As in etcd, the secret is the whole file, including any trailing newline.
    /// </summary>
    TokenKey Hmac(string method)
    {
        if (secret is not { Length: > 0 })
            throw new InvalidDataException($"{method} requires priv-key, the file that contains the secret");
        byte[] Sign(byte[] data) => CryptographicOperations.HmacData(HashOf(method), secret, data);
        return new(method, Sign, (data, signature) => CryptographicOperations.FixedTimeEquals(Sign(data), signature));
    }

    TokenKey Rsa(string method, RSASignaturePadding padding)
    {
        var key = LoadKeyPair(method, RSA.Create, static certificate => certificate.GetRSAPublicKey());
        return Synchronized(
            method,
            data => key.SignData(data, HashOf(method), padding),
            (data, signature) => key.VerifyData(data, signature, HashOf(method), padding)
        );
    }

    TokenKey Ecdsa(string method, int curveBits)
    {
        var key = LoadKeyPair(method, ECDsa.Create, static certificate => certificate.GetECDsaPublicKey());
        if (key.KeySize != curveBits)
            throw new InvalidDataException(
                $"{method} requires a key on a {curveBits}-bit curve, but the key uses a {key.KeySize}-bit curve"
            );
        return Synchronized(
            method,
            data => key.SignData(data, HashOf(method)),
            (data, signature) => key.VerifyData(data, signature, HashOf(method))
        );
    }

    /// <summary>
    /// Creates a key that serializes its operations with a lock, because .NET's asymmetric keys are not thread-safe.
    /// </summary>
    TokenKey Synchronized(string method, Func<byte[], byte[]> sign, Func<byte[], byte[], bool> verify)
    {
        var gate = new Lock();
        return new(method, secret is null ? null : data => Locked(() => sign(data)), (data, signature) =>
            Locked(() => verify(data, signature))
        );

        T Locked<T>(Func<T> operation)
        {
            lock (gate)
                return operation();
        }
    }

    /// <summary>Creates an EdDSA key with BouncyCastle, because .NET does not support EdDSA.</summary>
    /// <param name="privateKey">The private key, or <c>null</c> for a key that only verifies.</param>
    internal static TokenKey Ed25519(Ed25519PrivateKeyParameters? privateKey, Ed25519PublicKeyParameters publicKey)
    {
        return new("EdDSA", privateKey is null ? null : Sign, (data, signature) =>
            signature.Length == Ed25519PrivateKeyParameters.SignatureSize
            && publicKey.Verify(Algorithm.Ed25519, ctx: null, data, signature)
        );

        byte[] Sign(byte[] data)
        {
            var signature = new byte[Ed25519PrivateKeyParameters.SignatureSize];
            privateKey.Sign(Algorithm.Ed25519, ctx: null, data, signature);
            return signature;
        }
    }

    TokenKey Ed25519()
    {
        var signing = secret is null
            ? null
            : PrivateKeyFactory.CreateKey(Der(secret, "PRIVATE KEY")) as Ed25519PrivateKeyParameters
                ?? throw new InvalidDataException("priv-key is not an Ed25519 key");
        var given = publicFile is null
            ? null
            : PublicKeyFactory.CreateKey(Der(publicFile, "PUBLIC KEY")) as Ed25519PublicKeyParameters
                ?? throw new InvalidDataException("pub-key is not an Ed25519 key");
        var derived = signing?.GeneratePublicKey();
        if (
            derived is not null
            && given is not null
            && !derived.GetEncoded().AsSpan().SequenceEqual(given.GetEncoded())
        )
            throw Mismatch();
        return Ed25519(signing, derived ?? given ?? throw NoKey("EdDSA"));
    }

    /// <summary>
    /// Loads the private key if it was specified, or the public key otherwise. If both were specified, they must match.
    /// </summary>
    TKey LoadKeyPair<TKey>(string method, Func<TKey> create, Func<X509Certificate2, TKey?> fromCertificate)
        where TKey : AsymmetricAlgorithm
    {
        var given = publicFile is null
            ? null
            : LoadPublicKey(Encoding.UTF8.GetString(publicFile), create, fromCertificate);
        if (secret is null)
            return given ?? throw NoKey(method);
        var key = create();
        key.ImportFromPem(Encoding.UTF8.GetString(secret));
        if (
            given is not null
            && !given.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(key.ExportSubjectPublicKeyInfo())
        )
            throw Mismatch();
        return key;
    }

    static TKey LoadPublicKey<TKey>(string pem, Func<TKey> create, Func<X509Certificate2, TKey?> fromCertificate)
        where TKey : AsymmetricAlgorithm
    {
        if (PemEncoding.TryFind(pem, out var fields) && pem[fields.Label] == "CERTIFICATE")
        {
            using var certificate = X509Certificate2.CreateFromPem(pem);
            return fromCertificate(certificate)
                ?? throw new InvalidDataException(
                    "the key type of the certificate in pub-key does not match sign-method"
                );
        }

        var key = create();
        key.ImportFromPem(pem);
        return key;
    }

    static byte[] Der(byte[] file, string label)
    {
        var pem = Encoding.UTF8.GetString(file);
        return PemEncoding.TryFind(pem, out var fields) && pem[fields.Label] == label
            ? Convert.FromBase64String(pem[fields.Base64Data])
            : throw new InvalidDataException($"the key file does not contain a PEM-encoded {label}");
    }

    static InvalidDataException NoKey(string method) =>
        new($"{method} requires priv-key (to sign and verify tokens) or pub-key (to verify tokens only)");

    static InvalidDataException Mismatch() => new("pub-key does not match priv-key");
}
