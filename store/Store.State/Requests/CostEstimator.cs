using Google.Protobuf;
using Google.Protobuf.Collections;
using Store.Protocol.Etcdserverpb;
using Store.State.Leases;
using Store.State.Mvcc;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.State.Requests;

/// <summary>
/// Determines the cost of one request before any of it runs. The cost of a write depends only on the replicated state,
/// so every member rejects the same commands. Counting stops at the first exceeded limit, which bounds its own time.
/// </summary>
/// <param name="maxCost">The response cost, in bytes, above which counting stops.</param>
/// <param name="maxVisits">The number of key visits above which counting stops.</param>
/// <param name="leases">The leases, or <c>null</c> in a view, which does not have them.</param>
struct CostEstimator(RangeReader reader, long maxCost, long maxVisits, LeaseTable? leases)
{
    VisitWeights weights = VisitWeights.Write;
    long responseCost;
    long deletions;
    long visits;
    long leaseKeys;

    // The preceding operations of the transaction, which are not in the index yet.
    Written? written;
    long puts;
    long putBytes;
    long rangeDeletions;
    long singleDeletions;

    readonly CommandCost Cost => new(responseCost, deletions, visits) { LeaseKeys = leaseKeys, Puts = puts };

    readonly bool IsExceeded => visits > maxVisits || responseCost > maxCost;

    /// <summary>Returns the cost of a put, deletion or transaction. Any other request has none.</summary>
    public static CommandCost Estimate(
        RangeReader reader,
        IMessage? request,
        long maxCost,
        long maxVisits = CommandCost.MaxKeyVisits,
        LeaseTable? leases = null
    )
    {
        var estimator = new CostEstimator(reader, maxCost, maxVisits, leases);
        switch (request)
        {
            case TxnRequest txn:
                estimator.weights = RequestValidation.IsReadOnly(txn) ? VisitWeights.Read : VisitWeights.Write;
                estimator.Add(txn);
                break;
            case DeleteRangeRequest delete:
                estimator.Add(delete);
                break;
            case PutRequest put:
                estimator.Add(put);
                // A put is never too long, because it copies at most one value, which an earlier request wrote.
                estimator.visits = Math.Min(estimator.visits, CommandCost.MaxKeyVisits);
                break;
        }
        return estimator.Cost;
    }

    /// <summary>
    /// Only one branch runs, so the larger one determines the memory. The visits of both count, because estimating a
    /// branch can take as long as running it.
    /// </summary>
    void Add(TxnRequest request)
    {
        for (var i = 0; i < request.Compare.Count && !IsExceeded; i++)
            Add(request.Compare[i]);
        var before = Cost;
        var writtenBefore = written;
        Add(request.Success);
        var success = Cost;
        var writtenOnSuccess = written;
        written = writtenBefore;
        responseCost = before.ResponseCost;
        deletions = before.Deletions;
        Add(request.Failure);
        responseCost = Math.Max(responseCost, success.ResponseCost);
        deletions = Math.Max(deletions, success.Deletions);
        for (var each = writtenOnSuccess; each != writtenBefore; each = each.Previous)
            written = new Written(each!.Put, written);
    }

    void Add(RepeatedField<RequestOp> operations)
    {
        for (var i = 0; i < operations.Count && !IsExceeded; i++)
        {
            // Each operation is checked for an overlap with the preceding range deletions.
            visits += rangeDeletions;
            if (operations[i].RequestRange is { } range)
                Add(range);
            else if (operations[i].RequestPut is { } put)
            {
                Add(put);
                written = new Written(put, written);
            }
            else if (operations[i].RequestDeleteRange is { } delete)
                Add(delete);
            else if (operations[i].RequestTxn is { } nested)
                Add(nested);
        }
    }

    void Add(Compare compare)
    {
        var range = new KeyRange(compare.Key.Span, compare.RangeEnd.Span);
        visits += range.IsSingle ? 0 : CountLive(range) * weights.Key;
        if (compare.Target == Compare.Types.CompareTarget.Value)
            Measure(range, new RowSelection(reader.Current, Limit: 0) { ScansAll = true, ValuePasses = 1 });
    }

    void Add(PutRequest request)
    {
        puts++;
        putBytes += request.Value.Length;
        if (request.Lease != 0 && leases?.Find(new LeaseId(request.Lease)) is { } lease)
            leaseKeys = Math.Max(leaseKeys, lease.KeyCount + 1);
        // Such a put is checked against all preceding deletions, which must not have deleted its key.
        if (request.IgnoreValue || request.IgnoreLease)
            visits += singleDeletions;
        if (!request.PrevKv && !request.IgnoreValue)
            return;
        var previous = Measure(new KeyRange(request.Key.Span, []), new RowSelection(reader.Current));
        AddResponse(previous);
        if (request.IgnoreValue)
            visits += previous.ValueBytes / VisitWeights.CopiedBytes;
    }

    /// <summary>The keys of a range take no time here, because a large deletion is applied in slices.</summary>
    void Add(DeleteRangeRequest request)
    {
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        deletions += range.IsSingle ? 1 : CountLive(range);
        var previous = request.PrevKv ? Measure(range, new RowSelection(reader.Current)) : default;
        if (request.PrevKv)
            AddWrittenRows(range);
        if (range.IsSingle)
        {
            singleDeletions++;
            AddResponse(previous);
            return;
        }
        rangeDeletions++;
        responseCost += previous.ResponseCost;
        visits += puts + previous.Count * weights.Key;
    }

    void Add(RangeRequest request)
    {
        // A future revision counts, because it may exist by the time the request runs.
        if (reader.Check(request) == StoreError.Compacted)
            return;
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        if (!range.IsSingle)
            AddScan(request, range);
        if (request.CountOnly)
            return;
        AddResponse(Measure(range, RowSelection.Of(request, reader.Current)));
        AddWrittenRows(range);
    }

    /// <summary>Adds the amount by which the preceding puts enlarge a response.</summary>
    void AddWrittenRows(KeyRange range)
    {
        for (var each = written; each is not null && !IsExceeded; each = each.Previous)
        {
            var put = each.Put;
            visits++;
            if (!range.Contains(put.Key.Span))
                continue;
            var cost = ResponseCost.ForRow(put.Key.Length + put.Value.Length);
            if (IndexReader.Find(reader.Root, put.Key.Span) is { Tombstone: false } old)
                cost = Math.Max(0, cost - ResponseCost.ForRow(old.KeyBytes + old.Change.ValueBytes));
            responseCost += cost;
            visits += weights.Row + cost / weights.ReturnedBytes;
        }
    }

    void AddScan(RangeRequest request, KeyRange range)
    {
        var keys = request.CountOnly ? 0 : puts + CountLive(range);
        if (request.Limit > 0 && RangeReader.IsPlain(request))
            keys = Math.Min(request.Limit, keys);
        visits += request.Revision > 0 ? HistoricalVisits(range, request.Revision, keys) : keys * weights.Key;
        if (RequestValidation.RequiresFullScan(request))
            visits += keys * weights.SortedKey;
        if (request.SortTarget == SortTarget.Value)
            visits += RowSelection.SortPasses * putBytes / weights.ExaminedBytes;
    }

    /// <summary>
    /// The index has key counts only for the current revision, so even a count or a request with a limit scans what has
    /// changed since. A read can use this member's number of entries, but a write needs the same result everywhere.
    /// </summary>
    readonly long HistoricalVisits(KeyRange range, long revision, long keys)
    {
        if (ReferenceEquals(weights, VisitWeights.Read))
            return IndexReader.CountEntries(reader.Root, range);
        var changed = new ChangedKeys(revision, maxVisits - visits);
        IndexReader.WalkChanged(reader.Root, range, revision, ref changed);
        return keys * weights.Key + changed.Visits + (puts + deletions) * VisitWeights.ChangedKey;
    }

    RowMeter Measure(KeyRange range, RowSelection selection)
    {
        var rows = new RowMeter(reader, selection, weights, maxCost - responseCost, maxVisits - visits);
        if (!IsExceeded)
            IndexReader.Walk(reader.Root, range, selection.Revision, descending: false, ref rows);
        visits += rows.Visits;
        return rows;
    }

    void AddResponse(in RowMeter rows)
    {
        responseCost += rows.ResponseCost;
        visits += rows.Count * weights.Row + rows.ResponseCost / weights.ReturnedBytes;
    }

    readonly long CountLive(KeyRange range) => IndexReader.Count(reader.Root, range, reader.Current);

    /// <summary>A list of the puts that may precede an operation, newest first.</summary>
    sealed class Written(PutRequest put, Written? previous)
    {
        public PutRequest Put => put;

        public Written? Previous => previous;
    }

    struct ChangedKeys(long revision, long maxVisits) : IEntryVisitor
    {
        public long Visits { get; private set; }

        public bool Visit(in KeyEntry entry)
        {
            if (entry.Main > revision)
                Visits += VisitWeights.ChangedKey;
            return Visits <= maxVisits;
        }
    }
}
