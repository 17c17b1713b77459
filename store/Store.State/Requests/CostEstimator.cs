using Google.Protobuf.Collections;
using Store.Protocol.Etcdserverpb;
using Store.State.Mvcc;

namespace Store.State.Requests;

/// <summary>The estimated cost of applying a command.</summary>
/// <param name="ResponseCost">
/// An upper bound on the memory for the response, in bytes, provided that the state does not change.
/// </param>
/// <param name="Deletions">The maximum number of keys that the command deletes.</param>
/// <param name="KeyVisits">
/// The number of key visits, counting repeated visits. A transaction of a few kilobytes can scan the whole keyspace
/// many times and block all other commands.
/// </param>
public readonly record struct CommandCost(long ResponseCost, long Deletions, long KeyVisits = 0)
{
    /// <summary>The maximum number of key visits per command. This many visits take a few tenths of a second.</summary>
    public const long MaxKeyVisits = 1_000_000;

    /// <summary>
    /// Combines the costs of the two branches of a transaction. Only one branch runs, so the result uses the larger
    /// response cost and deletion count. Key visits are added instead, because both branches are estimated again at
    /// apply time, and estimating a branch can visit as many keys as running it.
    /// </summary>
    internal static CommandCost ForBranches(CommandCost a, CommandCost b) =>
        new(Math.Max(a.ResponseCost, b.ResponseCost), Math.Max(a.Deletions, b.Deletions), a.KeyVisits + b.KeyVisits);

    public static CommandCost operator +(CommandCost a, CommandCost b) =>
        new(a.ResponseCost + b.ResponseCost, a.Deletions + b.Deletions, a.KeyVisits + b.KeyVisits);
}

/// <summary>
/// Estimates the memory and time that a command needs. The estimate is computed before the command is proposed, because
/// a committed entry cannot be rejected. The sizes of current values come from the key index, so values are read only
/// for earlier revisions.
/// </summary>
/// <param name="maxCost">The response cost, in bytes, above which the estimator stops counting.</param>
readonly struct CostEstimator(RangeReader reader, long maxCost)
{
    /// <summary>
    /// Estimates the cost of a transaction. Both branches are considered because the branch is not chosen until the
    /// transaction is applied.
    /// </summary>
    public CommandCost Estimate(TxnRequest request)
    {
        var visits = 0L;
        for (var i = 0; i < request.Compare.Count && visits <= CommandCost.MaxKeyVisits; i++)
            visits += KeyVisits(request.Compare[i]);
        var total = new CommandCost(0, 0, visits);
        return visits > CommandCost.MaxKeyVisits
            ? total
            : total + CommandCost.ForBranches(Estimate(request.Success), Estimate(request.Failure));
    }

    /// <summary>
    /// Returns whether the transaction would visit too many keys in the current state. The check is repeated at apply
    /// time, because the keyspace can grow after the proposal. For example, a single restore command can add 100,000
    /// keys. Every member must reach the same result, so only keys are counted. That count does not depend on a
    /// member's memory or compaction progress.
    /// </summary>
    /// <remarks>
    /// Counting the keys at an old revision takes as long as reading them, so a cheap upper bound is checked first. The
    /// bound can differ between members, but the final result cannot.
    /// </remarks>
    public static bool IsTooLong(RangeReader reader, TxnRequest request)
    {
        var estimator = new CostEstimator(reader, 0);
        return estimator.CountKeys(request, exactly: false) > CommandCost.MaxKeyVisits
            && estimator.CountKeys(request, exactly: true) > CommandCost.MaxKeyVisits;
    }

    /// <summary>Counts the keys that a transaction visits.</summary>
    /// <param name="exactly">If <c>false</c>, returns an upper bound in O(log n) time per range.</param>
    long CountKeys(TxnRequest request, bool exactly)
    {
        var keys = 0L;
        foreach (var compare in request.Compare)
            keys += CountKeys(compare);
        return keys + Math.Max(CountKeys(request.Success, exactly), CountKeys(request.Failure, exactly));
    }

    long CountKeys(RepeatedField<RequestOp> operations, bool exactly)
    {
        var keys = 0L;
        for (var i = 0; i < operations.Count && keys <= CommandCost.MaxKeyVisits; i++)
        {
            if (operations[i].RequestTxn is { } nested)
                keys += CountKeys(nested, exactly);
            else if (operations[i].RequestRange is { } range && reader.Check(range) == StoreError.None)
                keys += CountKeys(range, exactly);
        }
        return keys;
    }

    long CountKeys(Compare compare)
    {
        var range = new KeyRange(compare.Key.Span, compare.RangeEnd.Span);
        return range.IsSingle ? 0 : IndexReader.Count(reader.Root, range, reader.Current);
    }

    /// <summary>
    /// Counts the keys that a range request visits. Returns zero for a single key or an unfiltered count.
    /// </summary>
    long CountKeys(RangeRequest request, bool exactly)
    {
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        if (range.IsSingle || (request.CountOnly && !RangeReader.HasFilters(request)))
            return 0;
        var keys = IndexReader.Count(reader.Root, range, reader.Current);
        if (request.Revision > 0)
            keys = exactly
                ? Math.Max(keys, IndexReader.Count(reader.Root, range, request.Revision))
                : IndexReader.CountEntries(reader.Root, range);
        return request.Limit > 0 && RangeReader.IsPlain(request) ? Math.Min(request.Limit, keys) : keys;
    }

    long KeyVisits(Compare compare)
    {
        var keys = CountKeys(compare);
        return compare.Target != Compare.Types.CompareTarget.Value || keys > CommandCost.MaxKeyVisits
            ? keys
            : keys + ValueVisits(new(compare.Key.Span, compare.RangeEnd.Span), reader.Current);
    }

    /// <summary>
    /// Returns the cost of reading and comparing values, expressed in key visits. Reading one kilobyte takes about as
    /// long as visiting one key. The response size limit does not bound this cost, because the values are not part of
    /// the response.
    /// </summary>
    long ValueVisits(KeyRange range, long revision) =>
        new CostEstimator(reader, CommandCost.MaxKeyVisits << 10).Estimate(range, revision) >> 10;

    long KeyVisits(RangeRequest request)
    {
        var keys = request.Revision > 0 ? HistoricalKeyVisits(request) : CountKeys(request, exactly: true);
        if (
            request.SortTarget != RangeRequest.Types.SortTarget.Value
            || keys > CommandCost.MaxKeyVisits
            || (request.CountOnly && !RangeReader.HasFilters(request))
        )
            return keys;
        return keys
            + ValueVisits(
                new(request.Key.Span, request.RangeEnd.Span),
                request.Revision > 0 ? request.Revision : reader.Current
            );
    }

    /// <summary>
    /// Counts the key visits of a range request at a past revision. The index stores key counts only for the current
    /// revision, so even a count-only request or a request with a limit scans the whole range. The scan includes
    /// deleted keys and keys that were created later.
    /// </summary>
    long HistoricalKeyVisits(RangeRequest request)
    {
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        return range.IsSingle ? 0 : IndexReader.CountEntries(reader.Root, range);
    }

    CommandCost Estimate(RepeatedField<RequestOp> operations)
    {
        var total = default(CommandCost);
        for (
            var i = 0;
            i < operations.Count && total.KeyVisits <= CommandCost.MaxKeyVisits && total.ResponseCost <= maxCost;
            i++
        )
            total += operations[i].RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => Estimate(operations[i].RequestRange),
                RequestOp.RequestOneofCase.RequestPut => Estimate(operations[i].RequestPut),
                RequestOp.RequestOneofCase.RequestDeleteRange => Estimate(operations[i].RequestDeleteRange),
                RequestOp.RequestOneofCase.RequestTxn => Estimate(operations[i].RequestTxn),
                _ => default,
            };
        return total;
    }

    /// <summary>
    /// Estimates the memory for a put. With ignore_value, a request of a few bytes copies an entire value.
    /// </summary>
    public CommandCost Estimate(PutRequest request) =>
        request.PrevKv || request.IgnoreValue
            ? new(Estimate(new KeyRange(request.Key.Span, []), reader.Current), Deletions: 0)
            : default;

    public CommandCost Estimate(DeleteRangeRequest request)
    {
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        return new(
            request.PrevKv ? Estimate(range, reader.Current) : 0,
            range.IsSingle ? 1 : IndexReader.Count(reader.Root, range, reader.Current)
        );
    }

    CommandCost Estimate(RangeRequest request)
    {
        var error = reader.Check(request);
        if (error == StoreError.Compacted)
            return default;
        // Count the key visits even if the requested revision does not exist yet, because it may exist by the time the
        // transaction is applied.
        var visits = KeyVisits(request);
        if (error != StoreError.None || request.CountOnly || visits > CommandCost.MaxKeyVisits)
            return new(0, 0, visits);
        var cost = Estimate(
            new(request.Key.Span, request.RangeEnd.Span),
            request.Revision <= 0 ? reader.Current : request.Revision,
            request.Limit > 0 ? request.Limit : long.MaxValue,
            isSortedOrFiltered: !RangeReader.IsPlain(request),
            request.KeysOnly
        );
        return new(cost, 0, visits);
    }

    long Estimate(
        KeyRange range,
        long revision,
        long limit = long.MaxValue,
        bool isSortedOrFiltered = false,
        bool keysOnly = false
    )
    {
        var rows = new RowCostVisitor(reader, revision, limit, isSortedOrFiltered, keysOnly, maxCost);
        IndexReader.Walk(reader.Root, range, revision, descending: false, ref rows);
        return rows.Cost;
    }

    /// <summary>Sums the response cost of the rows in a range.</summary>
    /// <param name="isSortedOrFiltered">
    /// Whether the range is sorted or filtered. In that case, any row can end up in the response, so the estimate
    /// assumes that every returned row has the largest row size.
    /// </param>
    struct RowCostVisitor(
        RangeReader reader,
        long revision,
        long limit,
        bool isSortedOrFiltered,
        bool keysOnly,
        long maxCost
    ) : IEntryVisitor
    {
        long count;
        long sum;
        long largest;

        public readonly long Cost =>
            count <= limit ? sum
            : largest > maxCost / limit ? Math.Min(sum, maxCost + 1)
            : Math.Min(sum, limit * largest);

        public bool Visit(in KeyEntry entry)
        {
            if (!isSortedOrFiltered && count == limit)
                return false;
            if (!entry.TryAt(revision, out var id))
                return true;
            // A row that a concurrent compaction has deleted counts as empty, because it will not be in the response.
            var bytes = reader.EncodedSize(entry, id, keysOnly) ?? 0;
            var cost = ResponseCost.ForRow(bytes);
            (count, sum, largest) = (count + 1, sum + cost, Math.Max(largest, cost));
            return Cost <= maxCost;
        }
    }
}
