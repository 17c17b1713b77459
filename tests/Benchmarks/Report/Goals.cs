using System.Text;

namespace Benchmarks;

/// <summary>
/// Reports whether the store meets its performance goals for three members on two cores. Most goals are expressed
/// relative to etcd's result in the same run.
/// </summary>
static class Goals
{
    const int GoalClusterSize = 3;
    const double MiB = 1 << 20;

    static readonly Metric Throughput = new("per second", "N0", m => m.PerSecond);
    static readonly Metric P50 = new("p50 ms", "N0", m => m.Latency.At(0.5).TotalMilliseconds);
    static readonly Metric P99 = new("p99 ms", "N1", m => m.Latency.At(0.99).TotalMilliseconds);
    static readonly Metric Cpu = new("CPU µs per request", "N0", m => m.Cpu.TotalMicroseconds / m.Succeeded);
    static readonly Metric EventsPerCpu = new("events per CPU second", "N0", m => m.Succeeded / m.Cpu.TotalSeconds);
    static readonly Metric MemberCpu = new("CPU of a member, % of a core", "N2", m => m.MemberCpuPercent);
    static readonly Metric Resident = new("resident MiB of a member", "N0", m => m.ResidentBytes / MiB);
    static readonly Metric Anonymous = new("anonymous MiB of a member", "N0", m => m.AnonymousBytes / MiB);
    static readonly Metric Growth = new(
        "growth in resident MiB",
        "N1",
        m => m.ResidentGrowthBytes / MiB,
        IsRelative: false
    );

    static readonly Row[] Main =
    [
        new("put", [64], Throughput, Goal.AtLeast(4)),
        new("put", [256], Throughput, Goal.AtLeast(5)),
        new("put", [1], Throughput, Goal.AtLeast(1.3)),
        new("get", [64], Throughput, Goal.AtLeast(3.5)),
        new("range", [64], Throughput, Goal.AtLeast(3)),
        new("idle", [0], MemberCpu, Goal.AtMost(0.25)),
        new("idle", [0], Resident, Goal.AtMost(1)),
        new("burst", [0], Growth, Goal.AtMost(10)),
    ];

    static readonly Row[] Further =
    [
        new("start", [1], P50, Goal.AtMost(1)),
        new("put", [64, 256], P99, Goal.AtMost(0.4)),
        new("cas", [64, 256], Throughput, Goal.AtLeast(4)),
        new("cas", [64, 256], P99, Goal.AtMost(0.4)),
        new("get", [256], Throughput, Goal.AtLeast(2.5)),
        new("get", [64, 256], Cpu, Goal.AtMost(0.3)),
        new("range", [256], Throughput, Goal.AtLeast(2)),
        new("range", [64, 256], Cpu, Goal.AtMost(0.2)),
        new("watch", [1, 16], Throughput, Goal.AtLeast(1)),
        new("watch", [1, 16], EventsPerCpu, Goal.AtLeast(3)),
        new("idle", [0], Anonymous, Goal.AtMost(1)),
        new("memory", [300_000], Resident, Goal.AtMost(1)),
    ];

    /// <summary>Renders the goals as Markdown. The main goals that were not measured are listed as such.</summary>
    public static string Render(IReadOnlyList<Measurement> results, bool plaintext)
    {
        var text = new StringBuilder();
        foreach (var (title, rows) in new[] { ("Main", Main), ("Further", Further) })
        {
            text.AppendLine($"\n### {title} goals for three members\n");
            text.AppendLine(
                $"| {(plaintext ? "without" : "with")} TLS | etcd | store | store / etcd | goal | result |"
            );
            text.AppendLine("|---|---|---|---|---|---|");
            foreach (var row in rows)
            foreach (var outstanding in row.Outstanding)
            {
                var cells = Cells(row, Find(Contender.Etcd), Find(Contender.Store));
                if (cells is not null || rows == Main)
                    text.AppendLine(
                        $"| {NameOf(row.Workload, outstanding)}: {row.Metric.Name} |"
                            + $" {cells ?? $"| | | {row.Goal} | not measured"} |"
                    );

                Measurement? Find(Contender contender) =>
                    results.FirstOrDefault(r =>
                        (r.Members, r.Contender, r.Workload, r.Outstanding)
                        == (GoalClusterSize, contender, row.Workload, outstanding)
                    );
            }
        }
        return text.ToString();
    }

    static string? Cells(Row row, Measurement? etcd, Measurement? store)
    {
        if (etcd is null || store is null)
            return null;
        var (theirs, ours, format) = (row.Metric.Of(etcd), row.Metric.Of(store), row.Metric.Format);
        var verdict = row.Goal.IsMetBy(row.Metric.IsRelative ? ours / theirs : ours) ? "pass" : "**miss**";
        var ratio = row.Metric.IsRelative ? $"{ours / theirs:F2}" : "";
        return $"{theirs.ToString(format)} | {ours.ToString(format)} | {ratio} | {row.Goal} | {verdict}";
    }

    static string NameOf(string workload, int outstanding) =>
        workload switch
        {
            "start" => "time to first put",
            "memory" => $"{outstanding:N0} keys",
            "idle" => "under an idle Kubernetes control plane",
            "burst" => $"at rest after {RestBenchmark.BurstPuts:N0} puts on {RestBenchmark.BurstKeys} keys",
            "watch" => $"watch, {outstanding} writer{(outstanding == 1 ? "" : "s")}",
            "range" => $"range of {RangeWorkload.PageKeys} keys, {outstanding} in flight",
            _ => $"{workload}, {outstanding} in flight",
        };

    /// <param name="IsRelative">Whether a goal bounds the ratio to etcd, or else the store's own value.</param>
    sealed record Metric(string Name, string Format, Func<Measurement, double> Of, bool IsRelative = true);

    sealed record Row(string Workload, int[] Outstanding, Metric Metric, Goal Goal);
}
