using System.Buffers;
using System.IO.Pipelines;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Store.Node.Loop;
using Store.Node.Peers;
using Store.Node.Snapshots;
using Store.Raft;
using Store.Raft.Messages;
using Store.Storage.Data;
using Xunit;

namespace Store.Server.Tests;

public sealed class SnapshotInboxTests : IDisposable
{
    static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    readonly string directory = Directory.CreateTempSubdirectory("store-inbox-").FullName;
    readonly FakeTimeProvider time = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task A_stalled_sender_releases_the_transfer_slot_after_the_liveness_timeout() =>
        WithInboxAsync(
            async (inbox, _) =>
            {
                var (silent, next) = (await BeginAsync(term: 50), await BeginAsync(term: 50));
                var first = inbox.ReceiveAsync(new(2), silent.Reader, new Pipe().Writer, Token);
                await next.Writer.CompleteAsync();
                var second = inbox.ReceiveAsync(new(3), next.Reader, new Pipe().Writer, Token);
                Assert.False(second.IsCompleted);
                time.Advance(PeerLink.LivenessTimeout);
                await Task.WhenAll(first, second).WaitAsync(WaitTimeout, Token);
            }
        );

    [Fact]
    public Task A_later_term_cancels_a_transfer_immediately() =>
        WithInboxAsync(
            async (inbox, loop) =>
            {
                var stalled = await BeginAsync(term: 50);
                var transfer = inbox.ReceiveAsync(new(2), stalled.Reader, new Pipe().Writer, Token);
                Assert.False(transfer.IsCompleted);
                loop.Receive([new Message.HeartbeatReply(new(3), loop.Status.Id, new(51), 0)]);
                await transfer.WaitAsync(WaitTimeout, Token);
            }
        );

    static async Task<Pipe> BeginAsync(ulong term)
    {
        var (pipe, frame) = (new Pipe(), new FrameBuffer());
        frame.BeginFrame(FrameType.SnapshotBegin);
        frame.WriteUInt64(term);
        frame.EndFrame();
        await pipe.Writer.WriteAsync(frame.WrittenMemory, Token);
        return pipe;
    }

    [Fact]
    public Task Received_bytes_are_counted_even_if_the_transfer_is_discarded() =>
        WithInboxAsync(
            async (inbox, _) =>
            {
                var (sender, incoming, responses) = (new NodeId(4712), await BeginAsync(term: 50), new Pipe());
                var frame = new FrameBuffer();
                frame.BeginFrame(FrameType.SnapshotChunk);
                frame.Write(new byte[1_000]);
                frame.EndFrame();
                await incoming.Writer.WriteAsync(frame.WrittenMemory, Token);
                await incoming.Writer.CompleteAsync();
                await inbox.ReceiveAsync(sender, incoming.Reader, responses.Writer, Token);
                Assert.Equal(frame.Count, PeerMetrics.ReceivedBytes.WithLabels(("From", sender.ToString())).Value);
            }
        );

    async Task WithInboxAsync(Func<SnapshotInbox, ReplicaLoop, Task> test)
    {
        await using var cluster = await NodeCluster.StartAsync(1);
        using var data = DataDirectory.Open(directory);
        var storage = data.OpenStorage(new(1, new(1)), new(), new());
        using var engine = storage.Engine;
        using var log = storage.Log;
        using var inbox = new SnapshotInbox(data.Snapshots, cluster[0].Loop, new(1), time, NullLogger.Instance);
        await test(inbox, cluster[0].Loop);
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);
}
