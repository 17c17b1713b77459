using System.Diagnostics;
using static Benchmarks.WorkloadBenchmark;

namespace Benchmarks;

/// <summary>
/// Measures members at rest: their CPU time and memory under an idle Kubernetes control plane, and the memory that they
/// keep after a burst of puts. Each measurement has its own cluster, and all clusters wait at the same time. They
/// settle during a first idle period. The bursts follow, and then the second idle period, which is measured.
/// </summary>
sealed class RestBenchmark(Options options, int size) : IAsyncDisposable
{
    public const int BurstPuts = 20_000;
    public const int BurstKeys = 100;
    const int BurstOutstanding = 64;

    readonly List<RealControlPlane> planes = [];
    readonly List<Target> bursts = [];

    public async Task<List<Measurement>> RunAsync(CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken);
        if (planes.Count + bursts.Count == 0)
            return [];
        await IdleAsync(cancellationToken);
        var residentBefore = bursts.ConvertAll(target => target.ResidentBytes().ToArray());
        bursts.ForEach(Burst);
        var (started, cpuBefore) = (Stopwatch.GetTimestamp(), planes.ConvertAll(plane => plane.Target.Cpu()));
        await IdleAsync(cancellationToken);
        var elapsed = Stopwatch.GetElapsedTime(started);
        List<Measurement> results =
        [
            .. planes.Zip(cpuBefore, (plane, before) => AfterIdling(plane.Target, before, elapsed)),
            .. bursts.Zip(residentBefore, AfterBurst),
        ];
        foreach (var plane in planes)
            await plane.RequireRunningAsync();
        return results;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var cluster in planes.Concat<IAsyncDisposable>(bursts))
            await cluster.DisposeAsync();
    }

    Task StartAsync(CancellationToken cancellationToken)
    {
        if (options.Workloads.Contains("idle"))
        {
            if (!Environment.IsPrivilegedProcess)
                Log("The workload idle is skipped, because starting Kubernetes requires root.");
            else
                planes.AddRange(options.Contenders.Select(contender => new RealControlPlane(contender, size, options)));
        }
        if (options.Workloads.Contains("burst"))
            bursts.AddRange(options.Contenders.Select(contender => new Target(contender, size, options)));
        return Task.WhenAll([
            .. planes.Select(plane => plane.StartAsync(cancellationToken)),
            .. bursts.Select(target => target.StartAsync(cancellationToken)),
        ]);
    }

    Task IdleAsync(CancellationToken cancellationToken)
    {
        Log($"idling for {options.IdleDuration.TotalSeconds} s");
        return Task.Delay(options.IdleDuration, cancellationToken);
    }

    static void Burst(Target target)
    {
        var keys = Keys.CreateMany("burst", BurstKeys);
        using var loop = target.Connect(new PutWorkload(keys.Length, number => keys[number]), BurstOutstanding);
        loop.Fill(BurstPuts);
    }

    Measurement AfterIdling(Target target, TimeSpan cpuBefore, TimeSpan elapsed)
    {
        var measurement = new Measurement(target.Contender, size, "idle", 0)
        {
            ResidentBytes = target.ResidentBytes().Max(),
            AnonymousBytes = target.Cluster.Members.Max(member => member.AnonymousBytes()),
        };
        measurement.Add(new(0, 0, elapsed, new()), target.Cpu() - cpuBefore);
        return measurement;
    }

    /// <summary>Reports the member whose resident memory has grown the most.</summary>
    Measurement AfterBurst(Target target, long[] residentBefore)
    {
        var (before, after) = residentBefore.Zip(target.ResidentBytes()).MaxBy(bytes => bytes.Second - bytes.First);
        return new(target.Contender, size, "burst", 0) { ResidentBytes = after, ResidentGrowthBytes = after - before };
    }
}
