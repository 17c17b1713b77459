using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Store.Api.Kv;
using Store.Node.Memory;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Startup;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

public sealed class ReadOnlyTxnTests
{
    static readonly ByteString Key = ByteString.CopyFromUtf8("k");

    [Fact]
    public Task A_read_only_transaction_runs_once() => AssertRunsOnceAsync(new() { Success = { Get() } });

    [Fact]
    public Task A_failed_compare_and_swap_runs_once() =>
        AssertRunsOnceAsync(
            new()
            {
                Compare =
                {
                    new Compare
                    {
                        Key = Key,
                        Target = Compare.Types.CompareTarget.Version,
                        Version = 7,
                    },
                },
                Success = { new RequestOp { RequestPut = new() { Key = Key } } },
                Failure = { Get() },
            }
        );

    [Fact]
    public async Task A_transaction_whose_data_has_outgrown_its_estimate_waits_for_memory()
    {
        await using var cluster = await StartAsync(0, spare: 1);
        await using var member = await LoopUnderTest.StartAsync(cluster.Options(0, [0]), TimeProvider.System);
        var flow = new FlowController(new(), MemoryBudget.Default, 1 << 20, TimeProvider.System);
        var service = new KvService(ClientApi.OptionsOf(member.Options), member.Identity, member.Loop, flow);
        var caller = new RpcCall(new DefaultHttpContext(), MethodRows.Table.Find("/etcdserverpb.KV/Txn")!);
        var value = ByteString.CopyFrom(new byte[300_000]);
        await service.PutAsync(new() { Key = Key, Value = value }, caller);
        var memory = await caller.AcquireAsync(flow.Bytes.Responses, 1 << 20);

        var read = service.TxnAsync(new() { Success = { Get() } }, caller).AsTask();
        await Wait.UntilAsync(() => read.IsCompleted || flow.Bytes.Responses.Waiting > 0);
        Assert.False(read.IsCompleted);
        memory.Dispose();

        Assert.Equal(value, Assert.IsType<TxnResponse>((await read).Message).Responses[0].ResponseRange.Kvs[0].Value);
    }

    static RequestOp Get() => new() { RequestRange = new() { Key = Key } };

    /// <summary>
    /// Asserts that the transaction is executed only once. Each execution reads the key's row once, so the number of
    /// engine reads equals the number of executions.
    /// </summary>
    static async Task AssertRunsOnceAsync(TxnRequest request)
    {
        await using var cluster = await StartAsync(0, spare: 1);
        await using var member = await LoopUnderTest.StartAsync(cluster.Options(0, [0]), TimeProvider.System);
        var flow = new FlowController(new(), MemoryBudget.Default, 1 << 20, TimeProvider.System);
        var service = new KvService(ClientApi.OptionsOf(member.Options), member.Identity, member.Loop, flow);
        var caller = new RpcCall(new DefaultHttpContext(), MethodRows.Table.Find("/etcdserverpb.KV/Txn")!);
        Assert.False((await service.PutAsync(new() { Key = Key, Value = Key }, caller)).Failed);

        var before = member.Engine.RowsRead;
        var response = Assert.IsType<TxnResponse>((await service.TxnAsync(request, caller)).Message);
        Assert.Equal(Key, Assert.Single(response.Responses[0].ResponseRange.Kvs).Value);
        Assert.Equal(1, member.Engine.RowsRead - before);
    }
}
