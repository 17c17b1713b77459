using System.Diagnostics;
using System.Net;

namespace Benchmarks;

/// <summary>
/// Compares the store with etcd or a baseline build at the same cluster size. Both clusters are started, filled and
/// warmed up, and then measured in alternating rounds, so that temporary noise on the machine affects both.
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
        if (options.Workloads.Any(w => w is "put" or "cas" or "get" or "range" or "watch"))
            await MeasureLoadAsync(cancellationToken);
        if (options.Workloads.Contains("memory"))
            await MeasureMemoryAsync(cancellationToken);
        await using var rest = new RestBenchmark(options, size);
        results.AddRange(await rest.RunAsync(cancellationToken));
    }

    /// <summary>
    /// Measures the startup time of new clusters, alternating between the products. The first round is discarded,
    /// because it only serves to JIT-compile this program and warm up the page cache.
    /// </summary>
    async Task MeasureStartAsync(CancellationToken cancellationToken)
    {
        var measurements = options.Contenders.ToDictionary(t => t, t => new Measurement(t, size, "start", 1));
        for (var round = 0; round <= Starts; round++)
        {
            foreach (var (contender, measurement) in measurements)
            {
                await using var target = new Target(contender, size, options);
                var elapsed = await FirstPut.AfterStartAsync(target.Cluster, cancellationToken);
                if (round > 0)
                    measurement.Latency.Record((long)elapsed.TotalNanoseconds);
                measurement.ResidentBytes = target.ResidentBytes().Max();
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
            foreach (var contender in options.Contenders)
            {
                Log($"{contender}, {size} member(s): starting, filling and warming up");
                var target = new Target(contender, size, options);
                targets.Add(target);
                await target.StartAsync(cancellationToken);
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
        var measurements = targets.ToDictionary(t => t, t => new Measurement(t.Contender, size, workload, outstanding));
        for (var round = 0; round < options.Rounds; round++)
        {
            // The order alternates too, so that no server always inherits the background work of the other.
            foreach (var target in round % 2 == 0 ? targets : Enumerable.Reverse(targets))
            {
                cancellationToken.ThrowIfCancellationRequested();
                var (load, cpu, generatorCpu) = run(target);
                measurements[target].Add(load, cpu);
                measurements[target].GeneratorCpu += generatorCpu;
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
        using var loop = target.Connect(target.Workload(workload), outstanding);
        return Timed(target, (start, end) => loop.Run(options.RampUpDuration, measured, start, end));
    }

    Round RunWatch(Target target, int writers)
    {
        using var fanOut = new WatchFanOut(
            new IPEndPoint(IPAddress.Loopback, target.Leader.ClientPort),
            target.Cluster.Certificates,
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
        (TimeSpan Members, TimeSpan Generator) before = default,
            after = default;
        try
        {
            var result = run(() => before = Cpu(), () => after = Cpu());
            return new Round(result, after.Members - before.Members, after.Generator - before.Generator);
        }
        catch (IOException e)
        {
            throw new IOException($"{target.Contender}: {e.Message}\n{target.Logs()}", e);
        }

        (TimeSpan, TimeSpan) Cpu() => (target.Cpu(), Environment.CpuUsage.TotalTime);
    }

    /// <summary>
    /// Writes 300,000 keys of 512 bytes to a new cluster, waits briefly, and then measures the highest resident memory
    /// usage of any member. Each key is written with a separate put, because transactions would make etcd keep larger
    /// log entries in memory.
    /// </summary>
    async Task MeasureMemoryAsync(CancellationToken cancellationToken)
    {
        foreach (var contender in options.Contenders)
        {
            await using var target = new Target(contender, size, options);
            await target.StartAsync(cancellationToken);
            var started = Stopwatch.GetTimestamp();
            using (var loop = target.Connect(new FillWorkload("memory"), 256))
                loop.Fill(MemoryKeys);
            var loading = Stopwatch.GetElapsedTime(started);
            await Task.Delay(TimeSpan.FromSeconds(3), cancellationToken);
            var measurement = new Measurement(contender, size, "memory", MemoryKeys)
            {
                ResidentBytes = target.ResidentBytes().Max(),
            };
            results.Add(measurement);
            Log($"{Tables.Line(measurement)}, loaded in {loading.TotalSeconds:F1} s");
        }
    }

    public static void Log(string line) => Console.Error.WriteLine($"{DateTime.Now:HH:mm:ss} {line}");

    readonly record struct Round(LoadResult Load, TimeSpan Cpu, TimeSpan GeneratorCpu);
}
