using Operator.Api;
using Xunit;

namespace Operator.Tests;

/// <summary>Verifies that the CA Secrets are retained for as long as the cluster's data exists.</summary>
public sealed class SecretRetentionTests : IDisposable
{
    const string Orders = Scenario.Cluster,
        Retain = RetentionPolicySpec.Retain,
        Delete = RetentionPolicySpec.Delete;

    readonly Simulation simulation = new();

    public void Dispose() => simulation.Dispose();

    [Theory]
    [InlineData(Retain)]
    [InlineData(Delete)]
    [Tier2]
    public void A_recreated_cluster_with_retained_volumes_has_the_same_CAs_and_client_Secret(string earlier)
    {
        Apply(earlier);
        Apply(Retain);
        var client = simulation.Tls.ClientOf(Orders);
        DeleteCluster();
        var retained = Secrets();
        Assert.Equal(["orders-client-ca", "orders-client-tls", "orders-peer-ca"], retained.Keys);
        Apply(Retain);
        Assert.Null(simulation.Tls.RejectionOf(client));
        Assert.Empty(retained.Except(Secrets()));
    }

    [Theory]
    [InlineData(Retain)]
    [InlineData(Delete)]
    public void The_Secrets_are_deleted_with_the_volumes(string earlier)
    {
        Apply(earlier);
        Apply(Delete);
        DeleteCluster();
        Assert.Empty(Secrets());
    }

    [Fact]
    public void A_recreated_cluster_accepts_a_root_password_that_was_changed_in_the_meantime()
    {
        var spec = Scenario.WithAuth(Scenario.Spec(1));
        foreach (var password in new[] { "first", "second" })
        {
            simulation.Secret(spec.Auth!.RootSecret.Name, password);
            simulation.Apply(Orders, spec);
            simulation.RunUntilSettled(Orders);
            Assert.Equal(password, simulation.Store.Groups.Single().Users.Users["root"].Password);
            DeleteCluster();
        }
    }

    [Fact]
    public void A_foreign_Secret_with_the_name_of_a_CA_Secret_is_not_used()
    {
        simulation.Secret("orders-client-ca", "something else");
        var before = Secrets();
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Empty(before.Except(Secrets()));
        Assert.False(simulation.HasMember("orders-1"));
    }

    void Apply(string whenDeleted)
    {
        var storage = new StorageSpec { RetentionPolicy = new() { WhenDeleted = whenDeleted } };
        simulation.Apply(Orders, Scenario.Spec(1) with { Storage = storage });
        simulation.RunUntilSettled(Orders);
    }

    void DeleteCluster()
    {
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
    }

    Dictionary<string, string> Secrets() =>
        simulation
            .Table.List("secrets")
            .ToDictionary(secret => ObjectTable.KeyOf(secret).Name, secret => secret["data"]!.ToJsonString());
}
