using System.Collections.Immutable;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Backup.Targets;
using Store.State.EtcdFormat;
using Store.Telemetry.Throttling;

namespace Store.Backup.Backups;

/// <summary>
/// Stores a backup in one pass, and then publishes its manifest. An interruption before that leaves only orphaned
/// objects.
/// </summary>
public sealed class BackupWriter(IBackupTarget target, BackupCatalog catalog, BackupKey? key)
{
    /// <summary>Encodes, uploads and publishes a backup.</summary>
    /// <param name="draft">
    /// A manifest without parts. At feature level 1, it has the expected length of the content.
    /// </param>
    /// <param name="content">The buckets. At feature level 1, the chunks are pieces of a file in etcd's format.</param>
    /// <returns>The published manifest, or <c>null</c> if another agent has taken its slot.</returns>
    public async Task<Manifest?> WriteAsync(
        Manifest draft,
        IAsyncEnumerable<BucketChunk> content,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        var dataKey = key?.DataKeys.ForWriting();
        var published = await PublishAsync(
            draft with
            {
                Packed = null,
                KeyId = key?.Id,
                DataKeys = dataKey?.Wrapped is { } wrapped ? [wrapped] : null,
            },
            parts =>
                draft.IsStreamed
                    ? WriteBlocksAsync(new(draft, dataKey, parts), content, throttle, cancellationToken)
                    : WriteFileAsync(draft, dataKey, parts, content, throttle, cancellationToken),
            cancellationToken
        );
        if (dataKey is not null)
            key!.DataKeys.Cache(dataKey);
        return published;
    }

    /// <summary>Concatenates incremental backups into one by copying their parts, which needs no decryption.</summary>
    /// <param name="draft">A manifest without parts.</param>
    public async Task<Manifest> PackAsync(
        Manifest draft,
        IReadOnlyList<Manifest> incrementals,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        var reader = new BackupReader(target, key) { DamageCatalog = catalog };
        var contents = ImmutableArray.CreateBuilder<BackupContent>();
        var count = 0;
        foreach (var incremental in incrementals)
        {
            contents.AddRange(
                BackupStates
                    .Contents(incremental)
                    .Select(content => content with { FirstPart = count + content.FirstPart })
            );
            count += incremental.Parts.Length;
        }
        var dataKeys = incrementals
            .SelectMany(incremental => incremental.DataKeys ?? [])
            .DistinctBy(each => each.Id)
            .ToImmutableArray();
        var packed = draft with
        {
            Packed = contents.ToImmutable(),
            KeyId = incrementals.Select(incremental => incremental.KeyId).Distinct().Single(),
            DataKeys = dataKeys.IsEmpty ? null : dataKeys,
        };
        return (await PublishAsync(packed, CopyAsync, cancellationToken))!;

        async Task<int?> CopyAsync(PartUploader parts)
        {
            foreach (var incremental in incrementals)
            foreach (var (number, part) in incremental.Parts.Index())
            {
                var stored = await reader.GetAsync(incremental, number, cancellationToken);
                await parts.AddAsync(stored, part.PlainBytes, isLast: parts.Count == count - 1);
                await throttle.WaitAsync(stored.Length, cancellationToken);
            }
            return null;
        }
    }

    /// <param name="write">Adds the parts, and returns the <see cref="Manifest.IndexBytes"/>.</param>
    async Task<Manifest?> PublishAsync(
        Manifest draft,
        Func<PartUploader, Task<int?>> write,
        CancellationToken cancellationToken
    )
    {
        await using var uploader = new PartUploader(target, draft, cancellationToken);
        Manifest manifest;
        try
        {
            var indexBytes = await write(uploader);
            var parts = await uploader.FinishAsync();
            manifest = draft with
            {
                Parts = [.. parts],
                PlainBytes = parts.Sum(part => (long)part.PlainBytes),
                IndexBytes = indexBytes,
            };
        }
        catch (Exception e) when (e is BackupException or BackendFormatException)
        {
            await uploader.AbandonAsync();
            if (e is BackupException)
                throw;
            throw new BackupException(
                BackupFailure.Member,
                $"the new backup is invalid and will be retaken: {e.Message}",
                e
            );
        }
        // If publishing fails, it may still have taken effect, so the parts must stay.
        var published = await catalog.PublishAsync(manifest, uploader.Inline, cancellationToken);
        if (published is null)
            await uploader.AbandonAsync();
        return published;
    }

    static async Task<int?> WriteBlocksAsync(
        BlockWriter blocks,
        IAsyncEnumerable<BucketChunk> content,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        await foreach (var chunk in content.WithCancellation(cancellationToken))
        {
            await blocks.AddAsync(chunk);
            await throttle.WaitAsync(chunk.Bytes.Length, cancellationToken);
        }
        return await blocks.FinishAsync();
    }

    static async Task<int?> WriteFileAsync(
        Manifest draft,
        DataKey? dataKey,
        PartUploader parts,
        IAsyncEnumerable<BucketChunk> content,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        using var encoder = new PartEncoder(dataKey, draft.Id);
        var total = 0L;
        await foreach (var (_, piece) in content.WithCancellation(cancellationToken))
        {
            total += piece.Length;
            if (total > draft.PlainBytes)
                throw new BackendFormatException($"the stream is longer than the announced {draft.PlainBytes} bytes");
            for (var rest = piece; !rest.IsEmpty; )
            {
                rest = encoder.Add(rest);
                if (encoder.IsFull)
                    await FlushAsync();
            }
            await throttle.WaitAsync(piece.Length, cancellationToken);
        }
        if (total != draft.PlainBytes)
            throw new BackendFormatException($"the stream ended after {total} of {draft.PlainBytes} bytes");
        if (encoder.PlainBytes > 0)
            await FlushAsync();
        return null;

        Task FlushAsync()
        {
            var plainBytes = encoder.PlainBytes;
            return parts.AddAsync(encoder.Finish(parts.Count), plainBytes, isLast: false);
        }
    }
}
