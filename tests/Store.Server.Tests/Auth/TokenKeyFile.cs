using System.Security.Cryptography;
using Org.BouncyCastle.Crypto.Generators;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;
using Org.BouncyCastle.X509;
using Store.Api.Tokens;

namespace Store.Server.Tests;

/// <summary>The contents of the key files that --auth-token references, for each signing method.</summary>
sealed record TokenKeyFile(byte[] Secret, byte[]? PublicKey)
{
    public static readonly string[] Methods =
    [
        "HS256",
        "HS384",
        "HS512",
        "RS256",
        "RS384",
        "RS512",
        "PS256",
        "PS384",
        "PS512",
        "ES256",
        "ES384",
        "ES512",
        "EdDSA",
    ];

    public static TokenKeyFile Create(string method) =>
        method[..2] switch
        {
            "HS" => new(RandomNumberGenerator.GetBytes(40), null),
            "RS" or "PS" => RsaKey.Value,
            "ES" => Ecdsa(
                method == "ES256" ? ECCurve.NamedCurves.nistP256
                : method == "ES384" ? ECCurve.NamedCurves.nistP384
                : ECCurve.NamedCurves.nistP521
            ),
            _ => Ed25519(),
        };

    /// <summary>Returns a key that differs from the one that <see cref="Create"/> returns.</summary>
    public static TokenKeyFile CreateOther(string method) =>
        method[..2] is "RS" or "PS" ? OtherRsaKey.Value : Create(method);

    public TokenKey Load(string method) => new TokenKeyFiles(Secret, PublicKey).Load(method);

    /// <summary>The RSA key that all tests share, because generating one takes up to a second.</summary>
    static readonly Lazy<TokenKeyFile> RsaKey = new(Rsa);
    static readonly Lazy<TokenKeyFile> OtherRsaKey = new(Rsa);

    static TokenKeyFile Rsa()
    {
        using var key = RSA.Create(2048);
        return new(Bytes(key.ExportRSAPrivateKeyPem()), Bytes(key.ExportSubjectPublicKeyInfoPem()));
    }

    static TokenKeyFile Ecdsa(ECCurve curve)
    {
        using var key = ECDsa.Create(curve);
        return new(Bytes(key.ExportECPrivateKeyPem()), Bytes(key.ExportSubjectPublicKeyInfoPem()));
    }

    static TokenKeyFile Ed25519()
    {
        var generator = new Ed25519KeyPairGenerator();
        generator.Init(new Ed25519KeyGenerationParameters(new SecureRandom()));
        var pair = generator.GenerateKeyPair();
        return new(
            Bytes(
                PemEncoding.WriteString(
                    "PRIVATE KEY",
                    PrivateKeyInfoFactory.CreatePrivateKeyInfo(pair.Private).GetDerEncoded()
                )
            ),
            Bytes(
                PemEncoding.WriteString(
                    "PUBLIC KEY",
                    SubjectPublicKeyInfoFactory.CreateSubjectPublicKeyInfo(pair.Public).GetDerEncoded()
                )
            )
        );
    }

    static byte[] Bytes(string text) => System.Text.Encoding.ASCII.GetBytes(text);
}
