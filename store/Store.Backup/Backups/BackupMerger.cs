using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Backup.Scratch;
using Store.Telemetry.Throttling;

namespace Store.Backup.Backups;

/// <summary>
/// Merges incremental backups. The merged backup is published before the originals are removed, so a restore is
/// possible at any time during the merge. It keeps every recovery point and every state of the originals.
/// </summary>
sealed class BackupMerger(
    BackupCatalog catalog,
    BackupReader reader,
    BackupWriter writer,
    ScratchSpace scratch,
    string version
)
{
    /// <summary>Merges a batch of incremental backups and removes the originals.</summary>
    /// <param name="run">A batch returned by <see cref="MergePolicy.Next"/>.</param>
    public async Task<Manifest> RunAsync(
        MergeBatch run,
        string id,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        var incrementals = run.Incrementals;
        var last = run.Incrementals[^1];
        var draft = last with
        {
            Id = id,
            From = incrementals[0].From,
            Points = MergePolicy.Points(incrementals),
            Level = last.Level + 1,
            PlainBytes = run.PlainBytes,
            Version = version,
        };
        var merged = run.Merged
            ?? (
                run.IsRewritten
                    ? await RewriteAsync(incrementals, draft, throttle, cancellationToken)
                    : await writer.PackAsync(draft, incrementals, throttle, cancellationToken)
            );
        foreach (var incremental in incrementals)
            await catalog.RemoveAsync(incremental, cancellationToken);
        return merged;
    }

    async Task<Manifest> RewriteAsync(
        IReadOnlyList<Manifest> incrementals,
        Manifest draft,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        using var unpacked = await UnpackedBackups.OpenAsync(
            new(incrementals, draft.To) { State = BackupStates.Last(draft) },
            reader,
            scratch,
            cancellationToken
        );
        using var image = await Task.Run(
            () => new SnapshotImage(unpacked.Merge(), cancellationToken),
            cancellationToken
        );
        return await writer.WriteAsync(
            draft with
            {
                PlainBytes = image.Bytes,
            },
            image.ReadAsync(),
            throttle,
            cancellationToken
        );
    }
}
