using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Tenants;
using Xunit;
using WatchCall = Grpc.Core.AsyncDuplexStreamingCall<
    Store.Protocol.Etcdserverpb.WatchRequest,
    Store.Protocol.Etcdserverpb.WatchResponse
>;

namespace Store.Server.Tests;

/// <summary>Tests the limits that each member enforces, on a member that runs two requests per client.</summary>
[Tier2]
public sealed class TenantLimitTests(TenantLimitTests.Fixture fixture) : IClassFixture<TenantLimitTests.Fixture>
{
    readonly TenantCluster cluster = fixture.Cluster;

    static CancellationToken Canceled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Watches_are_counted_across_the_users_and_streams_of_a_tenant()
    {
        var first = await cluster.CreateTenantAsync("watches", new() { MaxWatches = 2 });
        await cluster.AddUserAsync("colleague", "store:tenant:watches");
        var (second, other) = (await cluster.ConnectAsync("colleague"), await cluster.CreateTenantAsync("neighbor"));
        using WatchCall a = Open(first),
            b = Open(second),
            c = Open(other);

        Assert.True(await CreateAsync(a) && await CreateAsync(b));
        Assert.False(await CreateAsync(b));
        Assert.True(await CreateAsync(c));

        await SendAsync(a, new() { CancelRequest = new() { WatchId = 0 } });
        Assert.True(await CreateAsync(b));
        Assert.False(await CreateAsync(a));
        b.Dispose();
        await Wait.UntilAsync(() => CreateAsync(a));
    }

    [Fact]
    public async Task A_connection_above_the_limit_is_rejected_until_another_closes()
    {
        var first = await cluster.CreateTenantAsync("connections", new() { MaxConnections = 1 });
        var second = await cluster.ConnectAsync("connections");
        await first.PutAsync("k");

        Assert.Equal(StatusCode.ResourceExhausted, await CodeAsync(second.GetAsync("k")));
        Assert.Equal(StatusCode.OK, await CodeAsync(first.GetAsync("k")));
        first.Dispose();
        await Wait.UntilAsync(async () => await CodeAsync(second.GetAsync("k")) == StatusCode.OK);
    }

    [Fact]
    public async Task Writes_above_the_rate_wait_without_blocking_reads_deletes_or_other_tenants()
    {
        const int Rate = 10_000;
        var tenant = await cluster.CreateTenantAsync("rate", new() { WriteBytesPerSecond = Rate });
        var other = await cluster.CreateTenantAsync("bystander");
        await Task.WhenAll(tenant.PutAsync("old"), other.PutAsync("k"));
        // This write uses the burst of 30 s and another 13 s. At most four of the next ones fit into the longest delay.
        await tenant.PutAsync("large", new string('x', 43 * Rate));
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(Canceled);
        var put = new PutRequest
        {
            Key = ByteString.CopyFromUtf8("late"),
            Value = ByteString.CopyFrom(new byte[Rate / 2]),
        };
        var writes = Enumerable
            .Range(0, 30)
            .Select(_ => CodeAsync(tenant.Kv.PutAsync(put, cancellationToken: cancel.Token).ResponseAsync))
            .ToList();

        Assert.Equal(StatusCode.ResourceExhausted, await await Task.WhenAny(writes));
        await tenant.Kv.DeleteRangeAsync(new() { Key = ByteString.CopyFromUtf8("old") }, cancellationToken: Canceled);
        await other.PutAsync("k");
        Assert.Null(await tenant.GetAsync("late"));
        Assert.InRange(writes.Count(write => !write.IsCompleted), 3, 29);
        await cancel.CancelAsync();
        await Task.WhenAll(writes);

        await SetLimitsAsync("rate", new() { WriteBytesPerSecond = -1 });
        await tenant.PutAsync("late");
    }

    [Fact]
    public async Task A_delayed_write_is_applied()
    {
        var tenant = await cluster.CreateTenantAsync("delayed", new() { WriteBytesPerSecond = 10_000 });
        await tenant.PutAsync("large", new string('x', 305_000));
        await tenant.PutAsync("k", "v");
        Assert.Equal("v", await tenant.GetAsync("k"));
    }

    async Task SetLimitsAsync(string tenant, TenantLimits limits) =>
        await cluster.Root.Tenants.UpdateAsync(new() { Name = tenant, Limits = limits }, cancellationToken: Canceled);

    static WatchCall Open(UserClient client) => client.Watch.Watch(cancellationToken: Canceled);

    static async Task<bool> CreateAsync(WatchCall call) =>
        !(await SendAsync(call, new() { CreateRequest = new() { Key = ByteString.CopyFromUtf8("k") } })).Canceled;

    static async Task<WatchResponse> SendAsync(WatchCall call, WatchRequest request)
    {
        await call.RequestStream.WriteAsync(request, Canceled);
        Assert.True(await call.ResponseStream.MoveNext(Canceled));
        return call.ResponseStream.Current;
    }

    static async Task<StatusCode> CodeAsync(Task call) =>
        await Record.ExceptionAsync(() => call) is { } error
            ? Assert.IsType<RpcException>(error).StatusCode
            : StatusCode.OK;

    public sealed class Fixture : IAsyncLifetime
    {
        public TenantCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            Cluster = await TenantCluster.StartAsync(1, tls: false, CancellationToken.None, "--max-client-requests=2");

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
