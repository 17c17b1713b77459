using System.IO.Pipelines;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Node.Loop;
using Store.Node.Peers;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.State;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests an attacker who impersonates a member on a plaintext peer port in order to write as root.</summary>
[Tier2]
public sealed class UnauthenticatedPeerTests
{
    const string UnauthenticatedPeersError = "peer connections are not authenticated";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_single_member_cluster_rejects_peer_connections()
    {
        await using var cluster = await NodeCluster.StartAsync(1);
        await cluster.LeaderAsync();
        var self = cluster[0].Identity;
        var attacker = new PeerDialer(self.ClusterId, new(4711), [], new(null, from: null, NullLogger.Instance));
        var (stream, response) = await attacker.DialAsync(cluster.Url(0), self.MemberId, PeerChannel.Messages, Token);
        Assert.Null(stream);
        Assert.Equal(HandshakeResult.UnknownMember, response.Result);
    }

    /// <summary>
    /// Regression test. Each of these messages used to crash the member or make all members fail permanently.
    /// </summary>
    [Fact]
    public async Task Invalid_peer_messages_are_rejected_and_do_not_crash_any_member()
    {
        await using var cluster = await NodeCluster.StartAsync(2);
        var leader = await cluster.LeaderAsync();
        var self = leader.Identity;
        await Wait.UntilAsync(
            () => Enumerable.Range(0, 2).All(i => cluster[i].Loop.Status.Leader == self.MemberId),
            description: "both members know the leader"
        );
        var (attacker, term) = (new NodeId(4711), leader.Loop.Status.Term);
        var dialer = new PeerDialer(self.ClusterId, attacker, [], new(null, from: null, NullLogger.Instance));
        var removal = new ConfigChange(ConfigChangeKind.Remove, self.MemberId, default).Encode();
        for (var i = 0; i < 2; i++)
        {
            var to = cluster[i].Identity.MemberId;
            Message[] invalidMessages =
            [
                new Message.Heartbeat(attacker, to, term, default, 0),
                new Message.Heartbeat(attacker, to, term.Next, new(1UL << 60), 0),
                new Message.Propose(attacker, to, term, [new(EntryKind.Normal, new byte[] { 0xff, 0xff })]),
                new Message.Propose(attacker, to, term, [new(EntryKind.ConfigChange, removal)]),
            ];
            foreach (var message in invalidMessages)
            {
                var before = PeerMetrics.MessagesRejected.Value;
                var (stream, _) = await dialer.DialAsync(cluster.Url(i), to, PeerChannel.Messages, Token);
                await using var connection = stream!;
                var frames = new FrameBuffer();
                MessageCodec.Write(frames, message);
                await connection.WriteAsync(frames.WrittenMemory, Token);
                await Wait.UntilAsync(
                    () => PeerMetrics.MessagesRejected.Value > before,
                    description: $"{message} is rejected"
                );
            }
        }
        Assert.Equal(StoreError.None, (await NodeCluster.PutAsync(cluster[0], "k", "v")).Error);
        Assert.All(Enumerable.Range(0, 2), i => Assert.False(cluster[i].Ended.IsCompleted));
    }

    /// <summary>Regression test. Seven megabytes of pings used to consume 900 MB of memory.</summary>
    [Fact]
    [Soak(Shard.Members)]
    public async Task The_member_stops_reading_from_a_peer_that_does_not_read_its_responses()
    {
        const int MaxBytes = 1 << 20;
        await using var cluster = await NodeCluster.StartAsync(1);
        var (requests, responses) = (new Pipe(), new Pipe());
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var serving = new PeerRpcHandler(cluster[0].Loop.PeerRpc, cluster[0].Loop.Failed).ServeAsync(
            requests.Reader,
            responses.Writer,
            cancellation.Token
        );
        var pings = new FrameBuffer();
        for (var i = 0; i < 1_000; i++)
        {
            pings.BeginFrame(FrameType.Ping);
            pings.EndFrame();
        }

        var (written, last) = (0, Task.CompletedTask);
        while (last.IsCompleted && written < MaxBytes)
        {
            last = requests.Writer.WriteAsync(pings.WrittenMemory, Token).AsTask();
            written += pings.Count;
            await Task.WhenAny(last, Task.Delay(1_000, Token));
        }

        Assert.False(last.IsCompleted);
        var reading = responses.Reader.CopyToAsync(Stream.Null, cancellation.Token);
        await last;
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
    }

    [Fact]
    public async Task Authentication_cannot_be_enabled_while_peers_are_unauthenticated()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 2);
        foreach (var member in cluster.Members)
            member.Start($"--listen-peer-urls=http://0.0.0.0:{member.PeerPort}");
        await cluster.WaitUntilReadyAsync(Token);
        var rejected = await Assert.ThrowsAsync<RpcException>(async () =>
            await new Auth.AuthClient(cluster[0].Channel).AuthEnableAsync(new(), cancellationToken: Token)
        );
        Assert.Contains(UnauthenticatedPeersError, rejected.Status.Detail, StringComparison.Ordinal);
        Assert.Contains("--allow-unauthenticated-peers", rejected.Status.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Adding_an_unauthenticated_peer_to_a_single_member_with_authentication_requires_a_flag(
        bool allowed
    )
    {
        var peerPort = Ports.Allocate();
        await using var store = await MemberProcess.StartSingleAsync(
            "--bcrypt-cost=4",
            $"--listen-peer-urls=http://0.0.0.0:{peerPort}",
            $"--initial-advertise-peer-urls=http://127.0.0.1:{peerPort}",
            $"--allow-unauthenticated-peers={allowed}"
        );
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var users = new Auth.AuthClient(channel);
        await users.UserAddAsync(new() { Name = "root", Password = "r" }, cancellationToken: Token);
        await users.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: Token);
        await users.AuthEnableAsync(new(), cancellationToken: Token);
        var login = await users.AuthenticateAsync(new() { Name = "root", Password = "r" }, cancellationToken: Token);
        var request = new MemberAddRequest { IsLearner = true, PeerURLs = { $"http://127.0.0.1:{Ports.Allocate()}" } };
        var added = await Record.ExceptionAsync(async () =>
            await new Cluster.ClusterClient(channel).MemberAddAsync(
                request,
                new Metadata { { "token", login.Token } },
                cancellationToken: Token
            )
        );
        if (allowed)
            Assert.Null(added);
        else
            Assert.Contains(
                UnauthenticatedPeersError,
                Assert.IsType<RpcException>(added).Status.Detail,
                StringComparison.Ordinal
            );
    }
}
