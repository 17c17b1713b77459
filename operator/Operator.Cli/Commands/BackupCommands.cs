using Operator.Api;
using Operator.Cli.Platform;
using Operator.Core.Model;

namespace Operator.Cli.Commands;

static class BackupCommands
{
    public static readonly Option<bool> Verify = new("--verify") { Description = "Test-restore the new backup" };

    public static async Task CreateAsync(Invocation run)
    {
        var cluster = await run.GetClusterAsync();
        if (cluster.Spec.Backup is null)
            throw new PluginException(NotConfigured(cluster));
        var request = new StoreBackup
        {
            Spec = new()
            {
                ClusterRef = new() { Name = cluster.Name() },
                Verify = run.Parsed.GetValue(Verify),
            },
        };
        request.Metadata.GenerateName = $"{cluster.Name()}-";
        var created = await run.Kubectl.CreateAsync(request);
        if (!run.PrintsJson)
            await OperationProgress.FollowAsync(run, created, "created", Check);
        else if (run.Parsed.GetValue(OperationProgress.Wait))
            Terminal.PrintJson(await OperationProgress.WaitUntilDoneAsync(run, created, Check));
        else
            Terminal.PrintJson(created);
        Terminal.Note($"The backup is kept until you delete StoreBackup {created.Name()}.");

        OperationProgress Check(StoreBackup now) =>
            now.Status switch
            {
                { Phase: StoreBackupStatus.Failed } failed => throw new PluginException(
                    $"backup failed: {failed.Message}"
                ),
                { IsFinished: true } taken => new(
                    Done: true,
                    $"Backed up revision {taken.Revision} to {taken.Location}"
                        + (request.Spec.Verify == true ? ". Restore verification passed" : "")
                ),
                var running => new(Done: false, running?.Message, running?.Conditions),
            };
    }

    public static async Task ListAsync(Invocation run)
    {
        var cluster = await run.GetClusterAsync();
        var backups = (await run.Kubectl.ListAsync<StoreBackup>())
            .Where(backup => backup.Spec.Cluster == cluster.Name())
            .OrderBy(backup => backup.CreationTimestamp());
        var restores = (await run.Kubectl.ListAsync<StoreRestore>()).Where(restore =>
            // A repair continues the same backups, and a restore that has not started has replaced nothing.
            restore.Spec.Cluster == cluster.Name()
            && restore.Spec.Member is null
            && restore.Status is { ClusterId: not null, Phase: not StoreRestoreStatus.Canceled }
            && restore.Status.IncarnationAfter <= cluster.Status?.Incarnation
        );
        if (run.PrintsJson)
            PrintJson(cluster, backups, restores);
        else
            Print(cluster, backups, restores);
    }

    static string? FormerBackupSet(StoreRestore restore) =>
        restore.Status!.SafetyBackup?.BackupSetId ?? restore.Status.ClusterId;

    static void PrintJson(StoreCluster cluster, IEnumerable<StoreBackup> backups, IEnumerable<StoreRestore> restores) =>
        Terminal.PrintJson(
            new
            {
                status = cluster.Status?.Backup,
                condition = Conditions.Find(cluster.Status?.Conditions, ConditionTypes.BackupReady),
                formerBackupSets = restores.Select(restore => new
                {
                    storeRestore = restore.Name(),
                    id = FormerBackupSet(restore),
                }),
                storeBackups = backups.Select(backup => new { name = backup.Name(), status = backup.Status }),
            }
        );

    static void Print(StoreCluster cluster, IEnumerable<StoreBackup> backups, IEnumerable<StoreRestore> restores)
    {
        var window = cluster.Status?.Backup;
        Terminal.Print(
            window switch
            {
                _ when cluster.Spec.Backup is null => NotConfigured(cluster),
                null => "The backups have not been inspected.",
                { RecoverableUntil: null } => "No backup can be restored yet.",
                { RecoverableFrom: null } =>
                    $"{window.Location}: you can restore revision {window.RecoverableRevision}",
                _ => $"{window.Location}: you can restore to any point in time from"
                    + $" {Period(window.RecoverableFrom, window.RecoverableUntil)} or later."
                    + " The backup-sets command shows the exact end",
            }
        );
        foreach (var older in window?.OlderRecoveryPoints ?? [])
            Terminal.Print($"  Older recovery window: {Period(older.From, older.Until)}");
        foreach (var hole in window?.Holes ?? [])
            Terminal.Print(
                $"  Cannot be restored: {Period(hole.From, hole.Until)}"
                    + (hole.FirstRevision is null ? "" : $" (revisions {hole.FirstRevision} to {hole.LastRevision})")
            );
        if (window?.CloneBackupSetIds is { } clones)
            Terminal.Print(
                $"This cluster's backup set is {window.BackupSetId}. Its clones at the same location have"
                    + $" {string.Join(", ", clones)}"
            );
        if (Conditions.Find(cluster.Status?.Conditions, ConditionTypes.BackupReady) is { Status: not "True" } problem)
            Terminal.Print($"{problem.Reason}: {problem.Message}");
        foreach (var restore in restores)
            Terminal.Print(
                $"To restore data from before StoreRestore {restore.Name()}, use --backup-set"
                    + $" {FormerBackupSet(restore)}"
            );
        Terminal.PrintTable(
            ["STOREBACKUP", "PHASE", "TIME", "REVISION", "MESSAGE"],
            from backup in backups
            let seen = backup.Status ?? new()
            select new[] { backup.Name(), seen.Phase, Terminal.FormatTime(seen.Time), $"{seen.Revision}", seen.Message }
        );
    }

    static string Period(DateTime? from, DateTime? until) =>
        $"{Terminal.FormatTime(from)}{(until is null ? "" : $" to {Terminal.FormatTime(until)}")}";

    public static string NotConfigured(StoreCluster cluster) =>
        $"StoreCluster {cluster.Name()} has no backups configured; set spec.backup";
}
