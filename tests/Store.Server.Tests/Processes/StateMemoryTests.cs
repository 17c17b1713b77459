using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Tests the memory limit of the state. The tests write and delete long keys, so that the history reaches the limit
/// within a few requests.
/// </summary>
[Tier2]
public sealed class StateMemoryTests
{
    const string Budget = "--memory-budget=256MiB";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task With_auto_compaction_history_is_compacted_early_to_free_memory_for_writes()
    {
        await using var store = await MemberProcess.StartSingleAsync(Budget, "--auto-compaction-retention=1h");
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        // These long keys fill the memory thousands of times faster than ordinary revisions, so a write may be rejected
        // and need a retry.
        foreach (var keys in await LongKeys.TransactionsAsync(amount: 2))
            await Wait.UntilAsync(() => TryChurnAsync(new(channel), keys));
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
        foreach (var keys in await LongKeys.TransactionsAsync(LongKeys.AboveLimit))
            if (!await TryChurnAsync(new(channel), keys))
                break;
        var status = await maintenance.StatusAsync(new(), cancellationToken: Token);
        Assert.True(status.IsMemoryFull);
        Assert.Contains("memory budget", Assert.Single(status.Errors), StringComparison.Ordinal);
    }

    static async Task<bool> TryChurnAsync(KV.KVClient kv, TxnRequest keys)
    {
        if (!await StateLimit.AdmitsAsync(kv.TxnAsync(keys, cancellationToken: Token).ResponseAsync))
            return false;
        await kv.DeleteRangeAsync(Operations.DeletePrefix("long").RequestDeleteRange, cancellationToken: Token);
        return true;
    }
}
