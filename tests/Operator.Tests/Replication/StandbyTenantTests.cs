using Google.Protobuf;
using Operator.Core.Tenants;
using Store.Protocol.Replication;
using Xunit;

namespace Operator.Tests;

public sealed class StandbyTenantTests
{
    [Fact]
    public void A_StoreTenant_waits_until_its_cluster_is_the_primary()
    {
        using var world = new TenantWorld(TenantWorld.Allowing);
        world.Users.Moves.Role = ClusterRole.Standby;
        world.Resync();
        world.Apply(TenantWorld.Spec);
        world.RunUntil(TenantReasons.ClusterUnavailable);
        world.Resync();
        Assert.Empty(world.Users.Tenants.All);
        Assert.Equal(0, world.Simulation.ReconcileErrors);
        (world.Users.Moves.Role, world.Users.Moves.Epoch) = (ClusterRole.Primary, 1);
        world.RunUntilReady();
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public void A_promoted_cluster_revokes_only_the_users_of_its_own_deleted_StoreTenants(bool isOwn, bool hasCASecret)
    {
        using var world = new TenantWorld(TenantWorld.Allowing);
        world.Apply(TenantWorld.Spec);
        world.RunUntilReady();
        world.Users.Moves.Epoch = 1;
        if (!isOwn && world.Users.Tenants.All.Values.Single().Endpoint is var endpoint)
            endpoint.Issuer = ByteString.CopyFromUtf8(
                endpoint.Issuer.ToStringUtf8().Replace("\"users.", "\"users.other-site", StringComparison.Ordinal)
            );
        if (!hasCASecret)
            world.Simulation.Delete("secrets", Simulation.Namespace, world.CASecret!.Metadata.Name);
        world.Delete("storetenants", TenantWorld.Name);
        world.Resync();
        Assert.Equal(isOwn ? 0 : 1, world.TenantUsers.Count);
    }
}
