using System.CommandLine;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Backup.Targets;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Protocol;
using Store.State.EtcdFormat;
using static Store.Cli.Options.CommandOptions;

namespace Store.Backup.Commands;

/// <summary>
/// Implements the --location flag of <c>store snapshot restore</c> and <c>export</c>, which reads the agent's backups.
/// </summary>
sealed class BackupSource(ParseResult parsed, LocationOptions location, RecoveryTarget target)
{
    /// <summary>The operator uses the variable, because earlier versions reject the flag.</summary>
    const string AsOfVariable = "STORE_RESTORE_AS_OF";

    static readonly Option<string> Location = Vocabulary.Location("Restore from the agent's backups at this location."),
        At = Vocabulary.At(
            "Point in time to restore: a revision (48212), an age (10m) or a time (2026-11-27T20:34:00Z). Defaults to"
                + " the latest recovery point. Requires --location."
        ),
        AsOf = AsOfOption(),
        Cluster = Value(
            "--backup-set",
            "ID",
            "Backup set to restore if the location has several. A time in --at selects among the sets of one cluster."
                + " Requires --location."
        ),
        ClusterName = Value(
            "--cluster-name",
            "NAME",
            "Restore the latest backup set whose agents had this --cluster-name, or the one that has the time in --at."
                + " Requires --location."
        ),
        Existing = Value(
            "--existing-backups",
            "ACTION",
            "Do nothing if the location has no backups, so that the member starts empty. Otherwise, 'restore' them"
                + " or 'fail'. Requires --location."
        ),
        EncryptionKey = Value(
            "--encryption-key-file",
            "FILE",
            "File with the agent's encryption key, or with the private key if the agent uses a public key. Requires"
                + " --location."
        );

    static readonly Option<bool> DryRun = Switch(
        "--dry-run",
        "Download and decrypt the backups for the recovery point without restoring them. If --scratch-dir exists,"
            + " also check that the member can hold the data. Requires --location."
    );

    /// <summary>The options that select and decrypt a recovery point.</summary>
    public static readonly IReadOnlyList<Option> Selection = [Location, At, AsOf, Cluster, ClusterName, EncryptionKey];

    public static readonly IReadOnlyList<Option> Options = [.. Selection, Existing, DryRun];

    /// <summary>Returns the backup source that the options specify, or <c>null</c> if --location is not set.</summary>
    /// <exception cref="ConfigurationException">The options conflict.</exception>
    public static BackupSource? FromOptions(ParseResult parsed)
    {
        if (parsed.GetValue(Location) is not { } location)
            return Options.FirstOrDefault(parsed.IsSpecified) is { } unexpected
                ? throw new ConfigurationException($"{unexpected.Name} requires --location")
                : null;
        if (parsed.GetValue(SnapshotFile.Source) is not null)
            throw new ConfigurationException("specify either a snapshot file or --location, not both");
        if (SnapshotFile.DownloadOptions.FirstOrDefault(parsed.IsSpecified) is { } downloadOption)
            throw new ConfigurationException(
                $"{downloadOption.Name} applies only to a snapshot URL and cannot be used with --location"
            );
        if (parsed.IsSpecified(Cluster) && parsed.IsSpecified(ClusterName))
            throw new ConfigurationException($"specify either {Cluster.Name} or {ClusterName.Name}, not both");
        if (parsed.GetValue(Existing) is not (null or "restore" or "fail"))
            throw new ConfigurationException($"{Existing.Name} must be restore or fail");
        var target = WithAsOf(TargetOf(parsed), parsed);
        // A wrong time zone is the likely cause, and the latest state includes what the user wants to undo.
        if (target is RecoveryTarget.Time(var time) && time > DateTimeOffset.UtcNow.AddMinutes(1))
            parsed.InvocationConfiguration.Error.WriteLine(
                $"warning: {At.Name} is in the future, so it selects the latest state; the current time is"
                    + $" {DateTime.UtcNow:s}Z"
            );
        return new(parsed, ObjectStoreOptions.Read(parsed, Location.Name, location), target);
    }

    /// <summary>Whether the command only checks for existing backups, and never changes the data directory.</summary>
    public bool IsCheckOnly => parsed.GetValue(Existing) == "fail";

    public bool IsDryRun => parsed.GetValue(DryRun);

    /// <summary>Selects and reads the backups for the recovery target, and returns the result as text.</summary>
    public async Task<string> CheckAsync()
    {
        var key = ReadKey();
        using var opened = location.Open();
        var (plan, content) = await PlanAsync(opened, key);
        return await AvoidingDamageAsync(plan, content, opened, key, async (chosen, reader) =>
        {
            await reader.CheckAsync(chosen, CancellationToken.None);
            return $"revision {chosen.Until} of backup set {chosen.BackupSet} can be restored";
        });
    }

    /// <summary>Returns whether --existing-backups lets the member start empty.</summary>
    /// <exception cref="BackupException">The location cannot be listed, or must not have backups.</exception>
    public async Task<bool> AllowsEmptyStartAsync()
    {
        if (!parsed.IsSpecified(Existing))
            return false;
        using var opened = location.Open();
        var exist = await BackupSet.AnyAsync(opened, CancellationToken.None);
        if (exist && IsCheckOnly)
            throw new BackupException(BackupFailure.Misconfigured, $"{opened.Location} already contains backups");
        if (!exist)
            await HiddenVersions.RequireNoneAsync(opened, CancellationToken.None);
        return !exist;
    }

    /// <summary>Selects the backups for the recovery target, and restores them.</summary>
    /// <param name="optionsFor">Returns the options, given all backups at the location.</param>
    /// <param name="createDirectory">Creates the data directory from the buckets of a backend.</param>
    public async Task<(RestoredState Restored, RecoveryPlan Plan)> RestoreAsync(
        string dataDirectory,
        Func<CatalogContent, RestoreOptions> optionsFor,
        Func<Func<string, IEnumerable<BackendPair>>, RestoreOptions, RestoredState> createDirectory
    )
    {
        var key = ReadKey();
        using var opened = location.Open();
        var (plan, content) = await PlanAsync(opened, key);
        using var scratch = new RestoreScratch(parsed, dataDirectory);
        // Reading a directory again is no slower than reading a copy.
        var cache = new PartCache(scratch.PartsPath, keepsAll: location is LocationOptions.Server);
        var canResume = false;
        try
        {
            return await AvoidingDamageAsync(plan, content, opened, key, async (chosen, reader) =>
            {
                var scratchBytes = UnpackedBackups.ScratchBytesOf(chosen) + cache.MissingBytes(chosen.Chain);
                RestoreSpace.Require(
                    dataDirectory,
                    scratch.DirectoryPath,
                    chosen.Chain.Sum(backup => backup.PlainBytes),
                    scratchBytes
                );
                using var unpacked = await UnpackedBackups.OpenAsync(
                    chosen,
                    reader with
                    {
                        Cache = cache,
                    },
                    new(scratch.DirectoryPath),
                    CancellationToken.None
                );
                var backend = unpacked.Backend;
                var options = optionsFor(content) with { FormerLeases = backend.FormerLeases };
                // The restore blocks while it waits for downloads, which need the thread pool.
                var restored = await Task.Factory.StartNew(
                    () => createDirectory(backend.Read, options),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                );
                return (restored, chosen);
            });
        }
        catch (BackupException e)
            when (e.Failure is BackupFailure.Unreachable or BackupFailure.Denied && Directory.Exists(scratch.PartsPath))
        {
            canResume = true;
            throw new BackupException(
                e.Failure,
                $"{e.Message}; run the command again to resume with the downloads in {scratch.DirectoryPath}",
                e
            );
        }
        finally
        {
            if (!canResume)
                cache.Clear();
        }
    }

    BackupKey? ReadKey() => parsed.GetValue(EncryptionKey) is { } file ? BackupKey.Read(file) : null;

    BackupReader ReaderOf(RecoveryPlan plan, IBackupTarget opened, BackupKey? key) =>
        new(opened, key)
        {
            Advanced = new ProgressLine(
                parsed.InvocationConfiguration.Error.WriteLine,
                "read",
                plan.Chain.Sum(backup => backup.StoredBytes)
            ).Advance,
        };

    async Task<(RecoveryPlan Plan, CatalogContent Content)> PlanAsync(IBackupTarget opened, BackupKey? key)
    {
        var catalog = new BackupCatalog(opened, key);
        var content = await catalog.ExpandAsync(
            await catalog.ReadAsync("", CancellationToken.None),
            target,
            CancellationToken.None
        );
        if (content.Backups is [])
            await HiddenVersions.RequireNoneAsync(opened, CancellationToken.None);
        try
        {
            var plan = parsed.GetValue(ClusterName) is { } name
                ? RecoveryPlanner.FindByName(content, name, target)
                : RecoveryPlanner.Find(content, parsed.GetValue(Cluster), target);
            return (plan, content);
        }
        catch (BackupException e) when (target is not RecoveryTarget.Latest)
        {
            // Agents that have outlived an attack soon write new backups, which do not have the earlier points.
            if (await HiddenVersions.AdviceAsync(opened, CancellationToken.None) is { } advice)
                throw new BackupException(e.Failure, $"{e.Message}. Other {advice}", e);
            throw;
        }
    }

    /// <summary>
    /// Reads a plan's backups. If one is damaged, other backups may lead to the same state, such as an earlier full
    /// backup. Otherwise, the error suggests an earlier recovery point.
    /// </summary>
    async Task<T> AvoidingDamageAsync<T>(
        RecoveryPlan plan,
        CatalogContent content,
        IBackupTarget opened,
        BackupKey? key,
        Func<RecoveryPlan, BackupReader, Task<T>> read
    )
    {
        var cluster = BackupSet
            .FindAll(content)
            .First(set => set.Id == plan.BackupSet && set.Backups.Contains(plan.Chain[0]))
            .Backups;
        for (var intact = cluster; ; )
        {
            try
            {
                return await read(plan, ReaderOf(plan, opened, key));
            }
            catch (BackupException e) when (e.BackupId is { } damaged)
            {
                intact = [.. intact.Where(backup => backup.Id != damaged)];
                if (plan.Within(intact) is { } other)
                {
                    await parsed.InvocationConfiguration.Error.WriteLineAsync(
                        $"warning: {e.Message}; using other backups"
                    );
                    plan = other;
                    continue;
                }
                var fallback = await FallbackPlan.FindAsync(
                    plan,
                    damaged,
                    cluster,
                    new(opened, key),
                    CancellationToken.None
                );
                var name = cluster.Count == content.Backups.Count ? null : plan.BackupSet;
                throw new BackupException(e.Failure, e.Message + DescribeFallback(fallback, name), e);
            }
        }
    }

    /// <summary>Describes the fallback recovery point, including options that the user can copy verbatim.</summary>
    /// <param name="cluster">
    /// The cluster to select, or <c>null</c> if the location contains backups of only one cluster.
    /// </param>
    static string DescribeFallback(RecoveryPlan? fallback, string? cluster)
    {
        if (fallback is null)
            return "; no earlier recovery point is available";
        var state = fallback.State;
        // A revision is ambiguous if the location contains backups of several clusters.
        var clusterOption = cluster is null ? "" : $" --backup-set {cluster}";
        return $"; the latest intact recovery point is {(fallback.Until == state.Revision ? "at" : "before")}"
            + $" {state.Time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}: restore it with {fallback.PointFlags}"
            + clusterOption;
    }

    static RecoveryTarget WithAsOf(RecoveryTarget target, ParseResult parsed)
    {
        if (target is not RecoveryTarget.Revision revision)
            return parsed.IsSpecified(AsOf)
                ? throw new ConfigurationException($"{AsOf.Name} requires a revision in {At.Name}")
                : target;
        return UserInput.ReadPointInTime(parsed, AsOf) switch
        {
            null => target,
            { HasTimeMs: true } point => revision with { AsOf = DateTimeOffset.FromUnixTimeMilliseconds(point.TimeMs) },
            _ => throw new ConfigurationException($"{AsOf.Name} must be a time, such as 2026-11-27T20:34:00Z"),
        };
    }

    static Option<string> AsOfOption()
    {
        var option = Value(
            "--as-of",
            "TIME",
            "With a revision in --at, restore the last leases, users and roles that it had by this time, instead of"
                + $" its first ones. Defaults to {AsOfVariable}. Requires --location."
        );
        if (Environment.GetEnvironmentVariable(AsOfVariable) is { Length: > 0 } time)
            option.DefaultValueFactory = _ => time;
        return option;
    }

    static RecoveryTarget TargetOf(ParseResult parsed) =>
        UserInput.ReadPointInTime(parsed, At) switch
        {
            null => new RecoveryTarget.Latest(),
            { HasRevision: true } point => new RecoveryTarget.Revision(point.Revision),
            { HasTimeMs: true } point => new RecoveryTarget.Time(DateTimeOffset.FromUnixTimeMilliseconds(point.TimeMs)),
            var point => new RecoveryTarget.Time(
                DateTimeOffset.FromUnixTimeMilliseconds(
                    Math.Max(0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - point.AgeMs)
                )
            ),
        };
}
