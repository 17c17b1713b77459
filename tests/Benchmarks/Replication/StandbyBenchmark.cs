using System.Diagnostics;
using static Benchmarks.WorkloadBenchmark;
using static Store.Protocol.Replication.ReplicationService;

namespace Benchmarks;

/// <summary>
/// Measures a standby's lag at half of the primary's peak write rate, its cost to the primary, and a switchover.
/// </summary>
/// <remarks>
/// The cost is relative to a third cluster without a standby, and both share that rate at the same time. In alternating
/// rounds, the standby's CPU usage would enlarge only the primary's batches, and make its writes look cheaper.
/// </remarks>
/// <param name="report">Receives the name, goal and value of each result.</param>
sealed class StandbyBenchmark(Options options, Action<string, Goal, double> report)
{
    const int Outstanding = 256;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        Log("starting a primary, its standby and a cluster without a standby");
        await using var primary = new Target(Contender.Store, ReplicationBenchmark.Size, options);
        await using var standby = new Target(Contender.Store, ReplicationBenchmark.Size, options);
        await using var alone = new Target(Contender.Store, ReplicationBenchmark.Size, options);
        await Task.WhenAll(new[] { primary, alone }.Select(each => each.StartAsync(cancellationToken)));
        var peak = Math.Min(Load(primary, 0).Load.PerSecond, Load(alone, 0).Load.PerSecond);
        peak = Math.Max(peak, Math.Min(Load(primary, 0).Load.PerSecond, Load(alone, 0).Load.PerSecond));

        // The peak is measured without a standby. Both clusters restart, so that their caches are in the same state.
        SiteSettings.Apply([primary.Cluster, standby.Cluster]);
        await Task.WhenAll(primary.Cluster.Members.Concat(alone.Cluster.Members).Select(member => member.StopAsync()));
        await Task.WhenAll(
            standby.StartAsync(cancellationToken, servesKeys: false),
            primary.StartAsync(cancellationToken),
            alone.StartAsync(cancellationToken)
        );
        var links = new ReplicationServiceClient(standby.Leader.Channel);
        await links.UntilAsync(status => status.Cluster?.Link.Verification is not null, cancellationToken);

        var (lag, rate) = (new Histogram(), peak / 2);
        var (loaded, with, without) = (new List<Round>(), new List<Round>(), new List<Round>());
        for (var round = 0; round < 2 * options.Rounds; round++)
        {
            var both = await Task.WhenAll(
                new[] { primary, alone }.Select(each => Task.Run(() => Load(each, rate / 2), cancellationToken))
            );
            with.Add(both[0]);
            without.Add(both[1]);
        }
        // These rounds load only the primary. Their flushes and compactions must not count as the standby's cost.
        for (var round = 0; round < 2 * options.Rounds; round++)
        {
            var loading = Task.Run(() => Load(primary, rate), cancellationToken);
            await MeasureLagAsync(primary, standby, $"/lag{round}", loading, lag, cancellationToken);
            loaded.Add(await loading);
        }
        var achieved = loaded.Average(round => round.Load.PerSecond);
        report(
            $"standby lag p99 in ms at {achieved:N0} puts/s (peak {peak:N0})",
            Goal.AtMost(1_000),
            lag.At(0.99).TotalMilliseconds
        );
        var (a, b) = (MicrosecondsPerWrite(with), MicrosecondsPerWrite(without));
        report($"primary's CPU per write, with / without a standby ({a:F1} µs / {b:F1} µs)", Goal.AtMost(1.1), a / b);
        await MeasureSwitchoverAsync(primary, standby, links, cancellationToken);
    }

    Round Load(Target target, double rate)
    {
        using var load = target.Connect(target.Workload("put"), Outstanding, rate);
        var (before, after) = (TimeSpan.Zero, TimeSpan.Zero);
        var result = load.Run(
            options.RampUpDuration,
            2 * options.MeasurementDuration,
            () => before = target.Cpu(),
            () => after = target.Cpu()
        );
        return new(result, after - before);
    }

    /// <summary>Records the time from the acknowledgment of a write until a watch on the standby receives it.</summary>
    static async Task MeasureLagAsync(
        Target primary,
        Target standby,
        string prefix,
        Task loading,
        Histogram lag,
        CancellationToken cancellationToken
    )
    {
        var from = (await primary.Leader.StatusAsync(cancellationToken)).Header.Revision;
        var writer = new FailingOverWriter(new(primary.Leader.Channel), new(primary.Leader.Channel), prefix);
        var writing = writer.RunAsync(loading, cancellationToken);
        var watcher = new FailingOverWatcher(new(standby.Leader.Channel), new(standby.Leader.Channel), writer);
        await watcher.RunAsync(from, writing, cancellationToken);
        foreach (var (_, revision, timestamp) in writer.Acknowledged)
            lag.Record(
                (long)Math.Max(0, Stopwatch.GetElapsedTime(timestamp, watcher.Arrivals[revision]).TotalNanoseconds)
            );
    }

    async Task MeasureSwitchoverAsync(
        Target primary,
        Target standby,
        ReplicationServiceClient links,
        CancellationToken cancellationToken
    )
    {
        var from = (await primary.Leader.StatusAsync(cancellationToken)).Header.Revision;
        var writers = Enumerable
            .Range(0, 16)
            .Select(n => new FailingOverWriter(new(primary.Leader.Channel), new(standby.Leader.Channel), $"/switch{n}"))
            .ToList();
        var switching = SwitchOverAsync();
        var writing = Task.WhenAll(writers.Select(writer => writer.RunAsync(switching, cancellationToken)));
        var watcher = new FailingOverWatcher(new(primary.Leader.Channel), new(standby.Leader.Channel), writers[0]);
        await watcher.RunAsync(from, writing, cancellationToken);

        var lost = await Task.WhenAll(writers.Select(writer => writer.CountLostAsync(cancellationToken)));
        var missed = writers[0].Acknowledged.Count(write => !watcher.Arrivals.ContainsKey(write.Revision));
        var pause = writers.Max(writer => writer.LongestPause);
        report("switchover: longest write pause in ms", Goal.AtMost(2_000), pause.TotalMilliseconds);
        report(
            $"switchover: lost writes of {writers.Sum(each => each.Acknowledged.Count):N0}",
            Goal.AtMost(0),
            lost.Sum()
        );
        report("switchover: missed or repeated events, and canceled watches", Goal.AtMost(0), missed + watcher.Errors);

        async Task SwitchOverAsync()
        {
            await Task.Delay(options.MeasurementDuration, cancellationToken);
            await links.SwitchOverAsync("", cancellationToken);
            await Task.Delay(options.MeasurementDuration / 2, cancellationToken);
        }
    }

    static double MicrosecondsPerWrite(List<Round> rounds) =>
        rounds.Sum(round => round.Cpu.TotalMicroseconds) / rounds.Sum(round => round.Load.Succeeded);

    sealed record Round(LoadResult Load, TimeSpan Cpu);
}
