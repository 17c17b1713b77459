using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Security;
using static Org.BouncyCastle.Math.EC.Rfc8032.Ed25519;

namespace Store.Api.Tokens;

/// <summary>Reads the keys of signed tokens from their files: PEM, but for the secret of the HS methods.</summary>
/// <param name="secret">Contents of the private key's file; null when none was given.</param>
/// <param name="publicFile">Contents of the public key's file; null when none was given. It may also be a
/// certificate.</param>
public sealed class TokenKeyFiles(byte[]? secret, byte[]? publicFile)
{
    /// <exception cref="InvalidDataException">The method is none, or the keys do not fit it or each other; the message
    /// says why.</exception>
    /// <exception cref="CryptographicException">A file holds no key.</exception>
    /// <exception cref="ArgumentException">A file is no PEM.</exception>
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

    /// <summary>As in etcd, the secret is the whole file, including a trailing newline.</summary>
    TokenKey Hmac(string method)
    {
        if (secret is not { Length: > 0 })
            throw new InvalidDataException($"{method} needs priv-key, the secret's file");
        byte[] Sign(byte[] data) => CryptographicOperations.HmacData(HashOf(method), secret, data);
        return new(method, Sign, (data, signature) => CryptographicOperations.FixedTimeEquals(Sign(data), signature));
    }

    TokenKey Rsa(string method, RSASignaturePadding padding)
    {
        var key = Pair(method, RSA.Create, static certificate => certificate.GetRSAPublicKey());
        return Synchronized(
            method,
            data => key.SignData(data, HashOf(method), padding),
            (data, signature) => key.VerifyData(data, signature, HashOf(method), padding)
        );
    }

    TokenKey Ecdsa(string method, int curveBits)
    {
        var key = Pair(method, ECDsa.Create, static certificate => certificate.GetECDsaPublicKey());
        if (key.KeySize != curveBits)
            throw new InvalidDataException(
                $"{method} needs a key on a curve of {curveBits} bits, not of {key.KeySize}"
            );
        return Synchronized(
            method,
            data => key.SignData(data, HashOf(method)),
            (data, signature) => key.VerifyData(data, signature, HashOf(method))
        );
    }

    /// <summary>.NET's asymmetric keys are not thread-safe.</summary>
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

    /// <summary>EdDSA, which .NET lacks.</summary>
    /// <param name="privateKey">Null to verify only.</param>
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
                ?? throw new InvalidDataException("priv-key is no Ed25519 key");
        var given = publicFile is null
            ? null
            : PublicKeyFactory.CreateKey(Der(publicFile, "PUBLIC KEY")) as Ed25519PublicKeyParameters
                ?? throw new InvalidDataException("pub-key is no Ed25519 key");
        var derived = signing?.GeneratePublicKey();
        if (
            derived is not null
            && given is not null
            && !derived.GetEncoded().AsSpan().SequenceEqual(given.GetEncoded())
        )
            throw Mismatch();
        return Ed25519(signing, derived ?? given ?? throw NoKey("EdDSA"));
    }

    /// <summary>The private key when there is one, which then must be the public one's.</summary>
    TKey Pair<TKey>(string method, Func<TKey> create, Func<X509Certificate2, TKey?> fromCertificate)
        where TKey : AsymmetricAlgorithm
    {
        var given = publicFile is null ? null : Public(Encoding.UTF8.GetString(publicFile), create, fromCertificate);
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

    static TKey Public<TKey>(string pem, Func<TKey> create, Func<X509Certificate2, TKey?> fromCertificate)
        where TKey : AsymmetricAlgorithm
    {
        if (PemEncoding.TryFind(pem, out var fields) && pem[fields.Label] == "CERTIFICATE")
        {
            using var certificate = X509Certificate2.CreateFromPem(pem);
            return fromCertificate(certificate)
                ?? throw new InvalidDataException("the certificate in pub-key is for keys of another kind");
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
            : throw new InvalidDataException($"there is no {label} in PEM");
    }

    static InvalidDataException NoKey(string method) => new($"{method} needs priv-key, or pub-key to verify only");

    static InvalidDataException Mismatch() => new("pub-key and priv-key do not belong together");
}
