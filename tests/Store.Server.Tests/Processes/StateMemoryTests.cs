using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Tests the memory limit of the state. The tests write and delete long keys, so that the history reaches the 12 MiB
/// limit within a few requests.
/// </summary>
[Tier2]
public sealed class StateMemoryTests
{
    const string Budget = "--memory-budget=256MiB";
    const int KeyBytes = 32 << 10,
        KeysToFillMemory = 200;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task With_auto_compaction_history_is_compacted_early_to_free_memory_for_writes()
    {
        await using var store = await MemberProcess.StartSingleAsync(Budget, "--auto-compaction-retention=1h");
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Token);
        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        // These long keys fill the memory thousands of times faster than ordinary revisions, so a write may be rejected
        // and need a retry.
        for (var key = 0; key < 2 * KeysToFillMemory; key++)
            await Wait.UntilAsync(() => TryChurnAsync(new(channel), key));
        await store.StopAsync();
        Assert.Single(store.Log().Split('\n'), line =>
            line.Contains("removing history early", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Without_auto_compaction_history_is_retained_and_the_status_reports_full_memory()
    {
        await using var store = await MemberProcess.StartSingleAsync(Budget);
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var maintenance = new Maintenance.MaintenanceClient(channel);
        Assert.False((await maintenance.StatusAsync(new(), cancellationToken: Token)).IsMemoryFull);
        for (var key = 0; await TryChurnAsync(new(channel), key); key++)
            Assert.InRange(key, 0, KeysToFillMemory);
        var status = await maintenance.StatusAsync(new(), cancellationToken: Token);
        Assert.True(status.IsMemoryFull);
        Assert.Contains("memory budget", Assert.Single(status.Errors), StringComparison.Ordinal);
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
