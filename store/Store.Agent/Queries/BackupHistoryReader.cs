using System.Runtime.CompilerServices;
using Google.Protobuf;
using Store.Agent.Catalog;
using Store.Agent.Restore;
using Store.Agent.Scratch;
using Store.Protocol.Backup;
using Store.Protocol.History;
using Store.State;

namespace Store.Agent.Queries;

/// <summary>Reads revisions from backups that the member has already compacted.</summary>
/// <param name="content">Of the member's cluster alone.</param>
sealed class BackupHistoryReader(CatalogContent content, BackupReader reader, ScratchSpace scratch)
{
    /// <summary>Of one message, unless a single key is longer.</summary>
    const int PieceBytes = 256 << 10;

    /// <summary>Keys and values at a moment.</summary>
    public async IAsyncEnumerable<AgentResponse> ContentAsync(
        ContentRequest wanted,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var plan = At(wanted.At);
        using var state = await OpenAsync(plan, wanted.Key, wanted.RangeEnd, cancellationToken);
        var piece = new ContentResponse { At = state.WithSource(state.History.Newest) };
        foreach (var kvs in InPieces(state.History.Content(wanted.Key, wanted.RangeEnd, new(plan.Until))))
        {
            piece.Kvs.Add(kvs);
            yield return new() { Content = piece };
            piece = new();
        }
        if (piece.At is not null)
            yield return new() { Content = piece };
    }

    /// <summary>What was written between two moments, newest first.</summary>
    public async IAsyncEnumerable<AgentResponse> ChangesAsync(
        ChangesRequest wanted,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        // A page may end in the middle of a revision: the next begins there.
        var until = wanted.Before.Number > 0 ? wanted.Before.Revision : wanted.Before.Revision - 1;
        var since = wanted.Since is null ? null : At(wanted.Since);
        var plan = since is null ? At(new() { Revision = until }) : Between(since.Until, until);
        using var state = await OpenAsync(plan, wanted.Key, wanted.RangeEnd, cancellationToken);
        var first = state.History.Oldest;
        if (since is not null)
            _ = state.History.Find(new() { Revision = since.Until }, out first);
        var changes = state.History.Changes(
            new(
                wanted.Key.Memory,
                wanted.RangeEnd.Memory,
                since is null ? Revision.None : new(since.Until),
                new(new(wanted.Before.Revision), (int)wanted.Before.Number),
                (int)wanted.Limit,
                wanted.DeletionsOnly,
                wanted.KeysOnly
            ),
            out _,
            out var more
        );
        foreach (var part in InPieces(changes))
            yield return new() { Changes = new() { Changes = { part } } };
        yield return new()
        {
            Changes = new() { Since = state.WithSource(first), More = more },
        };
    }

    /// <summary>As a restore finds it: what is put back from here must not be older than what was asked for.</summary>
    RecoveryPlan At(PointInTime moment) =>
        RecoveryPlanner.Find(
            content,
            cluster: null,
            moment.PointCase == PointInTime.PointOneofCase.TimeMs
                ? new RecoveryTarget.Time(DateTimeOffset.FromUnixTimeMilliseconds(moment.TimeMs))
                : new RecoveryTarget.Revision(moment.Revision)
        );

    RecoveryPlan Between(long since, long until) =>
        RecoveryPlan.Covering(content.Backups, since, until)
        ?? throw new BackupException(
            BackupFailure.NotRecoverable,
            $"the backups do not hold every revision from {since} to {until}: ask about a later moment"
        );

    async Task<RestoredRange> OpenAsync(
        RecoveryPlan plan,
        ByteString key,
        ByteString rangeEnd,
        CancellationToken cancellationToken
    ) =>
        reader.Opens(plan)
            ? await RestoredRange.OpenAsync(plan, key, rangeEnd, reader, scratch, cancellationToken)
            : throw new BackupException(
                BackupFailure.Denied,
                "the backups of that time are encrypted for a private key that the backup agent does not have:"
                    + " restore them elsewhere with store snapshot restore --from, and read there"
            );

    static IEnumerable<IReadOnlyList<T>> InPieces<T>(IEnumerable<T> items)
        where T : IMessage
    {
        var (piece, bytes) = (new List<T>(), 0);
        foreach (var item in items)
        {
            if (bytes > 0 && bytes + item.CalculateSize() > PieceBytes)
            {
                yield return piece;
                (piece, bytes) = ([], 0);
            }
            piece.Add(item);
            bytes += item.CalculateSize();
        }
        if (piece.Count > 0)
            yield return piece;
    }
}
