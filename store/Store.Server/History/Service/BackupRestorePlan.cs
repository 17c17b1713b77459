using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.State;

namespace Store.Server;

/// <summary>A restore of values that no member's history has any more.</summary>
/// <param name="pairs">What was there, and what is there now.</param>
/// <param name="to">The moment that is gone back to.</param>
sealed class BackupRestorePlan(
    Restore restore,
    IAsyncEnumerable<KeyVersions> pairs,
    ResolvedRevision to,
    bool isDryRun,
    bool isRaw
)
{
    public Restore Restore => restore;

    public ResolvedRevision To => to;

    public bool IsDryRun => isDryRun;

    /// <summary>Keys of a Kubernetes are written, too.</summary>
    public bool IsRaw => isRaw;

    /// <summary>When the plan was enumerated.</summary>
    public RestoreTotals Totals { get; } = new();

    /// <summary>The newest writes of keys that stay as they are.</summary>
    public BoundedKeyList<Change> Kept { get; } = new();

    /// <summary>What is to be written, key by key.</summary>
    /// <param name="at">The revision of now.</param>
    public IAsyncEnumerable<Change> PlanAsync(HistoryReader history, Revision at) =>
        pairs
            .Select(pair =>
            {
                var keptBefore = Totals.Kept;
                if (Classify(pair) is { } kind)
                    return history.Describe(
                        kind,
                        pair.Key,
                        pair.Now,
                        kind == ChangeKind.Deleted ? null : pair.Then,
                        at
                    );
                if (Totals.Kept > keptBefore)
                    Kept.Add(history.LastWrite(ChangeKind.Created, pair.Key), pair.Key.Length);
                return null;
            })
            .OfType<Change>();

    ChangeKind? Classify(KeyVersions pair)
    {
        var (then, now) = pair;
        if (then?.ModRevision == now?.ModRevision)
            return null;
        var kind = RestoreRules.Classify(
            restore,
            Totals,
            pair.Key.Span,
            then is not null,
            now is not null,
            isLeased: then is { Lease: not 0 } || now is { Lease: not 0 }
        );
        if (kind is null || (kind == ChangeKind.Changed && !pair.Differs))
            return null;
        RestoreRules.Count(Totals, kind.Value);
        return kind;
    }

    /// <summary>Each writes its keys if none of them has changed since, or nothing.</summary>
    public static IEnumerable<TxnRequest> Transactions(IEnumerable<Change> changes, long bytesMax)
    {
        var (txn, bytes) = (new TxnRequest(), 0L);
        foreach (var change in changes)
        {
            var compare = new Compare
            {
                Key = change.Key,
                Target = Compare.Types.CompareTarget.Mod,
                ModRevision = change.Before?.ModRevision ?? 0,
            };
            var operation = change.After is { } after
                ? new RequestOp
                {
                    RequestPut = new() { Key = change.Key, Value = after.Value },
                }
                : new RequestOp { RequestDeleteRange = new() { Key = change.Key } };
            // With what frames the two.
            var size = compare.CalculateSize() + operation.CalculateSize() + 16;
            if (bytes > 0 && (bytes + size > bytesMax || txn.Success.Count == ProposalCheck.OperationsLeast))
            {
                yield return txn;
                (txn, bytes) = (new(), 0);
            }
            txn.Compare.Add(compare);
            txn.Success.Add(operation);
            bytes += size;
        }
        if (bytes > 0)
            yield return txn;
    }
}
