using System.Text;

namespace Benchmarks;

/// <summary>The outcome of one <see cref="NodesRun"/>.</summary>
/// <param name="GeneratorCores">The CPU usage of the load generator, which shares the cores with the members.</param>
/// <param name="HasKeptUp">Whether the run lasted for the whole duration.</param>
sealed record NodesResult(
    Contender Contender,
    int Nodes,
    LoadPeriod Load,
    int MissedEvents,
    MemberUsage Usage,
    TimeSpan Elapsed,
    double GeneratorCores,
    bool HasKeptUp
);

/// <summary>Measures the products under the modeled load of large Kubernetes clusters, one after the other.</summary>
static class NodesBenchmark
{
    const string Quota = "--quota-backend-bytes=68719476736";

    public static async Task<string> RunAsync(Options options, CancellationToken stop)
    {
        var table = new StringBuilder(
            """

            | nodes | product | writes/s | p50 ms | p99 ms | max ms | watch p99 ms | failed writes | missed events |
            """
                + " snapshots | resident MiB | anonymous MiB | cores of the members | of the generator |\n"
                + $"|{string.Concat(Enumerable.Repeat("---|", 14))}\n"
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
        await using var target = new Target(contender, NodeLoad.Members, options, Quota);
        await target.StartAsync(stop);
        await using var agent = contender.Product == Product.Store ? StartAgent(target) : null;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var result = await new NodesRun(options, target, nodes, end).RunAsync();
        return agent is { IsRunning: false } ? throw new IOException($"The agent exited: {agent.LogTail()}") : result;
    }

    /// <summary>Only the store pays for continuous backups, because etcd has none.</summary>
    static MemberProcess StartAgent(Target target)
    {
        var (directory, port) = (Path.Combine(target.Cluster.DirectoryPath, "agent"), Ports.Allocate());
        string[] flags =
        [
            "agent",
            $"--endpoints={target.Cluster[0].ClientUrl}",
            $"--location={Directory.CreateDirectory($"{directory}/backups").FullName}",
            $"--scratch-dir={Directory.CreateDirectory($"{directory}/scratch").FullName}",
            $"--listen-metrics-urls=http://127.0.0.1:{port}",
            .. target.Cluster.Certificates?.EtcdctlFlags ?? [],
        ];
        var agent = new MemberProcess(Product.Store, "agent", directory, port, 0, flags)
        {
            Program = target.Leader.Program,
        };
        agent.Start();
        return agent;
    }

    static string Row(NodesResult result)
    {
        var (writes, usage) = (result.Load.Writes, result.Usage);
        var ending = result.HasKeptUp ? "" : $", overloaded after {result.Elapsed.TotalSeconds:N0} s";
        return $"| {result.Nodes:N0} | {result.Contender}{ending}"
            + $" | {(writes.Count - result.Load.FailedWrites) / result.Elapsed.TotalSeconds:N0}"
            + $" | {writes.At(0.5).TotalMilliseconds:N1} | {writes.At(0.99).TotalMilliseconds:N0}"
            + $" | {writes.At(1).TotalMilliseconds:N0} | {result.Load.Deliveries.At(0.99).TotalMilliseconds:N0}"
            + $" | {result.Load.FailedWrites:N0} | {result.MissedEvents:N0} | {usage.Snapshots}"
            + $" | {usage.ResidentBytes >> 20:N0} | {usage.AnonymousBytes >> 20:N0}"
            + $" | {usage.Cpu / result.Elapsed:N2} | {result.GeneratorCores:N2} |";
    }
}
