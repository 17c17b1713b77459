using System.Collections.Immutable;
using System.Security.Cryptography;
using Org.BouncyCastle.Asn1;
using Org.BouncyCastle.Asn1.X509;
using Org.BouncyCastle.Math;
using Org.BouncyCastle.X509;

namespace Store.Server.Tests;

/// <summary>How a certificate identifies its issuer in the authority key identifier.</summary>
enum IssuerReference
{
    None,
    KeyId,

    /// <summary>OpenSSL's "keyid,issuer:always".</summary>
    KeyIdAndSerial,
}

/// <summary>Describes a certificate, which need not be valid.</summary>
/// <param name="issuer">The CA, or <c>null</c> for a self-signed certificate.</param>
sealed class CertificateSpec(string name, TestKey key, CertificateSpec? issuer)
{
    ImmutableDictionary<DerObjectIdentifier, (bool IsCritical, Asn1Encodable Value)> extensions = [];
    BigInteger serial = NewSerial();

    public string Name { get; set; } = name;
    public TestKey Key { get; set; } = key;
    public CertificateSpec? Issuer { get; set; } = issuer;
    public IssuerReference Reference { get; set; }
    public byte[] KeyId { get; set; } = RandomNumberGenerator.GetBytes(20);
    public (int From, int Until) ValidDays { get; set; } = (-10, 10);
    public string Hash { get; set; } = "SHA256";
    public bool UsesPss { get; set; }
    public bool IsVersion1 { get; set; }

    /// <summary>The key that signs instead of the issuer's.</summary>
    public TestKey? ForgedBy { get; set; }

    X509Name Subject => new($"CN={Name}");

    CertificateSpec Signer => Issuer ?? this;

    public static CertificateSpec CA(string name, TestKey key, CertificateSpec? issuer)
    {
        var ca = new CertificateSpec(name, key, issuer);
        ca.Set(X509Extensions.BasicConstraints, new BasicConstraints(cA: true), isCritical: true);
        ca.Set(X509Extensions.KeyUsage, new KeyUsage(KeyUsage.KeyCertSign | KeyUsage.CrlSign), isCritical: true);
        return ca;
    }

    public void Set(DerObjectIdentifier extension, Asn1Encodable value, bool isCritical = false) =>
        extensions = extensions.SetItem(extension, (isCritical, value));

    public void Remove(DerObjectIdentifier extension) => extensions = extensions.Remove(extension);

    /// <summary>Returns a copy with the same subject and key, and another serial number.</summary>
    public CertificateSpec Reissued()
    {
        var copy = (CertificateSpec)MemberwiseClone();
        copy.serial = NewSerial();
        return copy;
    }

    /// <summary>Signs the certificate. Each call can produce another signature.</summary>
    public byte[] Issue()
    {
        var signer = (ForgedBy ?? Signer.Key).Signer(Hash, UsesPss);
        var (from, until) = (DateTime.UtcNow.AddDays(ValidDays.From), DateTime.UtcNow.AddDays(ValidDays.Until));
        if (IsVersion1)
        {
            var old = new X509V1CertificateGenerator();
            old.SetSerialNumber(serial);
            old.SetSubjectDN(Subject);
            old.SetIssuerDN(Signer.Subject);
            old.SetNotBefore(from);
            old.SetNotAfter(until);
            old.SetPublicKey(Key.Public);
            return old.Generate(signer).GetEncoded();
        }

        var generator = new X509V3CertificateGenerator();
        generator.SetSerialNumber(serial);
        generator.SetSubjectDN(Subject);
        generator.SetIssuerDN(Signer.Subject);
        generator.SetNotBefore(from);
        generator.SetNotAfter(until);
        generator.SetPublicKey(Key.Public);
        generator.AddExtension(X509Extensions.SubjectKeyIdentifier, critical: false, new DerOctetString(KeyId));
        if (Reference != IssuerReference.None)
            generator.AddExtension(
                X509Extensions.AuthorityKeyIdentifier,
                critical: false,
                Signer.IdentifiedBy(Reference)
            );
        foreach (var (oid, (isCritical, value)) in extensions)
            generator.AddExtension(oid, isCritical, value);
        return generator.Generate(signer).GetEncoded();
    }

    AuthorityKeyIdentifier IdentifiedBy(IssuerReference reference) =>
        reference == IssuerReference.KeyId
            ? new(KeyId)
            : new(KeyId, new GeneralNames(new GeneralName(Signer.Subject)), serial);

    static BigInteger NewSerial() => BigInteger.ValueOf(Random.Shared.NextInt64(1, long.MaxValue));
}
