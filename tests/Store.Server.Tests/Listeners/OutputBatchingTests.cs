using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Grpc.Net.Client;
using Store.Net.Output;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

[Tier2]
public sealed class OutputBatchingTests : IDisposable
{
    /// <summary>Stands in for a socket that accepts nothing more until its last write has been read.</summary>
    readonly Pipe socket = new(new(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
    readonly CountingPool pool = new();
    readonly BatchingWriter writer;

    public OutputBatchingTests()
    {
        var corked = new CorkedWriter(socket.Writer);
        writer = new(corked, corked, pool);
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => pool.Dispose();

    [Fact]
    public async Task Responses_that_are_flushed_during_a_send_leave_together()
    {
        await writer.WriteAsync(new byte[1], Token);
        var first = await socket.Reader.ReadAsync(Token);
        for (var response = 0; response < 10; response++)
            await writer.WriteAsync(new byte[1000], Token);
        socket.Reader.AdvanceTo(first.Buffer.End);
        Assert.Equal(10_000, (await ReceiveAsync()).Length);
    }

    [Fact]
    public async Task A_large_write_arrives_unchanged_in_few_bounded_sends_and_leaves_no_buffer_behind()
    {
        var data = new byte[(1 << 20) + 1];
        new Random(1).NextBytes(data);
        var flush = writer.WriteAsync(data, Token);
        List<byte[]> sends = [];
        while (sends.Sum(send => send.Length) < data.Length)
            sends.Add(await ReceiveAsync());
        await flush;

        Assert.Equal(data, sends.SelectMany(send => send));
        Assert.All(sends[..^1], send =>
            Assert.InRange(send.Length, CorkedWriter.MaxHeldBytes, 2 * CorkedWriter.MaxHeldBytes)
        );
        await Wait.UntilAsync(() => pool.Rented == 0);
    }

    [Fact]
    public async Task A_client_that_does_not_read_blocks_the_writer_until_it_disconnects()
    {
        var flush = writer.WriteAsync(new byte[BatchingWriter.FullBatchBytes], Token);
        Assert.False(flush.IsCompleted);

        await socket.Reader.CompleteAsync();
        await flush;
        await writer.Sent.WaitAsync(Token);
        Assert.True((await writer.WriteAsync(new byte[1], Token)).IsCompleted);
    }

    [Fact]
    public async Task Completing_the_writer_sends_the_remaining_data()
    {
        writer.Write("last"u8);
        await writer.CompleteAsync();
        Assert.Equal("last"u8.ToArray(), await ReceiveAsync());
        await writer.Sent.WaitAsync(Token);
    }

    [Fact]
    public async Task A_member_sends_a_large_response_in_full_TLS_records()
    {
        await using var store = await MemberProcess.StartSingleAsync("--auto-tls");
        using var received = new MemoryStream();
        var handler = new SocketsHttpHandler
        {
            SslOptions = { RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null },
            InitialHttp2StreamWindowSize = 4 << 20,
            ConnectCallback = async (_, token) =>
            {
                var connection = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await connection.ConnectAsync(IPAddress.Loopback, store.ClientPort, token);
                return new RecordingStream(connection, received);
            },
        };
        using var channel = GrpcChannel.ForAddress(
            store.ClientUrl,
            new() { HttpHandler = handler, DisposeHttpClient = true }
        );
        var kv = new KV.KVClient(channel);
        var (key, value) = (ByteString.CopyFromUtf8("large"), ByteString.CopyFrom(new byte[1 << 20]));
        await kv.PutAsync(new() { Key = key, Value = value }, cancellationToken: Token);

        var response = await kv.RangeAsync(new() { Key = key }, cancellationToken: Token);

        Assert.Equal(value, response.Kvs.Single().Value);
        Assert.InRange(RecordLengths(received.ToArray()).Count(length => length >= 16 << 10), 56, 64);
    }

    async Task<byte[]> ReceiveAsync()
    {
        var read = await socket.Reader.ReadAsync(Token);
        var bytes = read.Buffer.ToArray();
        socket.Reader.AdvanceTo(read.Buffer.End);
        return bytes;
    }

    static IEnumerable<int> RecordLengths(byte[] stream)
    {
        const int headerBytes = 5;
        for (var start = 0; start + headerBytes <= stream.Length; )
        {
            var length = BinaryPrimitives.ReadUInt16BigEndian(stream.AsSpan(start + 3));
            yield return length;
            start += headerBytes + length;
        }
    }

    sealed class RecordingStream(Socket socket, MemoryStream received) : NetworkStream(socket, ownsSocket: true)
    {
        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            var count = await base.ReadAsync(buffer, cancellationToken);
            received.Write(buffer.Span[..count]);
            return count;
        }
    }

    sealed class CountingPool : MemoryPool<byte>
    {
        int rented;

        public int Rented => Volatile.Read(ref rented);

        public override int MaxBufferSize => int.MaxValue;

        public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
        {
            Interlocked.Increment(ref rented);
            return new Block(this, new byte[minBufferSize]);
        }

        protected override void Dispose(bool disposing) { }

        sealed record Block(CountingPool Pool, Memory<byte> Memory) : IMemoryOwner<byte>
        {
            public void Dispose() => Interlocked.Decrement(ref Pool.rented);
        }
    }
}
