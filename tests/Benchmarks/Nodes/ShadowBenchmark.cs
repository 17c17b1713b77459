using System.Text;
using static Benchmarks.WorkloadBenchmark;

namespace Benchmarks;

/// <summary>Measures what a shadow costs etcd under the load of many nodes, and how far it lags.</summary>
static class ShadowBenchmark
{
    public static async Task<string> RunAsync(Options options, CancellationToken stop)
    {
        var table = new StringBuilder(
            "\n| nodes | clients | writes/s | write p99 ms | cores of etcd | of its leader | of the source |"
                + " of the other follower | of the generator | lag p50 ms | p99 ms | max ms | p99 of a watch ms |\n"
                + $"|{string.Concat(Enumerable.Repeat("---|", 13))}\n"
        );
        foreach (var nodes in options.Nodes)
        foreach (var isLeaderOnly in (bool[])[false, true])
        {
            var row = await MeasureAsync(options, nodes, isLeaderOnly, stop);
            Log(row);
            table.AppendLine(row);
        }
        return table.ToString();
    }

    /// <param name="isLeaderOnly">
    /// Whether the API servers use only the leader. The two followers then differ only in serving the shadow, so one
    /// run shows its cost. Separate runs with and without a shadow vary by more than that cost.
    /// </param>
    static async Task<string> MeasureAsync(Options options, int nodes, bool isLeaderOnly, CancellationToken stop)
    {
        string[] flags = [NodesBenchmark.Quota, NodesBenchmark.EtcdMemoryLock(options, nodes)];
        await using var etcd = new Target(Contender.Etcd, NodeLoad.Members, options, flags);
        await etcd.StartAsync(stop);
        MemberProcess[] members = [.. etcd.Cluster.Members.OrderBy(member => member != etcd.Leader)];
        await using var shadow = CreateShadow(options, etcd.Cluster, members[1]);
        var probe = new LagProbe(etcd.Leader, members[1], shadow[0]);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var endpoints = isLeaderOnly ? [.. members.Select(_ => etcd.Leader)] : members;
        var run = new NodesRun(options, etcd, endpoints, nodes, end) { Observer = probe.RunAsync };
        await run.FillAsync();
        await StartAsync(shadow[0], stop);
        await using var agent = new BackupAgents(shadow);
        await agent.WaitForVerificationAsync(stop);
        var result = await run.RunAsync();
        agent.RequireRunning();
        var cores = members.Select(member => $"{result.Usage.CpuOf(member) / result.Elapsed:N3}");
        var lags = new[] { probe.Lag.At(0.5), probe.Lag.At(0.99), probe.Lag.At(1), probe.WatchLag.At(0.99) };
        var hasSameLeader = await etcd.Cluster.LeaderAsync(stop) == etcd.Leader;
        return $"| {nodes:N0} | {(isLeaderOnly ? "leader" : "all members")}{(result.HasKeptUp ? "" : ", overloaded")}"
            + $"{(hasSameLeader ? "" : ", leader changed")}"
            + $" | {result.Load.Writes.Count / result.Elapsed.TotalSeconds:N0}"
            + $" | {result.Load.Writes.At(0.99).TotalMilliseconds:N0} | {result.Usage.Cpu / result.Elapsed:N3}"
            + $" | {string.Join(" | ", cores)} | {result.GeneratorCores:N3}"
            + $" | {string.Join(" | ", lags.Select(lag => $"{lag.TotalMilliseconds:N0}"))} |";
    }

    static LoopbackCluster CreateShadow(Options options, LoopbackCluster etcd, MemberProcess source)
    {
        string[] tls = etcd.Certificates?.ClientFiles is var (ca, certificate, key)
            ? [$"--shadow-cacert={ca}", $"--shadow-cert={certificate}", $"--shadow-key={key}"]
            : [];
        string[] flags = [NodesBenchmark.Quota, $"--shadow-of={source.ClientUrl}", .. tls];
        return LoopbackCluster.Create(Product.Store, 1, options.DirectoryPath, flags);
    }

    static async Task StartAsync(MemberProcess shadow, CancellationToken stop)
    {
        shadow.Start();
        await shadow.WaitUntilListeningAsync(stop);
        await Wait.UntilAsync(
            async () => await LagProbe.LinkAsync(shadow, stop) is { Link.Verification: not null },
            TimeSpan.FromMinutes(10)
        );
    }
}
