using System.Diagnostics;

namespace Benchmarks;

/// <summary>Backs up and restores one idle member, and compares that with etcd and with a larger member.</summary>
sealed class IdleBackups(Options options, RatioTable table, CancellationToken stop)
{
    const int KeysPerTransaction = 2_000,
        SmallValueBytes = 100;

    /// <summary>The time may grow this much more than the data, and the agent's memory this much.</summary>
    const double Tolerance = 1.1;

    const double IdleCores = 0.1;

    static readonly Goal[] AgainstEtcd = [Goal.AtMost(1), Goal.AtMost(0.5)];

    /// <summary>The large dataset extends the small one, so each object is loaded once.</summary>
    public async Task MeasurePodsAsync()
    {
        var (pods, name) = (new Dataset(options.BackupGigabytes), $"{options.BackupGigabytes} GB of pods");
        await using var store = await StartAsync(Contender.Store);
        await LoadAsync(store.Leader);
        var comparesWithEtcd = options.BackupParts.Contains(BackupPart.Pods);
        var small = await MeasureStoreAsync(store, pods.Count, requestsBackup: comparesWithEtcd);
        if (comparesWithEtcd)
            Compare(name, small, await MeasureEtcdAsync(LoadAsync, pods.Count));
        if (!options.BackupParts.Contains(BackupPart.Large))
            return;
        var more = new Dataset(options.BackupGigabytes * options.BackupFactor);
        WorkloadBenchmark.Log(await new DatasetClient(more, store.Leader, stop).WriteAsync(pods.Count, step: 1));
        CompareSizes(await MeasureStoreAsync(store, more.Count, requestsBackup: false), small);

        async Task LoadAsync(MemberProcess member) =>
            WorkloadBenchmark.Log(await new DatasetClient(pods, member, stop).WriteAsync(0, step: 1));
    }

    public async Task MeasureKeysAsync()
    {
        var count = options.BackupKeys;
        var etcd = await MeasureEtcdAsync(LoadAsync, count);
        await using var store = await StartAsync(Contender.Store);
        await LoadAsync(store.Leader);
        Compare($"{count:N0} small keys", await MeasureStoreAsync(store, count, requestsBackup: true), etcd);

        Task LoadAsync(MemberProcess member) =>
            DataLoader.WriteAsync(member, (0, count), KeysPerTransaction, KeyOf, SmallValueBytes, stop);

        static byte[] KeyOf(int number) => Dataset.KeyOf(number).ToByteArray();
    }

    void Compare(string data, StoreResult store, EtcdResult etcd)
    {
        table.Add($"{data}: full backup", store.Requested!.Value, "etcd", etcd.Snapshot, AgainstEtcd);
        table.Add($"{data}: restore until the first read", store.Restore.Time, "etcd", etcd.Restore.Time, AgainstEtcd);
        table.AddBytes($"{data}: stored", store.StoredBytes, "etcd", etcd.Bytes);
        table.AddBytes($"{data}: peak memory of the agent", store.AgentBytes);
        table.AddBytes($"{data}: peak memory of the restore", store.Restore.PeakBytes, "etcd", etcd.Restore.PeakBytes);
    }

    void CompareSizes(StoreResult large, StoreResult small)
    {
        var data = $"{options.BackupGigabytes * options.BackupFactor:0.###} GB of pods";
        var (other, goal) = ($"{options.BackupGigabytes} GB", Goal.AtMost(options.BackupFactor * Tolerance));
        table.Add($"{data}: full backup of a new agent", large.First, other, small.First, goal);
        table.Add($"{data}: restore until the first read", large.Restore.Time, other, small.Restore.Time, goal);
        var same = Goal.AtMost(Tolerance);
        table.AddBytes($"{data}: peak memory of the agent", large.AgentBytes, other, small.AgentBytes, same);
        var (peak, smallPeak) = (large.Restore.PeakBytes, small.Restore.PeakBytes);
        table.AddBytes($"{data}: peak memory of the restore, with the index", peak, other, smallPeak);
    }

    /// <param name="requestsBackup">
    /// Whether to request a second backup, after the agent has verified the one that it takes when it starts.
    /// </param>
    async Task<StoreResult> MeasureStoreAsync(Target store, int keys, bool requestsBackup)
    {
        await SettleAsync(store.Leader);
        var location = new EncryptedLocation(store.Cluster);
        var started = Stopwatch.GetTimestamp();
        var (first, requested, agentBytes, storedBytes) = (TimeSpan.Zero, default(TimeSpan?), 0L, 0L);
        await using (var agents = location.StartAgents())
        {
            using var agent = await ActiveAgent.FindAsync(agents, stop);
            storedBytes = (await agent.WaitForFullAsync(after: null)).StoredBytes;
            (first, agentBytes) = (Stopwatch.GetElapsedTime(started), agent.Process.PeakResidentBytes());
            if (requestsBackup)
            {
                await agents.WaitForVerificationAsync(stop);
                await SettleAsync(agent.Process);
                requested = await agent.TakeFullAsync();
            }
        }
        var restore = await RestoreAsync(store, location.Flags, keys);
        location.Delete();
        return new(first, requested, agentBytes, storedBytes, restore);
    }

    async Task<EtcdResult> MeasureEtcdAsync(Func<MemberProcess, Task> load, int keys)
    {
        await using var etcd = await StartAsync(Contender.Etcd);
        await load(etcd.Leader);
        await SettleAsync(etcd.Leader);
        var (file, started) = (Path.Combine(etcd.Cluster.DirectoryPath, "snapshot.db"), Stopwatch.GetTimestamp());
        await RunAsync(Binaries.Etcdctl, "--endpoints", etcd.Leader.ClientUrl, "snapshot", "save", file);
        var snapshot = Stopwatch.GetElapsedTime(started);
        return new(snapshot, new FileInfo(file).Length, await RestoreAsync(etcd, [file], keys));
    }

    async Task<TimedRestore> RestoreAsync(Target target, string[] source, int keys)
    {
        await SettleAsync(target.Leader);
        var restore = await TimedRestore.RunAsync(target.Cluster, source, stop);
        restore.RequirePods(keys, tolerance: 0);
        return restore;
    }

    async Task<Target> StartAsync(Contender contender)
    {
        var target = new Target(contender, 1, options, NodesBenchmark.Quota, $"--max-txn-ops={KeysPerTransaction}");
        await target.StartAsync(stop);
        return target;
    }

    /// <summary>Waits until the background work and the dirty pages of the previous step are gone.</summary>
    async Task SettleAsync(MemberProcess process)
    {
        var period = TimeSpan.FromSeconds(0.5);
        await Wait.UntilAsync(
            async () =>
            {
                var before = process.Cpu();
                await Task.Delay(period, stop);
                return process.Cpu() - before <= period * IdleCores;
            },
            TimedRestore.Timeout,
            $"{process.Name} is idle"
        );
        await RunAsync("sync", "--file-system", process.DirectoryPath);
    }

    async Task RunAsync(string program, params string[] arguments) =>
        (await Shell.RunAsync(program, arguments, null, TimedRestore.Timeout, cancellationToken: stop)).Succeeded();

    /// <param name="First">The time from the start of the agent until its first full backup.</param>
    /// <param name="Requested">The time from a request until its full backup.</param>
    sealed record StoreResult(
        TimeSpan First,
        TimeSpan? Requested,
        long AgentBytes,
        long StoredBytes,
        TimedRestore Restore
    );

    sealed record EtcdResult(TimeSpan Snapshot, long Bytes, TimedRestore Restore);
}
