using System.Collections.Immutable;
using System.Security.Cryptography;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Backup.Scratch;
using Store.Backup.Targets;
using Store.Storage;
using Store.Storage.Import;
using Store.Telemetry.Throttling;

namespace Store.Backup.Backups;

/// <summary>
/// Stores a backup. The writer uploads the content in parts, reads the parts back to verify them, and then publishes
/// the manifest. An interruption before the manifest is published leaves only orphaned objects.
/// </summary>
/// <param name="scratch">Scratch space for the content that is read back and verified.</param>
public sealed class BackupWriter(IBackupTarget target, BackupCatalog catalog, BackupKey? key, ScratchSpace scratch)
{
    /// <summary>Uploads, verifies and publishes a backup.</summary>
    /// <param name="draft">A manifest without parts that specifies the expected length of the content.</param>
    /// <returns>The published manifest.</returns>
    public async Task<Manifest> WriteAsync(
        Manifest draft,
        IAsyncEnumerable<ReadOnlyMemory<byte>> content,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        var dataKey = key?.DataKeys.ForWriting();
        var manifest = draft with
        {
            Parts = await StoreAsync(draft, dataKey, content, throttle, cancellationToken),
            Packed = null,
            KeyId = key?.Id,
            DataKeys = dataKey?.Wrapped is { } wrapped ? [wrapped] : null,
        };
        await VerifyAsync(manifest, dataKey, throttle, cancellationToken);
        await catalog.PublishAsync(manifest, cancellationToken);
        if (dataKey is not null)
            key!.DataKeys.Cache(dataKey);
        return manifest;
    }

    /// <summary>
    /// Concatenates incremental backups into one backup by copying their parts unchanged. The parts were fully verified
    /// when they were created, so comparing their SHA-256 hashes is sufficient.
    /// </summary>
    /// <param name="draft">A manifest without parts.</param>
    public async Task<Manifest> PackAsync(
        Manifest draft,
        IReadOnlyList<Manifest> incrementals,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        var reader = new BackupReader(target, key) { DamageCatalog = catalog };
        var parts = ImmutableArray.CreateBuilder<Part>();
        var contents = ImmutableArray.CreateBuilder<BackupContent>();
        foreach (var incremental in incrementals)
        {
            contents.AddRange(
                BackupStates
                    .Contents(incremental)
                    .Select(content => content with { FirstPart = parts.Count + content.FirstPart })
            );
            for (var number = 0; number < incremental.Parts.Length; number++)
            {
                var stored = await reader.GetAsync(incremental, number, cancellationToken);
                await target.PutAsync(
                    BackupName.ForPart(draft.DirectoryPath, draft.Id, parts.Count),
                    stored,
                    cancellationToken
                );
                parts.Add(incremental.Parts[number]);
                await throttle.WaitAsync(stored.Length, cancellationToken);
            }
        }

        var dataKeys = incrementals
            .SelectMany(incremental => incremental.DataKeys ?? [])
            .DistinctBy(each => each.Id)
            .ToImmutableArray();
        var manifest = draft with
        {
            Parts = parts.ToImmutable(),
            Packed = contents.ToImmutable(),
            KeyId = incrementals.Select(incremental => incremental.KeyId).Distinct().Single(),
            DataKeys = dataKeys.IsEmpty ? null : dataKeys,
        };
        for (var number = 0; number < manifest.Parts.Length; number++)
            await throttle.WaitAsync(
                (await reader.GetAsync(manifest, number, cancellationToken)).Length,
                cancellationToken
            );
        await catalog.PublishAsync(manifest, cancellationToken);
        return manifest;
    }

    /// <summary>Uploads the content in parts. Each part is uploaded while the next part is encoded.</summary>
    async Task<ImmutableArray<Part>> StoreAsync(
        Manifest draft,
        DataKey? dataKey,
        IAsyncEnumerable<ReadOnlyMemory<byte>> content,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        var parts = ImmutableArray.CreateBuilder<Part>();
        using var encoder = new PartEncoder(dataKey, draft.Id);
        var total = 0L;
        var storing = Task.CompletedTask;
        await foreach (var piece in content.WithCancellation(cancellationToken))
        {
            total += piece.Length;
            if (total > draft.PlainBytes)
                throw InvalidBackup($"the stream is longer than the announced {draft.PlainBytes} bytes");
            for (var rest = piece; !rest.IsEmpty; )
            {
                rest = encoder.Add(rest);
                if (encoder.IsFull)
                    await FlushAsync();
            }
            await throttle.WaitAsync(piece.Length, cancellationToken);
        }

        if (total != draft.PlainBytes)
            throw InvalidBackup($"the stream ended after {total} of {draft.PlainBytes} bytes");
        if (encoder.PlainBytes > 0)
            await FlushAsync();
        await storing;
        return parts.ToImmutable();

        async Task FlushAsync()
        {
            var plainBytes = encoder.PlainBytes;
            var part = encoder.Finish(parts.Count);
            await storing;
            storing = target.PutAsync(
                BackupName.ForPart(draft.DirectoryPath, draft.Id, parts.Count),
                part,
                cancellationToken
            );
            parts.Add(new(plainBytes, part.Length, Convert.ToHexStringLower(SHA256.HashData(part))));
        }
    }

    async Task VerifyAsync(
        Manifest manifest,
        DataKey? dataKey,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        using var file = new ScratchFile(scratch, manifest.Id + ".verify", manifest.PlainBytes);
        try
        {
            await new BackupReader(target, key).ReadAsync(
                manifest,
                manifest.Contents[0],
                dataKey,
                file.Path,
                throttle,
                cancellationToken
            );
            var revision = await Task.Run(() => ReadLatestRevision(file.Path), cancellationToken);
            if (revision > manifest.To || (revision != 0 && revision <= manifest.From))
                throw InvalidBackup(
                    $"it contains revision {revision}, but the expected range is {manifest.From} to {manifest.To}"
                );
        }
        catch (StorageException e)
        {
            throw InvalidBackup(e.Message);
        }
    }

    /// <summary>Scans all data that a restore would read, and returns the highest revision.</summary>
    static long ReadLatestRevision(string path)
    {
        using var archive = SnapshotArchive.Open(path, HashCheck.Required);
        return archive.Status().Revision;
    }

    static BackupException InvalidBackup(string reason) =>
        new(BackupFailure.Member, $"the new backup is invalid and will be retaken: {reason}");
}
