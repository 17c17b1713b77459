using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Asn1;
using Org.BouncyCastle.Asn1.X509;
using Org.BouncyCastle.Asn1.X9;
using Store.Tls;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Tests malformed and oversized chains. They are not <see cref="CertificateVariation"/>s, because etcd does not start
/// with a certificate that it cannot parse.
/// </summary>
public sealed class MalformedChainTests
{
    readonly CertificateSpec root = CertificateSpec.CA("root", TestKey.Ecdsa(), issuer: null);

    [Theory]
    [InlineData(GeneralName.DnsName, "example.com.")]
    [InlineData(GeneralName.DnsName, " example.com")]
    [InlineData(GeneralName.DnsName, ".")]
    [InlineData(GeneralName.Rfc822Name, "a@example.com.")]
    [InlineData(GeneralName.UniformResourceIdentifier, "example..com")]
    [InlineData(GeneralName.IPAddress, "192.0.2.1")]
    public void A_CA_with_a_malformed_name_constraint_is_not_trusted(int kind, string excluded)
    {
        Exclude(root, [new(kind, excluded)]);

        var result = Validate(Leaf(root, [Dns("db.example.com")]), [root]);

        Assert.Contains("malformed name constraints", result.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void The_comparisons_with_name_constraints_are_limited_for_all_paths_together()
    {
        var leaf = Leaf(root, Hosts(400, "example.com"));
        var stricter = root.Reissued();
        Exclude(root, Hosts(400, "example.org"));
        Exclude(stricter, [.. Hosts(400, "example.org"), Dns("example.com")]);

        Assert.True(Validate(leaf, [root]).IsTrusted);
        Assert.False(Validate(leaf, [stricter, root]).IsTrusted);
        var result = Validate(Leaf(root, Hosts(700, "example.com")), [root]);
        Assert.Contains("too many name constraints", result.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Both_copies_of_the_signature_algorithm_must_be_equal()
    {
        var leaf = Leaf(root, [Dns("localhost")]);
        var parts = Asn1Sequence.GetInstance(leaf);
        var other = new AlgorithmIdentifier(X9ObjectIdentifiers.ECDsaWithSha256, DerNull.Instance);

        Assert.True(Validate(leaf, [root]).IsTrusted);
        Assert.False(Validate(new DerSequence(parts[0], other, parts[2]).GetEncoded(), [root]).IsTrusted);
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(1, false)]
    public void Basic_constraints_make_an_intermediate_a_CA_only_in_version_3(int version, bool isTrusted)
    {
        var ca = CertificateSpec.CA("intermediate", TestKey.Ecdsa(), root);
        var parts = Asn1Sequence.GetInstance(ca.Issue());
        var content = new DerSequence(Asn1Sequence.GetInstance(parts[0]).Skip(version == 1 ? 1 : 0).ToArray());
        var signer = root.Key.Signer(ca.Hash, usesPss: false).CreateCalculator();
        using (var stream = signer.Stream)
            content.EncodeTo(stream);
        var signed = new DerSequence(content, parts[1], new DerBitString(signer.GetResult().Collect()));

        Assert.Equal(isTrusted, Validate(Leaf(ca, [Dns("localhost")]), [root], signed.GetEncoded()).IsTrusted);
    }

    static GeneralName Dns(string name) => new(GeneralName.DnsName, name);

    static GeneralName[] Hosts(int count, string domain) =>
        [.. Enumerable.Range(0, count).Select(number => Dns($"host{number}.{domain}"))];

    static void Exclude(CertificateSpec ca, GeneralName[] names)
    {
        var excluded = new GeneralSubtrees(names.Select(name => new GeneralSubtree(name)).ToArray());
        ca.Set(X509Extensions.NameConstraints, new NameConstraints(null, excluded));
    }

    static byte[] Leaf(CertificateSpec ca, GeneralName[] names)
    {
        var leaf = new CertificateSpec("leaf", TestKey.Ecdsa(), ca);
        leaf.Set(X509Extensions.SubjectAlternativeName, new GeneralNames(names));
        return leaf.Issue();
    }

    static ChainResult Validate(byte[] leaf, CertificateSpec[] trusted, params byte[][] sent)
    {
        var policy = ChainValidator.Policy([]);
        foreach (var ca in sent)
            policy.ExtraStore.Add(X509CertificateLoader.LoadCertificate(ca));
        return ChainValidator.Validate(
            X509CertificateLoader.LoadCertificate(leaf),
            policy,
            [.. trusted.Select(ca => X509CertificateLoader.LoadCertificate(ca.Issue()))]
        );
    }
}
