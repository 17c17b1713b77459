using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests RangeStream and large unary ranges over gRPC.</summary>
[Tier2]
public class RangeStreamTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_SIGTERM_a_stream_completes_or_ends_with_a_status_between_two_chunks(bool isReadInTime)
    {
        const int Keys = 2_000;
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = Open(store);
        var kv = new KV.KVClient(channel);
        await FillAsync(kv, Keys, valueBytes: 20_000);
        using var call = kv.RangeStream(new() { Key = Text("k"), RangeEnd = Text("l") }, cancellationToken: Token);
        Assert.True(await call.ResponseStream.MoveNext(Token));
        var received = call.ResponseStream.Current.RangeResponse.Kvs.Count;

        var stopping = store.StopAsync();
        await store.WaitForLogAsync("closing etcd server");
        var failure = await Record.ExceptionAsync(async () =>
        {
            await foreach (var chunk in call.ResponseStream.ReadAllAsync(Token))
            {
                received += chunk.RangeResponse.Kvs.Count;
                await Task.Delay(isReadInTime ? 0 : 400, Token);
            }
        });

        Assert.Equal(isReadInTime, received == Keys);
        Assert.Equal(isReadInTime ? null : "etcdserver: server stopped", (failure as RpcException)?.Status.Detail);
        Assert.Equal(0, await stopping);
    }

    [Fact]
    public async Task A_stream_waits_for_a_slow_reader_until_its_revision_is_compacted()
    {
        const int Keys = 1_000;
        await using var store = await MemberProcess.StartSingleAsync("--client-io-timeout=1s");
        using var channel = Open(store);
        var kv = new KV.KVClient(channel);
        await FillAsync(kv, Keys, valueBytes: 20_000);
        var range = new RangeRequest { Key = Text("k"), RangeEnd = Text("l") };
        using var outdated = kv.RangeStream(range, cancellationToken: Token);
        Assert.True(await outdated.ResponseStream.MoveNext(Token));
        var put = await kv.PutAsync(new() { Key = Text("other") }, cancellationToken: Token);
        using var slow = kv.RangeStream(range, cancellationToken: Token);
        Assert.True(await slow.ResponseStream.MoveNext(Token));
        var received = slow.ResponseStream.Current.RangeResponse.Kvs.Count;

        // The pause exceeds the timeout.
        await Task.Delay(TimeSpan.FromSeconds(2), Token);
        await kv.CompactAsync(new() { Revision = put.Header.Revision }, cancellationToken: Token);
        await Wait.UntilAsync(async () => await store.CountCallsAsync("handled", "RangeStream") > 0);

        await foreach (var chunk in slow.ResponseStream.ReadAllAsync(Token))
            received += chunk.RangeResponse.Kvs.Count;
        Assert.Equal(Keys, received);
        await Assert.ThrowsAsync<RpcException>(async () =>
            await outdated.ResponseStream.ReadAllAsync(Token).CountAsync(Token)
        );
    }

    [Fact]
    public async Task Chunks_merge_into_the_unary_response_and_only_the_last_chunk_has_a_header()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = Open(store);
        var kv = new KV.KVClient(channel);
        await FillAsync(kv, keys: 500, valueBytes: 20_000);
        foreach (var limit in new[] { 0, 37, 500 })
        {
            var request = new RangeRequest
            {
                Key = Text("k"),
                RangeEnd = Text("l"),
                Limit = limit,
            };
            var unary = await kv.RangeAsync(request, cancellationToken: Token);
            var chunks = await ReadAsync(kv, request);
            var merged = new RangeResponse();
            foreach (var chunk in chunks)
                merged.MergeFrom(chunk);
            Assert.Equal(unary, merged);
            Assert.All(chunks.SkipLast(1), chunk =>
                Assert.Equal((null, false, 0L), (chunk.Header, chunk.More, chunk.Count))
            );
            Assert.Equal(10, chunks[0].Kvs.Count);
        }
    }

    [Fact]
    public async Task Invalid_and_unsupported_requests_fail_with_the_error_texts_of_etcd()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = Open(store);
        var kv = new KV.KVClient(channel);
        async Task<Status> FailAsync(RangeRequest request) =>
            (await Assert.ThrowsAsync<RpcException>(() => ReadAsync(kv, request))).Status;
        Assert.Equal(new Status(StatusCode.InvalidArgument, "etcdserver: key is not provided"), await FailAsync(new()));
        Assert.Equal(
            new Status(StatusCode.Unimplemented, "RangeStream does not support custom sort orders"),
            await FailAsync(new() { Key = Text("k"), SortOrder = RangeRequest.Types.SortOrder.Descend })
        );
        Assert.Equal(
            new Status(StatusCode.Unimplemented, "RangeStream does not support revision filters"),
            await FailAsync(new() { Key = Text("k"), MinModRevision = 1 })
        );
        Assert.Equal(
            new Status(StatusCode.OutOfRange, "etcdserver: mvcc: required revision is a future revision"),
            await FailAsync(new() { Key = Text("k"), Revision = 99 })
        );
    }

    static async Task<List<RangeResponse>> ReadAsync(KV.KVClient kv, RangeRequest request)
    {
        using var call = kv.RangeStream(request, cancellationToken: Token);
        var chunks = new List<RangeResponse>();
        await foreach (var message in call.ResponseStream.ReadAllAsync(Token))
            chunks.Add(message.RangeResponse);
        return chunks;
    }

    static async Task FillAsync(KV.KVClient kv, int keys, int valueBytes)
    {
        var value = ByteString.CopyFrom(new byte[valueBytes]);
        for (var i = 0; i < keys; i += 50)
        {
            var txn = new TxnRequest();
            for (var j = i; j < i + 50; j++)
                txn.Success.Add(
                    new RequestOp
                    {
                        RequestPut = new() { Key = Text($"k{j:d5}"), Value = value },
                    }
                );
            await kv.TxnAsync(txn, cancellationToken: Token);
        }
    }

    static GrpcChannel Open(MemberProcess store) =>
        GrpcChannel.ForAddress(store.ClientUrl, new() { MaxReceiveMessageSize = null });

    static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
}
