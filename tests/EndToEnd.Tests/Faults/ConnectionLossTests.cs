using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Drops a follower's connection to the leader while a forwarded request is in flight. The connection is reestablished
/// well before the election timeout.
/// </summary>
public sealed class ConnectionLossTests
{
    static readonly ByteString Key = ByteString.CopyFromUtf8("a");

    [Fact]
    public async Task The_lost_request_fails_with_connection_lost_and_the_next_request_succeeds()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var links = new Dictionary<MemberProcess, SeverableLink>();
        await using var cluster = LoopbackCluster.Create(
            Product.Store,
            3,
            directory: null,
            "--heartbeat-interval=100",
            "--election-timeout=3000"
        );
        try
        {
            foreach (var member in cluster.Members)
            {
                var backendPort = Ports.Allocate();
                links[member] = new SeverableLink(member.PeerPort, backendPort);
                member.Start($"--listen-peer-urls=http://127.0.0.1:{backendPort}");
            }
            await cluster.WaitUntilReadyAsync(cancellationToken);
            var leader = await cluster.LeaderAsync(cancellationToken);
            var follower = new KV.KVClient(cluster.Members.First(member => member != leader).Channel);

            links[leader].DropNext();
            var large = new PutRequest { Key = Key, Value = ByteString.CopyFrom(new byte[100_000]) };
            var lost = await Assert.ThrowsAsync<RpcException>(async () =>
                await follower.PutAsync(large, cancellationToken: cancellationToken)
            );
            Assert.True(links[leader].HasDropped);
            Assert.Equal(
                (StatusCode.Unavailable, "etcdserver: request timed out, possibly due to connection lost"),
                (lost.StatusCode, lost.Status.Detail)
            );

            Assert.Empty(
                (await follower.RangeAsync(new RangeRequest { Key = Key }, cancellationToken: cancellationToken)).Kvs
            );
            await follower.PutAsync(large, cancellationToken: cancellationToken);
            Assert.Single(
                (await follower.RangeAsync(new RangeRequest { Key = Key }, cancellationToken: cancellationToken)).Kvs
            );
            Assert.Same(leader, await cluster.LeaderAsync(cancellationToken));
        }
        finally
        {
            foreach (var link in links.Values)
                await link.DisposeAsync();
        }
    }
}
