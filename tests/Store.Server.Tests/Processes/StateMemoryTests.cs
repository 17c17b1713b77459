using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Long keys that are written and deleted fill the state's 12 MiB with history in few requests.</summary>
public sealed class StateMemoryTests
{
    const string Budget = "--memory-budget=256MiB";
    const int KeyBytes = 32 << 10,
        KeysThatFill = 200;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task With_auto_compaction_history_gives_way_to_writes()
    {
        await using var store = await StoreUnderTest.StartAsync(Token, Budget, "--auto-compaction-retention=1h");
        using var channel = GrpcChannel.ForAddress(store.Url);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Token);
        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        // These keys fill the memory thousands of times faster than revisions do, so a write may have to be retried.
        for (var key = 0; key < 2 * KeysThatFill; key++)
            while (!await TryChurnAsync(new(channel), key))
                await Task.Delay(20, deadline.Token);
        await store.StopAsync(Token);
        Assert.Single(store.Output.Split('\n'), line => line.Contains("compacting early", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Without_auto_compaction_history_stays_and_status_reports_full_memory()
    {
        await using var store = await StoreUnderTest.StartAsync(Token, Budget);
        using var channel = GrpcChannel.ForAddress(store.Url);
        var maintenance = new Maintenance.MaintenanceClient(channel);
        Assert.False((await maintenance.StatusAsync(new(), cancellationToken: Token)).IsMemoryFull);
        for (var key = 0; await TryChurnAsync(new(channel), key); key++)
            Assert.InRange(key, 0, KeysThatFill);
        var status = await maintenance.StatusAsync(new(), cancellationToken: Token);
        Assert.True(status.IsMemoryFull);
        Assert.Contains("fill the memory budget", Assert.Single(status.Errors), StringComparison.Ordinal);
    }

    static async Task<bool> TryChurnAsync(KV.KVClient kv, int number)
    {
        var key = ByteString.CopyFromUtf8($"key{number}".PadRight(KeyBytes));
        try
        {
            await kv.PutAsync(new() { Key = key }, cancellationToken: Token);
        }
        catch (RpcException rejected) when (rejected.StatusCode == StatusCode.ResourceExhausted)
        {
            return false;
        }
        await kv.DeleteRangeAsync(new() { Key = key }, cancellationToken: Token);
        return true;
    }
}
