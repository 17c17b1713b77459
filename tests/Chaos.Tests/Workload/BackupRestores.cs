using Store.Protocol.History;

namespace Chaos.Tests;

/// <summary>Restores the backups of a run to random points in time, and records what each cluster serves.</summary>
/// <param name="first">The revision of the first backup.</param>
sealed class BackupRestores(ChaosCluster cluster, long first, Random random)
{
    /// <summary>
    /// Recovery points are up to three seconds apart, and a timestamp follows its write by up to two. Only seconds with
    /// a write count, because a cluster without a leader records no timestamp either.
    /// </summary>
    const int AccuracySeconds = 5;

    /// <summary>An agent has a low CPU priority, and waits for up to a minute after each failure.</summary>
    public static readonly TimeSpan BackupTimeout = TimeSpan.FromMinutes(5);

    History History => cluster.History;

    public static async Task<BackupRestores> BeginAsync(ChaosCluster cluster, Random random) =>
        new(cluster, await WaitForBackupAsync(cluster, revision: 1), random);

    /// <summary>Returns the latest revision that an agent reports as backed up, or 0.</summary>
    public static async Task<long> RecoverableRevisionAsync(ChaosCluster cluster)
    {
        var timeout = TimeSpan.FromSeconds(1);
        var calls = cluster.Hosts.Select(host => cluster.Connect(host).CallAsync(new BackupsRequest(), timeout));
        return (await Task.WhenAll(calls)).Max(call => (call.Response as BackupsResponse)?.RecoverableRevision ?? 0);
    }

    public static async Task ObserveAsync(Client root)
    {
        await RecoverableRevisionAsync(root.Cluster);
        await root.Random.DelayAsync(1, 2);
    }

    /// <param name="last">The last revision outside tenants. The tenants' last writes can be later.</param>
    public async Task RunAsync(long last)
    {
        var writes = History.Calls.Where(call => call.ChangedKeys && call.Revision > first).ToList();
        await WaitForBackupAsync(cluster, writes.Select(write => write.Revision).Append(last).Max());
        cluster.StopAgents();
        var gaps = PossibleGaps(writes);
        var revisions = writes.Select(write => write.Revision).Where(revision => IsBackedUp(revision, revision));
        await Task.WhenAll(
            from revision in random.Shuffled(revisions).Take(2).Append(last)
            select RestoredCluster.RecordAsync(cluster, $"--at={revision}", (revision, revision))
        );
        if (cluster.Options.HasFaultyClock)
            return;

        var perSecond = writes.DistinctBy(write => (int)write.End.TotalSeconds).ToList();
        var periods = perSecond
            .Zip(perSecond.Skip(AccuracySeconds + 1))
            .Where(period => IsBackedUp(period.First.Revision, period.Second.Revision));
        foreach (var (oldest, target) in random.Shuffled(periods).Take(1))
        {
            var time = (History.Started + target.End).UtcDateTime;
            await RestoredCluster.RecordAsync(
                cluster,
                $"--at={time:O}",
                (oldest.Revision, NewestAt(target.End, writes))
            );
        }

        bool IsBackedUp(long from, long to) => gaps.TrueForAll(gap => to <= gap.After || from > gap.Through);
    }

    public static Task<long> WaitForBackupAsync(ChaosCluster cluster, long revision) =>
        Wait.ForAsync(
            () => RecoverableRevisionAsync(cluster),
            recoverable => recoverable >= revision,
            BackupTimeout,
            description: $"revision {revision} is backed up"
        );

    /// <summary>Returns an upper bound for the revision one second after a time.</summary>
    static long NewestAt(TimeSpan time, List<Call> writes) =>
        writes.Where(write => write.Start > time + TimeSpan.FromSeconds(1)).Min(write => (long?)write.Revision - 1)
        ?? long.MaxValue;

    /// <summary>
    /// Returns the revisions that no incremental backup had when the store compacted a tenant. Low disk space
    /// then removes them (see "Limits on history" in store/docs/design/tenants.md).
    /// </summary>
    List<(long After, long Through)> PossibleGaps(List<Call> writes) =>
        [
            .. from period in History.EarlyCompactions
            let backedUp = History
                .Calls.Where(call => call.End < period.Start)
                .Max(call => (call.Response as BackupsResponse)?.LastIncremental?.Revision)
            select (backedUp ?? first, FirstRecoverableFrom(NewestAt(period.End, writes))),
        ];

    /// <summary>Changes after a gap cannot be restored until an agent has taken the next full backup.</summary>
    long FirstRecoverableFrom(long revision) =>
        History
            .Calls.Select(call => (call.Response as BackupsResponse)?.RecoverableRevision)
            .Where(recoverable => recoverable >= revision)
            .Min()
        ?? revision;
}
