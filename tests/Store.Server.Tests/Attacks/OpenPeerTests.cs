using System.IO.Pipelines;
using Grpc.Core;
using Grpc.Net.Client;
using LocalCluster;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Node.Peers;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Speaks on a peer port in clear as a member, and writes in the name of root.</summary>
public sealed class OpenPeerTests
{
    const string Words = "members do not have to prove who they are";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nobody_speaks_as_a_member_to_one_that_is_alone()
    {
        await using var cluster = await NodeCluster.StartAsync(1);
        await cluster.LeaderAsync();
        var self = cluster[0].Identity;
        var attacker = new PeerDialer(self.ClusterId, new(4711), [], new(null, from: null, NullLogger.Instance));
        var (stream, answer) = await attacker.DialAsync(cluster.Url(0), self.MemberId, PeerChannel.Messages, Token);
        Assert.Null(stream);
        Assert.Equal(HandshakeResult.UnknownMember, answer.Result);
    }

    /// <summary>Each of these ended the member, or all members for ever.</summary>
    [Fact]
    public async Task What_no_member_would_say_ends_nobody()
    {
        await using var cluster = await NodeCluster.StartAsync(2);
        var leader = await cluster.LeaderAsync();
        var self = leader.Identity;
        await NodeCluster.UntilAsync(
            () => Enumerable.Range(0, 2).All(i => cluster[i].Loop.Status.Leader == self.MemberId),
            "both know the leader"
        );
        var (attacker, term) = (new NodeId(4711), leader.Loop.Status.Term);
        var dialer = new PeerDialer(self.ClusterId, attacker, [], new(null, from: null, NullLogger.Instance));
        var removal = new ConfigChange(ConfigChangeKind.Remove, self.MemberId, default).Encode();
        for (var i = 0; i < 2; i++)
        {
            var to = cluster[i].Identity.MemberId;
            Message[] lies =
            [
                new Message.Heartbeat(attacker, to, term, default, 0),
                new Message.Heartbeat(attacker, to, term.Next, new(1UL << 60), 0),
                new Message.Propose(attacker, to, term, [new(EntryKind.Normal, new byte[] { 0xff, 0xff })]),
                new Message.Propose(attacker, to, term, [new(EntryKind.ConfigChange, removal)]),
            ];
            foreach (var lie in lies)
            {
                var before = PeerMetrics.MessagesRejected.Value;
                var (stream, _) = await dialer.DialAsync(cluster.Url(i), to, PeerChannel.Messages, Token);
                await using var connection = stream!;
                var frames = new FrameBuffer();
                MessageCodec.Write(frames, lie);
                await connection.WriteAsync(frames.WrittenMemory, Token);
                await NodeCluster.UntilAsync(() => PeerMetrics.MessagesRejected.Value > before, $"{lie} is refused");
            }
        }
        Assert.Equal(StoreError.None, (await NodeCluster.PutAsync(cluster[0], "k", "v")).Error);
        Assert.All(Enumerable.Range(0, 2), i => Assert.False(cluster[i].Ended.IsCompleted));
    }

    /// <summary>Seven megabytes of pings took nine hundred of memory.</summary>
    [Fact]
    public async Task Who_reads_no_answers_is_not_read_until_he_does()
    {
        const int Most = 1 << 20;
        await using var cluster = await NodeCluster.StartAsync(1);
        var (asked, answered) = (new Pipe(), new Pipe());
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var serving = new PeerRpcHandler(cluster[0].Loop).ServeAsync(asked.Reader, answered.Writer, ended.Token);
        var pings = new FrameBuffer();
        for (var i = 0; i < 1_000; i++)
        {
            pings.BeginFrame(FrameType.Ping);
            pings.EndFrame();
        }

        var (written, last) = (0, Task.CompletedTask);
        while (last.IsCompleted && written < Most)
        {
            last = asked.Writer.WriteAsync(pings.WrittenMemory, Token).AsTask();
            written += pings.Count;
            await Task.WhenAny(last, Task.Delay(1_000, Token));
        }

        Assert.False(last.IsCompleted);
        var reading = answered.Reader.CopyToAsync(Stream.Null, ended.Token);
        await last;
        await ended.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
    }

    [Fact]
    public async Task Authentication_is_not_turned_on_where_others_could_speak_as_members()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 2);
        foreach (var member in cluster.Members)
            member.Start($"--listen-peer-urls=http://0.0.0.0:{member.PeerPort}");
        await cluster.WaitUntilReadyAsync(Token);
        var refused = await Assert.ThrowsAsync<RpcException>(async () =>
            await new Auth.AuthClient(cluster[0].Channel).AuthEnableAsync(new(), cancellationToken: Token)
        );
        Assert.Contains(Words, refused.Status.Detail, StringComparison.Ordinal);
        Assert.Contains("--allow-open-peers", refused.Status.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_guarded_member_that_is_alone_gets_no_others_who_prove_nothing_unless_a_flag_allows_it(
        bool allowed
    )
    {
        var own = Ports.Take();
        await using var store = await StoreUnderTest.StartAsync(
            Token,
            "--bcrypt-cost=4",
            $"--listen-peer-urls=http://0.0.0.0:{own}",
            $"--initial-advertise-peer-urls=http://127.0.0.1:{own}",
            $"--allow-open-peers={allowed}"
        );
        using var channel = GrpcChannel.ForAddress(store.Url);
        var users = new Auth.AuthClient(channel);
        await users.UserAddAsync(new() { Name = "root", Password = "r" }, cancellationToken: Token);
        await users.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: Token);
        await users.AuthEnableAsync(new(), cancellationToken: Token);
        var login = await users.AuthenticateAsync(new() { Name = "root", Password = "r" }, cancellationToken: Token);
        var request = new MemberAddRequest { IsLearner = true, PeerURLs = { $"http://127.0.0.1:{Ports.Take()}" } };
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
            Assert.Contains(Words, Assert.IsType<RpcException>(added).Status.Detail, StringComparison.Ordinal);
    }
}
