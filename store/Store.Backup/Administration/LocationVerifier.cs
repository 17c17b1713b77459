using System.Collections.Concurrent;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Protocol.Backup;

namespace Store.Backup.Administration;

/// <summary>Reads every manifest and part of a location, and records which backups are intact.</summary>
sealed class LocationVerifier(ManagedLocation indexed)
{
    /// <summary>Each further pass reads the results of the merges that overtook the one before.</summary>
    const int MaxPasses = 3;
    const int ParallelIncrementals = 4;

    readonly ManagedLocation location = indexed with { Catalog = new(indexed.Target, indexed.Key, usesIndex: false) };

    /// <summary>The results by manifest name. A backup that was removed meanwhile has none.</summary>
    readonly ConcurrentDictionary<string, (string Status, BackupException? Error)> results = [];

    public async Task<AdministerResponse> RunAsync(AdministerRequest request, CancellationToken cancellationToken)
    {
        var content = await location.ReadAsync(request, cancellationToken);
        for (var pass = 1; !await CheckAsync(content, cancellationToken) && pass < MaxPasses; pass++)
            content = await location.ReadAsync(request, cancellationToken);
        var failed = content.Backups.Where(backup => ResultOf(backup).Error is not null).ToList();
        content = content with
        {
            Backups = [.. content.Backups.Except(failed)],
            Damaged = [.. content.Damaged, .. failed],
            Unusable = [.. content.Unusable, .. failed.Select(backup => ResultOf(backup).Error!)],
        };
        var records = RecordsOf(content);
        foreach (var record in location.IsReadOnly ? [] : records)
            await SaveAsync(record, cancellationToken);
        var result = await BackupListing.DescribeAsync(location, content, [.. content.All], cancellationToken, records);
        result.Problems.Add(BackupListing.ProblemsOf(content));
        var encrypted = content.Backups.Count(backup => ResultOf(backup).Status == CheckRecord.Checksums);
        result.Summary =
            $"verified {BackupListing.Count([.. content.All])}: "
            + (result.Problems.Count == 0 ? "no damage" : "some cannot be restored")
            + (encrypted == 0 ? "" : $"; without the private key, {encrypted} were checked only by their checksums");
        return result;
    }

    (string Status, BackupException? Error) ResultOf(Manifest backup) =>
        results.GetValueOrDefault(BackupName.ForManifest(backup), (CheckRecord.Unverified, null));

    /// <summary>Checks the backups that have no result yet, and returns whether all of them still existed.</summary>
    async Task<bool> CheckAsync(CatalogContent content, CancellationToken cancellationToken)
    {
        var backups = content.Backups.Where(IsUnchecked).ToList();
        var reader = new BackupReader(location.Target, location.Key)
        {
            ReadsWholeParts = true,
            DamageCatalog = location.IsReadOnly ? null : location.Catalog,
            Advanced = new ProgressLine(location.Progress, "verified", backups.Sum(each => each.StoredBytes)).Advance,
        };
        // The newest backups are the first to be merged.
        await Parallel.ForEachAsync(
            backups.Where(backup => !backup.IsFull).OrderByDescending(backup => backup.Time),
            new ParallelOptions
            {
                MaxDegreeOfParallelism = ParallelIncrementals,
                CancellationToken = cancellationToken,
            },
            async (backup, token) => await CheckAsync(reader, backup, token)
        );
        foreach (var full in backups.Where(backup => backup.IsFull))
            await CheckAsync(reader, full, cancellationToken);
        return !backups.Exists(IsUnchecked);

        bool IsUnchecked(Manifest backup) => !results.ContainsKey(BackupName.ForManifest(backup));
    }

    async Task CheckAsync(BackupReader reader, Manifest backup, CancellationToken cancellationToken)
    {
        var name = BackupName.ForManifest(backup);
        try
        {
            results[name] = (await ReadAsync(reader, backup, cancellationToken), null);
        }
        catch (BackupException e)
        {
            // A removal begins with the manifest.
            if (await location.Target.GetAsync(name, from: 0, bytes: 1, cancellationToken) is null)
                return;
            if (e.Failure is not (BackupFailure.Damaged or BackupFailure.Misconfigured))
                throw;
            results[name] = (CheckRecord.Damaged, e);
        }
    }

    static async Task<string> ReadAsync(BackupReader reader, Manifest backup, CancellationToken cancellationToken)
    {
        if (reader.CanDecrypt(backup))
        {
            foreach (var content in backup.Contents)
                await reader.CheckAsync(backup, content, cancellationToken);
            return CheckRecord.Verified;
        }
        for (var number = 0; number < backup.Parts.Length; number++)
            reader.Advanced((await reader.GetAsync(backup, number, cancellationToken)).Length);
        return CheckRecord.Checksums;
    }

    List<CheckRecord> RecordsOf(CatalogContent content) =>
        [
            .. content
                .All.GroupBy(backup => backup.DirectoryPath)
                .Select(set => new CheckRecord(
                    set.Key,
                    location.Time.GetUtcNow(),
                    set.DistinctBy(backup => backup.Id)
                        .ToDictionary(backup => backup.Id, backup => ResultOf(backup).Status)
                )),
        ];

    /// <summary>Read-only credentials are enough to verify a location.</summary>
    async Task SaveAsync(CheckRecord record, CancellationToken cancellationToken)
    {
        try
        {
            await record.WriteAsync(location, cancellationToken);
        }
        catch (BackupException e)
        {
            location.Progress($"warning: the result was not recorded: {e.Message}");
        }
    }
}
