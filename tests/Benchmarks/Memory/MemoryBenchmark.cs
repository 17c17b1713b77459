using System.Text;
using Grpc.Core;

namespace Benchmarks;

/// <summary>
/// Finds how much of each workload etcd serves within each memory budget, and runs that much on one member of the
/// store with that budget.
/// </summary>
sealed class MemoryBenchmark(Options options)
{
    const int EventGoal = 250_000,
        EventGoalBudget = 256;

    /// <summary>The factor between the sizes at which etcd's memory is noted.</summary>
    const double Growth = 1.5;

    public static readonly IReadOnlyList<string> Names =
    [
        "events",
        "keys",
        "pods",
        "leases",
        "watchers",
        "connections",
    ];

    readonly bool hasCgroups = MemoryCgroup.CanCreate();
    readonly ObjectText text = new();
    readonly StringBuilder rows = new();

    IReadOnlyList<int> Budgets => options.Budgets.Count > 0 ? options.Budgets : [256, 1_024, 4_096];

    Workload[] Workloads =>
        [
            new("events", "Events with leases", 500_000, target => new EventLoad(target.Leader, text))
            {
                WritesPerEntry = EventLoad.PerTransaction,
            },
            new("keys", "small keys, sorted and deleted", 300_000, target => new SmallKeyLoad(target.Leader, text))
            {
                WritesPerEntry = SmallKeyLoad.PerTransaction,
            },
            new("pods", "pods of 10 KB", 60_000, target => new PodLoad(target.Leader, text))
            {
                WritesPerEntry = PodLoad.PerTransaction,
            },
            new("leases", "leases", 120_000, target => new LeaseLoad(target.Leader)),
            new("watchers", "watchers", 300_000, WatchLoad.Watchers) { IsState = false },
            new("connections", "TLS connections", 2_500, WatchLoad.Connections) { IsState = false, HasTls = true },
        ];

    public async Task<string> RunAsync(CancellationToken stop)
    {
        foreach (var workload in Workloads.Where(workload => options.MemoryWorkloads.Contains(workload.Name)))
        {
            var (curve, cap) = await MeasureEtcdAsync(workload, stop);
            foreach (var budget in Budgets)
            {
                var etcd = curve.SizeAt((long)budget << 20);
                var size = (int)Math.Min(etcd, cap);
                var cells = await MeasureStoreAsync(workload, budget, size, cap, stop);
                Add(
                    workload.Title,
                    budget,
                    etcd > cap ? $"about {etcd:N0} | {size:N0} (capped)" : $"{etcd:N0} | {size:N0}",
                    cells
                );
            }
            if (workload.Name == "events" && Budgets.Contains(EventGoalBudget))
            {
                var cells = await MeasureStoreAsync(workload, EventGoalBudget, EventGoal, EventGoal, stop);
                Add($"{workload.Title} at {EventGoalBudget} MiB", EventGoalBudget, $"| {EventGoal:N0} (goal)", cells);
            }
        }
        var limited = hasCgroups ? "in" : "**without**";
        return $"""

            etcd's size is the one at which its peak resident memory, including mapped files, reaches the budget.
            Beyond a capped size, it is extrapolated. The store ran {limited} a cgroup limit.

            | workload | budget, MiB | etcd's size | size run | result | peak MiB | most that the store holds |
            |---|---|---|---|---|---|---|
            {rows}
            """;
    }

    /// <summary>Grows one process until it exceeds the largest budget or the workload reaches its cap.</summary>
    async Task<(MemoryCurve Curve, int Cap)> MeasureEtcdAsync(Workload workload, CancellationToken stop)
    {
        await using var target = Create(Contender.Etcd, workload, EtcdFlags(workload));
        await target.StartAsync(stop);
        var etcd = target.Leader;
        var cap = (int)(workload.Cap * options.MemoryScale);
        // The store leaves 3/8 of the descriptors for files and other ports.
        if (workload.HasTls)
            cap = Math.Min(cap, (int)(await etcd.MetricAsync("process_max_fds") * 0.6));
        var curve = new MemoryCurve();
        curve.Add(0, etcd.PeakResidentBytes());
        using var load = workload.Create(target);
        while (load.Size < cap && etcd.PeakResidentBytes() <= (long)Budgets.Max() << 20)
        {
            await load.GrowAsync((int)Math.Clamp(load.Size * Growth, Math.Ceiling(cap / 16.0), cap), stop);
            await load.UseAsync(stop);
            curve.Add(load.Size, etcd.PeakResidentBytes());
        }
        WorkloadBenchmark.Log($"etcd: {load.Size:N0} {workload.Title} in {etcd.PeakResidentBytes() >> 20:N0} MiB");
        return (curve, cap);
    }

    /// <summary>Returns the cells for the result, the peak memory and the most that the store holds.</summary>
    async Task<string> MeasureStoreAsync(Workload workload, int budget, int size, int cap, CancellationToken stop)
    {
        await using var target = Create(Contender.Store, workload, [$"--memory-budget={budget}MiB"]);
        if (hasCgroups)
            target.Cluster.LimitMemory(budget);
        await target.StartAsync(stop);
        var store = target.Leader;
        var room = await StateLimit.OfNewClusterAsync(store) * StateLimit.FullAt;
        using var load = workload.Create(target);

        if (await FindRefusalAsync(store, load.GrowAsync(size, stop)) is { } early)
            return $"**miss**: {early} | {Peak(store)} | {load.Size:N0}";
        var used = workload.IsState ? await StateLimit.UsedBytesAsync(store) : 0;
        var refusal = await FindRefusalAsync(store, load.UseAsync(stop))
            ?? await FindRefusalAsync(store, load.FinishAsync(stop));
        var result = $"{(refusal is null ? "pass" : $"**miss**: {refusal}")} | {Peak(store)}";
        if (workload.IsState)
            return $"{result} | about {load.Size * room / used:N0}";

        // No metric has the limit of watchers or connections.
        var isRefused = await FindRefusalAsync(store, load.GrowAsync(cap, stop)) is not null;
        var exit = store.IsRunning ? "" : ", **and then exits**";
        return $"{result} | {(isRefused ? "" : "at least ")}{load.Size:N0}{exit}";
    }

    static async Task<string?> FindRefusalAsync(MemberProcess store, Task load)
    {
        try
        {
            await load;
            return null;
        }
        catch (RpcException failure)
        {
            return failure.Status switch
            {
                _ when store.OomKills > 0 => "killed at the memory limit",
                { DebugException: not null } => "connection failed",
                var status => status.Detail.Split("etcdserver: ")[^1].Split(':')[0],
            };
        }
    }

    /// <summary>
    /// etcd keeps a number of log entries in memory. These flags make it keep as many writes as it does with kubeadm.
    /// </summary>
    static string[] EtcdFlags(Workload workload) =>
        [
            $"--snapshot-count={10_000 / workload.WritesPerEntry}",
            $"--experimental-snapshot-catchup-entries={5_000 / workload.WritesPerEntry}",
        ];

    static string Peak(MemberProcess store) => store.IsRunning ? $"{store.PeakResidentBytes() >> 20:N0}" : "exited";

    Target Create(Contender contender, Workload workload, string[] flags) =>
        new(contender, size: 1, options with { Plaintext = !workload.HasTls }, ["--unsafe-no-fsync", .. flags]);

    /// <summary>Rows are also logged, so that a later failure does not lose them.</summary>
    void Add(string title, int budget, string sizes, string results)
    {
        var row = $"| {title} | {budget:N0} | {sizes} | {results} |";
        WorkloadBenchmark.Log(row);
        rows.AppendLine(row);
    }

    /// <param name="Cap">The largest size, which bounds the duration.</param>
    sealed record Workload(string Name, string Title, int Cap, Func<Target, GrowingLoad> Create)
    {
        /// <summary>Whether the items count toward the state limit.</summary>
        public bool IsState { get; init; } = true;
        public bool HasTls { get; init; }
        public int WritesPerEntry { get; init; } = 1;
    }
}
