using System.Text;

namespace Benchmarks;

/// <summary>
/// Reports whether the store meets its performance goals for three members on two cores. Each goal is expressed
/// relative to etcd's result in the same run.
/// </summary>
static class Goals
{
    const int GoalClusterSize = 3;

    static readonly Metric Throughput = new("throughput", m => m.PerSecond);
    static readonly Metric P50 = new("p50", m => m.Latency.At(0.5).TotalMilliseconds);
    static readonly Metric P99 = new("p99", m => m.Latency.At(0.99).TotalMilliseconds);
    static readonly Metric Cpu = new("CPU", m => m.CpuSeconds);
    static readonly Metric EventsPerCpuSecond = new("events per CPU second", m => 1 / m.CpuSeconds);
    static readonly Metric Resident = new("resident memory", m => m.ResidentBytes);

    static readonly (string Workload, int[] Outstanding, Metric Metric, Goal Goal)[] All =
    [
        ("start", [1], P50, Goal.AtMost(1)),
        ("put", [1], P50, Goal.AtMost(0.7)),
        ("put", [64, 256], Throughput, Goal.AtLeast(4)),
        ("put", [64, 256], P99, Goal.AtMost(0.4)),
        ("cas", [64, 256], Throughput, Goal.AtLeast(4)),
        ("cas", [64, 256], P99, Goal.AtMost(0.4)),
        ("get", [64, 256], Throughput, Goal.AtLeast(2.5)),
        ("get", [64, 256], Cpu, Goal.AtMost(0.3)),
        ("range", [64, 256], Throughput, Goal.AtLeast(2)),
        ("range", [64, 256], Cpu, Goal.AtMost(0.2)),
        ("watch", [1, 16], Throughput, Goal.AtLeast(1)),
        ("watch", [1, 16], EventsPerCpuSecond, Goal.AtLeast(3)),
        ("memory", [300_000], Resident, Goal.AtMost(1)),
    ];

    public static string Render(IReadOnlyList<Measurement> results)
    {
        var text = new StringBuilder(
            "\n### Goals for three members\n\n| metric | goal (store / etcd) | measured | result |\n|---|---|---|---|\n"
        );
        foreach (var (workload, counts, metric, goal) in All)
        foreach (var outstanding in counts)
        {
            if (
                Find(results, Contender.Store, workload, outstanding) is not { } store
                || Find(results, Contender.Etcd, workload, outstanding) is not { } etcd
            )
                continue;
            var ratio = metric.Of(store) / metric.Of(etcd);
            var verdict = goal.IsMetBy(ratio) ? "pass" : "**miss**";
            text.AppendLine($"| {workload} {outstanding}: {metric.Name} | {goal} | {ratio:F2} | {verdict} |");
        }
        return text.ToString();
    }

    static Measurement? Find(
        IReadOnlyList<Measurement> results,
        Contender contender,
        string workload,
        int outstanding
    ) =>
        results.FirstOrDefault(r =>
            r.Members == GoalClusterSize
            && r.Contender == contender
            && r.Workload == workload
            && r.Outstanding == outstanding
        );

    sealed record Metric(string Name, Func<Measurement, double> Of);
}
