using System.Security.Cryptography.X509Certificates;
using k8s.Models;
using Operator.Core.Model;
using Xunit;
using static Operator.Tests.TenantWorld;

namespace Operator.Tests;

/// <summary>Tests the Secret formats, and the renewal of a tenant's certificates and CA.</summary>
public sealed class TenantCertificateTests
{
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("TLS", "etcd/ca.crt", "etcd/tls.crt", "etcd/tls.key")]
    [InlineData("EtcdClient", "etcd/etcd-client-ca.crt", "etcd/etcd-client.crt", "etcd/etcd-client.key")]
    [InlineData(
        "ClusterAPI",
        "etcd-etcd/tls.crt",
        "etcd-apiserver-etcd-client/tls.crt",
        "etcd-apiserver-etcd-client/tls.key"
    )]
    public void The_Secrets_have_exactly_the_entries_of_their_format(string format, string ca, string crt, string key)
    {
        using var world = new TenantWorld(Allowing);
        world.Apply(
            Spec with
            {
                Secret = new() { Name = "etcd", Format = format },
            }
        );
        world.RunUntilReady();
        var entries = (
            from stored in world.Table.List("secrets")
            where ObjectTable.KeyOf(stored).Namespace == Namespace
            let secret = world.Get<V1Secret>(ObjectTable.KeyOf(stored).Name)!
            from entry in secret.Data.Keys
            select ($"{secret.Name()}/{entry}", OwnedSecret.Text(secret, entry)!)
        ).ToDictionary();

        Assert.Equal(new[] { ca, crt, key }.Order(StringComparer.Ordinal), entries.Keys.Order(StringComparer.Ordinal));
        using var client = X509Certificate2.CreateFromPem(entries[crt], entries[key]);
        Assert.Equal(world.TenantUsers, [client.GetNameInfo(X509NameType.SimpleName, forIssuer: false)]);
        Assert.True(CanConnect(world, entries[ca], entries[crt]));
        var clusterCA = world.Get<V1Secret>(SecretNames.CA(Cluster, TlsSide.Client), Simulation.Namespace);
        Assert.False(IsTrusted(world, entries[crt], OwnedSecret.Text(clusterCA, "ca.crt")!));
    }

    /// <summary>
    /// The client behaves like kube-apiserver. It reads its certificate for each connection, but its CA file only when
    /// it starts, which it does every 200 days.
    /// </summary>
    [Fact]
    [Tier2]
    public void A_client_stays_connected_through_renewals_and_a_CA_rotation()
    {
        using var world = new TenantWorld(Allowing);
        world.Apply(Spec);
        world.RunUntilReady();
        string Entry(string key) => OwnedSecret.Text(world.Get<V1Secret>("etcd"), key)!;
        var (first, trusted) = (Entry("ca.crt"), Entry("ca.crt"));
        for (var day = 25; day <= 1900; day += 25)
        {
            world.Simulation.RunTo(world.Simulation.Now.AddDays(25));
            for (var second = 0; second < 12; second++)
            {
                Assert.True(CanConnect(world, trusted, Entry("tls.crt")), $"day {day}, second {second}");
                world.Simulation.Run(TimeSpan.FromSeconds(1));
            }

            if (day % 200 == 0)
                trusted = Entry("ca.crt");
        }

        Assert.DoesNotContain(first, Entry("ca.crt"), StringComparison.Ordinal);
        Assert.DoesNotContain(first, world.Stored.Endpoint.ClientCaPem.ToStringUtf8(), StringComparison.Ordinal);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Emptying_the_CA_Secret_invalidates_the_old_certificates_and_issues_new_ones()
    {
        using var world = new TenantWorld(Allowing);
        world.Apply(Spec);
        world.RunUntilReady();
        string Entry(string key) => OwnedSecret.Text(world.Get<V1Secret>("etcd"), key)!;
        var leaked = Entry("tls.crt");
        world.Resync();
        world.Edit("secrets", Simulation.Key(world.CASecret.Name()), secret => secret.Remove("data"));
        world.Resync();
        Assert.True(CanConnect(world, Entry("ca.crt"), Entry("tls.crt")));
        Assert.False(CanConnect(world, Entry("ca.crt"), leaked));
    }

    [Fact]
    public void A_lost_CA_Secret_is_recovered_from_the_store()
    {
        using var world = new TenantWorld(Allowing);
        world.Apply(Spec);
        world.RunUntilReady();
        var issued = world.Get<V1Secret>("etcd");
        world.Simulation.Delete("secrets", world.CASecret.Name());
        world.Resync();
        Assert.NotNull(world.CASecret);
        Assert.True(CanConnect(world, OwnedSecret.Text(issued, "ca.crt")!, OwnedSecret.Text(issued, "tls.crt")!));
    }

    /// <summary>A restore reverts the store's copy, and a standby's Secret misses the replacement.</summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replaced_CA_does_not_return_from_an_outdated_copy(bool isStoreOutdated)
    {
        using var world = new TenantWorld(Allowing);
        world.Apply(Spec);
        world.RunUntilReady();
        world.Resync();
        var key = Simulation.Key(world.CASecret.Name());
        var (data, endpoint) = (world.Table.Get("secrets", key)!["data"]!, world.Stored.Endpoint);
        world.Edit("secrets", key, secret => secret.Remove("data"));
        world.Resync();
        var replaced = world.Stored.Endpoint.ClientCaPem;

        if (isStoreOutdated)
            world.Stored.Endpoint = endpoint;
        else
            world.Edit("secrets", key, secret => secret["data"] = data.DeepClone());
        world.Resync();

        Assert.NotEqual(endpoint.ClientCaPem, replaced);
        Assert.Equal(replaced, world.Stored.Endpoint.ClientCaPem);
    }

    static bool CanConnect(TenantWorld world, string ca, string certificate) =>
        IsTrusted(world, world.Stored.Endpoint.CertificatePem.ToStringUtf8(), ca)
        && IsTrusted(world, certificate, world.Stored.Endpoint.ClientCaPem.ToStringUtf8());

    internal static bool IsTrusted(TenantWorld world, string pem, string bundle)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.ImportFromPem(bundle);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.VerificationTime = world.Simulation.Now.UtcDateTime;
        return chain.Build(certificate);
    }
}
