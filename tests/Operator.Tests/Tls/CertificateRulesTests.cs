using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests which certificates the operator issues, when, and for what reason.</summary>
public sealed class CertificateRulesTests
{
    [Fact]
    public void Valid_certificates_need_no_step()
    {
        var plan = new TlsWorld(3).Plan();
        Assert.Null(plan.Step);
        Assert.Equal(RuleId.Steady, plan.Rule);
        Assert.Empty(plan.Blocked);
    }

    [Fact]
    [Tier2]
    public void Certificates_issued_while_the_clock_was_ahead_are_reissued()
    {
        var world = new TlsWorld(1);
        var desired = DesiredCertificate.IssuedByOperator(Planner.Diagnose(world.View()), TlsSide.Peer).First();
        var plan = world.Issue(desired, World.Now.AddDays(2)).Plan();
        Assert.Equal(desired.Secret, Assert.IsType<IssueCertificate>(plan.Step).Desired.Secret);
        world = new TlsWorld(1).Put(
            TlsSide.Peer,
            new CertificateAuthority(TlsWorld.CreateCA(World.Now.AddDays(2)), Next: null, Previous: null)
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
    public void The_string_form_of_a_CA_does_not_contain_the_private_key()
    {
        var ca = new TlsWorld(1).CA(TlsSide.Client);
        Assert.NotNull(ca.Current.KeyPem);
        Assert.DoesNotContain("PRIVATE KEY", $"{ca}", StringComparison.Ordinal);
    }

    [Fact]
    public void The_CA_is_created_first_and_then_the_operator_client_and_seed_certificates()
    {
        var world = new World().NoCertificates().TokenAssigned();
        Assert.Equal(new CreateCA(TlsSide.Client, Existing: null, Version: null), world.Plan().Step);
        world.Operation(Operations.Bootstrap, 1);
        world.Secret(
            new CertificateAuthority(TlsWorld.CreateCA(World.Now), null, null).Secret(
                world.Cluster(),
                TlsSide.Client,
                version: "7"
            )
        );
        foreach (var name in new[] { "orders-operator-tls", "orders-client-tls", "orders-1-server-tls" })
        {
            var issue = Assert.IsType<IssueCertificate>(world.Plan().Step);
            Assert.Equal(name, issue.Desired.Secret);
            world.Secret(Controller.Certificates.CertificateSecretBuilder.BuildLeaf(world.View(), issue));
        }

        Assert.Equal(new CreateCA(TlsSide.Peer, Existing: null, Version: null), world.Plan().Step);
    }

    [Fact]
    public void A_member_certificate_includes_every_name_that_clients_connect_to()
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
    [Tier2]
    public void A_missing_certificate_is_reissued(string secret)
    {
        var issue = Assert.IsType<IssueCertificate>(new TlsWorld(3).Without(secret).Plan().Step);
        Assert.Equal((secret, "it is missing"), (issue.Desired.Secret, issue.Cause));
    }

    [Fact]
    public void An_unreadable_certificate_is_reissued()
    {
        var world = new TlsWorld(3);
        world.Secret("orders-2-server-tls").Data["tls.key"] = world.Secret("orders-1-server-tls").Data["tls.key"];
        Assert.Equal("orders-2-server-tls", Assert.IsType<IssueCertificate>(world.Plan().Step).Desired.Secret);
    }

    [Theory]
    [InlineData(19, false)]
    [InlineData(20, true)]
    public void A_certificate_is_renewed_after_two_thirds_of_its_lifetime(int days, bool renewed)
    {
        var world = new TlsWorld(3);
        world.Issue(
            DesiredCertificate.IssuedByOperator(Planner.Diagnose(world.View()), TlsSide.Peer).Last(),
            World.Now.AddDays(-days)
        );
        var issue = world.Plan().Step as IssueCertificate;
        Assert.Equal(renewed, issue is not null);
        if (issue is not null)
            Assert.Contains("lifetime", issue.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void Adding_a_SAN_reissues_the_certificate()
    {
        var world = new TlsWorld(3);
        world.Base.Spec(spec => spec with { Tls = spec.Tls with { ExtraSans = ["store.example"] } });
        var issue = Assert.IsType<IssueCertificate>(world.Plan().Step);
        Assert.Equal("orders-1-server-tls", issue.Desired.Secret);
        Assert.Contains("subject alternative names", issue.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void The_trust_bundle_is_updated_without_reissuing_the_certificate()
    {
        var world = new TlsWorld(3);
        var before = world.Leaf("orders-operator-tls");
        world.Put(TlsSide.Client, world.CA(TlsSide.Client) with { Next = TlsWorld.CreateCA(World.Now) });
        world.Rotation(TlsSide.Client, RotationStatus.Announcing, world.CA(TlsSide.Client).Current.KeyId);
        var secret = Assert.IsType<V1Secret>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        Assert.Equal("orders-operator-tls", secret.Metadata.Name);
        Assert.Equal(before.Pem, OwnedSecret.Text(secret, "tls.crt"));
        Assert.Equal(world.CA(TlsSide.Client).Bundle, OwnedSecret.Text(secret, "ca.crt"));
    }

    [Fact]
    public void A_deleted_CA_is_restored_without_its_private_key_and_then_rotated()
    {
        var world = new TlsWorld(3);
        var lost = world.CA(TlsSide.Peer).Current;
        world.Without("orders-peer-ca");
        var found = Assert.IsType<V1Secret>(Assert.IsType<Step.Apply>(world.Plan().Step).Object);
        Assert.Equal(lost.Pem.Trim(), OwnedSecret.Text(found, "ca.crt")!.Trim());
        Assert.False(found.Data.ContainsKey("ca.key"));
        var rotate = Assert.IsType<Rotate>(world.Replace(found).Plan().Step);
        Assert.Equal((TlsSide.Peer, lost.KeyId), (rotate.Side, rotate.Rotation.Replaces));
        Assert.Contains("private key", rotate.Rotation.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void The_certificate_Secret_of_a_removed_member_is_deleted()
    {
        var world = new TlsWorld(3);
        var leftover = CertificateSecret.ForLeaf(world.Base.Cluster(), "orders-9-peer-tls", "x", "x", "x", World.Now);
        leftover.Metadata.Uid = "left";
        Assert.Equal(new DeleteSecret("orders-9-peer-tls", "left"), world.Replace(leftover).Plan().Step);
    }

    [Fact]
    public void The_certificate_Secret_of_a_removed_member_does_not_block_other_rules()
    {
        var world = new TlsWorld(3);
        var leftover = CertificateSecret.ForLeaf(world.Base.Cluster(), "orders-9-peer-tls", "x", "x", "x", World.Now);
        leftover.Metadata.Uid = "left";
        world.Replace(leftover);
        world.Base.Spec(spec => spec with { Replicas = 5 });
        Assert.NotEqual(RuleId.LeftoverCertificates, world.Plan().Rule);
        world.Base.Spec(spec => spec with { Replicas = 3 });
        Assert.Equal(RuleId.LeftoverCertificates, world.Plan().Rule);
        Assert.False(world.View().Rules.Single(rule => rule.Name == RuleId.LeftoverCertificates).Blocks(world.View()));
        // A finalizer delays the deletion.
        leftover.Metadata.DeletionTimestamp = World.Now;
        Assert.Null(world.Plan().Step);
    }

    [Fact]
    public void A_cert_manager_Secret_that_finalizers_keep_from_being_deleted_is_reported()
    {
        const string Name = "orders-2-peer-tls";
        var world = new TlsWorld(3).Without(Name);
        var leftover = new V1Secret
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
                                ExternalSecrets = new Dictionary<string, V1Secret> { [Name] = leftover },
                            }
                        )
                )
            );
        Assert.Equal(new DeleteSecret(Name, "left"), Decide().Step);
        leftover.Metadata.DeletionTimestamp = World.Now;
        var plan = Decide();
        Assert.Null(plan.Step);
        Assert.Contains(plan.Blocked, blocked => blocked.Reason == TlsReasons.SecretDeleting);
    }

    [Fact]
    public void Unreadable_Secrets_block_the_reconcile_and_report_the_cause()
    {
        var world = new TlsWorld(3);
        world.Base.SecretsRejected("403 Forbidden: no");
        var plan = Planner.Decide(Planner.Diagnose(world.Base.View()));
        Assert.Null(plan.Step);
        var blocked = Assert.Single(plan.Blocked);
        Assert.Equal((RuleId.Certificates, TlsReasons.SecretsUnreadable), (blocked.Rule, blocked.Reason));
        Assert.Contains("403 Forbidden: no", blocked.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Status_records_which_members_present_their_certificates()
    {
        var world = new TlsWorld(3);
        world.WithHandshake(
            1,
            TlsSide.Client,
            new Handshake(world.Leaf("orders-1-server-tls").Serial, AcceptsNext: false)
        );
        world.WithHandshake(3, TlsSide.Client, new Handshake("5eed", AcceptsNext: false));
        var status = world.Report();
        world.Base.Status(_ => status);
        var later = world
            .View()
            .With(world.View().Tls with { Handshakes = new Dictionary<(MemberName, TlsSide), Handshake>() });
        Assert.Equal(
            [true, false, false],
            Enumerable
                .Range(1, 3)
                .Select(number => CertificateReport.IsLoaded(later, new("orders", number), TlsSide.Client))
        );
        var condition = status.Conditions!.Single(condition => condition.Type == ConditionTypes.CertificatesReady);
        Assert.Equal(("True", "CertificateNotLoaded"), (condition.Status, condition.Reason));
    }

    [Fact]
    public void Certificates_name_the_domain_of_the_Kubernetes_cluster()
    {
        var view = new TlsWorld(1).View() with { Platform = new() { ClusterDomain = "k8s.example" } };
        var issue = Assert.IsType<IssueCertificate>(Planner.Decide(Planner.Diagnose(view)).Step);
        Assert.Contains("orders.shop.svc.k8s.example", issue.Desired.Names);
        Assert.All(TlsSides.All.Select(side => CertificateNames.ForMember(view, new("orders", 1), side)), names =>
        {
            Assert.Contains("orders-1-0.orders-peers.shop.svc.k8s.example", names);
            Assert.DoesNotContain(names, name => name.EndsWith("cluster.local", StringComparison.Ordinal));
        });
    }

    [Fact]
    public void An_expired_certificate_is_reported_as_expired()
    {
        var world = new TlsWorld(3);
        world.Issue(
            DesiredCertificate.IssuedByOperator(Planner.Diagnose(world.View()), TlsSide.Client).Last(),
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
        world.Issue(
            DesiredCertificate.IssuedByOperator(Planner.Diagnose(world.View()), TlsSide.Peer).Last(),
            World.Now.AddDays(-5)
        );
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
