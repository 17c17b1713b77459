using System.Text;

namespace Benchmarks;

/// <summary>
/// Renders the results as Markdown. The output lists the absolute values for each target, followed by the store's
/// results relative to those of etcd or the baseline.
/// </summary>
static class Tables
{
    public static string Render(IReadOnlyList<Measurement> results)
    {
        var text = new StringBuilder();
        foreach (var members in results.Where(r => !IsAtRest(r)).GroupBy(r => r.Members))
        {
            text.AppendLine($"\n### {members.Key} member{(members.Key == 1 ? "" : "s")}\n");
            text.AppendLine(
                "| workload | in flight | server | per second | p50 ms | p99 ms | CPU s per 10,000 requests (watch:"
                    + " 100,000 events) | resident MiB | failed |"
            );
            text.AppendLine("|---|---|---|---|---|---|---|---|---|");
            foreach (var r in members)
                text.AppendLine(
                    r.Workload switch
                    {
                        "memory" => $"| 300,000 keys | | {r.Contender} | | | | | {Mebibytes(r):F0} | |",
                        "start" =>
                            $"| time to first put | | {r.Contender} | | {P50(r):F0} | {P99(r):F0} | | {Mebibytes(r):F0}"
                                + $" | |",
                        _ => $"| {r.Workload} | {InFlight(r)} | {r.Contender} | {r.PerSecond:N0} | {P50(r):F2} |"
                            + $" {P99(r):F2} | {r.CpuSeconds:F2} | {Mebibytes(r):F0} | {r.Failed} |",
                    }
                );
            RenderRatios(text, [.. members]);
        }
        if (results.Any(IsAtRest))
            RenderRest(text, results.Where(IsAtRest));
        return text.ToString();
    }

    /// <summary>Formats a measurement as a single line of progress output.</summary>
    public static string Line(Measurement r) =>
        r.Workload switch
        {
            "memory" => $"{r.Contender} x{r.Members} 300,000 keys: {Mebibytes(r):F0} MiB",
            "start" => $"{r.Contender} x{r.Members} time to first put: p50 {P50(r):F0} ms, p99 {P99(r):F0} ms",
            _ => $"{r.Contender} x{r.Members} {r.Workload} {InFlight(r)}: {r.PerSecond:N0}/s, p50 {P50(r):F2} ms, p99"
                + $" {P99(r):F2} ms, CPU {r.Cpu.TotalMicroseconds / r.Succeeded:F1} us each, load generator"
                + $" {r.GeneratorCpu.TotalMicroseconds / r.Succeeded:F1} us ({r.GeneratorCpu / r.Elapsed:P0} of a"
                + $" core), failed {r.Failed}",
        };

    static bool IsAtRest(Measurement r) => r.Workload is "idle" or "burst";

    static void RenderRest(StringBuilder text, IEnumerable<Measurement> results)
    {
        text.AppendLine("\n### At rest\n");
        text.AppendLine(
            "| workload | members | server | CPU of a member, % of a core | resident MiB | before the burst |"
        );
        text.AppendLine("|---|---|---|---|---|---|");
        foreach (var r in results)
        {
            var cells =
                r.Workload == "idle"
                    ? $"{r.MemberCpuPercent:F2} | {Mebibytes(r):F1} |"
                    : $"| {Mebibytes(r):F1} | {(r.ResidentBytes - r.ResidentGrowthBytes) / 1048576.0:F1}";
            text.AppendLine($"| {r.Workload} | {r.Members} | {r.Contender} | {cells} |");
        }
    }

    static void RenderRatios(StringBuilder text, Measurement[] results)
    {
        var pairs = results
            .Where(r => r.Contender == Contender.Store)
            .Select(store =>
                (
                    Store: store,
                    Other: results.FirstOrDefault(e =>
                        e.Contender != Contender.Store
                        && e.Workload == store.Workload
                        && e.Outstanding == store.Outstanding
                    )
                )
            )
            .Where(pair => pair.Other is not null)
            .ToArray();
        if (pairs.Length == 0)
            return;
        text.AppendLine(
            $"\nRatio of the store to {pairs[0].Other!.Contender} (higher is better for throughput; lower is better for"
                + " all other columns)\n"
        );
        text.AppendLine("| workload | in flight | throughput | p50 | p99 | CPU | resident memory |");
        text.AppendLine("|---|---|---|---|---|---|---|");
        foreach (var (s, e) in pairs)
        {
            var resident = Mebibytes(s) / Mebibytes(e!);
            text.AppendLine(
                s.Workload switch
                {
                    "memory" => $"| 300,000 keys | | | | | | {resident:F2} |",
                    "start" =>
                        $"| time to first put | | | {P50(s) / P50(e!):F2} | {P99(s) / P99(e!):F2} | | {resident:F2} |",
                    _ => $"| {s.Workload} | {InFlight(s)} | {s.PerSecond / e!.PerSecond:F2} | {P50(s) / P50(e):F2} |"
                        + $" {P99(s) / P99(e):F2} | {s.CpuSeconds / e.CpuSeconds:F2} | {resident:F2} |",
                }
            );
        }
    }

    static string InFlight(Measurement r) =>
        r.Workload == "watch" ? $"{r.Outstanding} writer{(r.Outstanding == 1 ? "" : "s")}" : $"{r.Outstanding}";

    static double P50(Measurement r) => r.Latency.At(0.5).TotalMilliseconds;

    static double P99(Measurement r) => r.Latency.At(0.99).TotalMilliseconds;

    static double Mebibytes(Measurement r) => r.ResidentBytes / 1048576.0;
}
