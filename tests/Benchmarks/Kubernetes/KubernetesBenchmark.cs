using System.Diagnostics;
using LocalCluster;

namespace Benchmarks;

/// <summary>
/// Simulates the load from the API servers of a large Kubernetes cluster, at a rate that two cores can sustain. Nodes
/// renew their leases, pods are created and deleted, and thousands of watches receive the events. All pods are listed
/// periodically, and old revisions are compacted halfway through the run.
/// </summary>
sealed class KubernetesBenchmark(Options options)
{
    const int Size = 3;
    const int PodsPerTransaction = 50;
    const string Quota = "4294967296";

    const int LeaseRenewalsPerSecond = 200;
    const int PodCreationsPerSecond = 20;
    static readonly TimeSpan ListInterval = TimeSpan.FromSeconds(5);

    static readonly TimeSpan MeasurementDuration = TimeSpan.FromMinutes(1);
    static readonly TimeSpan Goal = TimeSpan.FromSeconds(1);

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        var table = new ComparisonTable("request", "max ms", "p99");
        foreach (var product in options.Targets)
        {
            var latencies = await MeasureAsync(product, cancellationToken);
            foreach (var (kind, latency) in latencies.Kinds)
                table.Add(product, kind, Goal, latency.At(1), latency.At(0.99));
            WorkloadBenchmark.Log($"{product}: {latencies}");
        }
        return table.Render();
    }

    async Task<Latencies> MeasureAsync(Product product, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(options.DirectoryPath);
        await using var cluster = await LoopbackCluster.StartAsync(
            product,
            Size,
            cancellationToken,
            options.DirectoryPath,
            ["--quota-backend-bytes", Quota]
        );
        await DataLoader.WriteAsync(
            await cluster.LeaderAsync(cancellationToken),
            (0, Pods.InitialCount),
            PodsPerTransaction,
            Pods.KeyOf,
            Pods.ValueBytes,
            cancellationToken
        );
        var latencies = new Latencies();
        await using var watches = await Watches.OpenAsync(cluster, latencies, cancellationToken);
        var apiServers = new ApiServers(cluster, latencies);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        end.CancelAfter(MeasurementDuration);
        await Task.WhenAll(
            RepeatAsync(LeaseRenewalsPerSecond, apiServers.RenewLeaseAsync, end.Token),
            RepeatAsync(PodCreationsPerSecond, n => apiServers.RunPodAsync(n, end.Token), end.Token),
            RepeatAsync(1 / ListInterval.TotalSeconds, apiServers.ListPodsAsync, end.Token),
            apiServers.CompactAsync(MeasurementDuration / 2, end.Token)
        );
        cancellationToken.ThrowIfCancellationRequested();
        return latencies;
    }

    /// <summary>
    /// Starts operations at a fixed rate, regardless of how long earlier operations take, because real clients do not
    /// wait for each other.
    /// </summary>
    static async Task RepeatAsync(double perSecond, Func<int, Task> act, CancellationToken end)
    {
        var started = Stopwatch.GetTimestamp();
        var running = new List<Task>();
        for (var number = 0; !end.IsCancellationRequested; number++)
        {
            var early = TimeSpan.FromSeconds(number / perSecond) - Stopwatch.GetElapsedTime(started);
            if (early > TimeSpan.Zero)
                await Task.Delay(early, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!end.IsCancellationRequested)
                running.Add(act(number));
        }
        await Task.WhenAll(running);
    }
}
