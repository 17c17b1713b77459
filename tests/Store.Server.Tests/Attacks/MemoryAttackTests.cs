using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.Server.Tests;

/// <summary>Tests clients that request more data than fits in a member's memory.</summary>
[System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
[Tier2]
public sealed class MemoryAttackTests
{
    /// <summary>The memory limit, which is smaller than the stored data.</summary>
    const int LimitMebibytes = 256;
    const int Values = 320;
    const int ValueBytes = 1_000_000;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Soak(Shard.Memory)]
    public async Task Reading_or_deleting_all_keys_of_a_store_larger_than_memory_does_not_crash_the_member()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        var member = cluster[0];
        member.MemoryLimitMebibytes = LimitMebibytes;
        member.Start();
        await member.WaitUntilReadyAsync(Token);
        var kv = new KV.KVClient(member.Channel);
        await FillAsync(kv);

        var txn = new TxnRequest();
        for (var i = 0; i < 10; i++)
            txn.Success.Add(new RequestOp { RequestRange = AllKeysRequest<RangeRequest>() });
        var rejection = await Assert.ThrowsAsync<RpcException>(async () =>
            await kv.TxnAsync(txn, cancellationToken: Token)
        );
        Assert.Equal(StatusCode.ResourceExhausted, rejection.StatusCode);
        txn.Success.Add(new RequestOp { RequestPut = new() { Key = ByteString.CopyFromUtf8("z") } });
        rejection = await Assert.ThrowsAsync<RpcException>(async () =>
            await kv.TxnAsync(txn, cancellationToken: Token)
        );
        Assert.Equal(StatusCode.ResourceExhausted, rejection.StatusCode);

        // A response that can be streamed incrementally still succeeds.
        var sorted = AllKeysRequest<RangeRequest>();
        (sorted.SortTarget, sorted.SortOrder) = (SortTarget.Mod, SortOrder.Descend);
        Assert.Equal(Values, (await kv.RangeAsync(sorted, cancellationToken: Token)).Kvs.Count);

        var delete = AllKeysRequest<DeleteRangeRequest>();
        delete.PrevKv = true;
        Assert.Equal(Values, (await kv.DeleteRangeAsync(delete, cancellationToken: Token)).PrevKvs.Count);
        Assert.Equal(0, await member.StopAsync());
        member.Start();
        await member.WaitUntilReadyAsync(Token);
        Assert.Equal(0, (await kv.RangeAsync(AllKeysRequest<RangeRequest>(), cancellationToken: Token)).Count);
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task Chunked_watch_requests_whose_responses_are_never_read_use_bounded_memory()
    {
        const int MaxChunks = 2_000;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        using var client = new TcpClient { NoDelay = true, ReceiveBufferSize = 4096 };
        await client.ConnectAsync("127.0.0.1", cluster[0].ClientPort, Token);
        var stream = client.GetStream();
        await stream.WriteAsync(
            "POST /v3/watch HTTP/1.1\r\nHost: store\r\nTransfer-Encoding: chunked\r\n\r\n"u8.ToArray(),
            Token
        );
        // A rejected watcher receives a response that contains the reason. The watcher consumes no other resources.
        var request = """{"create_request":{"key":"YQ==","start_revision":"-1"}}""";
        var many = string.Concat(Enumerable.Repeat(request, 2_000));
        var chunk = Encoding.ASCII.GetBytes($"{many.Length:x}\r\n{many}\r\n");
        var before = cluster[0].ResidentBytes();
        var sent = 0L;
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(15));
        try
        {
            for (var i = 0; i < MaxChunks; i++, sent += chunk.Length)
                await stream.WriteAsync(chunk, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            // The member has stopped reading, which is its only defense against this client.
        }
        var growth = cluster[0].ResidentBytes() - before;
        var offered = (long)MaxChunks * chunk.Length;
        Assert.True(growth < offered / 3, $"memory grew by {growth >> 20} MiB after {sent >> 20} MiB were sent");
        Assert.True(timeout.IsCancellationRequested, "the member accepted all requests although no response was read");
    }

    static async Task FillAsync(KV.KVClient kv)
    {
        var value = new byte[ValueBytes];
        for (var i = 0; i < Values; i++)
        {
            Random.Shared.NextBytes(value);
            await kv.PutAsync(
                new() { Key = ByteString.CopyFromUtf8($"key-{i:d4}"), Value = UnsafeByteOperations.UnsafeWrap(value) },
                cancellationToken: Token
            );
        }
    }

    static T AllKeysRequest<T>()
        where T : IMessage<T>, new()
    {
        var request = new T();
        foreach (var name in new[] { "key", "range_end" })
            request.Descriptor.FindFieldByName(name).Accessor.SetValue(request, ByteString.CopyFrom(0));
        return request;
    }
}
