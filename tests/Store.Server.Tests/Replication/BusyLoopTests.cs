using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Store.Node.Bootstrap;
using Store.Node.Peers;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

public sealed class BusyLoopTests
{
    static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Compaction_comes_to_an_end_although_every_turn_of_the_loop_has_a_write()
    {
        const int Revisions = 2_000;
        await using var cluster = await StartAsync(1);
        var node = await cluster.LeaderAsync();
        await Task.WhenAll(Enumerable.Range(0, Revisions).Select(_ => PutAsync(node, "old", "v")));
        var ended = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        var turnsCompacting = 0;
        // Each turn queues the input of the next, so the loop never finds its inbox empty.
        void Load(Replica replica)
        {
            if (replica.State.IsCompacting)
                turnsCompacting++;
            if (turnsCompacting > Revisions || (replica.State.CompactedRows > 0 && !replica.State.IsCompacting))
            {
                ended.SetResult(replica.State.CompactedRows);
                return;
            }
            var put = new PutRequest { Key = ByteString.CopyFromUtf8("load") };
            _ = node.Loop.ProposeAsync(new() { Put = put });
            node.Loop.Post(Load);
        }

        var compaction = new CompactionRequest { Revision = node.Loop.View.Revision.Value };
        var compacted = await node.Loop.AskAsync(replica =>
        {
            Load(replica);
            return node.Loop.ProposeAsync(new() { Compaction = compaction });
        });
        Assert.Equal(StoreError.None, (await compacted).Error);
        Assert.Equal(Revisions - 1, await ended.Task.WaitAsync(WaitMax, Cancellation));
    }

    /// <summary>The clock stands, so that no turn ends for its time.</summary>
    [Fact]
    public async Task Compaction_looks_at_more_rows_than_are_written_meanwhile()
    {
        const int KeysOfTransaction = 100;
        await using var cluster = await StartAsync(0, spare: 1);
        var time = new FakeTimeProvider();
        await using var member = await LoopUnderTest.StartAsync(cluster.Options(0, [0]), time);
        var loop = member.Loop;
        await UntilAsync(() => loop.Status.Applied == loop.Status.LastIndex, "the first entries are applied");
        time.Advance(2 * member.Options.HeartbeatInterval);
        await UntilAsync(() => loop.HasLeader, "the member leads");
        // Two such values are a whole step of compaction, however fast the machine is.
        var value = ByteString.CopyFrom(new byte[128 << 10]);
        for (var n = 0; n < KeysOfTransaction; n++)
            await loop.ProposeAsync(
                new()
                {
                    Put = new() { Key = Key(0), Value = value },
                }
            );
        var puts = Enumerable
            .Range(0, KeysOfTransaction)
            .Select(n => new RequestOp { RequestPut = new() { Key = Key(n) } });
        var visits = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        loop.Published += view =>
        {
            if (view.KeyCount == KeysOfTransaction)
                loop.Post(replica => visits.TrySetResult(replica.State.CompactionVisits));
        };

        await loop.AskAsync(unused =>
        {
            _ = loop.ProposeAsync(new() { Compaction = new() { Revision = loop.View.Revision.Value } });
            return loop.ProposeAsync(new() { Txn = new() { Success = { puts } } });
        });

        Assert.Equal(KeysOfTransaction, await visits.Task.WaitAsync(WaitMax, Cancellation));

        static ByteString Key(int number) => ByteString.CopyFromUtf8($"k{number}");
    }

    /// <summary>The test is the leader. The member cannot dial it, and responds on the leader's connection.</summary>
    [Fact]
    public async Task A_follower_answers_its_leader_while_one_apply_holds_its_loop()
    {
        var time = new FakeTimeProvider();
        await using var cluster = await StartAsync(0, spare: 2);
        await using var member = await LoopUnderTest.StartAsync(cluster.Options(0, [0, 1]), time);
        var (self, leader) = (member.Identity.MemberId, InitialMembership.Of(cluster.Options(1, [0, 1])).Self);
        var (term, last) = (new Term(2), member.Loop.Status.LastIndex);
        await UntilAsync(() => member.Loop.Status.Applied == last, "the first entries are applied");
        member.Loop.Receive([new Message.AppendEntries(leader, self, term, last, new(1), last, [])]);
        await UntilAsync(() => member.Loop.Status.Leader == leader, "the member follows");
        var answers = new Pipe();
        using var connection = new PeerConnection(member.Network, leader, new Pipe().Reader, answers.Writer.AsStream());
        var link = member.Network.OnPeerDialed(leader, [cluster.Url(1)])!;
        _ = link.ServeAcceptedAsync(connection, _ => true, link.Stopping);

        // Time passes only within the apply. The timers run on the loop's thread then, so no turn comes between.
        member.Engine.Writing = () => time.Advance(3 * member.Options.HeartbeatInterval);
        Entry entry = new(term, last.Next, EntryKind.Normal, default);
        member.Loop.Receive([new Message.AppendEntries(leader, self, term, last, new(1), entry.Index, [entry])]);
        await UntilAsync(() => member.Loop.Status.Applied == entry.Index, "the entry is applied");

        using var patience = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        patience.CancelAfter(WaitMax);
        var sent = PeerFrames
            .EnumerateAsync(answers.Reader, patience.Token)
            .Select(frame => MessageCodec.Read(frame.Type, frame.Payload, self, leader));
        Assert.True(await sent.ContainsAsync(new Message.HeartbeatReply(self, leader, term, 0), null, patience.Token));
    }
}
