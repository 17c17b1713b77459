using System.Diagnostics;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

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
            await RestoreAsync(cluster[0].Program, ["--location", await BackUpAsync()]);
        else
            await RestoreAsync(Binaries.Etcdutl, [await SaveSnapshotAsync()]);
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

    /// <summary>Restores a single member, and measures the time until it has counted the pods.</summary>
    async Task RestoreAsync(string program, string[] source)
    {
        var (client, peer, started) = (Ports.Allocate(), Ports.Allocate(), Stopwatch.GetTimestamp());
        var directory = Path.Combine(cluster.DirectoryPath, "restored");
        string[] identity =
        [
            $"--data-dir={directory}/data",
            $"--initial-advertise-peer-urls=http://127.0.0.1:{peer}",
            $"--initial-cluster=default=http://127.0.0.1:{peer}",
        ];
        string[] flags =
        [
            .. identity,
            $"--listen-peer-urls=http://127.0.0.1:{peer}",
            $"--listen-client-urls=http://127.0.0.1:{client}",
            $"--advertise-client-urls=http://127.0.0.1:{client}",
            NodesBenchmark.Quota,
        ];
        await using var member = new MemberProcess(cluster.Product, "default", directory, client, peer, flags)
        {
            Program = cluster[0].Program,
        };
        await RunAsync(program, ["snapshot", "restore", .. source, .. identity]);
        member.Start();
        await member.WaitUntilReadyAsync(stop, Timeout);
        await RequirePodsAsync(member);
        Record("restore", started);
    }

    async Task RequirePodsAsync(MemberProcess member)
    {
        var request = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(Dataset.Prefix),
            RangeEnd = ByteString.CopyFromUtf8(Dataset.PrefixEnd),
            CountOnly = true,
        };
        var count = (await new KV.KVClient(member.Channel).RangeAsync(request, cancellationToken: stop)).Count;
        if (Math.Abs(count - pods) > Resource.BurstWrites)
            throw new IOException($"The restored member has {count:N0} pods instead of about {pods:N0}.");
    }

    async Task RunAsync(string program, string[] arguments) =>
        (await Shell.RunAsync(program, arguments, null, Timeout, cancellationToken: stop)).Succeeded();

    void Record(string operation, long started)
    {
        durations.Add($"{operation} {Stopwatch.GetElapsedTime(started).TotalSeconds:N0} s");
        WorkloadBenchmark.Log($"{target.Contender}: {durations[^1]}");
    }
}
