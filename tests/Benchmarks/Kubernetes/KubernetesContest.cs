using System.Diagnostics;
using LocalCluster;

namespace Benchmarks;

/// <summary>
/// What the API servers of a large Kubernetes ask of their store, at a pace that two cores can bear: nodes renew their
/// leases, pods come and go, thousands of watches follow them. All pods are listed now and then, and in the middle old
/// revisions are compacted.
/// </summary>
sealed class KubernetesContest(Options options)
{
    const int Size = 3;
    const int PodsInOneTransaction = 50;
    const string Quota = "4294967296";

    const int LeasesRenewedASecond = 200;
    const int PodsCreatedASecond = 20;
    static readonly TimeSpan BetweenLists = TimeSpan.FromSeconds(5);

    static readonly TimeSpan Measured = TimeSpan.FromMinutes(1);
    static readonly TimeSpan Goal = TimeSpan.FromSeconds(1);

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        var table = new SideBySide("request", "slowest ms", "p99");
        foreach (var product in options.Targets)
        {
            var latencies = await MeasureAsync(product, cancellationToken);
            foreach (var (kind, latency) in latencies.Kinds)
                table.Add(product, kind, Goal, latency.At(1), latency.At(0.99));
            Contest.Say($"{product}: {latencies}");
        }
        return table.Render();
    }

    async Task<Latencies> MeasureAsync(Product product, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(options.Folder);
        await using var cluster = await LoopbackCluster.StartAsync(
            product,
            Size,
            cancellationToken,
            options.Folder,
            ["--quota-backend-bytes", Quota]
        );
        await Filling.WriteAsync(
            await cluster.LeaderAsync(cancellationToken),
            (0, Pods.Standing),
            PodsInOneTransaction,
            Pods.KeyOf,
            Pods.ValueBytes,
            cancellationToken
        );
        var latencies = new Latencies();
        await using var watches = await Watches.OpenAsync(cluster, latencies, cancellationToken);
        var apiServers = new ApiServers(cluster, latencies);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        end.CancelAfter(Measured);
        await Task.WhenAll(
            RepeatAsync(LeasesRenewedASecond, apiServers.RenewLeaseAsync, end.Token),
            RepeatAsync(PodsCreatedASecond, n => apiServers.RunPodAsync(n, end.Token), end.Token),
            RepeatAsync(1 / BetweenLists.TotalSeconds, apiServers.ListPodsAsync, end.Token),
            apiServers.CompactAsync(Measured / 2, end.Token)
        );
        cancellationToken.ThrowIfCancellationRequested();
        return latencies;
    }

    /// <summary>Begins one after another at this pace, however long the former ones take: users do not wait for each
    /// other.</summary>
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
