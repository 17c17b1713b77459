using System.Diagnostics;
using Grpc.Core;
using Store.Protocol.Tenants;

namespace Benchmarks;

/// <summary>
/// Makes the first four tenants misbehave at once. One floods the cluster with writes, one fills its quota, one is
/// restored, and one is deleted.
/// </summary>
/// <param name="deletedKeys">The number of keys that the deleted tenant has.</param>
sealed class Disturbances(TenantCluster cluster, IReadOnlyList<ControlPlane> planes, int deletedKeys)
{
    public const int Count = 4;

    const int Flooding = 0,
        Filling = 1,
        Restored = 2,
        Deleted = 3;
    const int FloodConcurrency = 256;
    const long FilledQuotaBytes = 32 << 20;

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    TenantService.TenantServiceClient Tenants => cluster.Root.Tenants;

    /// <summary>The revision to which <see cref="RunAsync"/> restores.</summary>
    long restorePoint;

    public static string NameOf(int tenant) => $"tenant{tenant}";

    /// <summary>
    /// Fills the tenant that will be deleted. The restored tenant rewrites and compacts all of its objects, as it would
    /// in an hour.
    /// </summary>
    /// <param name="floodLimit">The write rate limit of the flooding tenant, or 0 for the default.</param>
    public async Task PrepareAsync(long floodLimit, CancellationToken cancellationToken)
    {
        await planes[Deleted].FillAsync(ControlPlane.Objects..deletedKeys, valueBytes: 100, cancellationToken);
        restorePoint = await RewriteAsync();
        var compaction = new Store.Protocol.Etcdserverpb.CompactionRequest { Revision = await RewriteAsync() };
        await planes[Restored].Kv(0).CompactAsync(compaction, cancellationToken: cancellationToken);
        await LimitAsync(Filling, new() { QuotaBytes = FilledQuotaBytes });
        await LimitAsync(Flooding, new() { WriteBytesPerSecond = floodLimit });

        async Task LimitAsync(int tenant, TenantLimits limits) =>
            await Tenants.UpdateAsync(
                new() { Name = NameOf(tenant), Limits = limits },
                cancellationToken: cancellationToken
            );

        Task<long> RewriteAsync() =>
            planes[Restored].FillAsync(..ControlPlane.Objects, ControlPlane.ObjectBytes, cancellationToken);
    }

    /// <summary>Floods for at least the given time, and until the other three disturbances have ended.</summary>
    public async Task RunAsync(TimeSpan minDuration, CancellationToken cancellationToken)
    {
        var others = Task.WhenAll(
            TimeAsync("the quota was filled", FillQuotaAsync(cancellationToken)),
            TimeAsync("the restore ended", RestoreAsync(cancellationToken)),
            TimeAsync("the deletion ended", DeleteAsync(cancellationToken)),
            Task.Delay(minDuration, cancellationToken)
        );
        var flood = new Latencies();
        await Task.WhenAll(
            Enumerable
                .Range(0, FloodConcurrency)
                .Select(async slot =>
                {
                    while (!others.IsCompleted)
                        await flood.MeasureAsync(
                            "put",
                            planes[Flooding]
                                .Kv(slot)
                                .PutAsync(
                                    new() { Key = ControlPlane.KeyOf(slot), Value = ControlPlane.Value() },
                                    cancellationToken: cancellationToken
                                )
                        );
                })
        );
        WorkloadBenchmark.Log($"flood: {flood}");
        await others;
    }

    static async Task TimeAsync(string outcome, Task running)
    {
        var started = Stopwatch.GetTimestamp();
        await running;
        WorkloadBenchmark.Log($"{outcome} after {Stopwatch.GetElapsedTime(started).TotalSeconds:F1} s");
    }

    async Task FillQuotaAsync(CancellationToken cancellationToken)
    {
        const int Keys = 100;
        try
        {
            for (var first = ControlPlane.Objects; ; first += Keys)
                await planes[Filling].FillAsync(first..(first + Keys), ControlPlane.ObjectBytes, cancellationToken);
        }
        catch (RpcException full) when (full.StatusCode == StatusCode.ResourceExhausted) { }
    }

    async Task RestoreAsync(CancellationToken cancellationToken)
    {
        var request = new TenantRestoreRequest
        {
            Name = NameOf(Restored),
            To = new() { Revision = restorePoint },
        };
        var tenant = (await Tenants.RestoreAsync(request, cancellationToken: cancellationToken)).Tenant;
        while (tenant.State != TenantState.Active)
        {
            await Task.Delay(PollInterval, cancellationToken);
            tenant = (
                await Tenants.GetAsync(new() { Name = tenant.Name }, cancellationToken: cancellationToken)
            ).Tenant;
        }
        if (tenant.Operation.Failure.Length > 0)
            throw new IOException($"The restore failed: {tenant.Operation.Failure}");
    }

    async Task DeleteAsync(CancellationToken cancellationToken)
    {
        var name = NameOf(Deleted);
        await Tenants.DeleteAsync(new() { Name = name, WithData = true }, cancellationToken: cancellationToken);
        try
        {
            while (true)
            {
                await Task.Delay(PollInterval, cancellationToken);
                await Tenants.GetAsync(new() { Name = name }, cancellationToken: cancellationToken);
            }
        }
        catch (RpcException gone) when (gone.StatusCode == StatusCode.NotFound) { }
    }
}
