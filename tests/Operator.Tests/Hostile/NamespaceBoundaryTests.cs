using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Bootstrap;
using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that creating a StoreCluster gives a user no permissions beyond the <c>edit</c> role in the same namespace,
/// and no permissions in other namespaces.
/// </summary>
public sealed class NamespaceBoundaryTests
{
    static readonly PlatformPolicy Default = OperatorFlags.Parse(["--default-image=a"], _ => null).Options!.Platform;

    [Theory]
    [InlineData(null, "https://files.internal/a.db", false)]
    [InlineData("https://files.internal/*", "https://files.internal/a.db", true)]
    [InlineData("https://files.internal/*", "https://files.example/a.db", false)]
    [InlineData("https://files.internal/shop/*", "https://files.internal/shop/../keys", false)]
    public void A_snapshot_is_fetched_from_a_private_address_only_if_its_URL_is_allowed(
        string? allowed,
        string url,
        bool mayBePrivate
    )
    {
        var platform = OperatorFlags
            .Parse(["--default-image=a", $"--allowed-snapshot-urls={allowed}"], _ => null)
            .Options!.Platform;
        var restore = new RestoreSpec { Snapshot = new SnapshotSpec { Url = url } };
        Assert.NotEqual(
            mayBePrivate,
            RestoreMounts.Build("restore", restore, platform).Arguments.Contains("--public-hosts-only")
        );
    }

    [Theory]
    [InlineData("""{"image":"mine/store","auth":{"rootSecretRef":{"name":"root"}}}""")]
    [InlineData("""{"podTemplate":{"spec":{"serviceAccountName":"backups","priorityClassName":"databases"}}}""")]
    [InlineData("""{"podTemplate":{"metadata":{"annotations":{"vault.hashicorp.com/agent-inject":"true"}}}}""")]
    [InlineData("""{"services":{"client":{"annotations":{"metallb.io/loadBalancerIPs":"192.0.2.1"}}}}""")]
    [InlineData("""{"podTemplate":{"spec":{"volumes":[{"name":"c","csi":{"driver":"a"}}]}}}""")]
    [InlineData(
        """{"podTemplate":{"spec":{"containers":[{"name":"c","image":"c","envFrom":[{"secretRef":{"name":"x"}}]}]}}}"""
    )]
    public void A_spec_within_the_permissions_of_the_edit_role_is_accepted(string spec) =>
        Assert.Null(Rejection(_ => KubernetesJson.Deserialize<StoreClusterSpec>(spec)));

    [Theory]
    [InlineData("Issuer", "cert-manager.io", true)]
    [InlineData("ClusterIssuer", "cert-manager.io", false)]
    [InlineData("Issuer", "external.example", false)]
    public void Only_issuers_that_other_namespaces_may_share_are_restricted(string kind, string group, bool isAllowed)
    {
        var reference = new CertManagerIssuer
        {
            Name = "corporate",
            Kind = kind,
            Group = group,
        };
        var issuer = new IssuerSpec { CertManager = new CertManagerSpec { IssuerRef = reference } };
        var error = Rejection(
            spec => spec with { Tls = new TlsSpec { Client = new ClientTlsSpec { Issuer = issuer } } },
            Default with
            {
                Issuers = ["ClusterIssuer/other"],
            }
        );
        Assert.Equal(isAllowed, error is null);
    }

    [Theory]
    [InlineData("vault.vault.svc")]
    [InlineData("vault.vault.svc.cluster.local")]
    [InlineData("VAULT.vault.SVC")]
    [InlineData("*.svc")]
    [InlineData("cluster.local")]
    [InlineData("kubernetes")]
    public void A_DNS_name_of_another_namespace_is_not_requested_from_a_shared_issuer(string name)
    {
        var issuer = new IssuerSpec
        {
            CertManager = new CertManagerSpec
            {
                IssuerRef = new CertManagerIssuer { Name = "corporate", Kind = "ClusterIssuer" },
            },
        };
        StoreClusterSpec WithExtraSan(StoreClusterSpec spec, string name) =>
            spec with
            {
                Tls = new TlsSpec
                {
                    Client = new ClientTlsSpec { Issuer = issuer },
                    ExtraSans = [name],
                },
            };
        Assert.NotNull(Rejection(spec => WithExtraSan(spec, name)));
        Assert.Null(Rejection(spec => WithExtraSan(spec, "store.example")));
        Assert.Null(Rejection(spec => WithExtraSan(spec, "other.shop.svc")));
        Assert.NotNull(
            Rejection(spec => WithExtraSan(spec, "store.example"), Default with { DnsSuffixes = ["example.com"] })
        );
        // An allowlist that contains only IP addresses does not restrict DNS names.
        Assert.Null(
            Rejection(spec => WithExtraSan(spec, "store.example"), Default with { DnsSuffixes = ["192.0.2.7"] })
        );
    }

    /// <summary>On some clouds, a Service annotation determines the DNS name of the load balancer.</summary>
    [Theory]
    [InlineData("vault.vault.svc", null, false)]
    [InlineData("store.example", "example.org", false)]
    [InlineData("a1b2.elb.eu-west-1.amazonaws.com", null, true)]
    [InlineData("203.0.113.7", null, true)]
    [InlineData("10.96.0.1", null, false)]
    [InlineData("10.96.0.1", "10.96.0.1", true)]
    public void A_disallowed_load_balancer_name_is_not_requested_from_a_shared_issuer(
        string address,
        string? allowed,
        bool isNamed
    )
    {
        var view = WithLoadBalancer(address, allowed);
        var wanted = MemberCertificate(view);
        Assert.Equal(isNamed, wanted.Names.Contains(address));
        Assert.Equal(isNamed, CertificateNames.DescribeOmittedName(view, wanted.Member!.Value) is null);
    }

    /// <summary>
    /// An older operator version without the name restriction requested the certificate, and clients already use the
    /// load balancer's name to connect.
    /// </summary>
    [Theory]
    [InlineData("10.96.0.1", null)]
    [InlineData("lb.corp.local", null)]
    [InlineData("a1b2.elb.eu-west-1.amazonaws.com", "example.org")]
    public void An_issued_certificate_keeps_its_existing_names(string address, string? allowed)
    {
        var view = WithLoadBalancer(address, allowed);
        var signed = ManagedCertificates.Build(view.Cluster, MemberCertificate(view) with { Names = [address] });
        view = view.With(view.Tls with { Certificates = [signed] });
        Assert.Contains(address, MemberCertificate(view).Names);
        Assert.Null(CertificateNames.DescribeOmittedName(view, new MemberName("orders", 1)));
        signed.Metadata.OwnerReferences[0].Uid = "another";
        Assert.DoesNotContain(address, MemberCertificate(view).Names);
    }

    /// <summary>The cluster domain is not always cluster.local.</summary>
    [Theory]
    [InlineData("vault.vault.svc.corp.example", false)]
    [InlineData("vault.vault.svc.cluster.local", false)]
    [InlineData("orders.shop.svc.corp.example", true)]
    [InlineData("orders.corp.example", true)]
    public void DNS_names_of_other_namespaces_are_recognized_under_a_custom_cluster_domain(string name, bool isAllowed)
    {
        var options = OperatorFlags.Parse(["--default-image=a"], _ => null).Options!;
        options.ResolverConfiguration =
        [
            "search store-system.svc.corp.example svc.corp.example corp.example",
            "options ndots:5",
        ];
        var limits = options.Platform;
        Assert.Equal(isAllowed, limits.CheckName(WithLoadBalancer(name, allowed: null), name) is null);
    }

    static DesiredCertificate MemberCertificate(ClusterView view) =>
        DesiredCertificate.All(Planner.Diagnose(view), TlsSide.Client).Single(one => one.Member is not null);

    /// <summary>
    /// Returns a view of a single-member cluster whose load balancer has the given DNS name or IP address.
    /// </summary>
    static ClusterView WithLoadBalancer(string address, string? allowed)
    {
        var issuer = new IssuerSpec
        {
            CertManager = new CertManagerSpec
            {
                IssuerRef = new CertManagerIssuer { Name = "corporate", Kind = "ClusterIssuer" },
            },
        };
        var service = new V1Service
        {
            Metadata = new V1ObjectMeta
            {
                Name = "orders-1-client",
                OwnerReferences = [new V1OwnerReference { Uid = "uid-1", Controller = true }],
            },
            Status = new V1ServiceStatus
            {
                LoadBalancer = new V1LoadBalancerStatus
                {
                    Ingress = [new V1LoadBalancerIngress { Ip = "203.0.113.7" }],
                },
            },
        };
        return new World()
            .Bootstrapped(1)
            .Spec(spec =>
                spec with
                {
                    Tls = new TlsSpec
                    {
                        Client = new ClientTlsSpec { Issuer = issuer },
                        ExtraSans = [address],
                    },
                    Services = new ServicesSpec { Members = new MemberServicesSpec() },
                }
            )
            .Status(status =>
                status with
                {
                    Members =
                    [
                        new MemberStatus
                        {
                            Name = "orders-1",
                            State = "Ready",
                            ExternalAddress = address,
                        },
                    ],
                }
            )
            .Service(service)
            .View() with
        {
            Platform = Default with { DnsSuffixes = allowed is null ? null : [allowed] },
        };
    }

    [Fact]
    public void Tenants_that_share_an_issuer_cannot_impersonate_the_operator_or_members_of_each_other()
    {
        static Diagnosis Of(string @namespace)
        {
            var issuer = new IssuerSpec
            {
                CertManager = new CertManagerSpec
                {
                    IssuerRef = new CertManagerIssuer { Name = "corporate", Kind = "ClusterIssuer" },
                },
            };
            var cluster = new World()
                .Bootstrapped(1)
                .Spec(spec => spec with { Tls = new TlsSpec { Client = new ClientTlsSpec { Issuer = issuer } } })
                .View();
            cluster.Cluster.Metadata.NamespaceProperty = @namespace;
            return Planner.Diagnose(cluster with { Platform = Default });
        }

        Assert.Empty(
            DesiredCertificate
                .All(Of("a"), TlsSide.Client)
                .Where(wanted => wanted.Member is null)
                .Select(wanted => wanted.CommonName)
                .Intersect(DesiredCertificate.All(Of("b"), TlsSide.Client).Select(wanted => wanted.CommonName))
        );
        Assert.Contains(
            "--allowed-peer-issuers",
            Rejection(spec =>
                spec with
                {
                    Tls = new TlsSpec
                    {
                        Peer = new PeerTlsSpec
                        {
                            Issuer = new IssuerSpec
                            {
                                CertManager = new CertManagerSpec
                                {
                                    IssuerRef = new CertManagerIssuer { Name = "corporate", Kind = "ClusterIssuer" },
                                },
                            },
                        },
                    },
                }
            ),
            StringComparison.Ordinal
        );
    }

    static string? Rejection(Func<StoreClusterSpec, StoreClusterSpec> change, PlatformPolicy? limits = null) =>
        Planner
            .Diagnose(new World().Spec(change).NoServices().View() with { Platform = limits ?? Default })
            .InvalidSpec;
}
