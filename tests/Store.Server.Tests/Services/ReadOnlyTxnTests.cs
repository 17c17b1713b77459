using Google.Protobuf;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Store.Api.Kv;
using Store.Node.Memory;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Startup;
using Store.State;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

public sealed class ReadOnlyTxnTests : IAsyncLifetime
{
    static readonly ByteString Key = ByteString.CopyFromUtf8("k");

    readonly FlowController flow = new(new(), MemoryBudget.Default, 1 << 20, TimeProvider.System);
    readonly RpcCall caller = CallOver(connection: null);
    NodeCluster cluster = null!;
    LoopUnderTest member = null!;
    KvService service = null!;

    public async ValueTask InitializeAsync()
    {
        cluster = await StartAsync(0, spare: 1);
        member = await LoopUnderTest.StartAsync(cluster.Options(0, [0]), TimeProvider.System);
        service = new KvService(ClientApi.OptionsOf(member.Options), member.Identity, member.Loop, flow);
    }

    public async ValueTask DisposeAsync()
    {
        await member.DisposeAsync();
        await cluster.DisposeAsync();
    }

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
        var value = ByteString.CopyFrom(new byte[300_000]);
        await service.PutAsync(new() { Key = Key, Value = value }, caller);
        var memory = await caller.AcquireAsync(flow.Bytes.Responses, 1 << 20);

        var read = service.TxnAsync(new() { Success = { Get() } }, caller).AsTask();
        await Wait.UntilAsync(() => read.IsCompleted || flow.Bytes.Responses.Waiting > 0);
        Assert.False(read.IsCompleted);
        memory.Dispose();

        Assert.Equal(value, Assert.IsType<TxnResponse>((await read).Message).Responses[0].ResponseRange.Kvs[0].Value);
    }

    [Fact]
    public async Task A_client_that_reads_no_responses_is_rejected_without_reserving_memory()
    {
        var clients = new ClientRegistry(flow.Scheduler, new(1 << 20), TimeProvider.System);
        using var connection = new ClientConnection(new DefaultConnectionContext(), clients);
        connection.Memory.AddBuffer(1 << 20, BufferUse.Response);
        var call = CallOver(connection);
        using var memory = await call.AcquireAsync(flow.Bytes.Responses, 1 << 20);
        var options = ClientApi.OptionsOf(member.Options) with { RequestTimeout = TimeSpan.Zero };
        service = new KvService(options, member.Identity, member.Loop, flow);

        var read = service.TxnAsync(new() { Success = { Get() } }, call).AsTask();
        await Wait.UntilAsync(() => read.IsCompleted || flow.Bytes.Responses.Waiting > 0);

        Assert.Equal(0, flow.Bytes.Responses.Waiting);
        Assert.Equal(StoreError.TooManyRequests, (await read).Error);
    }

    static RpcCall CallOver(ClientConnection? connection)
    {
        var http = new DefaultHttpContext();
        http.Features.Set(connection);
        return new RpcCall(http, MethodRows.Table.Find("/etcdserverpb.KV/Txn")!);
    }

    static RequestOp Get() => new() { RequestRange = new() { Key = Key } };

    /// <summary>
    /// Asserts that the transaction is executed only once. Each execution reads the key's row once, so the number of
    /// engine reads equals the number of executions.
    /// </summary>
    async Task AssertRunsOnceAsync(TxnRequest request)
    {
        Assert.False((await service.PutAsync(new() { Key = Key, Value = Key }, caller)).Failed);

        var before = member.Engine.RowsRead;
        var response = Assert.IsType<TxnResponse>((await service.TxnAsync(request, caller)).Message);
        Assert.Equal(Key, Assert.Single(response.Responses[0].ResponseRange.Kvs).Value);
        Assert.Equal(1, member.Engine.RowsRead - before);
    }
}
