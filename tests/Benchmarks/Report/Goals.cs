using System.Text;
using LocalCluster;

namespace Benchmarks;

/// <summary>What three members on two cores are to reach against etcd in the same run, and whether they did.</summary>
static class Goals
{
    const int JudgedMembers = 3;

    static readonly Figure Throughput = new("throughput", m => m.PerSecond);
    static readonly Figure P50 = new("p50", m => m.Latency.At(0.5).TotalMilliseconds);
    static readonly Figure P99 = new("p99", m => m.Latency.At(0.99).TotalMilliseconds);
    static readonly Figure Cpu = new("CPU", m => m.CpuSeconds);
    static readonly Figure EventsForCpu = new("events for a second of CPU", m => 1 / m.CpuSeconds);
    static readonly Figure Resident = new("resident memory", m => m.ResidentBytes);

    static readonly (string Workload, int[] Outstanding, Figure Figure, Goal Goal)[] All =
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
        ("watch", [1, 16], EventsForCpu, Goal.AtLeast(3)),
        ("memory", [300_000], Resident, Goal.AtMost(1)),
    ];

    public static string Render(IReadOnlyList<Measurement> results)
    {
        var text = new StringBuilder(
            "\n### Goals, three members\n\n| | goal, times etcd's | reached | |\n|---|---|---|---|\n"
        );
        foreach (var (workload, counts, figure, goal) in All)
        foreach (var outstanding in counts)
        {
            if (
                Find(results, Product.Store, workload, outstanding) is not { } store
                || Find(results, Product.Etcd, workload, outstanding) is not { } etcd
            )
                continue;
            var ratio = figure.Of(store) / figure.Of(etcd);
            var verdict = goal.IsMetBy(ratio) ? "pass" : "**miss**";
            text.AppendLine($"| {workload} {outstanding}: {figure.Name} | {goal} | {ratio:F2} | {verdict} |");
        }
        return text.ToString();
    }

    static Measurement? Find(IReadOnlyList<Measurement> results, Product product, string workload, int outstanding) =>
        results.FirstOrDefault(r =>
            r.Members == JudgedMembers && r.Product == product && r.Workload == workload && r.Outstanding == outstanding
        );

    sealed record Figure(string Name, Func<Measurement, double> Of);
}
