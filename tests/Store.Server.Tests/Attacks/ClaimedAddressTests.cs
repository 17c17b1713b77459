using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Node.Replication;
using Store.Raft;
using Store.State;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

/// <summary>Where members are says the log.</summary>
public sealed class ClaimedAddressTests
{
    [Fact]
    public async Task A_handshake_in_a_members_name_does_not_lead_the_others_to_the_callers_address()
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
            var (stream, answer) = await attacker.DialAsync(
                cluster.Url(leader),
                cluster[leader].Identity.MemberId,
                channel,
                Cancellation
            );
            Assert.Equal(HandshakeResult.Accepted, answer.Result);
            await stream!.DisposeAsync();
        }

        // The leader dials the absent member all the while.
        await cluster.StartAsync(absent);
        Assert.Equal(StoreError.None, (await PutAsync(cluster[leader], "k", "v")).Error);
        await UntilAsync(() => Count(cluster[absent]) == 1, "the member is found where it was");
        Assert.False(trap.Pending());
    }

    /// <summary>The member ended with 0, as one that was removed does.</summary>
    [Fact]
    public async Task A_stranger_who_is_dialled_where_he_says_ends_nobody_with_the_word_of_a_removal()
    {
        await using var cluster = await StartAsync(2);
        Assert.Equal(StoreError.None, (await PutAsync(cluster[0], "k", "v")).Error);
        var (self, stranger) = (cluster[0].Identity, new NodeId(4712));
        using var trap = new TcpListener(IPAddress.Loopback, 0);
        trap.Start();
        var dialer = new PeerDialer(
            self.ClusterId,
            stranger,
            [$"http://{trap.LocalEndpoint}"],
            new(null, from: null, NullLogger.Instance)
        );
        var (stream, _) = await dialer.DialAsync(cluster.Url(0), self.MemberId, PeerChannel.Messages, Cancellation);
        await using var connection = stream!;
        // It calls again only when it has dealt with the answer.
        for (var call = 0; call < 2; call++)
        {
            using var caller = await trap.AcceptTcpClientAsync(Cancellation);
            var wire = caller.GetStream();
            using var request = new StreamReader(wire);
            while (await request.ReadLineAsync(Cancellation) is { Length: > 0 }) { }
            var headers = new HandshakeResponse(HandshakeResult.RemovedMember, self.ClusterId, stranger, 0)
                .Headers("")
                .Select(header => $"{header.Name}: {header.Value}\r\n");
            var response = $"HTTP/1.1 412 Precondition Failed\r\nContent-Length: 0\r\n{string.Concat(headers)}\r\n";
            await wire.WriteAsync(GuardedStore.Text(response).Memory, Cancellation);
        }

        Assert.False(cluster[0].Ended.IsCompleted);
    }

    [Fact]
    public async Task Nobody_speaks_to_a_member_in_its_own_name()
    {
        await using var cluster = await StartAsync(1);
        var self = cluster[0].Identity;
        var attacker = new PeerDialer(self.ClusterId, self.MemberId, [], new(null, from: null, NullLogger.Instance));
        var (stream, answer) = await attacker.DialAsync(
            cluster.Url(0),
            self.MemberId,
            PeerChannel.Messages,
            Cancellation
        );
        Assert.Null(stream);
        Assert.Equal(HandshakeResult.UnknownMember, answer.Result);
    }

    /// <summary>As after a move that it has not heard of. It is what the callers' claims were believed for.</summary>
    [Fact]
    public async Task A_member_that_has_an_old_address_of_the_leader_answers_it_all_the_same()
    {
        // Member 0 has member 1 at the port of the wire.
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
        // The other way round nobody might lead: who cannot be heard may have the longer log.
        if (cluster[0].Loop.IsLeader)
            await cluster[0].Loop.TransferLeadershipAsync(cluster[1].Identity.MemberId, Cancellation);
        await UntilAsync(() => cluster[1].Loop.Status.Role == RaftRole.Leader, "who can dial the other leads");
        wire.Cut();
        Assert.Equal(StoreError.None, (await PutAsync(cluster[1], "after", "v")).Error);
        await UntilAsync(() => Count(cluster[0]) == 2, "the other has it");
    }
}
