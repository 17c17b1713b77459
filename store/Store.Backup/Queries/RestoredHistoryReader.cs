using System.Runtime.CompilerServices;
using Store.Backup.Format;
using Store.Protocol.Backup;
using Store.Protocol.History;

namespace Store.Backup.Queries;

/// <summary>Continues the history of a restored cluster in the backup sets of its former incarnations.</summary>
/// <param name="origin">The restore, or <c>null</c> if the cluster was not restored.</param>
/// <param name="openFormer">Returns a reader of the former backup set, or <c>null</c> if the location lacks it.</param>
sealed class RestoredHistoryReader(
    BackupHistoryReader own,
    RestorePoint? origin,
    Func<Task<RestoredHistoryReader?>> openFormer
)
{
    /// <summary>The writes that a restore discarded are read from the earlier sets too, to recover them.</summary>
    /// <param name="openEarlier">Returns a reader of the earlier set that has the point in time, if any.</param>
    public async IAsyncEnumerable<AgentResponse> ContentAsync(
        ContentRequest request,
        Func<Task<BackupHistoryReader?>> openEarlier,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var reader = (IsBeforeRestore(request.At) ? await openEarlier() : null) ?? own;
        await foreach (var response in reader.ContentAsync(request, cancellationToken))
            yield return response;
    }

    /// <summary>
    /// Lists the changes that led to the current data, which exclude those that the restore discarded.
    /// </summary>
    public async IAsyncEnumerable<AgentResponse> ChangesAsync(
        ChangesRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var former =
            origin is not null && (request.Since is null || IsBeforeRestore(request.Since)) ? await openFormer() : null;
        var responses = former?.CanRead(origin!.SharedRevision) is true
            ? AcrossRestoreAsync(request, origin, former, cancellationToken)
            : own.ChangesAsync(request, cancellationToken);
        await foreach (var response in responses)
            yield return response;
    }

    async IAsyncEnumerable<AgentResponse> AcrossRestoreAsync(
        ChangesRequest request,
        RestorePoint restore,
        RestoredHistoryReader former,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var rest = request.Clone();
        if (BackupHistoryReader.LastRevisionOf(request) > restore.FirstRevision)
        {
            var recent = new ChangesRequest(request)
            {
                Since = request.Since is null ? null : new() { Revision = restore.FirstRevision },
            };
            await foreach (var response in own.ChangesAsync(recent, cancellationToken))
            {
                rest.Limit -= response.Changes.Changes.Count;
                if (response.Changes.Since is not { } start)
                    yield return response;
                else if (rest.Limit <= 0 || start.Revision > restore.FirstRevision)
                {
                    response.Changes.More |= rest.Limit <= 0;
                    yield return response;
                    yield break;
                }
            }
        }
        if (BackupHistoryReader.LastRevisionOf(rest) > restore.SharedRevision)
            rest.Before = new() { Revision = restore.SharedRevision + 1 };
        await foreach (var response in former.ChangesAsync(rest, cancellationToken))
            yield return response;
    }

    bool CanRead(long revision) => own.CanRead(revision);

    bool IsBeforeRestore(PointInTime point) =>
        point.PointCase == PointInTime.PointOneofCase.TimeMs
            ? point.TimeMs < origin?.Time.ToUnixTimeMilliseconds()
            : point.Revision < origin?.FirstRevision;
}
