using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.V3electionpb;
using Xunit;

namespace Store.Server.Tests;

[Tier2]
public sealed class TenantElectionTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    static CallOptions Options => new(deadline: DateTime.UtcNow.AddMinutes(1), cancellationToken: Token);

    [Fact]
    public async Task An_observer_follows_the_leader_of_its_tenant_and_not_the_key_of_that_name_outside_it()
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Token);
        var shop = await cluster.CreateTenantAsync("shop");
        await shop.PutAsync("office/1", "elected");
        var office = new LeaderRequest { Name = ByteString.CopyFromUtf8("office") };
        using var observer = new Election.ElectionClient(shop.Invoker).Observe(office, Options);
        Assert.True(await observer.ResponseStream.MoveNext(Token));

        await cluster.Root.PutAsync("office/1", "secret");
        await shop.PutAsync("office/1", "proclaimed");

        Assert.True(await observer.ResponseStream.MoveNext(Token));
        Assert.Equal("proclaimed", observer.ResponseStream.Current.Kv.Value.ToStringUtf8());
    }
}
