using System.IO.Pipelines;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Net.Dialing;
using Store.Node.Peers;
using Store.Raft;
using Store.Raft.Messages;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

/// <summary>Checks on which threads a peer connection does its work.</summary>
public sealed class InlineIoTests
{
    static readonly NodeId Self = new(1),
        Peer = new(2);

    [Fact]
    public async Task Flush_writes_on_the_calling_thread_and_does_not_wait_for_a_slow_peer()
    {
        var logger = NullLogger.Instance;
        var dialer = new HttpDialer(null, from: null, logger);
        await using var network = new PeerNetwork(1, Self, [], dialer, TimeProvider.System, logger);
        // Every write waits until the test has read it.
        var sent = new Pipe(new(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        using var connection = new PeerConnection(network, Peer, new Pipe().Reader, sent.Writer.AsStream());
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        stop.CancelAfter(TimeSpan.FromSeconds(30));
        var running = await Task.Factory.StartNew(
            () => connection.RunAsync(() => { }, stop.Token),
            Cancellation,
            TaskCreationOptions.None,
            TaskScheduler.Default
        );
        Message[] messages =
        [
            .. Enumerable.Range(1, 3).Select(term => new Message.TimeoutNow(Self, Peer, new((ulong)term))),
        ];

        await Task.Run(
            () =>
            {
                foreach (var message in messages)
                {
                    connection.Add(message, long.MaxValue);
                    connection.Flush();
                    Assert.True(sent.Reader.TryRead(out var read));
                    sent.Reader.AdvanceTo(read.Buffer.Start);
                }
            },
            stop.Token
        );

        var received = PeerFrames
            .EnumerateAsync(sent.Reader, stop.Token)
            .Where(frame => frame.Type != FrameType.Ping)
            .Select(frame => MessageCodec.Read(frame.Type, frame.Payload, Self, Peer));
        Assert.Equal(messages, await received.Take(messages.Length).ToArrayAsync(stop.Token));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }
}
