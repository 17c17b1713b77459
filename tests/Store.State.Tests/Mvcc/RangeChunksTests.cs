using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.State.Views;
using Xunit;

namespace Store.State.Tests;

/// <summary>Tests the chunking rules of RangeStream and the paged reader that serves large unary ranges.</summary>
public class RangeChunksTests
{
    const int TargetBytes = 4000;

    [Fact]
    public void Chunks_start_at_ten_keys_double_while_they_are_small_and_halve_when_they_are_large()
    {
        var machine = CreateFilledMachine(small: 40, large: 200);
        var sizes = Chunks(machine, new()).Select(chunk => chunk.KeyValues.Count).ToList();
        // The first two chunks contain 10 and 20 small keys. The third chunk has a limit of 40 keys, but reaches twice
        // the target size after 10 small and 9 large keys. The limit is then halved to 20 and to 10, and each of those
        // chunks reaches the maximum size after 9 keys. The limit settles at 5 keys, which keeps each chunk between
        // half and twice the target size.
        Assert.Equal([10, 20, 19, 9, 9], sizes.Take(5));
        Assert.All(sizes.Skip(5).SkipLast(1), size => Assert.Equal(5, size));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    [InlineData(10)]
    [InlineData(30)]
    [InlineData(239)]
    [InlineData(240)]
    [InlineData(1000)]
    public void The_merged_chunks_equal_the_unary_response(long limit)
    {
        var machine = CreateFilledMachine(small: 40, large: 200);
        foreach (var keysOnly in new[] { false, true })
        foreach (var target in new[] { RangeRequest.Types.SortTarget.Key, RangeRequest.Types.SortTarget.Value })
        {
            var request = new RangeRequest
            {
                Limit = limit,
                KeysOnly = keysOnly,
                SortTarget = target,
            };
            var chunks = Chunks(machine, request);
            var unary = machine.View.Range(request);
            Assert.Equal(
                unary.KeyValues.Select(kv => Convert.ToHexString(kv.Span)),
                chunks.SelectMany(chunk => chunk.KeyValues).Select(kv => Convert.ToHexString(kv.Span))
            );
            Assert.Equal((unary.More, unary.Count), (chunks[^1].More, chunks[^1].Count));
            Assert.All(chunks.SkipLast(1), chunk => Assert.False(chunk.IsLast));
            Assert.True(chunks[^1].IsLast);
        }
    }

    [Fact]
    public void A_count_only_request_returns_a_single_chunk()
    {
        var chunk = Assert.Single(Chunks(CreateFilledMachine(small: 40, large: 0), new() { CountOnly = true }));
        Assert.Equal((0, 40L, false, true), (chunk.KeyValues.Count, chunk.Count, chunk.More, chunk.IsLast));
    }

    [Fact]
    public void An_empty_range_returns_a_single_empty_chunk()
    {
        var chunk = Assert.Single(Chunks(new Machine(), new()));
        Assert.Equal((0, 0L, false, true), (chunk.KeyValues.Count, chunk.Count, chunk.More, chunk.IsLast));
    }

    [Fact]
    public void Writes_and_compaction_do_not_affect_a_stream_that_has_started()
    {
        var machine = CreateFilledMachine(small: 40, large: 0);
        using var view = machine.View.Pin();
        Assert.Equal(
            StoreError.None,
            RangeChunks.Begin(view, WithAllKeys(new()), TargetBytes, long.MaxValue, out var chunks)
        );
        var keys = Load(chunks!.Next()!).KeyValues.Count;
        for (var i = 0; i < 40; i++)
            machine.Put($"a{i:d4}", "changed");
        machine.Delete("a0039");
        machine.Compact(machine.View.Revision.Value);
        machine.CompactAll();
        while (chunks.Next() is { } next)
        {
            var chunk = Load(next);
            keys += chunk.KeyValues.Count;
            Assert.All(chunk.KeyValues, kv =>
                Assert.Equal("s", Protocol.Mvccpb.KeyValue.Parser.ParseFrom(kv.Span).Value.ToStringUtf8())
            );
        }
        Assert.Equal(40, keys);
    }

    [Theory]
    [InlineData(99, StoreError.FutureRevision)]
    [InlineData(3, StoreError.Compacted)]
    [InlineData(5, StoreError.None)]
    public void The_revision_is_validated_once_when_the_stream_starts(long revision, StoreError expected)
    {
        var machine = CreateFilledMachine(small: 8, large: 0);
        machine.Compact(5);
        using var view = machine.View.Pin();
        Assert.Equal(
            expected,
            RangeChunks.Begin(view, WithAllKeys(new() { Revision = revision }), TargetBytes, long.MaxValue, out _)
        );
    }

    [Fact]
    public void Sort_options_and_filters_are_rejected_in_the_same_order_as_in_etcd()
    {
        static StoreError Check(RangeRequest request) => RangeChunks.Check(request);
        Assert.Equal(StoreError.KeyNotProvided, Check(new() { SortOrder = (RangeRequest.Types.SortOrder)99 }));
        var key = Machine.Text("k");
        Assert.Equal(
            StoreError.InvalidSortOption,
            Check(new() { Key = key, SortTarget = (RangeRequest.Types.SortTarget)99 })
        );
        Assert.Equal(
            StoreError.StreamSorted,
            Check(
                new()
                {
                    Key = key,
                    SortOrder = RangeRequest.Types.SortOrder.Descend,
                    MinModRevision = 1,
                }
            )
        );
        Assert.Equal(StoreError.StreamFiltered, Check(new() { Key = key, MaxCreateRevision = 1 }));
        Assert.Equal(StoreError.None, Check(new() { Key = key, SortOrder = RangeRequest.Types.SortOrder.Ascend }));
        Assert.Equal(StoreError.None, Check(new() { Key = key, SortTarget = RangeRequest.Types.SortTarget.Value }));
    }

    [Theory]
    [InlineData(0, 0, false)]
    [InlineData(0, 33, false)]
    [InlineData(20, 0, false)]
    [InlineData(0, 0, true)]
    [InlineData(45, 0, true)]
    public void The_size_of_a_range_is_known_before_it_is_read(long revision, long limit, bool keysOnly)
    {
        var machine = CreateFilledMachine(small: 40, large: 30);
        machine.Grant(7);
        machine.Put("a0003", "with a lease", lease: 7);
        machine.Delete("a0005");
        var request = WithAllKeys(
            new()
            {
                Revision = revision,
                Limit = limit,
                KeysOnly = keysOnly,
            }
        );
        using var view = machine.View.Pin();
        Assert.Equal(StoreError.None, RangeRows.Begin(view, request, long.MaxValue, out var range));
        var rows = new List<ReadOnlyMemory<byte>>();
        while (range!.Next(1000)?.Load() is { } page)
            rows.AddRange(page);
        var unary = machine.View.Range(request);
        Assert.Equal(
            unary.KeyValues.Select(kv => Convert.ToHexString(kv.Span)),
            rows.Select(kv => Convert.ToHexString(kv.Span))
        );
        Assert.Equal((unary.More, unary.Count, unary.Revision), (range.More, range.Count, range.Revision));
        var message = new RangeResponse();
        message.Kvs.AddRange(rows.Select(kv => Protocol.Mvccpb.KeyValue.Parser.ParseFrom(kv.Span)));
        Assert.Equal(message.CalculateSize(), range.KeyValueBytes);
    }

    static Machine CreateFilledMachine(int small, int large)
    {
        var machine = new Machine();
        for (var i = 0; i < small; i++)
            machine.Put($"a{i:d4}", "s");
        for (var i = 0; i < large; i++)
            machine.Put($"b{i:d4}", new('l', 900));
        return machine;
    }

    static RangeRequest WithAllKeys(RangeRequest request)
    {
        request.Key = ByteString.CopyFrom(0);
        request.RangeEnd = ByteString.CopyFrom(0);
        return request;
    }

    static List<LoadedChunk> Chunks(Machine machine, RangeRequest request)
    {
        using var view = machine.View.Pin();
        Assert.Equal(
            StoreError.None,
            RangeChunks.Begin(view, WithAllKeys(request), TargetBytes, long.MaxValue, out var chunks)
        );
        var all = new List<LoadedChunk>();
        while (chunks!.Next() is { } chunk)
            all.Add(Load(chunk));
        return all;
    }

    static LoadedChunk Load(RangeChunk chunk)
    {
        var rows = new List<ReadOnlyMemory<byte>>();
        while (chunk.Rows.Next(1000) is { } page)
            rows.AddRange(page.Load());
        var message = new RangeResponse
        {
            Kvs = { rows.Select(row => Protocol.Mvccpb.KeyValue.Parser.ParseFrom(row.Span)) },
        };
        Assert.Equal(message.CalculateSize(), chunk.Rows.KeyValueBytes);
        return new LoadedChunk(rows, chunk.IsLast, chunk.More, chunk.Count);
    }

    sealed record LoadedChunk(List<ReadOnlyMemory<byte>> KeyValues, bool IsLast, bool More, long Count);
}
