using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests leases with many keys. Any client can attach as many keys to a lease as the quota allows.</summary>
[Tier2]
public sealed class LargeLeaseTests
{
    const int KeysPerTxn = 100;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_keys_of_a_lease_are_returned_only_if_they_fit_in_the_response_memory_limit()
    {
        await using var store = await MemberProcess.StartSingleAsync("--max-read-response-bytes=1048576");
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var leases = new Lease.LeaseClient(channel);
        await leases.LeaseGrantAsync(new() { ID = 7, TTL = 1_000 }, cancellationToken: Token);

        await AttachKeysAsync(channel, from: 0, to: 2_500);
        var lease = await leases.LeaseTimeToLiveAsync(new() { ID = 7, Keys = true }, cancellationToken: Token);
        Assert.Equal(Enumerable.Range(0, 2_500).Select(Key), lease.Keys);
        Assert.Equal(1_000, lease.GrantedTTL);

        await AttachKeysAsync(channel, from: 2_500, to: 10_000);
        var rejected = await Assert.ThrowsAsync<RpcException>(async () =>
            await leases.LeaseTimeToLiveAsync(new() { ID = 7, Keys = true }, cancellationToken: Token)
        );
        Assert.Equal(StatusCode.ResourceExhausted, rejected.StatusCode);
        Assert.Empty((await leases.LeaseTimeToLiveAsync(new() { ID = 7 }, cancellationToken: Token)).Keys);
    }

    static async Task AttachKeysAsync(GrpcChannel channel, int from, int to)
    {
        var kv = new KV.KVClient(channel);
        for (var first = from; first < to; first += KeysPerTxn)
        {
            var puts = Enumerable
                .Range(first, KeysPerTxn)
                .Select(i => new RequestOp
                {
                    RequestPut = new() { Key = Key(i), Lease = 7 },
                });
            await kv.TxnAsync(new() { Success = { puts } }, cancellationToken: Token);
        }
    }

    static ByteString Key(int number) => ByteString.CopyFromUtf8($"key{number:d7}");
}
