using System.Diagnostics;
using static Benchmarks.WorkloadBenchmark;
using static Store.Protocol.Replication.ReplicationService;

namespace Benchmarks;

/// <summary>
/// Moves a large tenant under writes, while small control planes run as other tenants on both clusters.
/// </summary>
/// <param name="report">Receives the name, goal and value of each result.</param>
sealed class MoveBenchmark(Options options, Action<string, Goal, double> report)
{
    const string Name = "moved";
    const int OthersPerCluster = 10,
        ValueBytes = 4_000;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        Log($"filling a tenant with {options.MovedMegabytes} MB");
        await using var source = await TenantCluster.StartAsync(
            ReplicationBenchmark.Size,
            tls: true,
            cancellationToken
        );
        await using var target = await TenantCluster.StartAsync(
            ReplicationBenchmark.Size,
            tls: true,
            cancellationToken
        );
        await source.CreateTenantAsync(Name, new() { QuotaBytes = -1, WriteBytesPerSecond = -1 });
        using var atSource = new ControlPlane(source.Members, Name, connections: 1);
        using var atTarget = new ControlPlane(target.Members, Name, connections: 1);
        await atSource.FillAsync(..(options.MovedMegabytes * (1_000_000 / ValueBytes)), ValueBytes, cancellationToken);
        List<ControlPlane>[] others = [await StartOthersAsync(source), await StartOthersAsync(target)];
        try
        {
            await WriteDuringAsync(others, Task.Delay(options.WarmUpDuration, cancellationToken));
            var writer = new FailingOverWriter(atSource.Kv(0), atTarget.Kv(0), "/probe");
            var quiet = Task.Delay(10 * options.MeasurementDuration, cancellationToken);
            var moving = MoveAsync(quiet, source, target, cancellationToken);
            var writing = writer.RunAsync(moving, cancellationToken);
            var (before, during) = (await WriteDuringAsync(others, quiet), await WriteDuringAsync(others, moving));
            await writing;

            var title = $"move of {options.MovedMegabytes} MB";
            var pause = writer.LongestPause.TotalMilliseconds;
            report(
                $"{title} in {(await moving).TotalSeconds:F0} s: longest write pause in ms",
                Goal.AtMost(2_000),
                pause
            );
            report($"{title}: lost writes", Goal.AtMost(0), await writer.CountLostAsync(cancellationToken));
            foreach (var (side, index) in new[] { ("source", 0), ("target", 1) })
            {
                var (a, b) = (P99(during[index]), P99(before[index]));
                report(
                    $"{title}: others' p99 at the {side}, moving / quiet ({a:F1} ms / {b:F1} ms)",
                    Goal.AtMost(2),
                    a / b
                );
            }
            var errors = during.Sum(each => each.Failures) + others.Sum(side => side.Sum(each => each.BrokenWatches));
            report($"{title}: others' errors and broken watches", Goal.AtMost(0), errors);
        }
        finally
        {
            foreach (var plane in others.SelectMany(side => side))
                plane.Dispose();
        }

        async Task<List<ControlPlane>> StartOthersAsync(TenantCluster cluster)
        {
            List<ControlPlane> planes = [];
            foreach (var name in Enumerable.Range(0, OthersPerCluster).Select(number => $"other{number}"))
            {
                await cluster.CreateTenantAsync(name);
                planes.Add(new(cluster.Members, name));
                await planes[^1].StartAsync(cancellationToken);
            }
            return planes;
        }
    }

    /// <summary>Returns the duration of the move, which starts when a task has completed.</summary>
    static async Task<TimeSpan> MoveAsync(
        Task after,
        TenantCluster source,
        TenantCluster target,
        CancellationToken cancellationToken
    )
    {
        await after;
        var (links, started) = (new ReplicationServiceClient(target.Root.Invoker), Stopwatch.GetTimestamp());
        await links.FollowAsync(
            new() { Tenant = Name, Source = source.AsSource(Name) },
            cancellationToken: cancellationToken
        );
        await links.SwitchOverAsync(Name, cancellationToken);
        return Stopwatch.GetElapsedTime(started);
    }

    /// <summary>Runs the control planes until a task ends, and returns the latencies on each cluster.</summary>
    static async Task<Latencies[]> WriteDuringAsync(List<ControlPlane>[] sides, Task phase)
    {
        var latencies = Array.ConvertAll(sides, _ => new Latencies());
        using var end = new CancellationTokenSource();
        var writing = Task.WhenAll(
            sides.SelectMany((planes, side) => planes.Select(plane => plane.WriteAsync(latencies[side], end.Token)))
        );
        await phase.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await end.CancelAsync();
        await Task.WhenAll(writing, phase);
        return latencies;
    }

    static double P99(Latencies latencies) => latencies.Kinds.Values.Single().At(0.99).TotalMilliseconds;
}
