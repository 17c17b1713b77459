using Store.Backup.Catalog;
using Store.Backup.Encryption;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Restore;
using Store.Protocol.Backup;

namespace Store.Backup.Administration;

/// <summary>The cluster of the agent that serves a request.</summary>
sealed record LocalCluster(MemberStatus Member, Lineage Lineage, string? Name, RetentionPolicy Retention);

/// <summary>A backup location, as a command or an agent opens it for one operation.</summary>
sealed record ManagedLocation(EncryptionGuard Target, BackupKey? Key, TimeProvider Time)
{
    /// <summary>Set for an agent, whose clients must not reach the other clusters at a shared location.</summary>
    public LocalCluster? Cluster { get; init; }

    public TimeSpan FullInterval { get; init; } = Planning.BackupSchedule.Default.FullInterval;

    /// <summary>Whether the target shows a past state, which cannot be changed.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Receives lines for the user. It can be called concurrently.</summary>
    public Action<string> Progress { get; init; } = static _ => { };

    public BackupCatalog Catalog { get; init; } = new(Target, Key);

    /// <summary>Returns the backups that a request selects.</summary>
    /// <exception cref="BackupException">There are none.</exception>
    public async Task<CatalogContent> ReadAsync(AdministerRequest request, CancellationToken cancellationToken)
    {
        var all = await Catalog.InspectAsync(cancellationToken);
        var sets = BackupSet.FindAll(all);
        var directories = (await BackupSet.DirectoriesAsync(Target, cancellationToken))
            .Where(directory => IsAccessible(directory, sets) && IsSelected(directory, sets, request))
            .ToHashSet();
        var isLimited = Cluster is not null || request is not { BackupSet: "", ClusterName: "" };
        var content = all.Where(backup => directories.Contains(backup.DirectoryPath));
        if (isLimited)
            content = content with
            {
                Unusable =
                [
                    .. content.Unusable.Where(error =>
                        directories.Contains(BackupName.DirectoryOfObject(error.ManifestName ?? ""))
                    ),
                ],
            };
        if (content.All.Any())
            return content;
        if (!isLimited)
            await HiddenVersions.RequireNoneAsync(Target, cancellationToken);
        throw content.Unusable is [var first, ..]
            ? new BackupException(first.Failure, $"no backup can be read: {first.Message}")
            : new BackupException(
                BackupFailure.NotRecoverable,
                $"{Target.Location}: no {(isLimited ? "matching " : "")}backups found"
            );
    }

    /// <summary>
    /// Returns whether a directory is in reach. An agent reaches its cluster's own and former sets, and those with its
    /// cluster's name or, if there is none, with a common ancestor.
    /// </summary>
    public bool IsAccessible(string directory, IReadOnlyList<BackupSet> sets)
    {
        if (Cluster is not { Member: var member, Name: var name } || directory == member.DirectoryPath)
            return true;
        var former = member.Ancestry?.Incarnations ?? [];
        return In(directory, sets).FirstOrDefault() is { } set
            ? (set.ClusterName == name || set.ClusterName is null)
                && (set.ClusterName is not null || former.Contains(set.Incarnation) || former.Any(set.DescendsFrom))
            : former.Contains(IncarnationOf(directory));
    }

    public static string IncarnationOf(string directory) => directory.Split('-')[^1];

    static bool IsSelected(string directory, IReadOnlyList<BackupSet> sets, AdministerRequest request) =>
        (
            request.BackupSet.Length == 0
            || request.BackupSet == IncarnationOf(directory)
            || In(directory, sets).Any(set => set.Matches(request.BackupSet))
        )
        && (request.ClusterName.Length == 0 || In(directory, sets).Any(set => set.ClusterName == request.ClusterName));

    static IEnumerable<BackupSet> In(string directory, IReadOnlyList<BackupSet> sets) =>
        sets.Where(set => set.Backups[0].DirectoryPath == directory);
}
