using System.Collections.Immutable;
using System.Security.Cryptography;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Restore;
using Store.Agent.Scratch;
using Store.Agent.Targets;
using Store.Storage;
using Store.Telemetry.Throttling;

namespace Store.Agent.Backups;

/// <summary>
/// Stores a backup: its content in parts, then everything read back and opened, then the manifest. Whatever ends it
/// before leaves objects that belong to nothing.
/// </summary>
/// <param name="scratch">A folder for the content as it was read back, which is opened before it counts as a
/// backup.</param>
public sealed class BackupWriter(IBackupTarget target, BackupCatalog catalog, BackupKey? key, ScratchSpace scratch)
{
    /// <param name="draft">Without parts; with the length that the content is to have.</param>
    /// <returns>What was published.</returns>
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
            key!.DataKeys.Remember(dataKey);
        return manifest;
    }

    /// <summary>Deltas in one backup, their parts as they are: these were opened and gone through when they were taken,
    /// and are the same as long as their SHA-256 is.</summary>
    /// <param name="draft">Without parts.</param>
    public async Task<Manifest> PackAsync(
        Manifest draft,
        IReadOnlyList<Manifest> deltas,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        var reader = new BackupReader(target, key);
        var (parts, contents) = (ImmutableArray.CreateBuilder<Part>(), ImmutableArray.CreateBuilder<BackupContent>());
        foreach (var delta in deltas)
        {
            contents.AddRange(
                delta.Contents.Select(content => content with { FirstPart = parts.Count + content.FirstPart })
            );
            for (var number = 0; number < delta.Parts.Length; number++)
            {
                var stored = await reader.GetAsync(delta, number, cancellationToken);
                await target.PutAsync(
                    BackupName.OfPart(draft.Folder, draft.Id, parts.Count),
                    stored,
                    cancellationToken
                );
                parts.Add(delta.Parts[number]);
                await throttle.WaitAsync(stored.Length, cancellationToken);
            }
        }

        var dataKeys = deltas.SelectMany(delta => delta.DataKeys ?? []).DistinctBy(each => each.Id).ToImmutableArray();
        var manifest = draft with
        {
            Parts = parts.ToImmutable(),
            Packed = contents.ToImmutable(),
            KeyId = key?.Id,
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

    /// <summary>One part is stored while the next one is filled.</summary>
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
                throw Wrong($"more than the {draft.PlainBytes} bytes that were announced came");
            for (var rest = piece; !rest.IsEmpty; )
            {
                rest = encoder.Add(rest);
                if (encoder.IsFull)
                    await FlushAsync();
            }
            await throttle.WaitAsync(piece.Length, cancellationToken);
        }

        if (total != draft.PlainBytes)
            throw Wrong($"the stream ended after {total} of {draft.PlainBytes} bytes");
        if (encoder.PlainBytes > 0)
            await FlushAsync();
        await storing;
        return parts.ToImmutable();

        async Task FlushAsync()
        {
            var plainBytes = encoder.PlainBytes;
            var part = encoder.Finish(parts.Count);
            await storing;
            storing = target.PutAsync(BackupName.OfPart(draft.Folder, draft.Id, parts.Count), part, cancellationToken);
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
            var revision = await Task.Run(() => NewestRow(file.Path), cancellationToken);
            if (revision > manifest.To || (revision != 0 && revision <= manifest.From))
                throw Wrong(
                    $"it holds revision {revision}, and should hold those from {manifest.From} to {manifest.To}"
                );
        }
        catch (StorageException e)
        {
            throw Wrong(e.Message);
        }
    }

    /// <summary>Goes through everything that a restore would read.</summary>
    static long NewestRow(string path)
    {
        using var archive = SnapshotArchive.Open(path, HashCheck.Required);
        return archive.Status().Revision;
    }

    static BackupException Wrong(string what) =>
        new(BackupFailure.Member, $"the backup is not what it should be: {what}; it is taken again");
}
