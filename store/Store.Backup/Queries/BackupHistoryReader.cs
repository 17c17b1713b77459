using System.Runtime.CompilerServices;
using Google.Protobuf;
using Store.Backup.Catalog;
using Store.Backup.Restore;
using Store.Backup.Scratch;
using Store.Protocol.Backup;
using Store.Protocol.History;
using Store.State.Mvcc;

namespace Store.Backup.Queries;

/// <summary>Uses the backups to read revisions that the member has already compacted.</summary>
/// <param name="content">The backups of the member's cluster. Backups of other clusters must not be included.</param>
sealed class BackupHistoryReader(
    CatalogContent content,
    BackupCatalog catalog,
    BackupReader reader,
    ScratchSpace scratch
)
{
    /// <summary>The maximum size of one message in bytes, unless a single key-value pair is larger.</summary>
    const int ChunkBytes = 256 << 10;

    /// <summary>Allows for the blocks that a filter passes although they lack the key.</summary>
    const int SpareBlocks = 64;

    /// <summary>
    /// A page may end in the middle of a revision, in which case the next page starts in that revision.
    /// </summary>
    public static long LastRevisionOf(ChangesRequest request) =>
        request.Before.Number > 0 ? request.Before.Revision : request.Before.Revision - 1;

    public bool CanRead(long revision) =>
        RecoveryPlan.Covering(content.Backups, revision, revision) is { } plan && reader.CanDecrypt(plan);

    /// <summary>Returns the keys and values at a point in time.</summary>
    public async IAsyncEnumerable<AgentResponse> ContentAsync(
        ContentRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var plan = await AtAsync(request.At, cancellationToken);
        using var unpacked = await OpenAsync(plan, request.Key, request.RangeEnd, cancellationToken);
        using var state = await RestoredRange.CreateAsync(
            unpacked,
            request.Key,
            request.RangeEnd,
            since: null,
            scratch,
            cancellationToken
        );
        var chunk = new ContentResponse { At = state.WithSource(state.History.Newest) };
        foreach (var kvs in InChunks(state.History.KeyValuesAt(request.Key, request.RangeEnd, new(plan.Until))))
        {
            chunk.Kvs.Add(kvs);
            yield return new() { Content = chunk };
            chunk = new();
        }
        if (chunk.At is not null)
            yield return new() { Content = chunk };
    }

    /// <summary>
    /// Returns the changes between two points in time, newest first. A list that starts at a time or allows gaps
    /// continues before a gap in the backups, and reports the gap.
    /// </summary>
    public async IAsyncEnumerable<AgentResponse> ChangesAsync(
        ChangesRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        for (var rest = request.Clone(); ; )
        {
            var (since, beforeGap) = await StartOfAsync(rest, cancellationToken);
            var last = new ChangesResponse();
            await foreach (var part in ReadAsync(rest, since, last, cancellationToken))
            {
                rest.Limit -= part.Count;
                yield return new() { Changes = new() { Changes = { part } } };
            }
            if (beforeGap is not { } earlier || rest.Limit <= 0)
            {
                last.More |= beforeGap is not null;
                yield return new() { Changes = last };
                yield break;
            }
            yield return new()
            {
                Changes = new()
                {
                    Gap = new() { First = earlier + 1, Last = since!.Value },
                },
            };
            rest.Before = new() { Revision = earlier + 1 };
        }
    }

    /// <param name="last">Receives the start of the list, and whether it was truncated.</param>
    async IAsyncEnumerable<IReadOnlyList<Change>> ReadAsync(
        ChangesRequest request,
        long? since,
        ChangesResponse last,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var until = LastRevisionOf(request);
        var plan = since is null
            ? await AtAsync(new() { Revision = until }, cancellationToken)
            : Between(since.Value, until);
        using var unpacked = await OpenAsync(plan, request.Key, request.RangeEnd, cancellationToken);
        // The newest blocks usually have enough changes to fill the list, and the older ones then need not be read.
        var recent = unpacked.RevisionBeforeLastBlocks(request.Limit + request.Limit / 8 + SpareBlocks);
        if (
            recent > since
            && RecoveryPlan.Covering(content.Backups, recent.Value, until) is { } shorter
            && shorter.Chain[0] != plan.Chain[0]
        )
        {
            using var tail = await OpenAsync(shorter, request.Key, request.RangeEnd, cancellationToken);
            using var attempt = await RestoredRange.CreateAsync(
                tail,
                request.Key,
                request.RangeEnd,
                recent,
                scratch,
                cancellationToken
            );
            var changes = Changes(attempt, request, recent, last);
            foreach (var part in last.More ? InChunks(changes) : [])
                yield return part;
            if (last.More)
                yield break;
        }
        using var state = await RestoredRange.CreateAsync(
            unpacked,
            request.Key,
            request.RangeEnd,
            since,
            scratch,
            cancellationToken
        );
        foreach (var part in InChunks(Changes(state, request, since, last)))
            yield return part;
    }

    static IEnumerable<Change> Changes(RestoredRange state, ChangesRequest request, long? since, ChangesResponse last)
    {
        var first = state.History.Oldest;
        if (since > first.Revision)
            _ = state.History.Find(new() { Revision = since.Value }, out first);
        var changes = state.History.Changes(
            new(
                request.Key.Memory,
                request.RangeEnd.Memory,
                since is null ? Revision.None : new(since.Value),
                new(new(request.Before.Revision), (int)request.Before.Number),
                (int)request.Limit,
                request.DeletionsOnly,
                request.KeysOnly
            ),
            out _,
            out var more
        );
        (last.Since, last.More) = (state.WithSource(first), more);
        return changes;
    }

    /// <summary>
    /// Finds the recovery plan for a point in time. The same checks apply as for a restore, so that a query never
    /// returns data that is older than requested. Only keys are read, so any backup that has them will do.
    /// </summary>
    async Task<RecoveryPlan> AtAsync(PointInTime pointInTime, CancellationToken cancellationToken)
    {
        RecoveryTarget target =
            pointInTime.PointCase == PointInTime.PointOneofCase.TimeMs
                ? new RecoveryTarget.Time(DateTimeOffset.FromUnixTimeMilliseconds(pointInTime.TimeMs))
                : new RecoveryTarget.Revision(pointInTime.Revision) { AsOf = DateTimeOffset.MaxValue };
        return RecoveryPlanner.FindIn(await catalog.ExpandAsync(content, target, cancellationToken), target);
    }

    /// <summary>
    /// Resolves the start of the newest part of a list that has no gap, and the end of the part before it, if any.
    /// </summary>
    async Task<(long? Since, long? BeforeGap)> StartOfAsync(ChangesRequest request, CancellationToken cancellationToken)
    {
        if (request.Since is not { } since)
            return default;
        var until = LastRevisionOf(request);
        var oldest = content
            .Backups.Where(backup => backup.IsFull)
            .OrderBy(backup => backup.To)
            .FirstOrDefault(backup =>
                backup.Compacted <= until && RecoveryPlan.Covering(content.Backups, backup.Compacted, until) is not null
            );
        var start = Math.Max(oldest?.Compacted ?? 0, Revision.Initial.Value);
        var isTime = since.PointCase == PointInTime.PointOneofCase.TimeMs;
        var reachesFurther = isTime
            ? since.TimeMs < oldest?.Time.ToUnixTimeMilliseconds()
            : request.AllowGaps && since.Revision < oldest?.Compacted;
        if (!reachesFurther)
            return (Math.Min((await AtAsync(since, cancellationToken)).Until, until), null);
        var earlier = content
            .Backups.Where(backup =>
                backup.To < start
                && (isTime ? backup.Time.ToUnixTimeMilliseconds() > since.TimeMs : backup.To > since.Revision)
            )
            .OrderByDescending(backup => backup.To)
            .FirstOrDefault(backup => CanRead(backup.To));
        return (start, earlier?.To ?? (isTime ? null : since.Revision));
    }

    RecoveryPlan Between(long since, long until) =>
        RecoveryPlan.Covering(content.Backups, since, until)
        ?? throw new BackupException(
            BackupFailure.NotRecoverable,
            $"the backups do not contain every revision from {since} to {until}; specify a later point in time"
        );

    async Task<UnpackedBackups> OpenAsync(
        RecoveryPlan plan,
        ByteString key,
        ByteString rangeEnd,
        CancellationToken cancellationToken
    ) =>
        reader.CanDecrypt(plan)
            ? await UnpackedBackups.OpenAsync(
                plan,
                reader,
                scratch,
                rangeEnd.IsEmpty ? key.Memory : default,
                cancellationToken
            )
            : throw new BackupException(
                BackupFailure.Denied,
                "the backup agent does not have the private key to decrypt the backups for that time; restore them to a"
                    + " separate store with 'store snapshot restore --location', and then query that store"
            );

    static IEnumerable<IReadOnlyList<T>> InChunks<T>(IEnumerable<T> items)
        where T : IMessage
    {
        var chunk = new List<T>();
        var bytes = 0;
        foreach (var item in items)
        {
            if (bytes > 0 && bytes + item.CalculateSize() > ChunkBytes)
            {
                yield return chunk;
                chunk = [];
                bytes = 0;
            }
            chunk.Add(item);
            bytes += item.CalculateSize();
        }
        if (chunk.Count > 0)
            yield return chunk;
    }
}
