using System.Text;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;
using static Operator.Tests.TrustWorld;

namespace Operator.Tests;

/// <summary>Tests how users add CAs to the trust bundle, and remove compromised ones.</summary>
public sealed class TrustBundleTests : IDisposable
{
    const string Company = "company",
        Key = "trust-bundle.pem";

    static readonly TlsSpec WithConfigMap = new()
    {
        Client = new()
        {
            TrustBundle = new()
            {
                ConfigMap = new() { Name = Company, Key = Key },
            },
        },
    };

    readonly TrustWorld world = new();

    Simulation Simulation => world.Simulation;

    public void Dispose() => world.Dispose();

    [Fact]
    public void Members_trust_the_CAs_in_a_ConfigMap_until_the_user_removes_them_from_it()
    {
        var (first, second) = (world.NewCA(), world.NewCA());
        world.ConfigMap(Company, Key, first.Pem + second.Pem);
        world.Start(WithConfigMap, replicas: 1);
        var own = Simulation.Tls.ClientOf(Orders);
        var client = world.ClientOf(first, own.Trusted!);
        Assert.Null(Simulation.Tls.RejectionOf(client));

        Simulation.Delete("configmaps", Company);
        world.ServeUntil(client, () => world.Condition is { Status: "False", Reason: nameof(Reason.SecretMissing) });
        Assert.StartsWith("ConfigMap company, referenced by spec.tls.client.trustBundle,", world.Condition.Message);
        Simulation.Run(TimeSpan.FromSeconds(40));
        Assert.Null(Simulation.Tls.RejectionOf(client));

        world.ConfigMap(Company, Key, second.Pem);
        world.ServeUntil(own, () => Simulation.Tls.RejectionOf(client) is not null);
        Assert.Null(Simulation.Tls.RejectionOf(world.ClientOf(second, own.Trusted!)));
    }

    [Fact]
    public void A_provided_Secret_needs_no_CA_of_its_own_with_a_trust_bundle()
    {
        var ca = world.NewCA();
        var entries = ca.Secret(Corporate, Simulation.Now.UtcDateTime, "*.orders-peers.shop.svc").Data;
        Simulation.Secret(Company, new Dictionary<string, byte[]> { ["ca.crt"] = entries["ca.crt"] });
        entries.Remove("ca.crt");
        Simulation.Secret(Corporate, entries);
        var bundle = new TrustBundleSpec { Secret = new() { Name = Company } };
        world.Start(
            new TlsSpec
            {
                Client = new() { Issuer = Provided, TrustBundle = bundle },
                Peer = new() { Issuer = Provided, TrustBundle = bundle },
            },
            replicas: 1
        );
        Assert.Null(Simulation.Tls.RejectionOf(world.ClientOf(ca, ca.Pem)));
    }

    [Fact]
    public void A_distrusted_intermediate_CA_is_reported_for_as_long_as_its_root_is_trusted()
    {
        var root = world.NewCA();
        var (stolen, next) = (root.Intermediate(), root.Intermediate());
        world.ConfigMap(Company, Key, root.Pem + stolen.Pem + next.Pem);
        world.Start(WithConfigMap, replicas: 1);
        world.ConfigMap(Company, Key, root.Pem + next.Pem);
        world.Apply(WithConfigMap with { DistrustedCAs = [KeyIdOf(stolen)] }, replicas: 1);
        Simulation.Run(TimeSpan.FromSeconds(30));
        Assert.DoesNotContain(stolen.Pem, Simulation.Tls.ClientOf(Orders).Trusted!, StringComparison.Ordinal);
        Assert.Equal(("False", nameof(TlsReasons.CAStillTrusted)), (world.Condition.Status, world.Condition.Reason));
        Assert.Contains($"add {KeyIdOf(root)} to", world.Condition.Message, StringComparison.Ordinal);
        Assert.Contains(world.Status.TrustedCAs!, ca => ca.KeyId == KeyIdOf(stolen));

        world.Apply(WithConfigMap with { DistrustedCAs = [KeyIdOf(stolen), KeyIdOf(root)] }, replicas: 1);
        world.RunUntilValid();
        Assert.DoesNotContain(world.Status.TrustedCAs!, ca => ca.KeyId == KeyIdOf(stolen));
        Assert.Contains(world.Status.TrustedCAs!, ca => ca.KeyId == KeyIdOf(next));
    }

    [Fact]
    public void A_certificate_whose_chain_contains_a_distrusted_CA_is_not_valid()
    {
        var (root, now) = (world.NewCA(), Simulation.Now.UtcDateTime);
        var stolen = root.Intermediate();
        var (pem, key) = stolen.Sign(["*.orders-peers.shop.svc"], now.AddHours(-1), now.AddDays(30));
        Simulation.Secret(Corporate, ExternalCA.Secret(Corporate, pem + stolen.Pem, key, root.Pem).Data);
        world.Apply(IssuedBy(Provided) with { DistrustedCAs = [KeyIdOf(stolen)] }, replicas: 1);
        Simulation.Run(TimeSpan.FromSeconds(5));
        Assert.Equal(nameof(TlsReasons.CertificateUntrusted), world.Condition.Reason);
        Assert.Contains("spec.tls.distrustedCAs", world.Condition.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("other", 1, "must have PEM certificates in the key trust-bundle.pem")]
    [InlineData(Key, 0, "must have PEM certificates in the key trust-bundle.pem")]
    [InlineData(Key, 80, "has more than 32 KiB of CAs")]
    public void An_unusable_bundle_is_reported(string key, int count, string expected)
    {
        var text = "# CAs\n" + string.Concat(Enumerable.Range(0, count).Select(_ => world.NewCA().Pem));
        var entries = new Dictionary<string, byte[]> { [key] = Encoding.UTF8.GetBytes(text) };
        var (reason, message) = TrustBundle
            .Read(WithConfigMap.Client.TrustBundle!, TlsSide.Client, entries)
            .Problem!.Value;
        Assert.Equal(Reason.SecretInvalid, reason);
        Assert.Contains(expected, message, StringComparison.Ordinal);
    }

    [Theory]
    [Tier2]
    [InlineData(false)]
    [InlineData(true)]
    public void A_compromised_self_signed_CA_is_replaced_without_a_confirmation(bool isRotating)
    {
        world.Start(new TlsSpec());
        var stolen = Simulation.Tls.ClientOf(Orders);
        Assert.Null(world.Status.TrustedCAs);
        var keys = TlsSides
            .All.Select(side => Simulation.Table.Get("secrets", Simulation.Key(SecretNames.CA(Orders, side))))
            .Select(secret => Convert.FromBase64String((string)secret!["data"]!["ca.crt"]!))
            .Select(pem => TrustedCA.In(pem)[0].KeyId)
            .ToList();
        var tls = new TlsSpec { RotateCABefore = isRotating ? $"{Simulation.Now.UtcDateTime:s}Z" : null };
        world.Apply(tls);
        world.RunUntil(() => !isRotating || world.IsWaitingForClients());

        Simulation.Tls.AllowsFailures = true;
        world.Apply(tls with { DistrustedCAs = keys });
        world.RunUntil(() => world.Status.TrustedCAs?.Any(ca => keys.Contains(ca.KeyId)) is false);
        world.RunUntilValid();
        var current = Simulation.Tls.ClientOf(Orders);
        Assert.Null(Simulation.Tls.RejectionOf(current));
        Assert.NotNull(Simulation.Tls.RejectionOf(current with { Certificate = stolen.Certificate }));
    }
}
