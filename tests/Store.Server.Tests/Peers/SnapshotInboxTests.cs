using System.Buffers;
using System.IO.Pipelines;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Store.Node.Peers;
using Store.Node.Replication;
using Store.Node.Snapshots;
using Store.Raft;
using Store.Storage;
using Xunit;

namespace Store.Server.Tests;

public sealed class SnapshotInboxTests : IDisposable
{
    static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    readonly string folder = Directory.CreateTempSubdirectory("store-inbox-").FullName;
    readonly FakeTimeProvider time = new();

    static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public Task A_silent_sender_gives_up_its_place_within_seconds() =>
        WithInboxAsync(
            async (inbox, _) =>
            {
                var (silent, next) = (await BeginAsync(term: 50), await BeginAsync(term: 50));
                var first = inbox.ReceiveAsync(new(2), silent.Reader, new Pipe().Writer, Cancelled);
                await next.Writer.CompleteAsync();
                var second = inbox.ReceiveAsync(new(3), next.Reader, new Pipe().Writer, Cancelled);
                Assert.False(second.IsCompleted);
                time.Advance(PeerLink.SilenceMax);
                await Task.WhenAll(first, second).WaitAsync(WaitMax, Cancelled);
            }
        );

    [Fact]
    public Task A_later_term_cancels_a_transfer_before_any_time_passes() =>
        WithInboxAsync(
            async (inbox, loop) =>
            {
                var stalled = await BeginAsync(term: 50);
                var transfer = inbox.ReceiveAsync(new(2), stalled.Reader, new Pipe().Writer, Cancelled);
                Assert.False(transfer.IsCompleted);
                loop.Receive([new Message.HeartbeatReply(new(3), loop.Status.Id, new(51), 0)]);
                await transfer.WaitAsync(WaitMax, Cancelled);
            }
        );

    static async Task<Pipe> BeginAsync(ulong term)
    {
        var (pipe, frame) = (new Pipe(), new FrameBuffer());
        frame.BeginFrame(FrameType.SnapshotBegin);
        frame.WriteLong(term);
        frame.EndFrame();
        await pipe.Writer.WriteAsync(frame.WrittenMemory, Cancelled);
        return pipe;
    }

    [Fact]
    public Task What_comes_is_counted_also_when_it_is_of_no_use() =>
        WithInboxAsync(
            async (inbox, _) =>
            {
                var (sender, incoming, answers) = (new NodeId(4712), await BeginAsync(term: 50), new Pipe());
                var frame = new FrameBuffer();
                frame.BeginFrame(FrameType.SnapshotPiece);
                frame.Write(new byte[1_000]);
                frame.EndFrame();
                await incoming.Writer.WriteAsync(frame.WrittenMemory, Cancelled);
                await incoming.Writer.CompleteAsync();
                await inbox.ReceiveAsync(sender, incoming.Reader, answers.Writer, Cancelled);
                Assert.Equal(frame.Count, PeerMetrics.ReceivedBytes.Of(("From", sender.ToString())).Value);
            }
        );

    async Task WithInboxAsync(Func<SnapshotInbox, ReplicaLoop, Task> test)
    {
        await using var cluster = await NodeCluster.StartAsync(1);
        using var data = DataDirectory.Open(folder);
        var storage = data.OpenStorage(new(1, new(1)), new(), new());
        using var engine = storage.Engine;
        using var log = storage.Log;
        using var inbox = new SnapshotInbox(data.Snapshots, cluster[0].Loop, new(1), time, NullLogger.Instance);
        await test(inbox, cluster[0].Loop);
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);
}
