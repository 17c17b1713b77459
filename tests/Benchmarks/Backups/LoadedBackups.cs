using System.Diagnostics;

namespace Benchmarks;

/// <summary>Measures the backups of three members under the load of a modeled Kubernetes cluster.</summary>
sealed class LoadedBackups(Options options, RatioTable table, NodesRun run, ActiveAgent agent, CancellationToken stop)
{
    readonly string name = $"{options.BackupNodes:N0} nodes";

    public static async Task MeasureAsync(Options options, RatioTable table, CancellationToken stop)
    {
        await using var target = new Target(Contender.Store, NodeLoad.Members, options, NodesBenchmark.Quota);
        await target.StartAsync(stop);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var run = new NodesRun(options, target, [.. target.Cluster.Members], options.BackupNodes, end);
        await run.FillAsync();
        var location = new EncryptedLocation(target.Cluster);
        await using var agents = location.StartAgents();
        await agents.WaitForVerificationAsync(stop);
        using var agent = await ActiveAgent.FindAsync(agents, stop);
        var backups = new LoadedBackups(options, table, run, agent, stop);

        // The window comes first, because a requested backup would end it.
        var window = await run.DriveAsync(async () =>
        {
            var observed = options.BackupParts.Contains(BackupPart.Window)
                ? await backups.ObserveAsync(location)
                : null;
            if (options.BackupParts.Contains(BackupPart.Latency))
                await backups.CompareLatenciesAsync();
            return observed;
        });
        agents.RequireRunning();
        await agents.DisposeAsync();
        foreach (var member in target.Cluster.Members)
            member.Kill();
        if (window is not null)
            await backups.CompareRestoresAsync(target.Cluster, location, window);
    }

    /// <summary>Waits until the agent takes a full backup automatically.</summary>
    async Task<Window> ObserveAsync(EncryptedLocation location)
    {
        var (first, started) = (await agent.WaitForFullAsync(after: null), Stopwatch.GetTimestamp());
        WorkloadBenchmark.Log($"{name}: waiting until the incremental backups outgrow the full one");
        var next = await agent.WaitForFullAsync(first.Id, TimeSpan.FromSeconds(1));
        var incremental = FileSpace.BytesIn(location.DirectoryPath) - first.StoredBytes - next.StoredBytes;
        table.Add($"{name}: time until the next full backup", Stopwatch.GetElapsedTime(started));
        table.AddBytes($"{name}: stored in incremental backups by then", incremental, "first full", first.StoredBytes);
        table.AddBytes($"{name}: stored in the next full backup", next.StoredBytes, "first full", first.StoredBytes);
        return new(first.Revision, next.Revision - 1);
    }

    /// <summary>Alternates between quiet periods and periods in which one full backup follows the other.</summary>
    async Task CompareLatenciesAsync()
    {
        var (quiet, busy, age) = (new LoadPeriod(), new LoadPeriod(), TimeSpan.Zero);
        for (var round = 0; round < options.Rounds; round++)
        {
            // The connections of the load warm up, or the agent finishes the work after its full backup.
            await Task.Delay(options.BackupPeriod / 2, stop);
            var without = await MeasurePeriodAsync();
            var period = MeasurePeriodAsync();
            while (!period.IsCompleted)
                WorkloadBenchmark.Log($"{name}: full backup in {(await agent.TakeFullAsync()).TotalSeconds:N1} s");
            var during = await period;
            WorkloadBenchmark.Log($"{name}: write p99 {P99(during):N0} ms, and {P99(without):N0} ms before");
            quiet.Add(without);
            busy.Add(during);
        }
        if (quiet.FailedWrites + busy.FailedWrites is > 0 and var failed)
            throw new IOException($"{failed:N0} writes failed under the load of {name}.");
        var (busyP99, quietP99) = (busy.Writes.At(0.99), quiet.Writes.At(0.99));
        table.Add($"{name}: write p99 during full backups", busyP99, "quiet", quietP99, Goal.AtMost(1.5));
        table.Add($"{name}: greatest age of the recovery point", age);

        static double P99(LoadPeriod period) => period.Writes.At(0.99).TotalMilliseconds;

        async Task<LoadPeriod> MeasurePeriodAsync()
        {
            await run.TakePeriodAsync();
            for (var end = Task.Delay(options.BackupPeriod, stop); !end.IsCompleted; )
            {
                age = TimeSpan.FromTicks(Math.Max(age.Ticks, (await agent.RecoveryPointAgeAsync()).Ticks));
                await Task.WhenAny(end, Task.Delay(TimeSpan.FromSeconds(0.25), stop));
            }
            return await run.TakePeriodAsync();
        }
    }

    async Task CompareRestoresAsync(LoopbackCluster cluster, EncryptedLocation location, Window window)
    {
        var (full, worst) = (await RestoreAsync(window.FullRevision), await RestoreAsync(window.WorstRevision));
        table.Add($"{name}: restore to the worst point", worst.Time, "full backup", full.Time, Goal.AtMost(3));

        async Task<TimedRestore> RestoreAsync(long revision)
        {
            var restore = await TimedRestore.RunAsync(cluster, [.. location.Flags, $"--at={revision}"], stop);
            restore.RequirePods(options.BackupNodes * options.PodsPerNode, Resource.BurstWrites);
            return restore;
        }
    }

    /// <summary>The revision of a full backup, and the last revision before the next one.</summary>
    sealed record Window(long FullRevision, long WorstRevision);
}
