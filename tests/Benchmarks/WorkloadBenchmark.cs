using System.Diagnostics;
using System.Net;
using LocalCluster;

namespace Benchmarks;

/// <summary>
/// Compares etcd and the store at the same cluster size. Both clusters are started, filled and warmed up, and then
/// measured in alternating rounds, so that temporary noise on the machine affects both.
/// </summary>
sealed class WorkloadBenchmark(Options options, int size, List<Measurement> results)
{
    const int Watchers = 1000;
    const int WatchConnections = 10;
    const int MemoryKeys = 300_000;
    const int Starts = 9;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (options.Workloads.Contains("start"))
            await MeasureStartAsync(cancellationToken);
        if (options.Workloads.Any(w => w is not ("start" or "memory")))
            await MeasureLoadAsync(cancellationToken);
        if (options.Workloads.Contains("memory"))
            await MeasureMemoryAsync(cancellationToken);
    }

    /// <summary>
    /// Measures the startup time of new clusters, alternating between the products. The first round is discarded,
    /// because it only serves to JIT-compile this program and warm up the page cache.
    /// </summary>
    async Task MeasureStartAsync(CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(options.DirectoryPath);
        var measurements = options.Targets.ToDictionary(t => t, t => new Measurement(t, size, "start", 1));
        for (var round = 0; round <= Starts; round++)
        {
            foreach (var (product, measurement) in measurements)
            {
                await using var cluster = LoopbackCluster.Create(product, size, options.DirectoryPath);
                var elapsed = await FirstPut.AfterStartAsync(cluster, cancellationToken);
                if (round > 0)
                    measurement.Latency.Record((long)elapsed.TotalNanoseconds);
                measurement.ResidentBytes = cluster.Members.Max(member => member.ResidentBytes());
            }
        }
        results.AddRange(measurements.Values);
        foreach (var measurement in measurements.Values)
            Log(Tables.Line(measurement));
    }

    async Task MeasureLoadAsync(CancellationToken cancellationToken)
    {
        var targets = new List<Target>();
        try
        {
            foreach (var product in options.Targets)
            {
                Log($"{product}, {size} member(s): starting, filling and warming up");
                var target = await Target.StartAsync(product, size, options, cancellationToken);
                targets.Add(target);
                await target.StoreAsync([.. GetWorkload.StoredKeys, .. RangeWorkload.StoredKeys], cancellationToken);
                WarmUp(target);
            }
            foreach (var workload in options.Workloads.Where(w => w is "put" or "cas" or "get" or "range"))
            {
                foreach (var outstanding in options.Outstanding)
                    Alternate(
                        targets,
                        workload,
                        outstanding,
                        target => RunRequests(target, workload, outstanding, options.MeasurementDuration),
                        cancellationToken
                    );
            }
            if (options.Workloads.Contains("watch"))
            {
                foreach (var writers in new[] { 1, 16 })
                    Alternate(targets, "watch", writers, target => RunWatch(target, writers), cancellationToken);
            }
        }
        finally
        {
            foreach (var target in targets)
                await target.DisposeAsync();
        }
    }

    void Alternate(
        List<Target> targets,
        string workload,
        int outstanding,
        Func<Target, Round> run,
        CancellationToken cancellationToken
    )
    {
        var measurements = targets.ToDictionary(t => t, t => new Measurement(t.Product, size, workload, outstanding));
        for (var round = 0; round < options.Rounds; round++)
        {
            foreach (var target in targets)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var (load, cpu) = run(target);
                measurements[target].Add(load, cpu);
                measurements[target].ResidentBytes = target.ResidentBytes().Max();
            }
        }
        results.AddRange(measurements.Values);
        foreach (var measurement in measurements.Values)
            Log(Tables.Line(measurement));
    }

    /// <summary>
    /// Runs each request type with 64 requests in flight, so that a JIT-compiled server has compiled the code paths
    /// that are measured.
    /// </summary>
    void WarmUp(Target target)
    {
        var kinds = options.Workloads.Where(w => w is "put" or "cas" or "get" or "range").ToArray();
        foreach (var workload in kinds)
            RunRequests(target, workload, 64, options.WarmUpDuration / kinds.Length);
        if (options.Workloads.Contains("watch"))
            RunWatch(target, 4);
    }

    Round RunRequests(Target target, string workload, int outstanding, TimeSpan measured)
    {
        // The requests in flight are split evenly into connections and streams. For example, 64 requests use 8
        // connections with 8 streams each, and 256 requests use 16 connections with 16 streams each.
        var connections = Math.Max(1, (int)Math.Sqrt(outstanding));
        using var loop = new LoadLoop(
            target.Servers,
            target.Workload(workload),
            connections,
            outstanding / connections
        );
        return Timed(target, (start, end) => loop.Run(options.RampUpDuration, measured, start, end));
    }

    Round RunWatch(Target target, int writers)
    {
        using var fanOut = new WatchFanOut(
            new IPEndPoint(IPAddress.Loopback, target.Leader.ClientPort),
            Watchers,
            WatchConnections,
            writers
        );
        return Timed(target, (start, end) =>
            fanOut.Run(options.RampUpDuration, options.MeasurementDuration, start, end)
        );
    }

    static Round Timed(Target target, Func<Action, Action, LoadResult> run)
    {
        var before = TimeSpan.Zero;
        var after = TimeSpan.Zero;
        try
        {
            var result = run(() => before = target.Cpu(), () => after = target.Cpu());
            return new Round(result, after - before);
        }
        catch (IOException e)
        {
            throw new IOException($"{target.Product}: {e.Message}\n{target.Logs()}", e);
        }
    }

    /// <summary>
    /// Writes 300,000 keys of 512 bytes to a new cluster, waits briefly, and then measures the highest resident memory
    /// usage of any member. Each key is written with a separate put, because transactions would make etcd keep larger
    /// log entries in memory.
    /// </summary>
    async Task MeasureMemoryAsync(CancellationToken cancellationToken)
    {
        foreach (var product in options.Targets)
        {
            await using var target = await Target.StartAsync(product, size, options, cancellationToken);
            var started = Stopwatch.GetTimestamp();
            using (
                var loop = new LoadLoop(
                    target.Servers,
                    new FillWorkload("memory"),
                    connectionCount: 16,
                    streamsPerConnection: 16
                )
            )
                loop.Fill(MemoryKeys);
            var loading = Stopwatch.GetElapsedTime(started);
            await Task.Delay(TimeSpan.FromSeconds(3), cancellationToken);
            var measurement = new Measurement(product, size, "memory", MemoryKeys)
            {
                ResidentBytes = target.ResidentBytes().Max(),
            };
            results.Add(measurement);
            Log($"{Tables.Line(measurement)}, loaded in {loading.TotalSeconds:F1} s");
        }
    }

    public static void Log(string line) => Console.Error.WriteLine($"{DateTime.Now:HH:mm:ss} {line}");

    readonly record struct Round(LoadResult Load, TimeSpan Cpu);
}
