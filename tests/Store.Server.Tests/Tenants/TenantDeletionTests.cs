using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Tenants;
using Xunit;

namespace Store.Server.Tests;

[Soak(Shard.Tenants)]
public sealed class TenantDeletionTests
{
    const int Keys = 20_000;
    const int KeysPerTxn = 5_000;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    static CallOptions Options => new(deadline: DateTime.UtcNow.AddMinutes(1), cancellationToken: Token);

    [Fact]
    public async Task A_large_deletion_does_not_block_a_small_one_and_resumes_on_the_next_leader()
    {
        await using var cluster = await TenantCluster.StartAsync(3, tls: true, Token, $"--max-txn-ops={KeysPerTxn}");
        var large = await cluster.CreateTenantAsync("large", new() { WriteBytesPerSecond = -1 });
        await FillAsync(large);
        await (await cluster.CreateTenantAsync("small")).PutAsync("0");
        await (await cluster.CreateTenantAsync("kept")).PutAsync("0", "kept");
        var leader = await cluster.LeaderAsync();
        var survivor = (leader + 1) % 3;
        var root = await cluster.ConnectAsync("root", survivor);

        var deleting = (await root.Tenants.DeleteAsync(new() { Name = "large", WithData = true }, Options)).Tenant;
        await root.Tenants.DeleteAsync(new() { Name = "small", WithData = true }, Options);
        await WaitUntilGoneAsync(root, "small");
        var partial = (await root.Tenants.GetAsync(new() { Name = "large" }, Options)).Tenant;
        var fenced = await Assert.ThrowsAsync<RpcException>(() => large.GetAsync("0"));
        cluster.Members[leader].Kill();

        Assert.Equal((TenantState.Deleting, StatusCode.Unavailable), (partial.State, fenced.StatusCode));
        Assert.InRange(partial.Keys, Keys / 4, Keys - 1);
        Assert.Equal(Keys, partial.Keys + partial.Operation.ChangedKeys);
        await WaitUntilGoneAsync(root, "large");
        var everything = new RangeRequest
        {
            Key = ByteString.CopyFrom(0),
            RangeEnd = ByteString.CopyFrom(0),
            Limit = 2,
        };
        var left = Assert.Single((await root.Kv.RangeAsync(everything, Options)).Kvs);
        Assert.False(left.Key.Span.StartsWith(deleting.Prefix.Span));
        Assert.Equal("kept", await (await cluster.ConnectAsync("kept", survivor)).GetAsync("0"));
    }

    static async Task FillAsync(UserClient user)
    {
        var lease = await user.Leases.LeaseGrantAsync(new() { TTL = 3_600 }, Options);
        foreach (var keys in Enumerable.Range(0, Keys).Chunk(KeysPerTxn))
        {
            var puts = keys.Select(key => new RequestOp
            {
                RequestPut = new() { Key = ByteString.CopyFromUtf8($"{key}"), Lease = key % 100 == 0 ? lease.ID : 0 },
            });
            await user.Kv.TxnAsync(new() { Success = { puts } }, Options);
        }
    }

    static Task<Exception?> WaitUntilGoneAsync(UserClient root, string name) =>
        Wait.ForAsync(
            () =>
                Record.ExceptionAsync(async () => await root.Tenants.GetAsync(new() { Name = name }, Options)).AsTask(),
            failure => failure is RpcException { StatusCode: StatusCode.NotFound },
            TimeSpan.FromMinutes(3)
        );
}
