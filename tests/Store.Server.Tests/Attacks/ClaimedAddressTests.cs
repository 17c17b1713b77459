using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Node.Configuration;
using Store.Node.Loop;
using Store.Node.Peers;
using Store.Raft;
using Store.Raft.Hosting;
using Store.State;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

/// <summary>
/// Verifies that member addresses come from the Raft log and not from the addresses that callers claim.
/// </summary>
[Tier2]
public sealed class ClaimedAddressTests
{
    [Fact]
    public async Task A_handshake_that_impersonates_a_member_does_not_redirect_peers_to_the_attacker()
    {
        await using var cluster = await StartAsync(3);
        var (leader, absent) = await cluster.RolesAsync();
        var id = cluster[absent].Identity.MemberId;
        await cluster.StopAsync(absent);
        using var trap = new TcpListener(IPAddress.Loopback, 0);
        trap.Start();
        var attacker = new PeerDialer(
            cluster[leader].Identity.ClusterId,
            id,
            [$"http://{trap.LocalEndpoint}"],
            new(null, from: null, NullLogger.Instance)
        );
        foreach (var channel in new[] { PeerChannel.Messages, PeerChannel.Requests })
        {
            var (stream, response) = await attacker.DialAsync(
                cluster.Url(leader),
                cluster[leader].Identity.MemberId,
                channel,
                Cancellation
            );
            Assert.Equal(HandshakeResult.Accepted, response.Result);
            await stream!.DisposeAsync();
        }

        // The leader keeps trying to connect to the stopped member until that member restarts.
        await cluster.StartAsync(absent);
        Assert.Equal(StoreError.None, (await PutAsync(cluster[leader], "k", "v")).Error);
        await Wait.UntilAsync(
            () => Count(cluster[absent]) == 1,
            description: "the member catches up at its original address"
        );
        Assert.False(trap.Pending());
    }

    /// <summary>
    /// Regression test. The member used to exit with code 0, as if it had been removed from the cluster.
    /// </summary>
    [Fact]
    public async Task A_removal_response_from_an_unknown_peer_does_not_stop_the_member()
    {
        await using var cluster = await StartAsync(2);
        Assert.Equal(StoreError.None, (await PutAsync(cluster[0], "k", "v")).Error);
        var (self, unknownId) = (cluster[0].Identity, new NodeId(4712));
        using var trap = new TcpListener(IPAddress.Loopback, 0);
        trap.Start();
        var dialer = new PeerDialer(
            self.ClusterId,
            unknownId,
            [$"http://{trap.LocalEndpoint}"],
            new(null, from: null, NullLogger.Instance)
        );
        var (stream, _) = await dialer.DialAsync(cluster.Url(0), self.MemberId, PeerChannel.Messages, Cancellation);
        await using var connection = stream!;
        // The member dials again only after it has processed the previous response.
        for (var call = 0; call < 2; call++)
        {
            using var caller = await trap.AcceptTcpClientAsync(Cancellation);
            var wire = caller.GetStream();
            using var request = new StreamReader(wire);
            while (await request.ReadLineAsync(Cancellation) is { Length: > 0 }) { }
            var headers = new HandshakeResponse(HandshakeResult.RemovedMember, self.ClusterId, unknownId, 0)
                .Headers("")
                .Select(header => $"{header.Name}: {header.Value}\r\n");
            var response = $"HTTP/1.1 412 Precondition Failed\r\nContent-Length: 0\r\n{string.Concat(headers)}\r\n";
            await wire.WriteAsync(AuthEnabledStore.Text(response).Memory, Cancellation);
        }

        Assert.False(cluster[0].Ended.IsCompleted);
    }

    [Fact]
    public async Task A_member_rejects_a_handshake_that_uses_its_own_ID()
    {
        await using var cluster = await StartAsync(1);
        var self = cluster[0].Identity;
        var attacker = new PeerDialer(self.ClusterId, self.MemberId, [], new(null, from: null, NullLogger.Instance));
        var (stream, response) = await attacker.DialAsync(
            cluster.Url(0),
            self.MemberId,
            PeerChannel.Messages,
            Cancellation
        );
        Assert.Null(stream);
        Assert.Equal(HandshakeResult.UnknownMember, response.Result);
    }

    /// <summary>
    /// Simulates a member that has missed a change of the leader's address. Members originally trusted the addresses
    /// that callers claimed in order to handle this case.
    /// </summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task A_member_with_a_stale_address_for_the_leader_still_responds_to_the_leader()
    {
        // Member 0 reaches member 1 through the port of the proxy.
        await using var cluster = await StartAsync(0, spare: 3);
        await using var wire = new TcpProxy(new Uri(cluster.Url(2)).Port, new Uri(cluster.Url(1)).Port);
        InitialMember[] members = [new("m0", [cluster.Url(0)]), new("m1", [cluster.Url(2)])];
        for (var i = 0; i < 2; i++)
        {
            var options = cluster.Options(i, []) with { InitialCluster = [.. members] };
            await cluster.StartAsync(
                i,
                i == 1 ? options with { InitialAdvertisePeerUrls = [cluster.Url(2)] } : options
            );
        }

        Assert.Equal(StoreError.None, (await PutAsync(cluster[0], "before", "v")).Error);
        // Make member 1 the leader. Otherwise, the election could stall, because the member whose messages are not
        // delivered may have the longer log.
        if (cluster[0].Loop.IsLeader)
            await cluster[0].Loop.TransferLeadershipAsync(cluster[1].Identity.MemberId, Cancellation);
        await Wait.UntilAsync(
            () => cluster[1].Loop.Status.Role == RaftRole.Leader,
            description: "the member that can dial its peer is the leader"
        );
        wire.Partition();
        Assert.Equal(StoreError.None, (await PutAsync(cluster[1], "after", "v")).Error);
        await Wait.UntilAsync(() => Count(cluster[0]) == 2, description: "the follower has applied the write");
    }
}
