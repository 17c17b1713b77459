using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tenants;
using Operator.Core.Tls;
using Store.Protocol.Replication;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the certificates on which a standby and its tenants depend.</summary>
public sealed class SiteCertificateTests
{
    /// <summary>The alerts on certificates are computed from status.tls.nextRenewal.</summary>
    [Fact]
    public void The_copied_certificate_of_another_site_is_reported_when_it_is_due_distrusted_or_expired()
    {
        using var world = new TrustWorld();
        var simulation = world.Simulation;
        simulation.Secret(
            "sites",
            new Dictionary<string, byte[]> { ["replication.key"] = [.. "0123456789abcdef0123456789abcdef"u8] }
        );
        var other = world.NewCA();
        simulation.Secret("other-site", other.Secret("other-site", simulation.Now.UtcDateTime).Data);
        var replication = new ReplicationSpec
        {
            CredentialsSecret = new() { Name = "sites" },
            TlsSecret = new() { Name = "other-site" },
        };
        var spec = Scenario.Spec(1) with { Replication = replication };
        simulation.Apply(TrustWorld.Orders, spec);
        world.RunUntilValid();
        var next = world.Status.NextRenewal!;
        Assert.Equal("other-site", next.Name);
        Assert.Equal(10, (next.NotAfter - next.RenewAt).TotalDays, tolerance: 0.1);

        simulation.Apply(TrustWorld.Orders, spec with { Tls = new() { DistrustedCAs = [TrustWorld.KeyIdOf(other)] } });
        world.RunUntil(() => world.Condition.Reason == nameof(TlsReasons.CAStillTrusted));
        Assert.StartsWith("Secret other-site", world.Condition.Message, StringComparison.Ordinal);

        simulation.RunTo(new DateTimeOffset(next.NotAfter));
        world.RunUntil(() => world.Condition.Reason == nameof(TlsReasons.CertificateExpired));
        Assert.Contains("Secret other-site", world.Condition.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_old_client_CA_of_a_site_stays_until_the_user_confirms_that_the_other_sites_have_the_new_one()
    {
        var world = new TlsWorld(1, new TlsSpec { CAOverlapSeconds = 0 });
        var ca = world.CA(TlsSide.Client) with { Next = TlsWorld.CreateCA(World.Now.AddDays(-1)) };
        var rotation = new RotationStatus { Phase = RotationStatus.WaitingForClients, Replaces = ca.Current.KeyId };
        ClusterView Later() => world.View() with { ObservedAt = World.Now.AddHours(1) };
        Assert.True(ClientOverlap.IsOver(Later(), rotation, ca));

        world.Base.Spec(spec => spec with { Replication = Site.Sites });
        var view = Later();
        Assert.False(ClientOverlap.IsOver(view, rotation, ca));
        Assert.Contains("at every other site", ClientOverlap.Instructions(view, rotation), StringComparison.Ordinal);
        view.Cluster.SetAnnotation(Annotations.ConfirmCARotation, rotation.Replaces);
        Assert.True(ClientOverlap.IsOver(view, rotation, ca));
    }

    [Fact]
    public void A_site_that_has_stepped_down_keeps_renewing_the_certificates_of_its_tenants()
    {
        using var world = new TenantWorld(TenantWorld.Allowing);
        world.Apply(TenantWorld.Spec);
        world.RunUntilReady();
        Certificate Leaf() => CertificateSecret.Leaf(world.Get<V1Secret>("etcd"))!;
        var (first, stored) = (Leaf(), world.Stored.Clone());
        world.Users.Moves.Role = ClusterRole.Standby;
        world.RunUntil(TenantReasons.ClusterUnavailable);

        world.Simulation.RunTo(new DateTimeOffset(first.RenewAt));
        world.RunUntil(() => Leaf().Serial != first.Serial);
        Assert.Equal((first.CommonName, first.IssuerKeyId), (Leaf().CommonName, Leaf().IssuerKeyId));
        Assert.True(Leaf().NotAfter > first.NotAfter.AddDays(30));
        Assert.Equal(stored, world.Stored);
        Assert.DoesNotContain(world.WritesDuring(world.Resync), write =>
            write.Contains("secrets/etcd", StringComparison.Ordinal)
        );
    }
}
