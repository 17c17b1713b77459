using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests certificates from cert-manager: which Certificates the operator requests, and what it reports while they are
/// pending.
/// </summary>
public sealed class ManagedCertificatesTests
{
    static readonly TlsSpec Tls = new()
    {
        Client = new ClientTlsSpec
        {
            Issuer = new IssuerSpec
            {
                CertManager = new CertManagerSpec
                {
                    IssuerRef = new CertManagerIssuer { Name = "corporate", Kind = "ClusterIssuer" },
                },
            },
        },
        ExtraSans = ["store.example", "192.0.2.7"],
    };

    static readonly PlatformPolicy Platform = new() { DnsSuffixes = ["store.example", "192.0.2.7"] };

    [Fact]
    public void Without_cert_manager_the_cluster_does_not_bootstrap_and_a_condition_reports_the_cause()
    {
        var view = NewCluster()
            .View()
            .With(
                NewCluster().View().Tls with
                {
                    CertificatesError = (TlsReasons.CertManagerMissing, "install cert-manager"),
                }
            );
        var plan = Planner.Decide(Planner.Diagnose(view));
        Assert.Null(plan.Step);
        Assert.Equal(TlsReasons.CertManagerMissing, Assert.Single(plan.Blocked).Reason);
        Assert.Equal(
            "CertManagerMissing",
            StatusReport
                .Build(Planner.Diagnose(view), plan, error: null)
                .Conditions!.Single(condition => condition.Type == ConditionTypes.CertificatesReady)
                .Reason
        );
    }

    [Fact]
    public void Certificates_for_the_operator_clients_and_each_member_are_requested_and_awaited()
    {
        var view = NewCluster().Operation(Operations.Bootstrap, 1).View() with { Platform = Platform };
        var requested = new List<ManagedCertificate>();
        while (Planner.Decide(Planner.Diagnose(view)).Step is Step.Apply { Object: ManagedCertificate next })
        {
            requested.Add(next);
            view = view.With(view.Tls with { Certificates = [.. requested] });
        }

        Assert.Equal(
            ["orders-operator-tls-issued", "orders-client-tls-issued", "orders-1-server-tls-issued"],
            requested.Select(certificate => certificate.Spec.SecretName)
        );
        Assert.Equal(
            new ManagedCertificateIssuer
            {
                Name = "corporate",
                Kind = "ClusterIssuer",
                Group = "cert-manager.io",
            },
            requested[^1].Spec.IssuerRef
        );
        Assert.Contains("orders-1-0.orders-peers.shop.svc", requested[^1].Spec.DnsNames!);
        Assert.Equal(["127.0.0.1", "192.0.2.7"], requested[^1].Spec.IpAddresses!);
        Assert.Null(requested[0].Spec.DnsNames);
        var plan = Planner.Decide(Planner.Diagnose(view));
        Assert.Equal(
            (RuleId.Certificates, TlsReasons.CertificatePending),
            (plan.Rule, Assert.Single(plan.Blocked).Reason)
        );
        view = IssuedCertificates.WithCopies(view.With(view.Tls with { ExternalSecrets = Secrets(requested) }));
        Assert.Equal(RuleId.Bootstrap, Planner.Decide(Planner.Diagnose(view)).Rule);
    }

    [Fact]
    public void The_status_of_a_Certificate_that_cert_manager_does_not_issue_is_reported()
    {
        var view = Bootstrapped(Tls, out var managed);
        managed[2] = WithReadyCondition(
            managed[2],
            "False",
            "DoesNotExist",
            "Referenced \"ClusterIssuer\" not found: corporate"
        );
        view = view.With(
            view.Tls with
            {
                Certificates = managed,
                ExternalSecrets = Secrets(
                    managed.Where(certificate => certificate.Metadata.Name != "orders-1-server-tls")
                ),
            }
        );
        var blocked = Assert.Single(Planner.Decide(Planner.Diagnose(IssuedCertificates.WithCopies(view))).Blocked);
        Assert.Equal((RuleId.Certificates, TlsReasons.CertificatePending), (blocked.Rule, blocked.Reason));
        Assert.Contains("Certificate orders-1-server-tls", blocked.Message, StringComparison.Ordinal);
        Assert.EndsWith(
            "DoesNotExist: Referenced \"ClusterIssuer\" not found: corporate",
            blocked.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_issuer_that_provides_no_CA_certificate_is_rejected()
    {
        var view = Bootstrapped(Tls, out var managed);
        view.Tls.ExternalSecrets["orders-client-tls-issued"].Data.Remove("ca.crt");
        var blocked = Assert.Single(Planner.Decide(Planner.Diagnose(view)).Blocked);
        Assert.Equal(Reason.SecretInvalid, blocked.Reason);
        Assert.Contains(
            "orders-client-tls-issued has no ca.crt; its issuer",
            blocked.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Certificates_are_updated_one_at_a_time_after_each_member_presents_its_new_one()
    {
        var view = Loaded(Bootstrapped(Tls, out var managed));
        Assert.Empty(Planner.Decide(Planner.Diagnose(view)).Blocked);
        view = view with
        {
            Cluster = view.Cluster with { Spec = view.Spec with { Tls = Tls with { ExtraSans = ["store.example"] } } },
        };
        // The operator and client certificates have no SANs, so the first member's Certificate changes first.
        for (var number = 1; number <= 3; number++)
        {
            var index = number + 1;
            var step = Assert.IsType<Step.Apply>(Planner.Decide(Planner.Diagnose(view)).Step);
            Assert.Equal($"orders-{number}-server-tls", step.Object.Metadata.Name);
            // The Certificate is updated but not issued yet.
            managed[index] = WithReadyCondition((ManagedCertificate)step.Object, "True", "Ready", "", generation: 1);
            (managed[index].Metadata.Generation, managed[index].Metadata.Uid) = (2, "uid");
            view = view.With(view.Tls with { Certificates = [.. managed] });
            if (number < 3)
                Assert.Contains(
                    $"cert-manager to issue Certificate orders-{number}-server-tls",
                    BlockedMessage(view),
                    StringComparison.Ordinal
                );
            // The certificate is issued, but the member does not present it yet.
            managed[index] = WithReadyCondition(managed[index], "True", "Ready", "", generation: 2);
            view = view.With(
                view.Tls with
                {
                    Certificates = [.. managed],
                    ExternalSecrets = new Dictionary<string, V1Secret>(view.Tls.ExternalSecrets)
                    {
                        [managed[index].Spec.SecretName] = Secret(managed[index].Spec),
                    },
                }
            );
            var copy = Assert.IsType<Step.Apply>(Planner.Decide(Planner.Diagnose(view)).Step).Object;
            Assert.Equal(("Secret", $"orders-{number}-server-tls"), (copy.Kind, copy.Name()));
            view = IssuedCertificates.WithCopies(view);
            // The operator triggers one Secret refresh by the kubelet and then waits.
            var refresh = Assert.IsType<RefreshPod>(Planner.Decide(Planner.Diagnose(view)).Step);
            Assert.Equal($"orders-{number}-0", refresh.Pod);
            view.Pods.Single(pod => pod.Name() == refresh.Pod)
                .SetAnnotation(Annotations.CertificatesHash, refresh.Contents);
            if (number < 3)
                Assert.Matches($"orders-{number} .*present.* client certificate", BlockedMessage(view));
            view = Loaded(view);
        }

        Assert.Empty(Planner.Decide(Planner.Diagnose(view)).Blocked);

        static string BlockedMessage(ClusterView view)
        {
            var plan = Planner.Decide(Planner.Diagnose(view));
            Assert.Null(plan.Step);
            return Assert
                .Single(plan.Blocked, blocked =>
                    blocked.Rule == RuleId.Certificates && blocked.Reason == TlsReasons.CertificateNotLoaded
                )
                .Message!;
        }
    }

    [Fact]
    public void The_Certificate_of_a_removed_member_is_deleted_and_then_its_leftover_Secret()
    {
        var view = Bootstrapped(Tls, out var managed);
        var gone = ManagedCertificates.Build(
            view.Cluster,
            new DesiredCertificate(
                TlsSide.Client,
                "orders-9-server-tls",
                "orders-9",
                ["orders-9"],
                new MemberName("orders", 9)
            )
        );
        gone.Metadata.Uid = "gone";
        var leftover = Secret(gone.Spec);
        leftover.Metadata.Uid = "left";
        leftover.Metadata.Annotations = new Dictionary<string, string>
        {
            [ManagedCertificates.NameAnnotation] = "orders-9-server-tls",
        };
        view = view.With(
            view.Tls with
            {
                Certificates = [.. managed, gone],
                ExternalSecrets = new Dictionary<string, V1Secret>(view.Tls.ExternalSecrets)
                {
                    [leftover.Metadata.Name] = leftover,
                },
            }
        );
        Assert.Equal(
            new DeleteManagedCertificate("orders-9-server-tls", "gone"),
            Planner.Decide(Planner.Diagnose(view)).Step
        );
        view = view.With(view.Tls with { Certificates = managed });
        Assert.Equal(
            new DeleteSecret("orders-9-server-tls-issued", "left"),
            Planner.Decide(Planner.Diagnose(view)).Step
        );
        // The operator keeps a Secret with the same name if cert-manager did not create that Secret.
        leftover.Metadata.Annotations.Clear();
        Assert.Null(Planner.Decide(Planner.Diagnose(view)).Step);
    }

    [Fact]
    public void A_leftover_cert_manager_Secret_is_deleted_before_a_self_signed_certificate_is_issued()
    {
        var leftover = CA.Secret("orders-operator-tls", World.Now);
        leftover.Metadata.Uid = "left";
        leftover.Metadata.Annotations = new Dictionary<string, string>
        {
            [ManagedCertificates.NameAnnotation] = "orders-operator-tls",
        };
        var view = new TlsWorld(3).Without("orders-operator-tls").View();
        view = view.With(
            view.Tls with
            {
                ExternalSecrets = new Dictionary<string, V1Secret> { [leftover.Metadata.Name] = leftover },
            }
        );
        Assert.Equal(new DeleteSecret("orders-operator-tls", "left"), Planner.Decide(Planner.Diagnose(view)).Step);
        // The operator keeps a Secret that cert-manager did not create, even though its name causes a conflict.
        leftover.Metadata.Annotations.Clear();
        Assert.IsType<IssueCertificate>(Planner.Decide(Planner.Diagnose(view)).Step);
    }

    static World NewCluster() => new World().Spec(spec => spec with { Tls = Tls }).TokenAssigned();

    static readonly ExternalCA CA = ExternalCA.Root(World.Now);

    static V1Secret Secret(ManagedCertificateSpec spec) =>
        CA.Secret(spec.SecretName, World.Now, [.. spec.DnsNames ?? [], .. spec.IpAddresses ?? []]);

    static Dictionary<string, V1Secret> Secrets(IEnumerable<ManagedCertificate> managed) =>
        managed.ToDictionary(
            certificate => certificate.Spec.SecretName,
            certificate => Secret(certificate.Spec),
            StringComparer.Ordinal
        );

    /// <summary>Returns a cluster with three members in which all Certificates are issued.</summary>
    static ClusterView Bootstrapped(TlsSpec tls, out List<ManagedCertificate> managed)
    {
        var world = new World().Spec(spec => spec with { Tls = tls }).Bootstrapped(3);
        managed =
        [
            .. DesiredCertificate
                .All(Planner.Diagnose(world.View() with { Platform = Platform }), TlsSide.Client)
                .Select(desired => ManagedCertificates.Build(world.Cluster(), desired)),
        ];
        foreach (var certificate in managed)
            (certificate.Metadata.Uid, certificate.Metadata.Generation) = (certificate.Metadata.Name, 1);
        var view = world.View() with { Platform = Platform };
        return IssuedCertificates.WithCopies(
            view.With(view.Tls with { Certificates = managed, ExternalSecrets = Secrets(managed) })
        );
    }

    /// <summary>Returns the view in which each member presents the certificate from its Secret.</summary>
    static ClusterView Loaded(ClusterView view) =>
        view.With(
            view.Tls with
            {
                Handshakes = Enumerable
                    .Range(1, 3)
                    .Select(number => new MemberName("orders", number))
                    .ToDictionary(
                        member => (member, TlsSide.Client),
                        member => new Handshake(
                            Certificate
                                .Read(view.MemberCertificate(member, TlsSide.Client), "tls.crt", "tls.key")!
                                .Serial,
                            AcceptsNext: false
                        )
                    ),
            }
        );

    static ManagedCertificate WithReadyCondition(
        ManagedCertificate certificate,
        string status,
        string reason,
        string message,
        long generation = 1
    ) =>
        certificate with
        {
            Status = new ManagedCertificateStatus
            {
                Conditions =
                [
                    new V1Condition
                    {
                        Type = "Ready",
                        Status = status,
                        Reason = reason,
                        Message = message,
                        ObservedGeneration = generation,
                    },
                ],
            },
        };
}
