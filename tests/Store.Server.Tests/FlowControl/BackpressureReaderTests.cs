using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Store.Net.Listeners;
using Store.Node.Memory;
using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public sealed class BackpressureReaderTests : IDisposable
{
    const int HeadersFrame = 1,
        DataFrame = 0;
    static readonly FlowControlOptions Options = new() { RequestsPerClient = 16 };

    readonly FairLimiter requests;
    readonly Pipe pipe = new(new PipeOptions(pauseWriterThreshold: 0));
    readonly CancellationTokenSource closed = new();
    readonly ClientConnection client;
    readonly BackpressureReader input;
    readonly Http2RequestCounter seen = new();

    public BackpressureReaderTests()
    {
        var scheduler = new FlowController(Options, MemoryBudget.Default, 1 << 20, TimeProvider.System).Scheduler;
        requests = scheduler.Seats;
        var clients = new ClientRegistry(scheduler, new(64 << 20), TimeProvider.System);
        client = new(new DefaultConnectionContext { RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 1) }, clients);
        input = new(pipe.Reader, client, requests, closed.Token);
    }

    public void Dispose()
    {
        input.Complete();
        closed.Dispose();
    }

    [Fact]
    public async Task A_throttled_read_ends_when_the_connection_is_closed()
    {
        client.AddUnstarted(100_000);
        await pipe.Writer.WriteAsync(Requests(10), TestContext.Current.CancellationToken);
        var read = input.ReadAsync(TestContext.Current.CancellationToken).AsTask();
        await closed.CancelAsync();
        await Assert.ThrowsAsync<ConnectionResetException>(() => read);
    }

    [Fact]
    public async Task A_burst_of_requests_beyond_the_seats_of_its_client_is_left_unread()
    {
        Assert.True(requests.TryAcquire(client.CurrentClient, 1, out _));
        await pipe.Writer.WriteAsync(Requests(1000), TestContext.Current.CancellationToken);
        var consumed = 0;
        var read = input.ReadAsync(TestContext.Current.CancellationToken);
        for (; read.IsCompletedSuccessfully; read = input.ReadAsync(TestContext.Current.CancellationToken))
            consumed += Consume(await read);
        Assert.InRange(consumed, Options.RequestsPerClient, 5 * Options.RequestsPerClient);

        for (var started = 0; started < 10; started++)
            client.MarkStarted();
        Assert.Equal(10, Consume(await read));
    }

    [Fact]
    public async Task A_connection_whose_request_data_fills_the_memory_is_read_after_a_pause()
    {
        client.Memory.AddBuffer(60 << 20, BufferUse.Request);
        await pipe.Writer.WriteAsync(Requests(10), TestContext.Current.CancellationToken);
        Assert.False(input.TryRead(out _));
        Assert.Equal(10, Consume(await input.ReadAsync(TestContext.Current.CancellationToken)));
    }

    /// <summary>The connection carries the window updates that free the responses.</summary>
    [Fact]
    public async Task A_connection_whose_responses_fill_the_memory_is_read_without_a_pause()
    {
        client.Memory.AddBuffer(60 << 20, BufferUse.Response);
        await pipe.Writer.WriteAsync(Requests(10), TestContext.Current.CancellationToken);
        Assert.True(input.TryRead(out _));
    }

    /// <summary>Each partial request uses a few kilobytes of memory and requires no authentication.</summary>
    [Fact]
    public async Task Thousands_of_partial_requests_abort_their_connection()
    {
        for (var started = 0; started <= BackpressureReader.MaxPartialRequests + 1000; started++)
            _ = new ClientConnection.PartialRequest(client);
        await pipe.Writer.WriteAsync(Requests(10), TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<ConnectionAbortedException>(async () =>
            await input.ReadAsync(TestContext.Current.CancellationToken)
        );
    }

    /// <summary>
    /// Kestrel consumes at most 4 KiB at a time. If the remaining bytes had to wait for capacity, the connection would
    /// deadlock, because capacity is freed only when the requests in those bytes complete.
    /// </summary>
    [Fact]
    public async Task Bytes_that_were_already_counted_are_delivered_even_without_free_capacity()
    {
        Assert.True(requests.TryAcquire(client.CurrentClient, 1, out _));
        await pipe.Writer.WriteAsync(Requests(1000), TestContext.Current.CancellationToken);
        var first = await input.ReadAsync(TestContext.Current.CancellationToken);
        var totalLength = first.Buffer.Length;
        input.AdvanceTo(first.Buffer.GetPosition(100));
        var rest = input.ReadAsync(TestContext.Current.CancellationToken);
        Assert.True(rest.IsCompletedSuccessfully);
        Assert.Equal(totalLength - 100, (await rest).Buffer.Length);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(1000)]
    public void Requests_are_counted_regardless_of_how_their_bytes_are_fragmented(int pieceBytes)
    {
        var bytes = Requests(50);
        var (counter, counted) = (new Http2RequestCounter(), 0);
        for (var offset = 0; offset < bytes.Length; )
        {
            var piece = new ReadOnlySequence<byte>(bytes, offset, Math.Min(pieceBytes, bytes.Length - offset));
            var (consumed, started) = counter.Scan(piece, maxRequests: 3);
            Assert.InRange(started, 0, 3);
            (offset, counted) = (offset + (int)consumed, counted + started);
        }
        Assert.Equal(50, counted);
    }

    int Consume(ReadResult read)
    {
        var (_, started) = seen.Scan(read.Buffer, int.MaxValue);
        input.AdvanceTo(read.Buffer.End);
        return started;
    }

    /// <summary>Returns the HTTP/2 preface followed by a HEADERS frame and a DATA frame for each request.</summary>
    static byte[] Requests(int count) =>
        [
            .. ProtocolPreface.Http2,
            .. Enumerable
                .Range(0, count)
                .SelectMany(n => (byte[])[.. Frame(HeadersFrame, 20), .. Frame(DataFrame, 66)]),
        ];

    /// <summary>
    /// Returns a frame in which every payload byte equals the HEADERS frame type. This exposes a parser that mistakes
    /// the payload for a frame header.
    /// </summary>
    static byte[] Frame(byte type, byte length) =>
        [0, 0, length, type, 0, 0, 0, 0, 1, .. Enumerable.Repeat((byte)HeadersFrame, length)];
}
