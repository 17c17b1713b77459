using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Store.Tls;
using Xunit;

namespace Store.Server.Tests;

public sealed class ChainValidatorTests
{
    const string Clients = ChainValidator.ClientAuth,
        Servers = ChainValidator.ServerAuth;

    static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    static readonly Issuer Root = new("root", null),
        Intermediate = new("middle", Root);

    [Fact]
    public void A_certificate_is_trusted_if_a_complete_chain_leads_to_a_trusted_CA()
    {
        Assert.Equal(ChainError.None, Validate(Root.Sign(), [Root]));
        Assert.Equal(ChainError.None, Validate(Intermediate.Sign(), [Root], Intermediate));
        Assert.Equal(ChainError.Untrusted, Validate(Intermediate.Sign(), [Root]));
        Assert.Equal(ChainError.Untrusted, Validate(new Issuer("other", null).Sign(), [Root]));
    }

    [Fact]
    public void A_trusted_intermediate_CA_is_sufficient_whether_or_not_its_root_is_presented()
    {
        Assert.Equal(ChainError.None, Validate(Intermediate.Sign(), [Intermediate]));
        Assert.Equal(ChainError.None, Validate(Intermediate.Sign(), [Intermediate], Root));
        Assert.Equal(ChainError.Untrusted, Validate(Root.Sign(), [Intermediate], Root));
    }

    [Fact]
    public void A_certificate_signed_by_a_non_CA_certificate_is_rejected()
    {
        var leaf = new Issuer("leaf", Root, isCA: false);
        Assert.NotEqual(ChainError.None, Validate(leaf.Sign(), [Root], leaf));
        Assert.NotEqual(ChainError.None, Validate(leaf.Sign(), [leaf]));
    }

    [Fact]
    public void Expiry_is_checked_for_the_leaf_and_for_every_CA_up_to_the_trusted_CA()
    {
        Assert.Equal(ChainError.Expired, Validate(Root.Sign(days: -1), [Root]));
        var expired = new Issuer("expired", Root, days: -1);
        Assert.Equal(ChainError.Expired, Validate(expired.Sign(), [Root], expired));
        Assert.Equal(ChainError.Expired, Validate(expired.Sign(), [expired]));
        var old = new Issuer("old", null, days: -1);
        Assert.Equal(ChainError.Expired, Validate(old.Sign(), [old]));
    }

    [Fact]
    public void Server_and_client_certificates_are_not_interchangeable()
    {
        Assert.Equal(ChainError.WrongUsage, Validate(Root.Sign(purposes: Servers), [Root]));
        Assert.Equal(ChainError.None, Validate(Root.Sign(purposes: [Servers, Clients]), [Root]));
        var policy = ChainValidator.Policy([Root.Certificate], Servers);
        Assert.Equal(
            ChainError.WrongUsage,
            ChainValidator.Validate(Root.Sign(purposes: Clients), policy, [Root.Certificate]).Error
        );
    }

    /// <summary>
    /// Two CAs share a subject during CA rotation, and many tools issue certificates without an authority key
    /// identifier.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Either_of_two_CAs_with_the_same_subject_is_accepted_as_the_issuer(bool includeKeyId)
    {
        Issuer[] both = [new("test-ca", null), new("test-ca", null)];
        foreach (var issuer in both)
        {
            Assert.Equal(ChainError.None, Validate(issuer.Sign(includeKeyId: includeKeyId), both));
            Assert.Equal(ChainError.None, Validate(issuer.Sign(includeKeyId: includeKeyId), [.. both.Reverse()]));
        }

        Assert.Equal(ChainError.Untrusted, Validate(both[0].Sign(includeKeyId: includeKeyId), [both[1]]));
        Assert.Equal(
            ChainError.Untrusted,
            Validate(new Issuer("test-ca", null).Sign(includeKeyId: includeKeyId), both)
        );
    }

    [Fact]
    public void Of_hundreds_of_CAs_with_the_same_subject_the_one_with_the_key_identifier_is_tried_first()
    {
        Issuer[] issuers = [.. Enumerable.Range(0, 300).Select(_ => new Issuer("test-ca", null))];
        X509Certificate2Collection trustedCAs = [.. issuers.Select(issuer => issuer.Certificate)];
        var policy = ChainValidator.Policy(trustedCAs, Clients);
        var result = ChainValidator.Validate(new Issuer("test-ca", null).Sign(), policy, trustedCAs);
        Assert.False(result.IsTrusted);
        Assert.Contains("after trying 100 CAs", result.Reason, StringComparison.Ordinal);
        Assert.Equal(ChainError.None, Validate(issuers[^1].Sign(), issuers));
    }

    [Fact]
    public void Few_of_the_intermediates_that_a_client_sends_are_tried()
    {
        Issuer[] decoys = [.. Enumerable.Range(0, 16).Select(_ => new Issuer("middle", Root))];
        var leaf = Intermediate.Sign(includeKeyId: false);
        Assert.Equal(ChainError.None, Validate(leaf, [Root], [.. decoys[1..], Intermediate]));
        Assert.Equal(ChainError.Other, Validate(leaf, [Root], [.. decoys, Intermediate]));
    }

    /// <summary>Tools that generate all certificates for a cluster often give them the same subject.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_certificate_may_have_the_same_subject_as_its_CA(bool includeKeyId)
    {
        var issuer = new Issuer("etcd", null);
        Assert.Equal(ChainError.None, Validate(issuer.Sign(includeKeyId: includeKeyId, name: "etcd"), [issuer]));
        Assert.Equal(ChainError.None, Validate(issuer.Sign(includeKeyId: includeKeyId, name: "etcd"), [Root, issuer]));
        Assert.Equal(
            ChainError.Expired,
            Validate(issuer.Sign(days: -1, includeKeyId: includeKeyId, name: "etcd"), [issuer])
        );
        Assert.Equal(
            ChainError.WrongUsage,
            Validate(issuer.Sign(includeKeyId: includeKeyId, name: "etcd", purposes: Servers), [issuer])
        );
        var untrusted = new Issuer("etcd", null);
        Assert.Equal(
            ChainError.Untrusted,
            Validate(untrusted.Sign(includeKeyId: includeKeyId, name: "etcd"), [issuer])
        );
        Assert.Equal(ChainError.Untrusted, Validate(untrusted.Certificate, [issuer]));
        var leaf = new Issuer("etcd", issuer, isCA: false);
        Assert.NotEqual(ChainError.None, Validate(leaf.Sign(includeKeyId: includeKeyId, name: "etcd"), [leaf]));
    }

    static ChainError Validate(X509Certificate2 certificate, Issuer[] trusted, params Issuer[] sent)
    {
        X509Certificate2Collection trustedCAs = [.. trusted.Select(issuer => issuer.Certificate)];
        var policy = ChainValidator.Policy(trustedCAs, Clients);
        foreach (var issuer in sent)
            policy.ExtraStore.Add(issuer.Certificate);
        return ChainValidator.Validate(certificate, policy, trustedCAs).Error;
    }

    sealed class Issuer
    {
        readonly ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        public Issuer(string name, Issuer? parent, bool isCA = true, int days = 5)
        {
            var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
            request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isCA, false, 0, true));
            request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
            Certificate = (parent ?? this).Sign(request, new X500DistinguishedName($"CN={name}"), parent is null, days);
        }

        public X509Certificate2 Certificate { get; }

        public X509Certificate2 Sign(
            int days = 5,
            bool includeKeyId = true,
            string name = "leaf-certificate",
            params string[] purposes
        )
        {
            using var pair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest($"CN={name}", pair, HashAlgorithmName.SHA256);
            if (includeKeyId)
                request.CertificateExtensions.Add(
                    X509AuthorityKeyIdentifierExtension.CreateFromCertificate(Certificate, true, false)
                );
            if (purposes.Length > 0)
                request.CertificateExtensions.Add(
                    new X509EnhancedKeyUsageExtension([.. purposes.Select(purpose => new Oid(purpose))], false)
                );
            return Sign(request, Certificate.SubjectName, false, days);
        }

        X509Certificate2 Sign(CertificateRequest request, X500DistinguishedName subject, bool isSelfSigned, int days) =>
            request.Create(
                isSelfSigned ? subject : Certificate.SubjectName,
                X509SignatureGenerator.CreateForECDsa(key),
                Now.AddDays(-10),
                Now.AddDays(days),
                RandomNumberGenerator.GetBytes(8)
            );
    }
}
