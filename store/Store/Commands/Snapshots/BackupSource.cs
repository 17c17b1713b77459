using System.CommandLine;
using System.Globalization;
using Store.Agent;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Restore;
using Store.Agent.Scratch;
using Store.Agent.Targets;
using Store.Protocol;
using Store.State;
using static Store.Commands.CommandOptions;

namespace Store.Commands.Snapshots;

/// <summary>The part of `store snapshot restore` that takes backups of the agent instead of a file.</summary>
sealed class BackupSource(ParseResult parsed, LocationOptions location, RecoveryTarget target)
{
    static readonly Option<string> From = Value("--from", "LOCATION", "Restore the backups at the agent's --location."),
        ToTime = Value(
            "--to-time",
            "TIME",
            "With --from: restore this point in time, such as 2026-11-27T20:34:00Z. The default is the latest."
        ),
        ToRevision = Value("--to-revision", "N", "With --from: restore this revision."),
        Cluster = Value("--backup-cluster", "ID", "With --from: the cluster, if the location has backups of several."),
        EncryptionKey = Value(
            "--encryption-key-file",
            "FILE",
            "With --from: the agent's key, or the private key if the agent has a public key."
        );

    public static readonly IReadOnlyList<Option> Options = [From, ToTime, ToRevision, Cluster, EncryptionKey];

    /// <summary>Null without --from.</summary>
    /// <exception cref="ConfigurationException">Flags do not fit together.</exception>
    public static BackupSource? Of(ParseResult parsed)
    {
        if (parsed.GetValue(From) is not { } from)
            return Options.FirstOrDefault(parsed.IsGiven) is { } stray
                ? throw new ConfigurationException($"{stray.Name} goes with --from, a location of backups")
                : null;
        if (parsed.GetValue(SnapshotFile.Source) is not null)
            throw new ConfigurationException("there are a file and --from; give one of them");
        if (SnapshotFile.DownloadOptions.FirstOrDefault(parsed.IsGiven) is { } ofFile)
            throw new ConfigurationException($"{ofFile.Name} goes with a file at a URL, and not with --from");
        return new(parsed, ObjectStoreOptions.Read(parsed, From.Name, from), TargetOf(parsed));
    }

    /// <param name="make">Creates the data directory from a backend's buckets.</param>
    public async Task<(RestoredState Restored, RecoveryPlan Plan)> RestoreAsync(
        string dataDirectory,
        RestoreOptions options,
        Func<Func<string, IEnumerable<BackendPair>>, RestoreOptions, RestoredState> make
    )
    {
        var key = parsed.GetValue(EncryptionKey) is { } file ? BackupKey.Read(file) : null;
        using var opened = location.Open();
        var content = await new BackupCatalog(opened, key).ReadAsync("", CancellationToken.None);
        var plan = RecoveryPlanner.Find(content, parsed.GetValue(Cluster), target);
        using var scratch = new RestoreScratch(parsed, dataDirectory);
        RestoreSpace.Require(dataDirectory, scratch.Folder, plan.Chain.Sum(backup => backup.PlainBytes));
        using var unpacked = await UnpackAsync(plan, content, new(opened, key), new(scratch.Folder));
        var backend = unpacked.Backend;
        return (make(backend.Read, options with { FormerLeases = backend.FormerLeases }), plan);
    }

    /// <summary>Damage is found here, before anything is made of it; then what else there is is told.</summary>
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
            var cluster = content.Backups.Where(backup => backup.Folder == plan.Chain[0].Folder).ToList();
            var sound = await FallbackPlan.FindAsync(plan, damaged, cluster, reader, scratch, CancellationToken.None);
            var name = cluster.Count == content.Backups.Count ? null : RecoveryPlanner.NameOf(content, plan.Chain[0]);
            throw new BackupException(e.Failure, e.Message + Instead(sound, name), e);
        }
    }

    /// <summary>In options that can be given back as they stand.</summary>
    /// <param name="cluster">Null where the location has backups of no other one.</param>
    string Instead(RecoveryPlan? sound, string? cluster)
    {
        if (sound is null)
            return "; there is no older state that can be restored";
        var end = sound.Chain[^1];
        // Revisions of several clusters differ.
        var among = cluster is null ? "" : $" --backup-cluster {cluster}";
        return $"; the newest sound state before it is {(sound.Until == end.To ? "of" : "from before")}"
            + $" {end.Time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}: restore it with --to-revision"
            + $" {sound.Until}"
            + among
            + (target is RecoveryTarget.Time ? " instead of --to-time" : "");
    }

    static RecoveryTarget TargetOf(ParseResult parsed)
    {
        if (parsed.IsGiven(ToTime) && parsed.IsGiven(ToRevision))
            throw new ConfigurationException("give --to-time or --to-revision, not both");
        if (parsed.GetNumber(ToRevision) is { } revision)
            return new RecoveryTarget.Revision(revision);
        if (parsed.GetValue(ToTime) is not { } text)
            return new RecoveryTarget.Latest();
        // A time without a zone would be another one on another machine.
        return
            text.Contains('T', StringComparison.Ordinal)
            && (text.EndsWith('Z') || text.LastIndexOfAny(['+', '-']) > text.IndexOf('T', StringComparison.Ordinal))
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
            ? new RecoveryTarget.Time(time)
            : throw new ConfigurationException(
                "--to-time must be a time with its zone, such as 2026-11-27T20:34:00Z or"
                    + $" 2026-11-27T21:34:00+01:00, not '{text}'"
            );
    }
}
