using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;
using static Operator.Tests.TrustWorld;

namespace Operator.Tests;

/// <summary>Tests that the CA of cert-manager or of user-provided certificates can change without an outage.</summary>
public sealed class ExternalRotationTests : IDisposable
{
    readonly TrustWorld world = new();

    Simulation Simulation => world.Simulation;

    public void Dispose() => world.Dispose();

    [Fact]
    public void A_new_key_of_the_cert_manager_CA_interrupts_no_member_and_no_client()
    {
        Simulation.InstallCertManager();
        world.Start(IssuedBy(CertManager));
        var old = Simulation.Tls.ClientOf(Orders);
        var next = Simulation.CertManager!.CA = world.NewCA();
        Simulation.CertManager.Renew("orders-1-server-tls");
        Simulation.CertManager.Renew("orders-2-peer-tls");
        world.ServeUntil(old, world.IsWaitingForClients);

        Simulation.Run(TimeSpan.FromSeconds(5));
        var renewed = Simulation.Tls.ClientOf(Orders);
        Assert.NotEqual(old.Certificate, renewed.Certificate);
        world.Confirm();
        world.ServeUntil(renewed, () => world.TrustsOnly(next));
        world.RunUntil(() => Simulation.Tls.RejectionOf(renewed with { Certificate = old.Certificate }) is not null);
        Assert.DoesNotContain(Simulation.Writes.Writes, write =>
            write.StartsWith("DELETE pods/", StringComparison.Ordinal)
        );
    }

    [Fact]
    [Tier2]
    public void Members_restart_and_join_while_old_and_new_clients_of_a_provided_CA_overlap()
    {
        var (first, next) = (world.NewCA(), world.NewCA());
        world.Provide(first);
        world.Start(IssuedBy(Provided));
        var (old, renewed) = (world.ClientOf(first, first.Pem), world.ClientOf(next, first.Pem + next.Pem));
        world.Provide(next);
        Simulation.Safety.RecordDisruption();
        Simulation.Delete("pods", "orders-2-0");
        world.RunUntil(() => world.IsWaitingForClients() && Simulation.IsSettled(Orders));

        world.Apply(IssuedBy(Provided), replicas: 5);
        world.RunUntil(() => Simulation.IsSettled(Orders));
        Assert.Null(Simulation.Tls.RejectionOf(old));
        world.Confirm();
        world.ServeUntil(renewed, () => world.TrustsOnly(next));
    }

    [Fact]
    [Tier2]
    public void A_new_member_that_is_the_first_with_the_new_CA_starts_once_the_others_trust_it()
    {
        Simulation.InstallCertManager();
        world.Start(IssuedBy(CertManager), replicas: 1);
        var next = Simulation.CertManager!.CA = world.NewCA();
        world.Apply(IssuedBy(CertManager));
        world.RunUntil(() => world.IsWaitingForClients() && Simulation.IsSettled(Orders));
        world.Confirm();
        world.RunUntil(() => world.TrustsOnly(next));
    }

    [Fact]
    [Tier2]
    public void A_rotation_completes_although_the_operator_crashes_after_each_write()
    {
        Simulation.InstallCertManager();
        world.Start(IssuedBy(CertManager) with { CAOverlapSeconds = 0 });
        var next = Simulation.CertManager!.CA = world.NewCA();
        Simulation.CertManager.Renew("orders-operator-tls");
        Simulation.CertManager.Renew("orders-3-peer-tls");
        Simulation.RunUntil(
            () =>
            {
                Simulation.Writes.CrashAt = (Simulation.Writes.Writes.Count, false);
                return world.TrustsOnly(next);
            },
            TimeSpan.FromMinutes(15),
            () => Simulation.Describe(Orders)
        );
        Assert.True(Simulation.Crashes > 30, $"only {Simulation.Crashes} crashes");
    }

    [Fact]
    [Tier2]
    public void An_unreachable_member_keeps_the_old_CA_in_use()
    {
        var first = world.NewCA();
        world.Provide(first);
        world.Start(IssuedBy(Provided));
        Simulation.Safety.RecordDisruption();
        Simulation.Kubernetes.KillNode(
            SimulatedKubernetes.NodeOf(Simulation.Table.Get("pods", Simulation.Key("orders-3-0"))!)
        );
        world.Provide(world.NewCA());
        Simulation.Run(TimeSpan.FromSeconds(30));
        Assert.Equal(RotationStatus.Announcing, world.Status.PeerRotation!.Phase);
        Assert.Null(Simulation.Tls.RejectionOf(world.ClientOf(first, first.Pem)));
        Assert.Contains(Simulation.Cluster(Orders).Status!.Blocked!, blocked =>
            blocked.Reason == TlsReasons.CANotTrustedYet
            && blocked.Message!.StartsWith("orders-3", StringComparison.Ordinal)
        );
    }

    [Fact]
    [Tier2]
    public void Without_confirmation_the_members_switch_before_their_old_certificates_expire()
    {
        var (first, next) = (world.NewCA(), world.NewCA());
        world.Provide(first);
        world.Start(IssuedBy(Provided), replicas: 1);
        var expiry = world.Status.NextRenewal!.NotAfter;
        Simulation.RunTo(Simulation.Now.AddDays(20));
        world.Provide(next);
        world.RunUntil(world.IsWaitingForClients);
        var end = world.Status.ClientRotation!.OverlapEndsAt!.Value;
        Assert.Equal(2.5, (expiry - end).TotalDays, tolerance: 0.1);
        Assert.True(world.Status.NextRenewal!.RenewAt > end, "an alert would report the held certificate as overdue");
        Simulation.RunTo(new DateTimeOffset(end));
        world.ServeUntil(world.ClientOf(next, first.Pem + next.Pem), () => world.TrustsOnly(next));
    }

    [Fact]
    public void A_CA_that_is_reissued_with_its_old_key_needs_no_rotation()
    {
        var ca = world.NewCA();
        world.Provide(ca);
        world.Start(IssuedBy(Provided), replicas: 1);
        var now = Simulation.Now.UtcDateTime;
        var (pem, key) = ca.Sign(["*.orders-peers.shop.svc"], now, now.AddDays(40));
        var reissued = ca.PemWithValidity(now.AddDays(-1), now.AddDays(900));
        Simulation.Secret(Corporate, ExternalCA.Secret(Corporate, pem, key, reissued).Data);
        world.RunUntil(() =>
        {
            Assert.Null(world.Status.ClientRotation);
            return world.Status.TrustedCAs!.All(one => one.NotAfter > now.AddDays(800));
        });
    }

    [Theory]
    [Tier2]
    [InlineData(false)]
    [InlineData(true)]
    public void A_compromised_CA_is_removed_without_a_confirmation(bool isCertManager)
    {
        Simulation.InstallCertManager();
        var (stolen, next) = (Simulation.CertManager!.CA, world.NewCA());
        world.Provide(stolen);
        var tls = IssuedBy(isCertManager ? CertManager : Provided);
        world.Start(tls);
        Simulation.Tls.AllowsFailures = true;
        world.Apply(tls with { DistrustedCAs = [KeyIdOf(stolen)] });
        world.RunUntil(() => world.Condition.Reason == nameof(TlsReasons.CertificateUntrusted));
        Assert.Contains("spec.tls.distrustedCAs", world.Condition.Message, StringComparison.Ordinal);

        world.Provide(Simulation.CertManager.CA = next);
        if (isCertManager)
        {
            Simulation.CertManager.Renew("orders-client-tls");
            Simulation.CertManager.Renew("orders-1-peer-tls");
        }

        world.RunUntil(() => world.TrustsOnly(next));
        world.RunUntilValid();
        Assert.Null(Simulation.Tls.RejectionOf(world.ClientOf(next, next.Pem)));
        Assert.NotNull(Simulation.Tls.RejectionOf(world.ClientOf(stolen, next.Pem)));
    }

    /// <summary>The operator of release 0.1.0 lets cert-manager write the Secrets that the pods mount.</summary>
    [Fact]
    [Tier2]
    public void Secrets_that_cert_manager_maintains_become_copies_without_a_restart_or_a_gap()
    {
        Simulation.InstallCertManager();
        world.Start(IssuedBy(CertManager));
        Simulation.StopOperators();
        foreach (var item in Simulation.Table.List("certificates"))
        {
            var certificate = (JsonObject)item.DeepClone();
            var name = (string)certificate["metadata"]!["name"]!;
            certificate["spec"]!["secretName"] = name;
            certificate["metadata"]!["annotations"]![Annotations.AppliedHash] = "earlier";
            Simulation.Table.Put("certificates", certificate);
            Simulation.Delete("secrets", name);
            Simulation.Delete("secrets", SecretNames.Issued(name));
            Simulation.CertManager!.Renew(name);
        }

        Simulation.Run(TimeSpan.FromSeconds(30));
        var (old, writes) = (Simulation.Tls.ClientOf(Orders), Simulation.Writes.Writes.Count);
        Simulation.CertManager!.CA = world.NewCA();
        Simulation.StartOperator();
        world.ServeUntil(old, world.IsWaitingForClients);
        Assert.DoesNotContain(Simulation.Writes.Writes.Skip(writes), write =>
            write.StartsWith("DELETE", StringComparison.Ordinal)
        );
    }
}
