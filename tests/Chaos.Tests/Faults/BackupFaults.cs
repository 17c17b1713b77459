using System.Text.Json.Nodes;

namespace Chaos.Tests;

/// <summary>
/// Takes the backups of a healed cluster through damage, merges, retention and a clone. The same recovery points are
/// restored before and after, so that <see cref="RestoreCheck"/> can compare them.
/// </summary>
sealed class BackupFaults(ChaosCluster cluster, Load load, Random random)
{
    /// <summary>A full backup would interrupt the sequence of incremental backups that a merge needs.</summary>
    static readonly string[] Frequent =
    [
        "--full-interval=24h",
        "--incremental-interval=50ms",
        "--verification-interval=0s",
    ];

    static readonly string[] OnlyLatestChain =
    [
        "--pitr-retention-days=0",
        "--keep-hourly=0",
        "--keep-daily=0",
        "--keep-weekly=0",
        "--keep-min=1",
    ];

    /// <summary>The number of incremental backups in a merge.</summary>
    const int MergeLength = 32;

    readonly Client root = new(cluster, Users.Root, random);

    History History => cluster.History;

    List<StoredBackup> Backups => StoredBackup.FindAll(cluster.BackupLocation);

    public async Task RunAsync()
    {
        cluster.RestartAgents(Frequent);
        var damaged = await DamageAsync();
        var replacement = await NextFullBackupAsync("--verification-interval=1s");
        // Retention can remove the replacement once its history has a later full backup.
        await NextFullBackupAsync("--full-interval=1s");
        cluster.RestartAgents(Frequent);
        await CheckWindowsAsync(damaged);

        var (revision, original) = await TakeIncrementalAsync();
        var time = DateTime.UtcNow;
        await ChangeAsync();
        await Task.WhenAll(RestorePointsAsync(revision, time, backupSet: null), ExtendAsync(original));
        await CleanUpAsync(toMerge: original, toExpire: replacement);

        await using var clone = await CloneAsync();
        await using var cloneAgent = new BackupAgent(
            clone[0],
            cluster.BackupLocation,
            [.. cluster.BackupFlags, .. cluster.AgentCredentials, .. Frequent]
        );
        var cloned = await WriteAsync(clone[0]);
        await cloneAgent.WaitUntilBackedUpAsync(cloned);

        var latest = await ChangeAsync();
        var own = await CheckSetsAsync(latest, cloned);
        await Task.WhenAll(
            RestorePointsAsync(revision, time, own),
            RestoredCluster.RecordAsync(cluster, $"--at={latest}", (latest, latest), isExact: true, own)
        );
    }

    /// <summary>Stops the agents, flips a bit in the latest backup, and returns its revision.</summary>
    async Task<long> DamageAsync()
    {
        var (revision, _) = await TakeIncrementalAsync();
        cluster.StopAgents();
        // The backup may have been merged meanwhile.
        var damaged = Backups
            .Where(backup => !backup.IsFull && backup.From < revision && revision <= backup.To)
            .MaxBy(backup => backup.Level)!;
        damaged.Damage(random);
        History.Note($"Damaged backup {damaged.Id} of revision {revision}");
        await load.Administrator.StepAsync(root);
        return revision;
    }

    /// <summary>Runs the agents with a flag until they have taken a full backup, and returns it.</summary>
    async Task<StoredBackup> NextFullBackupAsync(string flag)
    {
        var before = Backups;
        cluster.RestartAgents([.. Frequent, flag]);
        var taken = await Wait.ForAsync(
            () => Task.FromResult(Backups.Except(before).FirstOrDefault(backup => backup.IsFull)),
            backup => backup is not null,
            BackupRestores.BackupTimeout,
            $"a full backup is taken with {flag}"
        );
        cluster.StopAgents();
        return taken!;
    }

    /// <summary>If a window includes a damaged revision, another backup must be able to restore it.</summary>
    async Task CheckWindowsAsync(long revision)
    {
        var windows = (await ListSetsAsync()).SelectMany(set => set["windows"]!.AsArray());
        if (windows.Any(each => (long)each!["firstRevision"]! <= revision && revision <= (long)each["lastRevision"]!))
            await RestoredCluster.RecordAsync(cluster, $"--at={revision}", (revision, revision), isExact: true);
    }

    /// <summary>Changes the state until a revision is in exactly one backup, which is an incremental one.</summary>
    async Task<(long Revision, StoredBackup Backup)> TakeIncrementalAsync()
    {
        var (revision, backups) = await Wait.ForAsync(
            async () =>
            {
                var revision = await ChangeAsync();
                return (Revision: revision, Backups: Backups.FindAll(backup => backup.To == revision));
            },
            taken => taken.Backups is [{ IsFull: false, Level: 0 }],
            description: "an incremental backup is taken"
        );
        return (revision, backups[0]);
    }

    /// <summary>Changes the whole state, and returns the revision once a backup ends there.</summary>
    async Task<long> ChangeAsync()
    {
        await load.Administrator.StepAsync(root);
        var revision = (await root.RetryAsync(Client.NewPut(Keys.Register(0)))).Revision;
        await load.App.WaitForRevisionAsync(revision);
        // A lease of the earlier load can still expire, so the backup can end at a later revision.
        return await BackupRestores.WaitForBackupAsync(cluster, revision);
    }

    /// <summary>Adds enough backups to merge one with its successors.</summary>
    Task ExtendAsync(StoredBackup original) =>
        Wait.UntilAsync(
            async () =>
            {
                await root.RetryAsync(Client.NewPut(Keys.Register(0)));
                return IsMerged(original) || Backups.Count(other => other.From >= original.To) > MergeLength;
            },
            BackupRestores.BackupTimeout,
            "enough incremental backups exist for a merge"
        );

    /// <summary>Only a run without clock jumps can name the point by its time.</summary>
    Task RestorePointsAsync(long revision, DateTime time, string? backupSet) =>
        Task.WhenAll(
            from target in new[] { $"--at={revision}", $"--at={time:O}" }.Take(cluster.Options.HasFaultyClock ? 1 : 2)
            select RestoredCluster.RecordAsync(cluster, target, (revision, revision), isExact: true, backupSet)
        );

    /// <summary>Copies the disk of a running member, as a clone of its VM would, and forces a new cluster.</summary>
    async Task<LoopbackCluster> CloneAsync()
    {
        var host = random.Pick(cluster.Hosts);
        History.Note($"Cloning {host}");
        var clone = LoopbackCluster.Create(Product.Store, 1, cluster.Certificates);
        clone[0].Program = host.Executable;
        Directory.CreateDirectory(clone[0].DirectoryPath);
        host.Member.Pause();
        await Script.RunAsync($"cp -a '{host.DataDirectory}' '{clone[0].DataDirectory}'");
        host.Member.Resume();
        clone[0].Start("--force-new-cluster");
        return clone;
    }

    async Task<long> WriteAsync(MemberProcess clone)
    {
        using var connection = cluster.Open(clone.ClientUrl, () => "clone", Users.Root, new History());
        var put = await Wait.ForAsync(
            () => connection.CallAsync(Client.NewPut(Keys.Register(1))),
            call => call.Response is not null,
            description: "the clone accepts a write"
        );
        return put.Revision;
    }

    /// <summary>An agent applies retention and merges when it starts, and otherwise every 30 seconds.</summary>
    async Task CleanUpAsync(StoredBackup toMerge, StoredBackup toExpire)
    {
        cluster.RestartAgents([.. Frequent, .. OnlyLatestChain]);
        await Wait.UntilAsync(
            () => !File.Exists(toExpire.Manifest) && IsMerged(toMerge),
            BackupRestores.BackupTimeout,
            "the backups have been merged, and an older one has expired"
        );
        History.Note("The backups have been merged, and older ones have expired");
    }

    /// <summary>Both histories must be listed, and a restore must not guess. Returns the cluster's own set.</summary>
    async Task<string?> CheckSetsAsync(long latest, long cloned)
    {
        var sets = await ListSetsAsync();
        var own = sets.Find(set => (long?)set["revision"] == latest);
        if (sets.Count != 2 || own is null || !sets.Exists(set => set != own && (long?)set["revision"] >= cloned))
            History.Fail(Guarantee.Restores, $"The sets should end at {latest} and {cloned}: {string.Join(' ', sets)}");
        if (await cluster.RunOnBackupsAsync(["snapshot", "restore", "--dry-run"]) is { ExitCode: 0 } guess)
            History.Fail(Guarantee.Restores, $"A restore chose between the cluster and its clone: {guess}");
        return (string?)own?["id"];
    }

    async Task<List<JsonNode>> ListSetsAsync()
    {
        var listed = await cluster.RunOnBackupsAsync(["backup-sets", "--output=json"]);
        return [.. JsonNode.Parse(listed.Succeeded().Output)!.AsArray().OfType<JsonNode>()];
    }

    bool IsMerged(StoredBackup original) =>
        Backups.Exists(backup => backup.Level > 0 && backup.From <= original.From && original.To <= backup.To);
}
