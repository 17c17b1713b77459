using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>Which certificate is made, when, and why.</summary>
public sealed class CertificateRulesTests
{
    [Fact]
    public void At_rest_nothing_is_done()
    {
        var plan = new TlsWorld(3).Plan();
        Assert.Null(plan.Step);
        Assert.Equal(RuleId.Steady, plan.Rule);
        Assert.Empty(plan.Blocked);
    }

    [Fact]
    public void What_a_clock_that_was_ahead_has_signed_is_signed_again()
    {
        var world = new TlsWorld(1);
        var wanted = DesiredCertificate.Of(Planner.Diagnose(world.View()), TlsSide.Peer).First();
        var plan = world.Issue(wanted, World.Now.AddDays(2)).Plan();
        Assert.Equal(wanted.Secret, Assert.IsType<IssueCertificate>(plan.Step).Wanted.Secret);
        world = new TlsWorld(1).Put(
            TlsSide.Peer,
            new CertificateAuthority(TlsWorld.Mint(World.Now.AddDays(2)), Next: null, Previous: null)
        );
        Assert.Equal(RotationStatus.Announcing, Assert.IsType<Rotate>(world.Plan().Step).Rotation.Phase);
    }

    [Fact]
    public void Nothing_is_requested_from_an_issuer_that_is_not_allowed()
    {
        var view = new TlsWorld(1).View();
        var shared = new CertManagerIssuer { Name = "corporate", Kind = "ClusterIssuer" };
        var peer = new PeerTlsSpec { Issuer = new IssuerSpec { CertManager = new() { IssuerRef = shared } } };
        var diagnosis = Planner.Diagnose(
            view with
            {
                Platform = new PlatformPolicy { PeerIssuers = [] },
                Cluster = view.Cluster with { Spec = view.Spec with { Tls = view.Spec.Tls with { Peer = peer } } },
            }
        );
        Assert.NotNull(diagnosis.InvalidSpec);
        Assert.Null(Planner.Decide(diagnosis).Step);
    }

    [Fact]
    public void What_is_said_of_a_certificate_has_no_key()
    {
        var authority = new TlsWorld(1).Authority(TlsSide.Client);
        Assert.NotNull(authority.Current.KeyPem);
        Assert.DoesNotContain("PRIVATE KEY", $"{authority}", StringComparison.Ordinal);
    }

    [Fact]
    public void The_authorities_come_first_then_the_operator_then_applications_then_the_seed()
    {
        var world = new World().NoCertificates().Named();
        Assert.Equal(new CreateCA(TlsSide.Client, Beside: null, Version: null), world.Plan().Step);
        world.Operation(Operations.Form, 1);
        world.Secret(
            new CertificateAuthority(TlsWorld.Mint(World.Now), null, null).Secret(
                world.Cluster(),
                TlsSide.Client,
                version: "7"
            )
        );
        foreach (var name in new[] { "orders-operator-tls", "orders-client-tls", "orders-1-server-tls" })
        {
            var issue = Assert.IsType<IssueCertificate>(world.Plan().Step);
            Assert.Equal(name, issue.Wanted.Secret);
            world.Secret(Controller.Certificates.CertificateSecretBuilder.Leaf(world.View(), issue));
        }

        Assert.Equal(new CreateCA(TlsSide.Peer, Beside: null, Version: null), world.Plan().Step);
    }

    [Fact]
    public void A_members_certificate_names_everything_that_it_is_dialled_by()
    {
        var world = new TlsWorld(
            1,
            new TlsSpec
            {
                Client = new ClientTlsSpec(),
                Peer = new PeerTlsSpec(),
                ExtraSans = ["store.example", "192.0.2.7"],
            }
        );
        Assert.Equal(
            [
                "127.0.0.1",
                "192.0.2.7",
                "localhost",
                "orders",
                "orders-1-0.orders-peers",
                "orders-1-0.orders-peers.shop.svc",
                "orders-1-0.orders-peers.shop.svc.cluster.local",
                "orders.shop",
                "orders.shop.svc",
                "orders.shop.svc.cluster.local",
                "store.example",
            ],
            world.Leaf("orders-1-server-tls").Names.Order(StringComparer.Ordinal)
        );
        Assert.Contains("orders-1-0.orders-peers.shop.svc", world.Leaf("orders-1-peer-tls").Names);
        Assert.Empty(world.Leaf("orders-client-tls").Names);
    }

    [Theory]
    [InlineData("orders-operator-tls")]
    [InlineData("orders-client-tls")]
    [InlineData("orders-2-server-tls")]
    [InlineData("orders-3-peer-tls")]
    public void What_is_missing_is_signed_anew(string secret)
    {
        var issue = Assert.IsType<IssueCertificate>(new TlsWorld(3).Without(secret).Plan().Step);
        Assert.Equal((secret, "it is missing"), (issue.Wanted.Secret, issue.Why));
    }

    [Fact]
    public void What_cannot_be_read_is_signed_anew()
    {
        var world = new TlsWorld(3);
        world.Secret("orders-2-server-tls").Data["tls.key"] = world.Secret("orders-1-server-tls").Data["tls.key"];
        Assert.Equal("orders-2-server-tls", Assert.IsType<IssueCertificate>(world.Plan().Step).Wanted.Secret);
    }

    [Theory]
    [InlineData(19, false)]
    [InlineData(20, true)]
    public void A_certificate_is_renewed_after_two_thirds_of_its_life(int days, bool renewed)
    {
        var world = new TlsWorld(3);
        world.Issue(
            DesiredCertificate.Of(Planner.Diagnose(world.View()), TlsSide.Peer).Last(),
            World.Now.AddDays(-days)
        );
        var issue = world.Plan().Step as IssueCertificate;
        Assert.Equal(renewed ? "two thirds of its lifetime have passed" : null, issue?.Why);
    }

    [Fact]
    public void A_new_name_is_signed_for()
    {
        var world = new TlsWorld(3);
        world.Base.Spec(spec => spec with { Tls = spec.Tls with { ExtraSans = ["store.example"] } });
        var issue = Assert.IsType<IssueCertificate>(world.Plan().Step);
        Assert.Equal(("orders-1-server-tls", "its names have changed"), (issue.Wanted.Secret, issue.Why));
    }

    [Fact]
    public void Whom_to_trust_is_told_without_signing_anew()
    {
        var world = new TlsWorld(3);
        var before = world.Leaf("orders-operator-tls");
        world.Put(TlsSide.Client, world.Authority(TlsSide.Client) with { Next = TlsWorld.Mint(World.Now) });
        world.Rotation(TlsSide.Client, RotationStatus.Announcing, world.Authority(TlsSide.Client).Current.Key);
        var secret = Assert.IsType<V1Secret>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        Assert.Equal("orders-operator-tls", secret.Metadata.Name);
        Assert.Equal(before.Pem, OwnedSecret.Text(secret, "tls.crt"));
        Assert.Equal(world.Authority(TlsSide.Client).Bundle, OwnedSecret.Text(secret, "ca.crt"));
    }

    [Fact]
    public void A_lost_authority_comes_back_without_its_key_and_is_then_replaced()
    {
        var world = new TlsWorld(3);
        var lost = world.Authority(TlsSide.Peer).Current;
        world.Without("orders-peer-ca");
        var found = Assert.IsType<V1Secret>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        Assert.Equal(lost.Pem.Trim(), OwnedSecret.Text(found, "ca.crt")!.Trim());
        Assert.False(found.Data.ContainsKey("ca.key"));
        var rotate = Assert.IsType<Rotate>(world.Replace(found).Plan().Step);
        Assert.Equal(
            (TlsSide.Peer, "its key is lost", lost.Key),
            (rotate.Side, rotate.Rotation.Reason, rotate.Rotation.Replaces)
        );
    }

    [Fact]
    public void The_keys_of_a_member_that_is_gone_are_deleted()
    {
        var world = new TlsWorld(3);
        var left = CertificateSecret.OfLeaf(world.Base.Cluster(), "orders-9-peer-tls", "x", "x", "x", World.Now);
        left.Metadata.Uid = "left";
        Assert.Equal(new DeleteSecret("orders-9-peer-tls", "left"), world.Replace(left).Plan().Step);
    }

    [Fact]
    public void Keys_of_a_member_that_is_gone_hold_up_nobody()
    {
        var world = new TlsWorld(3);
        var left = CertificateSecret.OfLeaf(world.Base.Cluster(), "orders-9-peer-tls", "x", "x", "x", World.Now);
        left.Metadata.Uid = "left";
        world.Replace(left);
        world.Base.Spec(spec => spec with { Replicas = 5 });
        Assert.NotEqual(RuleId.LeftoverCertificates, world.Plan().Rule);
        world.Base.Spec(spec => spec with { Replicas = 3 });
        Assert.Equal(RuleId.LeftoverCertificates, world.Plan().Rule);
        Assert.False(world.View().Rules.Single(rule => rule.Name == RuleId.LeftoverCertificates).Blocks(world.View()));
        // It has a finalizer.
        left.Metadata.DeletionTimestamp = World.Now;
        Assert.Null(world.Plan().Step);
    }

    [Fact]
    public void A_Secret_of_cert_manager_that_finalizers_keep_is_named_and_holds_up_no_member()
    {
        const string Name = "orders-2-peer-tls";
        var world = new TlsWorld(3).Without(Name);
        var left = new V1Secret
        {
            Metadata = new V1ObjectMeta
            {
                Name = Name,
                Uid = "left",
                Annotations = new Dictionary<string, string> { [ManagedCertificates.NameAnnotation] = Name },
            },
        };
        Plan Decide() =>
            Planner.Decide(
                Planner.Diagnose(
                    world
                        .View()
                        .With(
                            world.View().Tls with
                            {
                                ExternalSecrets = new Dictionary<string, V1Secret> { [Name] = left },
                            }
                        )
                )
            );
        Assert.Equal(new DeleteSecret(Name, "left"), Decide().Step);
        left.Metadata.DeletionTimestamp = World.Now;
        var plan = Decide();
        Assert.Null(plan.Step);
        Assert.Contains(plan.Blocked, blocked => blocked.Reason == TlsReasons.SecretDeleting);
    }

    [Fact]
    public void Secrets_that_may_not_be_read_stop_the_pass_and_say_what_to_do()
    {
        var world = new TlsWorld(3);
        world.Base.SecretsRefused("403 Forbidden: no");
        var plan = Planner.Decide(Planner.Diagnose(world.Base.View()));
        Assert.Null(plan.Step);
        var blocked = Assert.Single(plan.Blocked);
        Assert.Equal((RuleId.Certificates, TlsReasons.SecretsUnreadable), (blocked.Rule, blocked.Reason));
        Assert.Contains("403 Forbidden: no", blocked.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Status_remembers_which_members_present_their_certificates()
    {
        var world = new TlsWorld(3);
        world.Shakes(1, TlsSide.Client, new Handshake(world.Leaf("orders-1-server-tls").Serial, AcceptsNext: false));
        world.Shakes(3, TlsSide.Client, new Handshake("5eed", AcceptsNext: false));
        var status = world.Report();
        world.Base.Status(_ => status);
        var later = world
            .View()
            .With(world.View().Tls with { Handshakes = new Dictionary<(MemberName, TlsSide), Handshake>() });
        Assert.Equal(
            [true, false, false],
            Enumerable
                .Range(1, 3)
                .Select(number => CertificateReport.Loaded(later, new("orders", number), TlsSide.Client))
        );
        var condition = status.Conditions!.Single(condition => condition.Type == ConditionTypes.CertificatesReady);
        Assert.Equal(("True", "CertificateNotLoaded"), (condition.Status, condition.Reason));
    }

    [Fact]
    public void An_expired_certificate_is_said_to_be_one()
    {
        var world = new TlsWorld(3);
        world.Issue(
            DesiredCertificate.Of(Planner.Diagnose(world.View()), TlsSide.Client).Last(),
            World.Now.AddDays(-31)
        );
        var condition = world
            .Report()
            .Conditions!.Single(condition => condition.Type == ConditionTypes.CertificatesReady);
        Assert.Equal(("False", "CertificateExpired"), (condition.Status, condition.Reason));
    }

    [Fact]
    public void Status_names_the_certificate_that_is_renewed_next()
    {
        var world = new TlsWorld(3);
        world.Issue(DesiredCertificate.Of(Planner.Diagnose(world.View()), TlsSide.Peer).Last(), World.Now.AddDays(-5));
        var next = world.Report().Tls!.NextRenewal!;
        Assert.Equal(("orders-3-peer-tls", World.Now.AddDays(25)), (next.Name, next.NotAfter));
    }

    [Fact]
    public void The_first_issuance_is_not_a_renewal_and_records_no_event()
    {
        using var simulation = new Simulation();
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.RunUntilSettled("orders");
        int Renewals()
        {
            simulation.SendEvents();
            return simulation.Table.List("events").Count(one => (string?)one["reason"] == "CertificateRenewed");
        }

        Assert.Equal(0, Renewals());
        simulation.Apply("orders", Scenario.Spec(1) with { Tls = new() { ExtraSans = ["store.example"] } });
        simulation.RunUntilSettled("orders");
        Assert.Equal(1, Renewals());
    }
}
