using System.Collections.Concurrent;
using System.Security.Cryptography;
using Org.BouncyCastle.Asn1.Pkcs;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Crypto.Operators;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;

namespace Store.Server.Tests;

/// <summary>A key pair that also signs with the algorithms that .NET rejects or lacks.</summary>
sealed class TestKey(byte[] pkcs8, AsymmetricKeyParameter publicKey)
{
    static readonly ConcurrentDictionary<(int Bits, string Owner), TestKey> RsaKeys = [];

    readonly AsymmetricKeyParameter privateKey = PrivateKeyFactory.CreateKey(pkcs8);

    public AsymmetricKeyParameter Public => publicKey;

    public byte[] Pkcs8 => pkcs8;

    /// <summary>The key in the PKCS #1 or SEC 1 format. An Ed25519 key has only PKCS #8.</summary>
    public byte[] Traditional
    {
        get
        {
            if (privateKey is not ECKeyParameters)
                return IsRsa ? PrivateKeyInfo.GetInstance(pkcs8).ParsePrivateKey().GetDerEncoded() : pkcs8;
            using var key = ECDsa.Create();
            key.ImportPkcs8PrivateKey(pkcs8, out _);
            return key.ExportECPrivateKey();
        }
    }

    public bool IsRsa => privateKey is RsaKeyParameters;

    public static TestKey Ecdsa(string curve = "nistP256")
    {
        using var key = ECDsa.Create(ECCurve.CreateFromFriendlyName(curve));
        return From(key);
    }

    /// <summary>Returns the same key for the same arguments, because RSA keys are slow to generate.</summary>
    public static TestKey Rsa(int bits, string owner) => RsaKeys.GetOrAdd((bits, owner), wanted =>
        {
            using var key = RSA.Create(wanted.Bits);
            return From(key);
        });

    public static TestKey Ed25519()
    {
        var key = new Ed25519PrivateKeyParameters(new SecureRandom());
        var info = PrivateKeyInfoFactory.CreatePrivateKeyInfo(key);
        var plain = new PrivateKeyInfo(info.PrivateKeyAlgorithm, info.ParsePrivateKey());
        return new(plain.GetDerEncoded(), key.GeneratePublicKey());
    }

    /// <param name="usesPss">Whether an RSA key uses the PSS padding.</param>
    public ISignatureFactory Signer(string hash, bool usesPss) =>
        new Asn1SignatureFactory(
            privateKey switch
            {
                RsaKeyParameters => usesPss ? $"{hash}withRSAandMGF1" : $"{hash}withRSA",
                ECKeyParameters => $"{hash}withECDSA",
                _ => "Ed25519",
            },
            privateKey
        );

    static TestKey From(AsymmetricAlgorithm key) =>
        new(key.ExportPkcs8PrivateKey(), PublicKeyFactory.CreateKey(key.ExportSubjectPublicKeyInfo()));
}
