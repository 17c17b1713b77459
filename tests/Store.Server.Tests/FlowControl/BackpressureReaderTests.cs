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
    static readonly FlowControlOptions Options = new();

    readonly FairLimiter requests = new FlowController(
        Options,
        MemoryBudget.Default,
        1 << 20,
        TimeProvider.System
    ).Requests;
    readonly Pipe pipe = new(new PipeOptions(pauseWriterThreshold: 0));
    readonly ClientConnection client;
    readonly BackpressureReader input;
    readonly Http2RequestCounter seen = new();

    public BackpressureReaderTests()
    {
        var clients = new ClientRegistry(requests, new(64 << 20), TimeProvider.System);
        client = new(new DefaultConnectionContext { RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 1) }, clients);
        input = new(pipe.Reader, client, requests);
    }

    public void Dispose() => input.Complete();

    [Fact]
    public async Task A_thousand_requests_at_once_stay_outside_while_others_ask()
    {
        Assert.True(requests.TryAcquire(new Client("other"), 1, out _));
        Assert.True(requests.TryAcquire(client.Last, 1, out _));
        await pipe.Writer.WriteAsync(Requests(1000), TestContext.Current.CancellationToken);
        var taken = 0;
        var read = input.ReadAsync(TestContext.Current.CancellationToken);
        for (; read.IsCompletedSuccessfully; read = input.ReadAsync(TestContext.Current.CancellationToken))
            taken += Take(await read);
        Assert.InRange(taken, Options.RequestsPerClientContended, 5 * Options.RequestsPerClientContended);

        for (var begun = 0; begun < 10; begun++)
            client.Begin();
        Assert.Equal(10, Take(await read));
    }

    /// <summary>Each takes some kilobytes, and nobody has to log in for it.</summary>
    [Fact]
    public async Task Thousands_of_requests_that_begin_and_never_come_end_their_connection()
    {
        for (var begun = 0; begun <= BackpressureReader.PartialRequestsMax + 1000; begun++)
            _ = new ClientConnection.PartialRequest(client);
        await pipe.Writer.WriteAsync(Requests(10), TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<ConnectionAbortedException>(async () =>
            await input.ReadAsync(TestContext.Current.CancellationToken)
        );
    }

    /// <summary>Kestrel takes no more than 4 KiB at a time. What it has left must not wait for room that only its own
    /// requests can make.</summary>
    [Fact]
    public async Task What_was_counted_is_handed_on_although_there_is_no_room()
    {
        Assert.True(requests.TryAcquire(new Client("other"), 1, out _));
        Assert.True(requests.TryAcquire(client.Last, 1, out _));
        await pipe.Writer.WriteAsync(Requests(1000), TestContext.Current.CancellationToken);
        var first = await input.ReadAsync(TestContext.Current.CancellationToken);
        var whole = first.Buffer.Length;
        input.AdvanceTo(first.Buffer.GetPosition(100));
        var rest = input.ReadAsync(TestContext.Current.CancellationToken);
        Assert.True(rest.IsCompletedSuccessfully);
        Assert.Equal(whole - 100, (await rest).Buffer.Length);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(1000)]
    public void Requests_are_counted_however_their_bytes_are_cut(int pieceBytes)
    {
        var bytes = Requests(50);
        var (counter, counted) = (new Http2RequestCounter(), 0);
        for (var place = 0; place < bytes.Length; )
        {
            var piece = new ReadOnlySequence<byte>(bytes, place, Math.Min(pieceBytes, bytes.Length - place));
            var (taken, begun) = counter.Take(piece, requestsMax: 3);
            Assert.InRange(begun, 0, 3);
            (place, counted) = (place + (int)taken, counted + begun);
        }
        Assert.Equal(50, counted);
    }

    int Take(ReadResult read)
    {
        var (_, begun) = seen.Take(read.Buffer, int.MaxValue);
        input.AdvanceTo(read.Buffer.End);
        return begun;
    }

    /// <summary>The preface, and for each request a HEADERS and a DATA frame.</summary>
    static byte[] Requests(int count) =>
        [
            .. ProtocolPreface.Http2,
            .. Enumerable
                .Range(0, count)
                .SelectMany(n => (byte[])[.. Frame(HeadersFrame, 20), .. Frame(DataFrame, 66)]),
        ];

    /// <summary>Filled with what looks like the type of a HEADERS frame.</summary>
    static byte[] Frame(byte type, byte length) =>
        [0, 0, length, type, 0, 0, 0, 0, 1, .. Enumerable.Repeat((byte)HeadersFrame, length)];
}
