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
        Middle = new("middle", Root);

    [Fact]
    public void A_certificate_of_the_authority_is_trusted_with_all_that_stands_between()
    {
        Assert.Equal(ChainError.None, Judge(Root.Sign(), [Root]));
        Assert.Equal(ChainError.None, Judge(Middle.Sign(), [Root], Middle));
        Assert.Equal(ChainError.Untrusted, Judge(Middle.Sign(), [Root]));
        Assert.Equal(ChainError.Untrusted, Judge(new Issuer("other", null).Sign(), [Root]));
    }

    [Fact]
    public void An_intermediate_authority_is_enough_whether_its_own_is_shown_or_not()
    {
        Assert.Equal(ChainError.None, Judge(Middle.Sign(), [Middle]));
        Assert.Equal(ChainError.None, Judge(Middle.Sign(), [Middle], Root));
        Assert.Equal(ChainError.Untrusted, Judge(Root.Sign(), [Middle], Root));
    }

    [Fact]
    public void Whoever_is_no_authority_signs_for_nobody()
    {
        var leaf = new Issuer("leaf", Root, isAuthority: false);
        Assert.NotEqual(ChainError.None, Judge(leaf.Sign(), [Root], leaf));
        Assert.NotEqual(ChainError.None, Judge(leaf.Sign(), [leaf]));
    }

    [Fact]
    public void Dates_count_for_the_certificate_and_for_every_authority_up_to_the_trusted_one()
    {
        Assert.Equal(ChainError.Expired, Judge(Root.Sign(days: -1), [Root]));
        var expired = new Issuer("expired", Root, days: -1);
        Assert.Equal(ChainError.Expired, Judge(expired.Sign(), [Root], expired));
        Assert.Equal(ChainError.Expired, Judge(expired.Sign(), [expired]));
        var old = new Issuer("old", null, days: -1);
        Assert.Equal(ChainError.Expired, Judge(old.Sign(), [old]));
    }

    [Fact]
    public void A_servers_certificate_is_no_clients_and_the_other_way_round()
    {
        Assert.Equal(ChainError.WrongUsage, Judge(Root.Sign(purposes: Servers), [Root]));
        Assert.Equal(ChainError.None, Judge(Root.Sign(purposes: [Servers, Clients]), [Root]));
        var policy = ChainValidator.Policy([Root.Certificate], Servers);
        Assert.Equal(
            ChainError.WrongUsage,
            ChainValidator.Validate(Root.Sign(purposes: Clients), policy, [Root.Certificate]).Error
        );
    }

    /// <summary>While one replaces the other; certificates that do not say whose key has signed them come from many
    /// tools.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Of_two_authorities_with_one_name_either_may_have_signed(bool saysWhoseKey)
    {
        Issuer[] both = [new("authority", null), new("authority", null)];
        foreach (var issuer in both)
        {
            Assert.Equal(ChainError.None, Judge(issuer.Sign(saysWhoseKey: saysWhoseKey), both));
            Assert.Equal(ChainError.None, Judge(issuer.Sign(saysWhoseKey: saysWhoseKey), [.. both.Reverse()]));
        }

        Assert.Equal(ChainError.Untrusted, Judge(both[0].Sign(saysWhoseKey: saysWhoseKey), [both[1]]));
        Assert.Equal(ChainError.Untrusted, Judge(new Issuer("authority", null).Sign(saysWhoseKey: saysWhoseKey), both));
    }

    [Fact]
    public void Hundreds_of_authorities_with_one_name_are_not_tried_one_by_one()
    {
        Issuer[] crowd = [.. Enumerable.Range(0, 300).Select(_ => new Issuer("authority", null))];
        X509Certificate2Collection authorities = [.. crowd.Select(issuer => issuer.Certificate)];
        var policy = ChainValidator.Policy(authorities, Clients);
        var verdict = ChainValidator.Validate(new Issuer("authority", null).Sign(), policy, authorities);
        Assert.False(verdict.IsTrusted);
        Assert.Contains("300 of the trusted authorities share their names", verdict.Reason, StringComparison.Ordinal);
    }

    /// <summary>Tools that make all certificates of one cluster often give them all one name.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_certificate_may_have_the_name_of_its_authority(bool saysWhoseKey)
    {
        var issuer = new Issuer("etcd", null);
        Assert.Equal(ChainError.None, Judge(issuer.Sign(saysWhoseKey: saysWhoseKey, name: "etcd"), [issuer]));
        Assert.Equal(ChainError.None, Judge(issuer.Sign(saysWhoseKey: saysWhoseKey, name: "etcd"), [Root, issuer]));
        Assert.Equal(
            ChainError.Expired,
            Judge(issuer.Sign(days: -1, saysWhoseKey: saysWhoseKey, name: "etcd"), [issuer])
        );
        Assert.Equal(
            ChainError.WrongUsage,
            Judge(issuer.Sign(saysWhoseKey: saysWhoseKey, name: "etcd", purposes: Servers), [issuer])
        );
        var stranger = new Issuer("etcd", null);
        Assert.Equal(ChainError.Untrusted, Judge(stranger.Sign(saysWhoseKey: saysWhoseKey, name: "etcd"), [issuer]));
        Assert.Equal(ChainError.Untrusted, Judge(stranger.Certificate, [issuer]));
        var leaf = new Issuer("etcd", issuer, isAuthority: false);
        Assert.NotEqual(ChainError.None, Judge(leaf.Sign(saysWhoseKey: saysWhoseKey, name: "etcd"), [leaf]));
    }

    static ChainError Judge(X509Certificate2 certificate, Issuer[] trusted, params Issuer[] sent)
    {
        X509Certificate2Collection authorities = [.. trusted.Select(issuer => issuer.Certificate)];
        var policy = ChainValidator.Policy(authorities, Clients);
        foreach (var issuer in sent)
            policy.ExtraStore.Add(issuer.Certificate);
        return ChainValidator.Validate(certificate, policy, authorities).Error;
    }

    sealed class Issuer
    {
        readonly ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        public Issuer(string name, Issuer? above, bool isAuthority = true, int days = 5)
        {
            var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
            request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
            request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
            Certificate = (above ?? this).Sign(request, new X500DistinguishedName($"CN={name}"), above is null, days);
        }

        public X509Certificate2 Certificate { get; }

        public X509Certificate2 Sign(
            int days = 5,
            bool saysWhoseKey = true,
            string name = "somebody",
            params string[] purposes
        )
        {
            using var pair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest($"CN={name}", pair, HashAlgorithmName.SHA256);
            if (saysWhoseKey)
                request.CertificateExtensions.Add(
                    X509AuthorityKeyIdentifierExtension.CreateFromCertificate(Certificate, true, false)
                );
            if (purposes.Length > 0)
                request.CertificateExtensions.Add(
                    new X509EnhancedKeyUsageExtension([.. purposes.Select(purpose => new Oid(purpose))], false)
                );
            return Sign(request, Certificate.SubjectName, false, days);
        }

        X509Certificate2 Sign(CertificateRequest request, X500DistinguishedName own, bool isOwn, int days) =>
            request.Create(
                isOwn ? own : Certificate.SubjectName,
                X509SignatureGenerator.CreateForECDsa(key),
                Now.AddDays(-10),
                Now.AddDays(days),
                RandomNumberGenerator.GetBytes(8)
            );
    }
}
