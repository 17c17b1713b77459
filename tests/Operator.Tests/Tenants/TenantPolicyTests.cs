using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Tenants;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

public sealed class TenantPolicyTests
{
    [Theory]
    [InlineData("In", "gold", true)]
    [InlineData("In", "free", false)]
    [InlineData("In", null, false)]
    [InlineData("NotIn", "gold", false)]
    [InlineData("NotIn", null, true)]
    [InlineData("Exists", "free", true)]
    [InlineData("Exists", null, false)]
    [InlineData("DoesNotExist", "free", false)]
    [InlineData("DoesNotExist", null, true)]
    public void A_selector_works_as_in_Kubernetes(string @operator, string? plan, bool isAllowed)
    {
        var requirement = new LabelRequirementSpec
        {
            Key = "plan",
            Operator = @operator,
            Values = ["gold"],
        };
        var cluster = Cluster(
            new() { AllowedNamespaces = new() { Selector = new() { MatchExpressions = [requirement] } } }
        );
        Dictionary<string, string> labels = plan is null ? [] : new() { ["plan"] = plan };
        Assert.Equal(isAllowed, TenantPolicy.Allows(cluster, "team", labels));
        Assert.Null(TenantPolicy.Allows(cluster, "team", labels: null));
    }

    [Fact]
    public void A_request_must_not_exceed_the_maximum()
    {
        var defaults = new LimitValues(1 << 20, 10, 10, 10, WriteBytesPerSecond: -1);
        bool Allows(TenantsSpec? spec, LimitValues requested) =>
            TenantPolicy.CheckLimits(requested, spec, defaults) is null;
        var limits = new TenantLimitsSpec
        {
            Leases = 20,
            Watches = 30,
            Connections = 40,
            WriteBytesPerSecond = new("1Ki"),
        };
        var spec = new TenantsSpec { MaxQuota = new("2Mi"), MaxLimits = limits };

        Assert.True(Allows(spec, new(2 << 20, 20, 30, 40, 1024)));
        LimitValues[] above =
        [
            new((2 << 20) + 1),
            new(Leases: 21),
            new(Watches: 31),
            new(Connections: 41),
            new(WriteBytesPerSecond: 1025),
        ];
        Assert.All(above, requested => Assert.False(Allows(spec, requested)));
        Assert.True(Allows(null, new(1 << 20, 10, 10, 10, 1L << 40)));
        Assert.True(Allows(null, new(2L << 30)));
        Assert.False(Allows(null, new((2L << 30) + 1)));
        Assert.False(Allows(new() { DefaultQuota = new("1Mi") }, new((1 << 20) + 1)));
        Assert.False(Allows(null, new(Watches: 11)));
    }

    [Fact]
    public void A_maximum_cannot_be_exceeded_by_omitting_the_field()
    {
        var spec = new TenantsSpec
        {
            DefaultLimits = new() { Leases = 5 },
            MaxLimits = new()
            {
                Leases = 20,
                Watches = 30,
                Connections = 40,
                WriteBytesPerSecond = new("1Ki"),
            },
        };
        Assert.Equal(new(0, 5, 30, 40, 1024), ClusterSettings.Of(spec).Defaults);
        Assert.Null(SpecValidation.Check(Planner.Features, Cluster(spec)));
        Assert.NotNull(
            SpecValidation.Check(Planner.Features, Cluster(spec with { DefaultLimits = new() { Leases = 21 } }))
        );
    }

    [Fact]
    public void Settings_that_the_cluster_cannot_support_are_rejected()
    {
        var cluster = Cluster(new() { DataStoreSecret = true });
        StoreCluster In(string mode) => cluster with { Spec = cluster.Spec.WithClientMode(mode) };
        Assert.Equal(TenantReasons.TlsRequired, TenantPolicy.CheckCluster(In(ClientTlsSpec.Plaintext))?.Reason);
        Assert.Null(TenantPolicy.CheckCluster(In(ClientTlsSpec.Server)));
        Assert.NotNull(SpecValidation.Check(Planner.Features, In(ClientTlsSpec.Server)));
        Assert.Null(SpecValidation.Check(Planner.Features, cluster));
        var withoutAuth = new StoreClusterSpec { Tenants = new() { RoleTenants = true } };
        Assert.NotNull(SpecValidation.Check(Planner.Features, cluster with { Spec = withoutAuth }));
        Assert.NotNull(
            SpecValidation.Check(Planner.Features, Cluster(new() { DefaultQuota = new("2Gi"), MaxQuota = new("1Gi") }))
        );
    }

    [Fact]
    public void The_NetworkPolicy_admits_the_allowed_namespaces()
    {
        var selector = new NamespaceSelectorSpec
        {
            MatchLabels = new Dictionary<string, string> { ["hosted"] = "yes" },
        };
        var cluster = Cluster(
            new()
            {
                AllowedNamespaces = new() { Names = ["team"], Selector = selector },
                MoveNamespaces = ["stores"],
            }
        );
        var view = new ClusterView
        {
            Cluster = cluster with { Spec = cluster.Spec with { Network = new() { Clients = NetworkSpec.Namespace } } },
            Features = Planner.Features,
            Rules = RuleList.All,
            ObservedAt = World.Now,
            DefaultImage = World.Image,
        };
        var clients = MemberNetworkPolicy.Build(view, new("operators", [])).Spec.Ingress[^1].FromProperty;
        Assert.Equal(
            [null, "stores", "team", "yes"],
            clients.Select(peer => peer.NamespaceSelector?.MatchLabels.Values.Single())
        );
    }

    [Fact]
    public void A_user_name_fits_a_certificate_and_depends_on_the_UID()
    {
        static StoreTenant Tenant(string uid) =>
            new()
            {
                Metadata = new()
                {
                    NamespaceProperty = new('a', 63),
                    Name = new('b', 56),
                    Uid = uid,
                },
                Spec = TenantWorld.Spec,
            };
        var user = TenantNames.User(Tenant("1"));
        Assert.InRange(user.Length, 1, 64);
        Assert.InRange(TenantNames.Service(Tenant("1")).Length, 1, 63);
        Assert.NotEqual(user, TenantNames.User(Tenant("2")));
        Assert.True(TenantNames.IsUser(Tenant("2").StoreName, user));
    }

    static StoreCluster Cluster(TenantsSpec tenants) =>
        new()
        {
            Metadata = new()
            {
                Name = "shared",
                NamespaceProperty = "stores",
                Uid = "1",
            },
            Spec = TenantWorld.ClusterSpec(tenants),
        };
}
