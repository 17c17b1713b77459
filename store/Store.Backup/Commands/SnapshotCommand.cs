using System.CommandLine;
using System.CommandLine.Help;
using Store.Backup.Catalog;
using Store.Config;
using Store.Node.Bootstrap;
using Store.State.EtcdFormat;
using Store.Storage.Import;
using static Store.Cli.Options.CommandOptions;

namespace Store.Backup.Commands;

/// <summary>
/// Implements <c>store snapshot status</c> and <c>store snapshot restore</c> with etcdutl's flags and output formats.
/// The <c>restore</c> command can also read the agent's backups.
/// </summary>
public static class SnapshotCommand
{
    const string RestoreDescription = """
        Restore a member's data directory for a new cluster from a snapshot or from backups.
        The data directory must be empty or must not exist.
        Restore every member from the same file or to the same revision, with the same --initial-cluster,
        --initial-cluster-token, --bump-revision and --above-revision. Then start each member with the same
        member flags that you used to restore it. This command accepts and ignores all other member flags.
        Before it serves, the new cluster raises its revision above those of all earlier restores.
        It restores nothing if the member could not hold the data and accept writes with its memory budget, or with
        the quota if --quota-backend-bytes is given.
        """;

    static readonly Argument<string> StatusFile = new("FILE")
    {
        Description = "Snapshot file saved from etcd or StoreCluster with `etcdctl snapshot save`.",
    };

    static readonly Option<bool> SkipHashCheck = Switch(
        "--skip-hash-check",
        "Skip the integrity hash check. Required for a database copied from a data directory."
    );

    static readonly MemberFlagOptions Member = MemberFlagOptions.WithVisible(
        "name",
        "data-dir",
        "wal-dir",
        "initial-cluster",
        "initial-cluster-token",
        "initial-advertise-peer-urls",
        "memory-budget",
        "quota-backend-bytes"
    );

    public static Command Create()
    {
        var status = new Command("status", "Print the hash, revision, key count and size of a snapshot.")
        {
            StatusFile,
        };
        status.SetAction(parsed => Console.WriteLine(Status(parsed)));
        var restore = new Command("restore", RestoreDescription) { SnapshotFile.Source }
            .WithOptions([.. Member.All, SkipHashCheck])
            .WithOptions([RevisionOptions.Bump, RevisionOptions.Above, RevisionOptions.MarkCompacted])
            .WithOptions([RestoreScratch.Once, RestoreScratch.Parent, .. SnapshotFile.DownloadOptions])
            .WithOptions([.. BackupSource.Options, .. ObjectStoreOptions.ForReading])
            // etcdutl uses this flag to size bbolt's memory map. It is accepted and ignored.
            .WithOptions([new Option<string>("--initial-memory-map-size") { Hidden = true }]);
        restore.SetAction(async parsed => Console.WriteLine(await RestoreAsync(parsed)));
        var snapshot = new Command("snapshot", "Inspect, restore or export a snapshot.")
        {
            status,
            restore,
            ExportCommand.Create(),
            WriteOut,
        };
        snapshot.SetAction(new HelpAction().Invoke);
        return snapshot;
    }

    static string Status(ParseResult parsed)
    {
        using var snapshot = SnapshotArchive.Open(parsed.GetRequiredValue(StatusFile), HashCheck.IfPresent);
        return SnapshotReport.Write(snapshot.Status(), parsed.GetFormat());
    }

    static async Task<string> RestoreAsync(ParseResult parsed)
    {
        var format = parsed.GetFormat();
        var options = RevisionOptions.Read(parsed);
        var member = Member.Read(parsed);
        var (clusterId, self, members) = InitialMembership.FromOptions(member);
        var backups = BackupSource.FromOptions(parsed);
        if (backups is { IsDryRun: true })
            return await CheckAsync(parsed, backups, options);
        bool HasData() =>
            backups is { IsCheckOnly: true }
                ? Directory.Exists(Path.Combine(member.DataDirectory, "member"))
                : SnapshotRestore.IsRestored(member.DataDirectory, member.WalDirectory, new(clusterId, self));
        if (parsed.GetValue(RestoreScratch.Once) && HasData())
            return $"{member.DataDirectory} already contains the data of member {self}";
        RestoredState CreateDataDirectory(Func<string, IEnumerable<BackendPair>> read, RestoreOptions restoreOptions)
        {
            var state = SnapshotRestore.Run(
                read,
                member.DataDirectory,
                member.WalDirectory,
                new(clusterId, self),
                InitialMembership.Entries(members),
                MemberCapacity.Limit(restoreOptions, member, KnowsQuota(parsed))
            );
            ReportNeeds(parsed, state.Size);
            return state;
        }

        if (backups is not null)
        {
            if (await backups.AllowsEmptyStartAsync())
                return "the location has no backups, so nothing was restored";
            var (restored, plan) = await backups.RestoreAsync(member.DataDirectory, _ => options, CreateDataDirectory);
            return SnapshotReport.Write(restored, new(clusterId, self), member.DataDirectory, format, plan)
                + (members.Count > 1 && format == "simple" ? HintForOtherMembers(plan) : "");
        }

        using var file = await SnapshotFile.FetchAsync(parsed, member.DataDirectory);
        using var snapshot = file.Open(parsed.GetValue(SkipHashCheck) ? HashCheck.Skipped : HashCheck.Required);
        return SnapshotReport.Write(
            CreateDataDirectory(snapshot.Read, options),
            new(clusterId, self),
            member.DataDirectory,
            format
        );
    }

    /// <summary>The data can be measured only in unpacked backups, which need a scratch directory with room.</summary>
    static async Task<string> CheckAsync(ParseResult parsed, BackupSource backups, RestoreOptions options)
    {
        if (parsed.GetValue(RestoreScratch.Parent) is not { } scratch || !Directory.Exists(scratch))
            return await backups.CheckAsync();
        try
        {
            var (_, plan) = await backups.RestoreAsync(Path.Combine(scratch, "check"), _ => options, Measure);
            return $"revision {plan.Until} can be restored, and the member can hold it";
        }
        catch (BackupException e) when (e.Failure == BackupFailure.Full)
        {
            return $"{await backups.CheckAsync()}, but {scratch} is too small to measure its data";
        }

        RestoredState Measure(Func<string, IEnumerable<BackendPair>> read, RestoreOptions restoreOptions)
        {
            ReportNeeds(
                parsed,
                MemberCapacity.RequireRoom(Member.Read(parsed), KnowsQuota(parsed), read, restoreOptions)
            );
            return default;
        }
    }

    static bool KnowsQuota(ParseResult parsed) => Member.IsSpecified(parsed, "quota-backend-bytes");

    static void ReportNeeds(ParseResult parsed, StateSize size)
    {
        if (MemberCapacity.DescribeNeeds(size) is { } needs)
            parsed.InvocationConfiguration.Error.WriteLine(needs);
    }

    /// <summary>
    /// Returns the options that pin the other members to the same recovery point. New backups may be taken before those
    /// members are restored, and all members must start from identical state.
    /// </summary>
    static string HintForOtherMembers(RecoveryPlan plan) =>
        $"\nrestore the other members with {plan.PointFlags} --backup-set {plan.BackupSet}";
}
