namespace Benchmarks;

/// <summary>The results of one workload on one target, summed over all rounds.</summary>
/// <param name="Outstanding">The number of requests in flight, or the number of writers for the watch workload.</param>
sealed record Measurement(Contender Contender, int Members, string Workload, int Outstanding)
{
    public long Succeeded { get; private set; }
    public long Failed { get; private set; }
    public TimeSpan Elapsed { get; private set; }
    public TimeSpan Cpu { get; private set; }

    /// <summary>The CPU time of the load generator, which shares the cores with the members.</summary>
    public TimeSpan GeneratorCpu { get; set; }
    public Histogram Latency { get; } = new();

    /// <summary>The highest resident memory usage of any member.</summary>
    public long ResidentBytes { get; set; }

    /// <summary>For the idle workload, the highest anonymous memory usage, which the kernel cannot reclaim.</summary>
    public long AnonymousBytes { get; init; }

    /// <summary>For the burst workload, how much the resident memory exceeds that before the burst.</summary>
    public long ResidentGrowthBytes { get; init; }

    /// <summary>The average CPU usage of a member, in percent of one core.</summary>
    public double MemberCpuPercent => 100 * Cpu / Elapsed / Members;

    public double PerSecond => Succeeded / Elapsed.TotalSeconds;

    /// <summary>
    /// The CPU seconds of all members per 10,000 requests, or per 100,000 events for the watch workload.
    /// </summary>
    public double CpuSeconds => Cpu.TotalSeconds / Succeeded * (Workload == "watch" ? 100_000 : 10_000);

    public void Add(LoadResult round, TimeSpan cpu)
    {
        Succeeded += round.Succeeded;
        Failed += round.Failed;
        Elapsed += round.Elapsed;
        Cpu += cpu;
        Latency.Add(round.Latency);
    }
}
