using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Time.Testing;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Gateway;
using Store.Rpc.Json;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Tests the reader with malformed and arbitrarily fragmented JSON, which unauthenticated clients can send.
/// </summary>
public class JsonValueReaderTests
{
    static readonly JsonLimits Limits = new(8 << 20, TimeSpan.FromSeconds(30));

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_4_MB_value_that_continues_one_byte_at_a_time_is_not_parsed_repeatedly()
    {
        const int FirstBytes = 4_000_000;
        const int Fragments = 5_000;
        using var pool = new CountingPool();
        // The reader runs inline, so it sees every fragment separately.
        var pipe = new Pipe(
            new PipeOptions(pool, PipeScheduler.Inline, pauseWriterThreshold: 0, useSynchronizationContext: false)
        );
        var next = new JsonValueReader(pipe.Reader, Limits, new FakeTimeProvider()).NextAsync(Token);
        await pipe.Writer.WriteAsync(Encoding.ASCII.GetBytes("{\"key\":\"" + new string('a', FirstBytes)), Token);
        var before = pool.Accesses;
        for (var i = 0; i < Fragments; i++)
            await pipe.Writer.WriteAsync("a"u8.ToArray(), Token);
        await pipe.Writer.WriteAsync("\"}"u8.ToArray(), Token);
        using var value = await next;
        Assert.Equal(FirstBytes + Fragments, value!.RootElement.GetProperty("key").GetString()!.Length);
        // Parsing from the beginning after every fragment would access every block each time.
        Assert.InRange(pool.Accesses - before, Fragments, Fragments * (FirstBytes / CountingPool.BlockBytes) / 10);
    }

    [Fact]
    public async Task A_string_with_invalid_UTF8_is_rejected()
    {
        var pipe = new Pipe();
        await pipe.Writer.WriteAsync((byte[])[.. "{\"key\":\""u8, 0xff, 0xfe, .. "\"}"u8], Token);
        await pipe.Writer.CompleteAsync();
        var rejection = await Assert.ThrowsAsync<FormatException>(async () =>
            await new JsonValueReader(pipe.Reader, Limits, TimeProvider.System).NextAsync(Token)
        );
        Assert.Contains("invalid UTF-8", rejection.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_field_name_with_an_unpaired_surrogate_is_rejected()
    {
        using var json = JsonDocument.Parse("""{"\ud800":1}""");
        Assert.Throws<FormatException>(() =>
            MessageReader.Read(RangeRequest.Descriptor, json.RootElement, maxElements: 9)
        );
    }

    [Theory]
    [InlineData("""{"a":[1,{"b":"}\"]"}],"c":"\\"}{"d":2}  "text" 12 null[]""", 6)]
    [InlineData(" \n", 0)]
    [InlineData("""{"a":1}""", 1)]
    [InlineData("17", 1)]
    public async Task Values_are_parsed_the_same_way_regardless_of_fragmentation(string text, int count)
    {
        foreach (var size in new[] { 1, 2, 7, text.Length })
        {
            var pipe = new Pipe();
            var values = new JsonValueReader(pipe.Reader, Limits, TimeProvider.System);
            var reading = ReadAllAsync(values);
            foreach (var piece in Encoding.ASCII.GetBytes(text).Chunk(size))
            {
                await pipe.Writer.WriteAsync(piece, Token);
                await Task.Yield();
            }
            await pipe.Writer.CompleteAsync();
            Assert.Equal(count, (await reading).Count);
        }
    }

    [Theory]
    [InlineData("nonsense")]
    [InlineData("}")]
    [InlineData("""{"a":]""")]
    public async Task Invalid_JSON_is_rejected_without_waiting_for_the_end_of_the_input(string text)
    {
        var pipe = new Pipe();
        await pipe.Writer.WriteAsync(Encoding.ASCII.GetBytes(text), Token);
        var values = new JsonValueReader(pipe.Reader, Limits, TimeProvider.System);
        await Assert.ThrowsAsync<FormatException>(async () => await values.NextAsync(Token));
    }

    [Fact]
    public async Task An_unfinished_request_times_out()
    {
        var time = new FakeTimeProvider();
        var pipe = new Pipe();
        var values = new JsonValueReader(pipe.Reader, Limits, time);
        var first = values.NextAsync(Token).AsTask();
        await pipe.Writer.WriteAsync("{}"u8.ToArray(), Token);
        (await first)!.Dispose();

        // A stream may stay idle between requests indefinitely.
        var second = values.NextAsync(Token).AsTask();
        time.Advance(TimeSpan.FromHours(1));
        Assert.False(second.IsCompleted);
        await pipe.Writer.WriteAsync("{"u8.ToArray(), Token);
        while (!second.IsCompleted)
        {
            time.Advance(TimeSpan.FromSeconds(10));
            await Task.Yield();
        }
        await Assert.ThrowsAsync<TimeoutException>(() => second);
    }

    static async Task<List<string>> ReadAllAsync(JsonValueReader values)
    {
        var all = new List<string>();
        while (await values.NextAsync(Token) is { } value)
        {
            using (value)
                all.Add(value.RootElement.GetRawText());
        }
        return all;
    }

    /// <summary>Counts how often the contents of its blocks are accessed.</summary>
    sealed class CountingPool : MemoryPool<byte>
    {
        public const int BlockBytes = 4096;

        public int Accesses { get; private set; }

        public override int MaxBufferSize => BlockBytes;

        public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => new Block(this);

        protected override void Dispose(bool disposing) { }

        sealed class Block(CountingPool pool) : MemoryManager<byte>
        {
            readonly byte[] bytes = new byte[BlockBytes];

            public override Span<byte> GetSpan()
            {
                pool.Accesses++;
                return bytes;
            }

            public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

            public override void Unpin() { }

            protected override void Dispose(bool disposing) { }
        }
    }
}
