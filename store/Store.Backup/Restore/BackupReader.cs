using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Targets;
using Store.Storage.Files;

namespace Store.Backup.Restore;

/// <summary>
/// Downloads the parts of backups. A whole part is verified with its hash, and a block by its decoder.
/// </summary>
public sealed record BackupReader(IBackupTarget Target, BackupKey? Key)
{
    const int ParallelParts = 4;

    public PartCache? Cache { get; init; }

    /// <summary>Receives the number of stored bytes that have been processed. It can be called concurrently.</summary>
    public Action<long> Advanced { get; init; } = static _ => { };

    /// <summary>Whether to download and hash a whole part even if only a range of it is needed.</summary>
    internal bool ReadsWholeParts { get; init; }

    /// <summary>The catalog that is informed of damaged parts, if this process may write to the target.</summary>
    internal BackupCatalog? DamageCatalog { get; init; }

    /// <summary>
    /// The ID of the public key that encrypts the backups, if the matching private key is not available. The value is
    /// <c>null</c> if the key file can decrypt the backups or encryption is disabled.
    /// </summary>
    internal string? Recipient => Key?.DataKeys.Recipient;

    /// <summary>Downloads and decodes everything that a plan needs, without writing it anywhere.</summary>
    /// <exception cref="BackupException">
    /// A part is missing or damaged, the key does not decrypt it, or the backup target is unreachable.
    /// </exception>
    public async Task CheckAsync(RecoveryPlan plan, CancellationToken cancellationToken)
    {
        foreach (var batch in UnpackedBackups.RequiredContents(plan).Chunk(ParallelParts))
            await Task.WhenAll(batch.Select(each => CheckAsync(each.Backup, each.Content, cancellationToken)));
    }

    /// <summary>Downloads and decodes one snapshot of a backup, without writing it anywhere.</summary>
    /// <inheritdoc cref="CheckAsync(RecoveryPlan, CancellationToken)" path="/exception"/>
    internal async Task CheckAsync(Manifest backup, BackupContent content, CancellationToken cancellationToken)
    {
        if (!backup.IsStreamed)
        {
            await CopyAsync(backup, content, Stream.Null, cancellationToken);
            return;
        }
        var opened = await BlockContent.OpenAsync(this, backup, content, cancellationToken);
        await Parallel.ForEachAsync(
            opened.RangesOf(_ => true),
            new ParallelOptions { MaxDegreeOfParallelism = ParallelParts, CancellationToken = cancellationToken },
            async (range, token) =>
            {
                var stored = await opened.DownloadAsync(range, token);
                for (var number = range.First; number < range.First + range.Count; number++)
                    (await opened.DecodeAsync(range, stored, number, token)).Dispose();
                Advanced(range.Bytes);
            }
        );
    }

    /// <summary>
    /// Returns whether all of the backup's content can be decrypted. Without the private key, a backup that uses
    /// public-key encryption can be decrypted only if this process wrote it and still caches its data key.
    /// </summary>
    internal bool CanDecrypt(Manifest manifest) => manifest.Contents.All(content => CanDecrypt(manifest, content));

    /// <inheritdoc cref="CanDecrypt(Manifest)"/>
    internal bool CanDecrypt(RecoveryPlan plan) =>
        UnpackedBackups.RequiredContents(plan).All(needed => CanDecrypt(needed.Backup, needed.Content));

    internal DataKey? KeyOf(Manifest backup, BackupContent content) =>
        Key?.DataKeysOf(backup, content).GetKey(backup, content);

    /// <summary>Saves a snapshot of feature level 1, which is a file in etcd's format.</summary>
    /// <inheritdoc cref="CheckAsync(RecoveryPlan, CancellationToken)" path="/exception"/>
    internal async Task SaveAsync(
        Manifest backup,
        BackupContent content,
        string path,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await using var file = PrivateFile.Create(path, bufferSize: 0);
            await CopyAsync(backup, content, file, cancellationToken);
        }
        catch (IOException e)
        {
            throw new BackupException(BackupFailure.Full, $"{path}: cannot unpack the backup: {e.Message}", e);
        }
    }

    /// <summary>Downloads the parts of a snapshot into the cache, if there is one.</summary>
    internal async Task CacheAsync(Manifest backup, BackupContent content, CancellationToken cancellationToken)
    {
        foreach (var number in Enumerable.Range(content.FirstPart, Cache is null ? 0 : content.PartCount))
            await GetAsync(backup, number, cancellationToken);
    }

    /// <inheritdoc cref="StoredPart.ReadAsync"/>
    internal async Task<byte[]> GetAsync(Manifest backup, int number, CancellationToken cancellationToken)
    {
        var part = backup.Parts[number];
        if (Cache?.Read(part) is { } cached && StoredPart.FindDefect(cached, part) is null)
            return cached;
        try
        {
            var stored = await StoredPart.ReadAsync(Target, backup, number, cancellationToken);
            if (Cache?.Keeps(backup) is true)
                Cache.Write(part, stored);
            return stored;
        }
        catch (BackupException e) when (e.Failure == BackupFailure.Damaged)
        {
            throw await ReportAsync(backup, number, e, cancellationToken);
        }
    }

    /// <summary>Downloads a range of a part, or the whole part if that is not much more.</summary>
    internal async Task<ReadOnlyMemory<byte>> GetAsync(
        Manifest backup,
        int number,
        int offset,
        int bytes,
        CancellationToken cancellationToken
    )
    {
        var (name, start) = BackupName.Locate(backup, number);
        if (
            !ReadsWholeParts
            && bytes < backup.Parts[number].StoredBytes / 2
            && Cache?.Has(backup.Parts[number]) is not true
            && await Target.GetAsync(name, start + offset, bytes, cancellationToken) is { } range
            && range.Length == bytes
        )
            return range;
        // This also reports what is wrong with a part whose range could not be read.
        return (await GetAsync(backup, number, cancellationToken)).AsMemory(offset, bytes);
    }

    /// <summary>Records that a part is damaged, and returns the exception to throw.</summary>
    internal async Task<BackupException> ReportAsync(
        Manifest backup,
        int part,
        BackupException damage,
        CancellationToken cancellationToken
    )
    {
        if (
            backup.IsInLog
            && await Target.GetAsync(BackupName.ForManifest(backup), from: 0, bytes: 1, cancellationToken) is null
        )
            return new(
                BackupFailure.Unreachable,
                $"backup {backup.Id} was merged or removed while it was read; try again"
            );
        if (DamageCatalog is not null)
            await DamageCatalog.ReportDamageAsync(backup, part, cancellationToken);
        return new(damage.Failure, damage.Message, damage) { BackupId = backup.Id };
    }

    bool CanDecrypt(Manifest manifest, BackupContent content) =>
        Key is null || Key.DataKeysOf(manifest, content).CanDecrypt(manifest, content);

    async Task CopyAsync(
        Manifest backup,
        BackupContent content,
        Stream destination,
        CancellationToken cancellationToken
    )
    {
        var dataKey = KeyOf(backup, content);
        var downloads = new ReadAhead<byte[]>(
            content.PartCount,
            number => GetAsync(backup, content.FirstPart + number, cancellationToken),
            _ => 1,
            ParallelParts
        );
        try
        {
            for (var number = 0; number < content.PartCount; number++)
            {
                var part = backup.Parts[content.FirstPart + number];
                using var plain = PartCodec.Decode(await downloads.Take(number), dataKey, content.Id, number);
                if (plain.Length != part.PlainBytes)
                    throw StoredPart.Damaged(
                        Target,
                        BackupName.Locate(backup, content.FirstPart + number).Name,
                        "its content has an unexpected length"
                    );
                await destination.WriteAsync(plain.Memory, cancellationToken);
                Advanced(part.StoredBytes);
            }
        }
        catch (BackupException e) when (e is { Failure: BackupFailure.Damaged, BackupId: null })
        {
            throw new BackupException(e.Failure, e.Message, e) { BackupId = backup.Id };
        }
        finally
        {
            await downloads.DrainAsync();
        }
    }
}
