using System.CommandLine;
using System.Globalization;
using Store.Agent;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Restore;
using Store.Agent.Scratch;
using Store.Agent.Targets;
using Store.Protocol;
using Store.State.EtcdFormat;
using static Store.Cli.Options.CommandOptions;

namespace Store.Commands.Snapshots;

/// <summary>
/// Implements <c>store snapshot restore --from</c>, which restores from the agent's backups instead of a snapshot file.
/// </summary>
sealed class BackupSource(ParseResult parsed, LocationOptions location, RecoveryTarget target)
{
    static readonly Option<string> From = Value(
            "--from",
            "LOCATION",
            "Restore from the backups at this location (the agent's --location)."
        ),
        ToTime = Value(
            "--to-time",
            "TIME",
            "Point in time to restore, such as 2026-11-27T20:34:00Z. Defaults to the latest recovery point. Requires"
                + " --from."
        ),
        ToRevision = Value("--to-revision", "N", "Revision to restore. Requires --from."),
        Cluster = Value(
            "--backup-cluster",
            "ID",
            "Cluster to restore if the location contains backups of several clusters. Requires --from."
        ),
        EncryptionKey = Value(
            "--encryption-key-file",
            "FILE",
            "File with the agent's encryption key, or with the private key if the agent uses a public key. Requires"
                + " --from."
        );

    public static readonly IReadOnlyList<Option> Options = [From, ToTime, ToRevision, Cluster, EncryptionKey];

    /// <summary>Returns the backup source that the options specify, or <c>null</c> if --from is not set.</summary>
    /// <exception cref="ConfigurationException">The options conflict.</exception>
    public static BackupSource? FromOptions(ParseResult parsed)
    {
        if (parsed.GetValue(From) is not { } from)
            return Options.FirstOrDefault(parsed.IsSpecified) is { } unexpected
                ? throw new ConfigurationException(
                    $"{unexpected.Name} requires --from, which specifies the backup location"
                )
                : null;
        if (parsed.GetValue(SnapshotFile.Source) is not null)
            throw new ConfigurationException("specify either a snapshot file or --from, not both");
        if (SnapshotFile.DownloadOptions.FirstOrDefault(parsed.IsSpecified) is { } downloadOption)
            throw new ConfigurationException(
                $"{downloadOption.Name} applies only to a snapshot URL and cannot be used with --from"
            );
        return new(parsed, ObjectStoreOptions.Read(parsed, From.Name, from), TargetOf(parsed));
    }

    /// <summary>Selects and unpacks the backups for the recovery target, and restores them.</summary>
    /// <param name="createDirectory">Creates the data directory from the buckets of a backend.</param>
    public async Task<(RestoredState Restored, RecoveryPlan Plan)> RestoreAsync(
        string dataDirectory,
        RestoreOptions options,
        Func<Func<string, IEnumerable<BackendPair>>, RestoreOptions, RestoredState> createDirectory
    )
    {
        var key = parsed.GetValue(EncryptionKey) is { } file ? BackupKey.Read(file) : null;
        using var opened = location.Open();
        var content = await new BackupCatalog(opened, key).ReadAsync("", CancellationToken.None);
        var plan = RecoveryPlanner.Find(content, parsed.GetValue(Cluster), target);
        using var scratch = new RestoreScratch(parsed, dataDirectory);
        RestoreSpace.Require(dataDirectory, scratch.DirectoryPath, plan.Chain.Sum(backup => backup.PlainBytes));
        using var unpacked = await UnpackAsync(plan, content, new(opened, key), new(scratch.DirectoryPath));
        var backend = unpacked.Backend;
        return (createDirectory(backend.Read, options with { FormerLeases = backend.FormerLeases }), plan);
    }

    /// <summary>
    /// Unpacks the backups, which detects corruption before any data is restored. If a backup is corrupt, the error
    /// suggests an earlier recovery point.
    /// </summary>
    async Task<UnpackedBackups> UnpackAsync(
        RecoveryPlan plan,
        CatalogContent content,
        BackupReader reader,
        ScratchSpace scratch
    )
    {
        try
        {
            return await UnpackedBackups.OpenAsync(plan, reader, scratch, CancellationToken.None);
        }
        catch (BackupException e) when (e.BackupId is { } damaged)
        {
            var cluster = content.Backups.Where(backup => backup.DirectoryPath == plan.Chain[0].DirectoryPath).ToList();
            var fallback = await FallbackPlan.FindAsync(
                plan,
                damaged,
                cluster,
                reader,
                scratch,
                CancellationToken.None
            );
            var name = cluster.Count == content.Backups.Count ? null : RecoveryPlanner.NameOf(content, plan.Chain[0]);
            throw new BackupException(e.Failure, e.Message + DescribeFallback(fallback, name), e);
        }
    }

    /// <summary>Describes the fallback recovery point, including options that the user can copy verbatim.</summary>
    /// <param name="cluster">
    /// The cluster to select, or <c>null</c> if the location contains backups of only one cluster.
    /// </param>
    string DescribeFallback(RecoveryPlan? fallback, string? cluster)
    {
        if (fallback is null)
            return "; no earlier recovery point is available";
        var end = fallback.Chain[^1];
        // A revision is ambiguous if the location contains backups of several clusters.
        var clusterOption = cluster is null ? "" : $" --backup-cluster {cluster}";
        return $"; the latest intact recovery point is {(fallback.Until == end.To ? "at" : "before")}"
            + $" {end.Time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}: restore it with --to-revision {fallback.Until}"
            + clusterOption
            + (target is RecoveryTarget.Time ? " instead of --to-time" : "");
    }

    static RecoveryTarget TargetOf(ParseResult parsed)
    {
        if (parsed.IsSpecified(ToTime) && parsed.IsSpecified(ToRevision))
            throw new ConfigurationException("specify either --to-time or --to-revision, not both");
        if (parsed.GetNumber(ToRevision) is { } revision)
            return new RecoveryTarget.Revision(revision);
        if (parsed.GetValue(ToTime) is not { } text)
            return new RecoveryTarget.Latest();
        // Require a time zone, so that the result does not depend on the machine's local time zone.
        return
            text.Contains('T', StringComparison.Ordinal)
            && (text.EndsWith('Z') || text.LastIndexOfAny(['+', '-']) > text.IndexOf('T', StringComparison.Ordinal))
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
            ? new RecoveryTarget.Time(time)
            : throw new ConfigurationException(
                $"--to-time must be a timestamp with a time zone, such as 2026-11-27T20:34:00Z or"
                    + $" 2026-11-27T21:34:00+01:00, not '{text}'"
            );
    }
}
