using System.Text.Json.Nodes;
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
    static readonly TimeSpan BackupTimeout = TimeSpan.FromMinutes(5);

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
        foreach (var host in cluster.Hosts)
            host.Agent.Kill();
        var gaps = PossibleGaps(writes);
        var revisions = writes.Select(write => write.Revision).Where(revision => IsBackedUp(revision, revision));
        foreach (var revision in random.Shuffled(revisions).Take(2).Append(last))
            await RestoreAsync($"--at={revision}", revision, revision);
        if (cluster.Options.HasFaultyClock)
            return;

        var perSecond = writes.DistinctBy(write => (int)write.End.TotalSeconds).ToList();
        var periods = perSecond
            .Zip(perSecond.Skip(AccuracySeconds + 1))
            .Where(period => IsBackedUp(period.First.Revision, period.Second.Revision));
        foreach (var (oldest, target) in random.Shuffled(periods).Take(1))
        {
            var time = (History.Started + target.End).UtcDateTime;
            await RestoreAsync($"--at={time:O}", oldest.Revision, NewestAt(target.End, writes));
        }

        bool IsBackedUp(long from, long to) => gaps.TrueForAll(gap => to <= gap.After || from > gap.Through);
    }

    static Task<long> WaitForBackupAsync(ChaosCluster cluster, long revision) =>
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

    /// <summary>Restores to a target, which must select a revision within the bounds.</summary>
    async Task RestoreAsync(string target, long oldest, long newest)
    {
        History.Note($"Restoring the backups with {target}");
        await using var restored = LoopbackCluster.Create(Product.Store, 1, cluster.Certificates);
        var member = restored[0];
        member.Program = cluster.Hosts[0].Executable;
        var result = Shell.Run(
            member.Program,
            "snapshot",
            "restore",
            $"--location={cluster.BackupLocation}",
            $"--encryption-key-file={cluster.BackupKey}",
            target,
            "--bump-revision=0",
            $"--name={member.Name}",
            $"--data-dir={member.DataDirectory}",
            $"--initial-cluster={restored.InitialCluster}",
            $"--initial-cluster-token={restored.Token}",
            $"--initial-advertise-peer-urls={member.PeerUrl}"
        );
        if (result.ExitCode != 0)
        {
            Fail($"The restore with {target} failed: {result}");
            return;
        }
        member.Start();
        var revision = await InitialRevisionAsync(member);
        if (revision < oldest || revision > newest)
            Fail($"The restore with {target} selected revision {revision} instead of {oldest} to {newest}: {result}");
        foreach (var journal in History.Journals.Where(each => each.First < revision && revision <= each.Last))
            History.Restored.Enqueue(
                new(journal.Keyspace, revision, (await ReadAsync(member, journal.Keyspace, revision)).Kvs)
            );
    }

    /// <summary>
    /// Returns the revision that a member has started from. Its first response can already have a later one, because
    /// the restored leases expire.
    /// </summary>
    static async Task<long> InitialRevisionAsync(MemberProcess member)
    {
        const string field = "current-rev";
        await member.WaitForLogAsync(field);
        var line = member.Log().Split('\n').First(line => line.Contains(field, StringComparison.Ordinal));
        return (long)JsonNode.Parse(line)![field]!;
    }

    async Task<RangeResponse> ReadAsync(MemberProcess member, string user, long revision)
    {
        using var connection = cluster.Open(member.ClientUrl, () => "restored", user, new History());
        var call = await Wait.ForAsync(
            () => connection.CallAsync(new RangeRequest(Keys.All.Read()) { Revision = revision }),
            call => call.Response is not null,
            description: $"the restored cluster serves {user}"
        );
        return (RangeResponse)call.Response!;
    }

    void Fail(string description) => History.Failures.Enqueue(new(Guarantee.Restores, History.Now, description));
}
