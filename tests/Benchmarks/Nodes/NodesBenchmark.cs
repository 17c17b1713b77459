using System.Text;

namespace Benchmarks;

/// <summary>The outcome of one <see cref="NodesRun"/>.</summary>
/// <param name="GeneratorCores">The CPU usage of the load generator, which shares the cores with the members.</param>
/// <param name="HasKeptUp">Whether the run lasted for the whole duration.</param>
/// <param name="Operations">The durations of the <see cref="AdministrativeOperations"/>, or an empty string.</param>
sealed record NodesResult(
    Contender Contender,
    int Nodes,
    LoadPeriod Load,
    int MissedEvents,
    MemberUsage Usage,
    TimeSpan Elapsed,
    double GeneratorCores,
    bool HasKeptUp,
    string Operations
);

/// <summary>Measures the products under the modeled load of large Kubernetes clusters, one after the other.</summary>
static class NodesBenchmark
{
    public const string Quota = "--quota-backend-bytes=68719476736";

    public static async Task<string> RunAsync(Options options, CancellationToken stop)
    {
        var table = new StringBuilder(
            """

            | nodes | product | writes/s | p50 ms | p99 ms | max ms | watch p99 ms | failed writes | missed events |
            """
                + " snapshots | resident MiB | anonymous MiB | cores of the members | of the generator |"
                + " disk MiB | quota MiB | state MiB |\n"
                + $"|{string.Concat(Enumerable.Repeat("---|", 17))}\n"
        );
        foreach (var nodes in options.Nodes)
        foreach (var contender in options.Contenders.Reverse())
        {
            var row = Row(await MeasureAsync(options, contender, nodes, stop));
            WorkloadBenchmark.Log(row);
            table.AppendLine(row);
        }
        return table.ToString();
    }

    static async Task<NodesResult> MeasureAsync(Options options, Contender contender, int nodes, CancellationToken stop)
    {
        string[] flags = contender.Product == Product.Store ? [Quota] : [Quota, EtcdMemoryLock(options, nodes)];
        await using var target = new Target(contender, NodeLoad.Members, options, flags);
        await target.StartAsync(stop);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var run = new NodesRun(options, target, [.. target.Cluster.Members], nodes, end);
        await run.FillAsync();
        // Only the store pays for continuous backups, because etcd has none. The operations start their own agents.
        await using var agents =
            contender.Product == Product.Store && !options.Operations ? new BackupAgents(target.Cluster) : null;
        // The run starts as in a long-running cluster, whose agents take only incremental backups most of the time.
        await (agents?.WaitForVerificationAsync(stop) ?? Task.CompletedTask);
        var result = await run.RunAsync();
        agents?.RequireRunning();
        return result;
    }

    /// <summary>Returns the flag that locks etcd's database in memory, if the databases of all members fit.</summary>
    /// <remarks>
    /// etcd reads its whole mapped file during a compaction. On a host that reclaims idle pages, it would stall for
    /// seconds in page faults, and the result would describe the host. The operations need the memory for a fourth
    /// member.
    /// </remarks>
    public static string EtcdMemoryLock(Options options, int nodes)
    {
        const long PodBytes = 10_000,
            HistoryBytesPerNode = 200_000;
        var lockedBytes = (options.PodsPerNode * PodBytes + HistoryBytesPerNode) * nodes * NodeLoad.Members;
        var fits = !options.Operations && lockedBytes < GC.GetGCMemoryInfo().TotalAvailableMemoryBytes * 2 / 3;
        return $"--experimental-memory-mlock={(fits ? "true" : "false")}";
    }

    static string Row(NodesResult result)
    {
        var (writes, usage) = (result.Load.Writes, result.Usage);
        var ending = result.HasKeptUp ? "" : $", overloaded after {result.Elapsed.TotalSeconds:N0} s";
        var operations = result.Operations == "" ? "" : $" ({result.Operations})";
        return $"| {result.Nodes:N0} | {result.Contender}{ending}{operations}"
            + $" | {(writes.Count - result.Load.FailedWrites) / result.Elapsed.TotalSeconds:N0}"
            + $" | {writes.At(0.5).TotalMilliseconds:N1} | {writes.At(0.99).TotalMilliseconds:N0}"
            + $" | {writes.At(1).TotalMilliseconds:N0} | {result.Load.Deliveries.At(0.99).TotalMilliseconds:N0}"
            + $" | {result.Load.FailedWrites:N0} | {result.MissedEvents:N0} | {usage.Snapshots}"
            + $" | {usage.ResidentBytes >> 20:N0} | {usage.AnonymousBytes >> 20:N0}"
            + $" | {usage.Cpu / result.Elapsed:N2} | {result.GeneratorCores:N2}"
            + $" | {usage.DiskBytes >> 20:N0} | {usage.QuotaBytes >> 20:N0} | {usage.StateBytes >> 20:N0} |";
    }
}
