using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Restore;
using Store.Agent.Scratch;
using Store.Telemetry.Throttling;

namespace Store.Agent.Backups;

/// <summary>
/// Merges incremental backups. It publishes the merged backup before it removes the originals, so a restore works at
/// every step.
/// </summary>
sealed class BackupMerger(
    BackupCatalog catalog,
    BackupReader reader,
    BackupWriter writer,
    ScratchSpace scratch,
    string version
)
{
    /// <param name="run">As <see cref="MergePolicy.Next"/> gives it.</param>
    public async Task<Manifest> RunAsync(
        MergeBatch run,
        string id,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        var (deltas, last) = (run.Deltas, run.Deltas[^1]);
        var draft = last with
        {
            Id = id,
            From = deltas[0].From,
            Points = MergePolicy.Points(deltas),
            Level = last.Level + 1,
            PlainBytes = run.PlainBytes,
            Version = version,
        };
        var merged = run.Merged
            ?? (
                run.IsRewritten
                    ? await RewriteAsync(deltas, draft, throttle, cancellationToken)
                    : await writer.PackAsync(draft, deltas, throttle, cancellationToken)
            );
        foreach (var delta in deltas)
            await catalog.RemoveAsync(delta, cancellationToken);
        return merged;
    }

    async Task<Manifest> RewriteAsync(
        IReadOnlyList<Manifest> deltas,
        Manifest draft,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        using var unpacked = await UnpackedBackups.OpenAsync(new(deltas, draft.To), reader, scratch, cancellationToken);
        using var image = await Task.Run(
            () => new SnapshotImage(unpacked.Backend.Buckets, cancellationToken),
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
