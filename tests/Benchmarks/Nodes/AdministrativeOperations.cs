using System.Diagnostics;

namespace Benchmarks;

/// <summary>
/// Adds a member, takes a backup and restores it while the cluster is under load. Each step deletes what the next one
/// does not need, so the disk holds at most one copy besides those of the members and the backup.
/// </summary>
/// <param name="pods">The number of pods, which the load keeps nearly constant.</param>
sealed class AdministrativeOperations(Target target, int pods, CancellationToken stop)
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(30);

    readonly LoopbackCluster cluster = target.Cluster;
    readonly List<string> durations = [];

    /// <summary>Returns the durations as text.</summary>
    public async Task<string> RunAsync()
    {
        await AddAndRemoveMemberAsync();
        if (cluster.Product == Product.Store)
            await RestoreAsync(["--location", await BackUpAsync()]);
        else
            await RestoreAsync([await SaveSnapshotAsync()]);
        return string.Join(", ", durations);
    }

    async Task AddAndRemoveMemberAsync()
    {
        var (leader, started) = (await cluster.LeaderAsync(stop), Stopwatch.GetTimestamp());
        var added = await Membership.AddLearnerAsync(cluster, leader, stop);
        await Membership.CatchUpAsync(added, leader, stop);
        await Membership.PromoteAsync(added, leader, stop);
        Record("add a member", started);
        await Membership.RemoveAsync(added, leader, stop);
        Directory.Delete(added.DirectoryPath, recursive: true);
    }

    async Task<string> BackUpAsync()
    {
        var started = Stopwatch.GetTimestamp();
        await using var agents = new BackupAgents(cluster);
        await agents.WaitForFullBackupAsync(stop);
        Record("back up", started);
        return agents.Location;
    }

    async Task<string> SaveSnapshotAsync()
    {
        var (path, started) = (Path.Combine(cluster.DirectoryPath, "snapshot.db"), Stopwatch.GetTimestamp());
        await RunAsync(
            Binaries.Etcdctl,
            ["--endpoints", cluster[0].ClientUrl, .. cluster.Certificates?.EtcdctlFlags ?? [], "snapshot", "save", path]
        );
        Record("back up", started);
        return path;
    }

    async Task RestoreAsync(string[] source)
    {
        var restore = await TimedRestore.RunAsync(cluster, source, stop);
        restore.RequirePods(pods, tolerance: Resource.BurstWrites);
        Record("restore", restore.Time);
    }

    async Task RunAsync(string program, string[] arguments) =>
        (await Shell.RunAsync(program, arguments, null, Timeout, cancellationToken: stop)).Succeeded();

    void Record(string operation, long started) => Record(operation, Stopwatch.GetElapsedTime(started));

    void Record(string operation, TimeSpan duration)
    {
        durations.Add($"{operation} {duration.TotalSeconds:N0} s");
        WorkloadBenchmark.Log($"{target.Contender}: {durations[^1]}");
    }
}
