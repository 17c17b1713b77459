using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Xunit;
using static Store.Protocol.Replication.ReplicationService;

namespace Store.Server.Tests;

/// <summary>Two independent clusters with authentication, and the calls that the replication tests share.</summary>
sealed record Sites(TenantCluster A, TenantCluster B) : IAsyncDisposable
{
    public static readonly ByteString All = ByteString.CopyFrom(0);

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public static CallOptions Options => new(deadline: DateTime.UtcNow.AddMinutes(2), cancellationToken: Token);

    public ReplicationServiceClient LinksOfA => new(A.Root.Invoker);

    public ReplicationServiceClient LinksOfB => new(B.Root.Invoker);

    public static async Task<Sites> StartAsync(string[]? a = null, string[]? b = null, int sizeOfB = 1, bool tls = true)
    {
        var started = await Task.WhenAll(
            TenantCluster.StartAsync(1, tls, Token, a ?? []),
            TenantCluster.StartAsync(sizeOfB, tls, Token, b ?? [])
        );
        return new(started[0], started[1]);
    }

    /// <summary>Starts to move a tenant from A to B, and waits until it has a revision.</summary>
    public async Task FollowAsync(long revision, string tenant)
    {
        await LinksOfB.FollowAsync(new() { Tenant = tenant, Source = A.AsSource(tenant) }, Options);
        await LinksOfB.UntilFollowingAsync(revision, Token);
    }

    public static async Task<string> KeysAsync(LoopbackSite site) =>
        string.Join(' ', (await ListAsync(site.Root)).Select(pair => pair.Key.ToStringUtf8()));

    public static async Task<List<KeyValue>> ListAsync(UserClient client) =>
        [
            .. (
                await client.Kv.RangeAsync(
                    new()
                    {
                        Key = All,
                        RangeEnd = All,
                        Serializable = true,
                    },
                    Options
                )
            ).Kvs,
        ];

    public static Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(
        UserClient client,
        long from
    ) =>
        WatchAsync(
            client,
            new WatchCreateRequest
            {
                Key = All,
                RangeEnd = All,
                StartRevision = from,
            }
        );

    public static async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(
        UserClient client,
        WatchCreateRequest request
    )
    {
        var call = client.Watch.Watch(Options);
        await call.RequestStream.WriteAsync(new() { CreateRequest = request }, Token);
        // A server that closes the connection may omit the RST_STREAM frame that follows the trailers. HttpClient then
        // discards the status of a call whose request is still open, unlike the Go client.
        await call.RequestStream.CompleteAsync();
        Assert.True((await NextAsync(call)).Created);
        return call;
    }

    public static async Task<WatchResponse> NextAsync(AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call)
    {
        Assert.True(await call.ResponseStream.MoveNext(Token));
        return call.ResponseStream.Current;
    }

    /// <summary>Asserts that a call fails with a status code, and returns the message.</summary>
    public static async Task<string> RejectedAsync(StatusCode code, Func<Task> call)
    {
        var failure = await Assert.ThrowsAsync<RpcException>(call);
        Assert.True(code == failure.StatusCode, $"{failure.Status}");
        return failure.Status.Detail;
    }

    public async ValueTask DisposeAsync()
    {
        await A.DisposeAsync();
        await B.DisposeAsync();
    }
}
