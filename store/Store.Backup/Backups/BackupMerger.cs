using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Backup.Scratch;
using Store.State.EtcdFormat;
using Store.Telemetry.Throttling;

namespace Store.Backup.Backups;

/// <summary>
/// Merges incremental backups into one that has every recovery point and every state of the originals. Reading them
/// also verifies them. The caller removes them afterwards, so a restore is possible at any time.
/// </summary>
sealed class BackupMerger(BackupReader reader, BackupWriter writer, ScratchSpace scratch, string version)
{
    /// <summary>Publishes the merged backup.</summary>
    public async Task<Manifest> RunAsync(
        MergeBatch run,
        string id,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        var incrementals = run.Incrementals;
        var last = incrementals[^1];
        var draft = last with
        {
            Id = id,
            From = incrementals[0].From,
            FromIndex = incrementals[0].FromIndex,
            Points = MergePolicy.Points(incrementals),
            Level = last.IsStreamed ? (run.Placement == Placement.Log ? 1 : 2) : last.Level + 1,
            Placement = run.Placement,
            Version = version,
        };
        return run.Merged
            ?? (
                run.IsRewritten
                    ? await RewriteAsync(incrementals, draft, throttle, cancellationToken)
                    : await writer.PackAsync(draft, incrementals, throttle, cancellationToken)
            );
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
        var buckets = await Task.Run(unpacked.Merge, cancellationToken);
        using var image = draft.IsStreamed ? null : new SnapshotImage(buckets, cancellationToken);
        var content = image?.Read().Select(piece => new BucketChunk("", piece)) ?? BucketChunk.Encode(buckets);
        return (
            await writer.WriteAsync(
                draft with
                {
                    PlainBytes = image?.Bytes ?? 0,
                },
                content.ToAsyncEnumerable(),
                throttle,
                cancellationToken
            )
        )!;
    }
}
