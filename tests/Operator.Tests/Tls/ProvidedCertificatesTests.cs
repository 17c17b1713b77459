using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests certificates from user-provided Secrets. The operator reports problems with these Secrets but never modifies
/// them.
/// </summary>
public sealed class ProvidedCertificatesTests
{
    static readonly TlsSpec Tls = new()
    {
        Client = new ClientTlsSpec
        {
            Issuer = new IssuerSpec
            {
                Provided = new ProvidedCertificatesSpec { Member = new LocalReference { Name = "corporate" } },
            },
        },
    };

    [Fact]
    public void A_missing_Secret_blocks_the_bootstrap_and_is_reported_by_name()
    {
        var world = new World().Spec(spec => spec with { Tls = Tls }).TokenAssigned();
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Equal(
            (RuleId.Certificates, Reason.SecretMissing),
            (Assert.Single(plan.Blocked).Rule, plan.Blocked[0].Reason)
        );
        var status = StatusReport.Build(Planner.Diagnose(world.View()), plan, error: null);
        foreach (var type in new[] { ConditionTypes.Ready, ConditionTypes.CertificatesReady })
        {
            var condition = status.Conditions!.Single(condition => condition.Type == type);
            Assert.Equal(("False", "SecretMissing"), (condition.Status, condition.Reason));
            Assert.Matches(@"Secret corporate.*spec\.tls\.client\.issuer\.provided.*namespace shop", condition.Message);
        }
    }

    [Fact]
    public void A_Secret_that_is_deleted_later_is_reported_while_the_members_keep_running()
    {
        var world = Bootstrapped();
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Equal((RuleId.Steady, Reason.SecretMissing), (plan.Rule, Assert.Single(plan.Blocked).Reason));
    }

    public static TheoryData<string, string, string> Defects =>
        new()
        {
            { "without key", "SecretInvalid", "Secret corporate has no tls.key" },
            { "without CA", "SecretInvalid", "Secret corporate has no ca.crt" },
            { "empty certificate", "SecretInvalid", "Secret corporate has no tls.crt" },
            { "not PEM", "SecretInvalid", "tls.crt in Secret corporate is not a PEM certificate" },
            { "CA not PEM", "SecretInvalid", "ca.crt in Secret corporate is not a PEM certificate" },
            { "mismatched key", "SecretInvalid", "tls.key in Secret corporate does not match tls.crt" },
            { "expired", "CertificateExpired", "the certificate in Secret corporate expired at 2026-11-22" },
            { "not valid yet", "CertificateUntrusted", "is not valid before 2026-11-24" },
            { "different CA", "CertificateUntrusted", "does not chain to a CA" },
            { "expired CA", "CertificateUntrusted", "CA that is expired" },
            { "client authentication only", "CertificateUntrusted", "server and client authentication" },
            {
                "for one member",
                "SecretInvalid",
                "orders-2-0.orders-peers.shop.svc; it must include that name or *.orders-peers.shop.svc"
            },
        };

    [Theory]
    [MemberData(nameof(Defects))]
    public void An_invalid_Secret_is_reported_with_the_cause(string defect, string reason, string expected)
    {
        var plan = Bootstrapped().ProvidedSecret(SecretWith(defect)).Plan();
        var blocked = Assert.Single(plan.Blocked);
        Assert.Equal((RuleId.Certificates, reason), (blocked.Rule, blocked.Reason.ToString()));
        Assert.Contains(expected, blocked.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_valid_Secret_is_accepted_with_or_without_an_intermediate_CA()
    {
        Assert.Empty(Bootstrapped().ProvidedSecret(SecretWith("")).Plan().Blocked);
        var root = ExternalCA.Root(World.Now);
        var intermediate = root.Intermediate();
        var (pem, key) = intermediate.Sign([Wildcard], World.Now, World.Now.AddDays(30));
        // Two configurations are valid. Either the root CA is trusted and the chain includes the intermediate CA, or
        // the intermediate CA is trusted directly.
        Assert.Empty(Bootstrapped().ProvidedSecret(Secret(pem + intermediate.Pem, key, root.Pem)).Plan().Blocked);
        Assert.Empty(Bootstrapped().ProvidedSecret(Secret(pem, key, intermediate.Pem)).Plan().Blocked);
        Assert.Equal(
            "CertificateUntrusted",
            Assert.Single(Bootstrapped().ProvidedSecret(Secret(pem, key, root.Pem)).Plan().Blocked).Reason.ToString()
        );
    }

    [Fact]
    public void A_trusted_certificate_that_members_cannot_present_is_reported_with_the_cause()
    {
        using var key = RSA.Create(1024);
        var request = new CertificateRequest("CN=small", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(Wildcard);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(new(World.Now), new(World.Now.AddDays(30)));
        var pem = certificate.ExportCertificatePem();
        var plan = Bootstrapped().ProvidedSecret(Secret(pem, key.ExportPkcs8PrivateKeyPem(), pem)).Plan();
        Assert.Contains("RSA key of 1024 bits", Assert.Single(plan.Blocked).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void No_member_is_restarted_with_an_unusable_Secret()
    {
        World Outdated() => Bootstrapped().Member(2, member => member.PodImage = "localhost/store:old");
        Assert.IsType<Step.DeletePod>(Outdated().ProvidedSecret(SecretWith("")).Plan().Step);
        var plan = Outdated().ProvidedSecret(SecretWith("expired")).Plan();
        Assert.Null(plan.Step);
        Assert.Contains(plan.Blocked, blocked =>
            blocked.Rule == RuleId.RollingUpdate
            && blocked.Reason == TlsReasons.CertificateExpired
            && blocked.Message!.StartsWith("orders-2 is not restarted", StringComparison.Ordinal)
        );
        Assert.Contains(Outdated().Plan().Blocked, blocked =>
            blocked.Rule == RuleId.RollingUpdate && blocked.Reason == Reason.SecretMissing
        );
        Assert.Contains(Outdated().ProvidedSecret(SecretWith("for one member")).Plan().Blocked, blocked =>
            blocked.Rule == RuleId.RollingUpdate
            && blocked.Reason == Reason.SecretInvalid
            && blocked.Message!.StartsWith("orders-2 ", StringComparison.Ordinal)
            && blocked.Message.Contains("Secret corporate", StringComparison.Ordinal)
            && blocked.Message.Contains("orders-2-0.orders-peers.shop.svc", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Members_keep_their_copies_and_can_restart_while_the_Secret_is_unusable()
    {
        var world = Bootstrapped().Member(2, member => member.PodImage = "localhost/store:old");
        var copies = world.ProvidedSecret(SecretWith("")).View().Secrets;
        var plan = Planner.Decide(
            Planner.Diagnose(world.ProvidedSecret(SecretWith("mismatched key")).View() with { Secrets = copies })
        );
        Assert.IsType<Step.DeletePod>(plan.Step);
        Assert.Equal(Reason.SecretInvalid, Assert.Single(plan.Blocked).Reason);
    }

    [Fact]
    public void A_Secret_that_has_the_name_of_a_copy_is_used_directly()
    {
        var secret = SecretWith("");
        secret.Metadata.Name = "orders-operator-tls";
        var issuer = new IssuerSpec { Provided = new() { Member = new() { Name = secret.Name() } } };
        var world = Bootstrapped()
            .Spec(spec => spec with { Tls = new() { Client = new() { Issuer = issuer } } })
            .ProvidedSecret(secret);
        Assert.Null(world.View().Secret(secret.Name()));
        Assert.Same(secret, world.View().OperatorCertificate);
        Assert.Null(world.Plan().Step);
    }

    static World Bootstrapped() => new World().Spec(spec => spec with { Tls = Tls }).Bootstrapped(3);

    const string Wildcard = "*.orders-peers.shop.svc",
        ClientPurpose = "1.3.6.1.5.5.7.3.2";

    static V1Secret SecretWith(string defect)
    {
        var now = World.Now;
        var ca = ExternalCA.Root(now);
        var (from, until) = defect switch
        {
            "expired" => (now.AddDays(-31), now.AddDays(-1)),
            "not valid yet" => (now.AddDays(1), now.AddDays(2)),
            _ => (now, now.AddDays(30)),
        };
        var (pem, key) = ca.Sign(
            [defect == "for one member" ? "orders-1-0.orders-peers.shop.svc" : Wildcard],
            from,
            until,
            defect == "client authentication only" ? [ClientPurpose] : null
        );
        return defect switch
        {
            "without key" => Secret(pem, "", ca.Pem),
            "without CA" => Secret(pem, key, ""),
            "empty certificate" => Secret("", key, ca.Pem),
            "not PEM" => Secret("not a certificate", key, ca.Pem),
            "CA not PEM" => Secret(pem, key, "not a certificate"),
            "mismatched key" => Secret(pem, ca.Sign([], from, until).KeyPem, ca.Pem),
            "expired CA" => Secret(pem, key, ca.PemWithValidity(now.AddDays(-50), now.AddDays(-1))),
            "different CA" => Secret(pem, key, ExternalCA.Root(now).Pem),
            _ => Secret(pem, key, ca.Pem),
        };
    }

    static V1Secret Secret(string certificate, string key, string ca) =>
        ExternalCA.Secret("corporate", certificate, key, ca);
}
