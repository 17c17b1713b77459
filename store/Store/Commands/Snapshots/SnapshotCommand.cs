using System.CommandLine;
using System.CommandLine.Help;
using Store.Agent.Catalog;
using Store.Node.Bootstrap;
using Store.Protocol;
using Store.State;
using Store.Storage;
using static Store.Commands.CommandOptions;

namespace Store.Commands.Snapshots;

/// <summary>`store snapshot status|restore`: etcdutl's commands, with its flags and output formats. `restore` also
/// reads the agent's backups.</summary>
static class SnapshotCommand
{
    const string RestoreDescription = """
        Create the data directory of one member of a new cluster, from a snapshot or from backups.

        The data directory must be empty or not exist. Restore every member from the same file, or to the same revision.
        Use the same --initial-cluster, --initial-cluster-token, --bump-revision and --above-revision for all of them.
        Then start each member with these flags. Its other flags are accepted here too, and have no effect.
        """;

    static readonly Argument<string> StatusFile = new("FILE")
    {
        Description = "A file from `etcdctl snapshot save`, of etcd or of this store.",
    };

    static readonly Option<bool> SkipHashCheck = Switch(
            "--skip-hash-check",
            "Accept a database that was copied out of a data directory."
        ),
        MarkCompacted = Switch(
            "--mark-compacted",
            "Mark the new revision as compacted, so that watchers resync. Implied when the revision is raised."
        );

    static readonly Option<string> BumpRevision = Value(
            "--bump-revision",
            "N",
            "Added to the revision, so that none is used twice; 0 continues where the snapshot ends.",
            RestoreOptions.Default.BumpRevision
        ),
        AboveRevision = Value(
            "--above-revision",
            "N",
            "A revision that clients have seen. The revision is raised to it before --bump-revision is added."
        );

    static readonly MemberFlagOptions Member = MemberFlagOptions.Showing(
        "name",
        "data-dir",
        "wal-dir",
        "initial-cluster",
        "initial-cluster-token",
        "initial-advertise-peer-urls"
    );

    public static Command Create()
    {
        var status = new Command("status", "Print the hash, revision, key count and size of a snapshot.")
        {
            StatusFile,
        };
        status.SetAction(parsed => Console.WriteLine(Status(parsed)));
        var restore = new Command("restore", RestoreDescription) { SnapshotFile.Source }
            .WithOptions([.. Member.All, SkipHashCheck, BumpRevision, AboveRevision, MarkCompacted])
            .WithOptions([RestoreScratch.Once, RestoreScratch.Parent, .. SnapshotFile.DownloadOptions])
            .WithOptions([.. BackupSource.Options, .. ObjectStoreOptions.All])
            // etcdutl's size of bbolt's memory map.
            .WithOptions([new Option<string>("--initial-memory-map-size") { Hidden = true }]);
        restore.SetAction(async parsed => Console.WriteLine(await RestoreAsync(parsed)));
        var snapshot = new Command("snapshot", "Inspect or restore a snapshot.") { status, restore, WriteOut };
        snapshot.SetAction(new HelpAction().Invoke);
        return snapshot;
    }

    static string Status(ParseResult parsed)
    {
        using var snapshot = SnapshotArchive.Open(parsed.GetRequiredValue(StatusFile), HashCheck.IfThere);
        return SnapshotReport.Write(snapshot.Status(), parsed.GetFormat());
    }

    static async Task<string> RestoreAsync(ParseResult parsed)
    {
        var format = parsed.GetFormat();
        var options = OptionsOf(parsed);
        var member = Member.Read(parsed);
        var (clusterId, self, members) = InitialMembership.Of(member);
        if (
            parsed.GetValue(RestoreScratch.Once)
            && SnapshotRestore.IsDone(member.DataDirectory, member.WalDirectory, new(clusterId, self))
        )
            return $"{member.DataDirectory} holds member {self} already";
        RestoredState Make(Func<string, IEnumerable<BackendPair>> read, RestoreOptions how) =>
            SnapshotRestore.Run(
                read,
                member.DataDirectory,
                member.WalDirectory,
                new(clusterId, self),
                InitialMembership.Entries(members),
                how
            );

        if (BackupSource.Of(parsed) is { } backups)
        {
            var (restored, plan) = await backups.RestoreAsync(member.DataDirectory, options, Make);
            return SnapshotReport.Write(restored, new(clusterId, self), member.DataDirectory, format, plan)
                + (members.Count > 1 && format == "simple" ? ForOthers(plan) : "");
        }

        using var file = await SnapshotFile.FetchAsync(parsed, member.DataDirectory);
        using var snapshot = file.Open(parsed.GetValue(SkipHashCheck) ? HashCheck.Skipped : HashCheck.Required);
        return SnapshotReport.Write(Make(snapshot.Read, options), new(clusterId, self), member.DataDirectory, format);
    }

    /// <summary>More may be backed up until they are restored, and all have to begin with the same.</summary>
    static string ForOthers(RecoveryPlan plan) =>
        $"\nrestore the other members with --to-revision {plan.Until} --backup-cluster"
        + $" {plan.Chain[0].Incarnation}";

    static RestoreOptions OptionsOf(ParseResult parsed)
    {
        var bump = parsed.GetNumber(BumpRevision)!.Value;
        var mark = parsed.GetResult(MarkCompacted) is { Implicit: false } ? parsed.GetValue(MarkCompacted) : bump > 0;
        if (bump > 0 != mark)
            throw new ConfigurationException(
                "--mark-compacted and a --bump-revision above 0 go together: without the mark watchers would"
                    + " wait for revisions that nobody writes"
            );
        var above = parsed.GetNumber(AboveRevision) ?? 0;
        if (above > 0 && bump == 0)
            throw new ConfigurationException(
                "--above-revision goes with a --bump-revision above 0: what is restored has to differ from"
                    + " what was handed out"
            );
        return new(bump, mark) { AboveRevision = above };
    }
}
