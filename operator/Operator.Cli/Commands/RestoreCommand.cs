using System.Diagnostics;
using Operator.Api;
using Operator.Cli.Kubernetes;
using Operator.Cli.Platform;

namespace Operator.Cli.Commands;

/// <summary>
/// Creates a StoreRestore, prints the operator's plan, and confirms the restore if the user approves it.
/// </summary>
static class RestoreCommand
{
    /// <summary>
    /// How long to wait while a restore is Pending, because the operator may still be querying the backup agents.
    /// </summary>
    static readonly TimeSpan PendingGracePeriod = TimeSpan.FromSeconds(15);

    public static readonly Option<RecoveryPoint> At = new("--at")
    {
        Description =
            "Point in time to restore to: a revision (48212), an age (10m, 2h, 3d) or a time (20:34,"
            + " 2026-11-27T20:34:00Z)",
        HelpName = "WHEN",
        CustomParser = RecoveryPoint.Parse,
    };

    static readonly Option<string> Backup = new("--backup") { Description = "StoreBackup to restore" };

    static readonly Option<string> BackupSetId = new("--backup-set")
    {
        Description =
            "ID of the backup set to restore from (backupSetID). By default, the cluster's current set is used, or"
            + " the earlier one that covers the time in --at",
        HelpName = "ID",
    };

    static readonly Option<bool> FromSecond = new("--from-second")
    {
        Description = "Restore from the second backup location (spec.backup.second)",
    };

    static readonly Option<RecoveryPoint> LocationAsOf = new("--location-as-of")
    {
        Description = "Read a bucket with versioning as it was at this time or age, before its backups were deleted",
        HelpName = "TIME",
        CustomParser = RecoveryPoint.ParseTime,
    };

    static readonly Option<string> FromMember = new("--from-member")
    {
        Description =
            "Member whose volume is used to recover from a permanent quorum loss, or 'Best' to select the member"
            + " automatically",
    };

    static readonly Option<string> SafetyBackup = new("--safety-backup")
    {
        Description = "Whether to back up every acknowledged write first: Required, IfPossible or None",
        DefaultValueFactory = _ => StoreRestoreSpec.Required,
    };

    static readonly Option<bool> SkipSourceCheck = new("--skip-source-check")
    {
        Description = "Stop the members without first reading the backups in a separate pod",
    };

    public static readonly Option[] ClusterFlags =
    [
        At,
        Backup,
        BackupSetId,
        FromSecond,
        LocationAsOf,
        FromMember,
        SafetyBackup,
        SkipSourceCheck,
    ];

    public static readonly Argument<string> Tenant = new("TENANT") { Description = "Name of the StoreTenant" };

    public static async Task RunForClusterAsync(Invocation run) =>
        await RunAsync(run, CreateRequest(run.Parsed, await run.GetClusterAsync()));

    /// <summary>Restores a tenant. This requires no access to the StoreCluster or its namespace.</summary>
    public static async Task RunForTenantAsync(Invocation run) =>
        await RunAsync(
            run,
            CreateRequest(run.Parsed, await run.Kubectl.GetAsync<StoreTenant>(run.Parsed.GetRequiredValue(Tenant)))
        );

    static async Task RunAsync(Invocation run, StoreRestore request)
    {
        var restore = await run.Kubectl.CreateAsync(request);
        string confirmation;
        try
        {
            confirmation = await ReviewAsync(run, restore);
        }
        catch
        {
            // Delete the StoreRestore even after Ctrl-C, because a leftover StoreRestore could later be confirmed by
            // mistake.
            var kubectl = run.Kubectl with { Cancellation = CancellationToken.None };
            await kubectl.TryAsync(["delete", Kubectl.Reference<StoreRestore>(restore.Name()), "--ignore-not-found"]);
            throw;
        }

        await run.Kubectl.SetSpecAsync(restore, "confirm", confirmation);
        await OperationProgress.FollowAsync(run, restore, "confirmed", now =>
            now.Status is { Phase: StoreRestoreStatus.Failed or StoreRestoreStatus.Canceled }
                ? throw new PluginException($"restore failed: {now.Status.Message}")
                : new(now.Status is { IsFinished: true }, now.Status?.Message, now.Status?.Conditions)
        );
    }

    static async Task<string> ReviewAsync(Invocation run, StoreRestore restore)
    {
        var waited = Stopwatch.StartNew();
        bool IsDecided(string? phase) =>
            phase is not null && (phase != StoreRestoreStatus.Pending || waited.Elapsed >= PendingGracePeriod);
        var planned = await OperationProgress.WaitUntilDoneAsync(run, restore, now =>
            new(IsDecided(now.Status?.Phase), now.Status?.Message)
        );
        if (planned.Status?.Confirmation is not { } confirmation)
            throw new PluginException($"cannot restore: {planned.Status?.Message}. Nothing was changed");
        var (kind, name) = restore.Spec.TenantRef is { } tenant
            ? (StoreTenant.KindText, tenant.Name)
            : (StoreCluster.KindText, restore.Spec.Cluster);
        await run.ConfirmAsync(
            $"This replaces the data of {kind} {restore.Namespace()}/{name}.",
            $"Plan: {planned.Status.Message}"
        );
        return confirmation;
    }

    static StoreRestore CreateRequest(ParseResult parsed, StoreTenant tenant) =>
        new()
        {
            Metadata = new() { GenerateName = $"{tenant.Name()}-restore-" },
            Spec = new()
            {
                TenantRef = new() { Name = tenant.Name() },
                Time = parsed.GetValue(At)?.Time,
                Revision = parsed.GetValue(At)?.Revision,
            },
        };

    static StoreRestore CreateRequest(ParseResult parsed, StoreCluster cluster) =>
        new()
        {
            Metadata = new() { GenerateName = $"{cluster.Name()}-restore-" },
            Spec = new()
            {
                ClusterRef = new() { Name = cluster.Name() },
                Time = parsed.GetValue(At)?.Time,
                Revision = parsed.GetValue(At)?.Revision,
                BackupRef = parsed.GetValue(Backup) is { } backup ? new() { Name = backup } : null,
                BackupSetId = parsed.GetValue(BackupSetId),
                FromSecond = parsed.GetValue(FromSecond) ? true : null,
                LocationAsOf = parsed.GetValue(LocationAsOf)?.Time,
                Member = parsed.GetValue(FromMember),
                SafetyBackup = parsed.GetRequiredValue(SafetyBackup),
                SkipSourceCheck = parsed.GetValue(SkipSourceCheck) ? true : null,
            },
        };
}
