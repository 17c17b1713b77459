using System.Security.Cryptography;
using Store.Tls;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Tests the loader and the validator against the verdicts that <see cref="CertificateDifferentialTests"/> confirms
/// with etcd.
/// </summary>
public sealed class CertificateSetupTests
{
    public static TheoryData<string> Variations => [.. CertificateVariation.All.Select(variation => variation.Name)];

    [Theory]
    [MemberData(nameof(Variations))]
    public void A_certificate_is_valid_if_etcd_accepts_it(string name)
    {
        var (index, variation) = CertificateVariation.All.Index().Single(each => each.Item.Name == name);
        var setup = new CertificateSetup(new Random(index), variation);
        var (chain, key, trust) = setup.Encode();
        var presented = Pem(chain).Certificates();

        var asServer = IsValid(ChainValidator.ServerAuth) && CertificateHosts.Match(presented[0], setup.Host);
        Assert.Equal(
            (variation.Verdict.HasFlag(ValidAs.Client), variation.Verdict.HasFlag(ValidAs.Server)),
            (IsValid(ChainValidator.ClientAuth), asServer)
        );
        if (Record.Exception(() => Pem(chain).WithKey(Pem(key))) is { } refusal)
            Assert.True(refusal is PemException && setup.Explains(refusal.Message), $"{refusal}");

        bool IsValid(string purpose)
        {
            var policy = ChainValidator.Policy([], purpose);
            policy.ExtraStore.AddRange(presented);
            return ChainValidator.Validate(presented[0], policy, Pem(trust).Certificates()).IsTrusted;
        }
    }

    [Theory]
    [InlineData("a reissued intermediate that is sent")]
    [InlineData("an Ed25519 leaf")]
    [InlineData("a leaf with 1024 bits")]
    [InlineData("a leaf that is signed with SHA-1")]
    public void A_certificate_that_cannot_be_presented_is_rejected_with_the_cause(string name)
    {
        var setup = new CertificateSetup(new Random(1), CertificateVariation.All.Single(each => each.Name == name));
        var (chain, key, _) = setup.Encode();
        var refusal = Assert.Throws<PemException>(() => Pem(chain).WithKey(Pem(key)));
        Assert.True(setup.Explains(refusal.Message), refusal.Message);
    }

    /// <summary>Whether etcd accepts such a key depends on how it was built.</summary>
    [Fact]
    public void A_CA_with_fewer_than_1024_bits_is_not_trusted()
    {
        var ca = CertificateSpec.CA("root", TestKey.Rsa(768, "root"), issuer: null);
        using var leaf = Pem("CERTIFICATE", new CertificateSpec("leaf", TestKey.Ecdsa(), ca).Issue()).Leaf();
        var result = ChainValidator.Validate(
            leaf,
            ChainValidator.Policy([]),
            Pem("CERTIFICATE", ca.Issue()).Certificates()
        );
        Assert.False(result.IsTrusted);
        Assert.Contains("768 bits", result.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PRIVATE KEY")]
    [InlineData("RSA PRIVATE KEY")]
    [InlineData("EC PRIVATE KEY")]
    [InlineData("ECDSA PRIVATE KEY")]
    public void The_content_of_a_key_decides_its_format(string label)
    {
        foreach (var key in new[] { TestKey.Ecdsa(), TestKey.Rsa(2048, "leaf") })
        {
            var certificate = Pem("CERTIFICATE", new CertificateSpec("leaf", key, issuer: null).Issue());
            Assert.True(certificate.WithKey(Pem(label, key.Pkcs8)).TargetCertificate.HasPrivateKey);
            Assert.True(certificate.WithKey(Pem(label, key.Traditional)).TargetCertificate.HasPrivateKey);
        }
    }

    [Theory]
    [InlineData("ENCRYPTED PRIVATE KEY", "", "without a passphrase")]
    [InlineData("RSA PRIVATE KEY", "Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n", "without a passphrase")]
    [InlineData("OPENSSH PRIVATE KEY", "", "not in the PKCS #1, PKCS #8 or SEC 1 format")]
    public void An_unreadable_key_is_not_reported_as_a_mismatch(string label, string headers, string expected)
    {
        var certificate = Pem("CERTIFICATE", new CertificateSpec("leaf", TestKey.Ecdsa(), issuer: null).Issue());
        var key = Pem($"-----BEGIN {label}-----\n{headers}AAAA\n-----END {label}-----\n");
        var refusal = Assert.Throws<PemException>(() => certificate.WithKey(key));
        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_byte_order_mark_hides_no_CA_of_a_bundle()
    {
        using var first = new TestCA("first");
        using var second = new TestCA("second");
        Assert.Equal(2, Pem($"\uFEFF{first.Pem}\uFEFF{second.Pem}").Certificates().Count);
    }

    static PemFile Pem(string text) => PemFile.FromText("the file", text);

    static PemFile Pem(string label, byte[] data) => Pem(PemEncoding.WriteString(label, data));
}
