using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Runs unmodified third-party etcd clients against the store.</summary>
public sealed class ForeignClientTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>
    /// Runs conversation.js, which covers keys, leases, watches, locks, elections and users. The script also runs
    /// against etcd to prove that its expectations are correct.
    /// </summary>
    [Theory]
    [InlineData(Product.Etcd)]
    [InlineData(Product.Store)]
    [Soak(Shard.Compatibility)]
    public async Task The_Microsoft_etcd3_client_for_Node_works_unmodified(Product product)
    {
        var directory = await NodeProgram.InstallAsync("EndToEnd.Tests/Clients/etcd3", Token);
        await using var cluster = await LoopbackCluster.StartAsync(product, 1, Token);
        var result = await Shell.RunAsync(
            "node",
            [Path.Combine(directory, "conversation.js"), cluster[0].ClientUrl],
            null,
            TimeSpan.FromSeconds(60),
            cancellationToken: Token
        );
        Assert.True(
            result.ExitCode == 0 && result.Output.EndsWith("all checks passed\n", StringComparison.Ordinal),
            result.ToString()
        );
    }

    [Theory]
    [InlineData(Product.Etcd)]
    [InlineData(Product.Store)]
    public async Task The_dotnet_etcd_client_works_unmodified(Product product)
    {
        await using var cluster = await LoopbackCluster.StartAsync(product, 1, Token);
        using var client = new EtcdClient(cluster[0].ClientUrl, configureChannelOptions: options =>
            options.Credentials = ChannelCredentials.Insecure
        );

        await client.PutAsync("greeting", "hello", cancellationToken: Token);
        Assert.Equal("hello", await client.GetValAsync("greeting", cancellationToken: Token));
        Assert.Equal("", await client.GetValAsync("nothing", cancellationToken: Token));

        var lease = (await client.LeaseGrantAsync(new() { TTL = 60 }, cancellationToken: Token)).ID;
        var held = await client.LockAsync("mutex", lease, cancellationToken: Token);
        Assert.Equal($"mutex/{lease:x}", held.Key.ToStringUtf8());
        using (var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Token))
        {
            var other = (await client.LeaseGrantAsync(new() { TTL = 60 }, cancellationToken: Token)).ID;
            var second = client.LockAsync("mutex", other, cancellationToken: cancellation.Token);
            Assert.NotSame(second, await Task.WhenAny(second, Task.Delay(300, Token)));
            await cancellation.CancelAsync();
            await Assert.ThrowsAnyAsync<Exception>(() => second);
        }

        await client.UnlockAsync(held.Key.ToStringUtf8(), cancellationToken: Token);
        var campaign = await client.CampaignAsync("office", lease, "one", cancellationToken: Token);
        Assert.Equal("one", (await client.LeaderAsync("office", cancellationToken: Token)).Kv.Value.ToStringUtf8());
        await client.ProclaimAsync(campaign.Leader, "one, updated", cancellationToken: Token);
        Assert.Equal(
            "one, updated",
            (await client.LeaderAsync("office", cancellationToken: Token)).Kv.Value.ToStringUtf8()
        );
        await client.ResignAsync(campaign.Leader, cancellationToken: Token);

        var seen = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var request = new WatchRequest { CreateRequest = new() { Key = ByteString.CopyFromUtf8("watched") } };
        var watching = await client.WatchAsync(
            request,
            (WatchResponse response) =>
            {
                if (response.Events is [var first, ..])
                    seen.TrySetResult(first.Kv.Value.ToStringUtf8());
            },
            cancellationToken: Token
        );
        // The client does not report when the watch is established, so the put is repeated until the watch receives its
        // event.
        while (!seen.Task.IsCompleted)
        {
            await client.PutAsync("watched", "one", cancellationToken: Token);
            await Task.WhenAny(seen.Task, Task.Delay(100, Token));
        }

        Assert.Equal("one", await seen.Task);
        client.CancelWatch(watching);
        await client.LeaseRevokeAsync(new() { ID = lease }, cancellationToken: Token);
    }
}
