using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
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

    [Fact]
    public async Task A_socket_with_inline_completions_does_not_use_the_thread_pool()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var sender = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await sender.ConnectAsync(listener.LocalEndpoint, Cancellation);
        using var receiver = await listener.AcceptSocketAsync(Cancellation);
        InlineCompletions.Enable(receiver);

        var usedThreadPool = ReceiveAsync();
        sender.Send([1]);
        Assert.False(await usedThreadPool);

        async Task<bool> ReceiveAsync()
        {
            await receiver.ReceiveAsync(new byte[1], Cancellation).ConfigureAwait(false);
            return Thread.CurrentThread.IsThreadPoolThread;
        }
    }

    [Fact]
    public async Task A_stream_of_small_frames_does_not_occupy_the_receiving_thread()
    {
        var frames = new FrameBuffer();
        while (frames.Count < PeerFrames.MaxInlineBytes / 4)
            MessageCodec.Write(frames, new Message.TimeoutNow(Peer, Self, new(1)));
        var pipe = new Pipe(new(readerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 0));
        var inlineBytes = 0;
        var receiving = new Thread(() =>
        {
            for (var i = 0; i < 5; i++)
                _ = pipe.Writer.WriteAsync(frames.WrittenMemory).AsTask();
            pipe.Writer.Complete();
        });
        var reading = await Task.Factory.StartNew(
            () => PeerFrames.ReadAsync(pipe.Reader, Count, null, Cancellation),
            Cancellation,
            TaskCreationOptions.None,
            TaskScheduler.Default
        );
        receiving.Start();
        await reading;
        Assert.InRange(inlineBytes, 1, 4 * frames.Count);

        void Count(FrameType type, ReadOnlyMemory<byte> payload) =>
            inlineBytes += Thread.CurrentThread == receiving ? FrameBuffer.HeaderBytes + 1 + payload.Length : 0;
    }
}
