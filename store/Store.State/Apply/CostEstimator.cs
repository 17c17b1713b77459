using Google.Protobuf.Collections;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State;

/// <param name="AnswerCost">Bytes of memory for the answer; at least what it will take while the state stays as it
/// is.</param>
/// <param name="Deletions">Keys that are deleted at most.</param>
/// <param name="Looks">Keys that are looked at, as often as they are: a transaction of a few kilobytes can go through
/// everything again and again, while everybody else's commands wait behind it.</param>
public readonly record struct CommandCost(long AnswerCost, long Deletions, long Looks = 0)
{
    /// <summary>Some tenths of a second.</summary>
    public const long LooksMax = 1_000_000;

    /// <summary>Of two branches, of which one is taken: the heavier one counts. Looks are added, because both branches
    /// are weighed again when the transaction is applied, and that may take as many.</summary>
    internal static CommandCost OfEither(CommandCost a, CommandCost b) =>
        new(Math.Max(a.AnswerCost, b.AnswerCost), Math.Max(a.Deletions, b.Deletions), a.Looks + b.Looks);

    public static CommandCost operator +(CommandCost a, CommandCost b) =>
        new(a.AnswerCost + b.AnswerCost, a.Deletions + b.Deletions, a.Looks + b.Looks);
}

/// <summary>
/// Estimates the memory and time that a command needs before it is proposed, because a committed entry cannot be
/// rejected. Sizes come from the index, so only values of earlier revisions are read.
/// </summary>
/// <param name="costMax">Counted no further than a little above it.</param>
readonly struct CostEstimator(RangeReader reader, long costMax)
{
    public CommandCost Weigh(Command command) =>
        command.OperationCase switch
        {
            Operation.Put => new(Weigh(command.Put), 0),
            Operation.DeleteRange => Weigh(command.DeleteRange),
            Operation.Txn => Weigh(command.Txn),
            _ => default,
        };

    /// <summary>Which branch is taken is decided when the transaction is applied.</summary>
    public CommandCost Weigh(TxnRequest request)
    {
        var looks = 0L;
        for (var i = 0; i < request.Compare.Count && looks <= CommandCost.LooksMax; i++)
            looks += Looks(request.Compare[i]);
        var weight = new CommandCost(0, 0, looks);
        return looks > CommandCost.LooksMax
            ? weight
            : weight + CommandCost.OfEither(Weigh(request.Success), Weigh(request.Failure));
    }

    /// <summary>
    /// Whether there are too many keys to look at by now. Very many may have come while the transaction was on its way:
    /// one command can put back a hundred thousand. Every member that applies it has to say the same, so only keys are
    /// counted: they do not depend on the member's memory, nor on how far its compaction is.
    /// </summary>
    /// <remarks>To count the keys of an old revision takes as long as to read them. So first it is asked whether there
    /// can be as many at all: that depends on the member, and its answer does not.</remarks>
    public static bool IsTooLong(RangeReader reader, TxnRequest request)
    {
        var scales = new CostEstimator(reader, 0);
        return scales.KeysOf(request, exactly: false) > CommandCost.LooksMax
            && scales.KeysOf(request, exactly: true) > CommandCost.LooksMax;
    }

    /// <param name="exactly">Else it can be more, and takes O(log n) for each range.</param>
    long KeysOf(TxnRequest request, bool exactly)
    {
        var keys = 0L;
        foreach (var compare in request.Compare)
            keys += KeysOf(compare);
        return keys + Math.Max(KeysOf(request.Success, exactly), KeysOf(request.Failure, exactly));
    }

    long KeysOf(RepeatedField<RequestOp> operations, bool exactly)
    {
        var keys = 0L;
        for (var i = 0; i < operations.Count && keys <= CommandCost.LooksMax; i++)
        {
            if (operations[i].RequestTxn is { } nested)
                keys += KeysOf(nested, exactly);
            else if (operations[i].RequestRange is { } range && reader.Check(range.Revision) == StoreError.None)
                keys += KeysOf(range, exactly);
        }
        return keys;
    }

    long KeysOf(Compare compare)
    {
        var range = new KeyRange(compare.Key.Span, compare.RangeEnd.Span);
        return range.IsSingle ? 0 : IndexReader.Count(reader.Root, range, reader.Current);
    }

    /// <summary>Nothing for a single key, nor for a count without conditions.</summary>
    long KeysOf(RangeRequest request, bool exactly)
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

    long Looks(Compare compare)
    {
        var keys = KeysOf(compare);
        return compare.Target != Compare.Types.CompareTarget.Value || keys > CommandCost.LooksMax
            ? keys
            : keys + LooksAtValues(new(compare.Key.Span, compare.RangeEnd.Span), reader.Current);
    }

    /// <summary>They are read, and compared, though the answer does not have them: a kilobyte takes as long as a look
    /// at a key. So they are counted beyond what an answer may take.</summary>
    long LooksAtValues(KeyRange range, long revision) =>
        new CostEstimator(reader, CommandCost.LooksMax << 10).Weigh(range, revision) >> 10;

    long Looks(RangeRequest request)
    {
        var keys = request.Revision > 0 ? LooksAtThePast(request) : KeysOf(request, exactly: true);
        if (
            request.SortTarget != RangeRequest.Types.SortTarget.Value
            || keys > CommandCost.LooksMax
            || (request.CountOnly && !RangeReader.HasFilters(request))
        )
            return keys;
        return keys
            + LooksAtValues(
                new(request.Key.Span, request.RangeEnd.Span),
                request.Revision > 0 ? request.Revision : reader.Current
            );
    }

    /// <summary>The index has counts of the newest revision alone. At an old one even a count, or a range with a limit,
    /// goes through all keys, those too that came later or are deleted.</summary>
    long LooksAtThePast(RangeRequest request)
    {
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        return range.IsSingle ? 0 : IndexReader.CountEntries(reader.Root, range);
    }

    CommandCost Weigh(RepeatedField<RequestOp> operations)
    {
        var weight = default(CommandCost);
        for (
            var i = 0;
            i < operations.Count && weight.Looks <= CommandCost.LooksMax && weight.AnswerCost <= costMax;
            i++
        )
            weight += operations[i].RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => Weigh(operations[i].RequestRange),
                RequestOp.RequestOneofCase.RequestPut => new(Weigh(operations[i].RequestPut), 0),
                RequestOp.RequestOneofCase.RequestDeleteRange => Weigh(operations[i].RequestDeleteRange),
                RequestOp.RequestOneofCase.RequestTxn => Weigh(operations[i].RequestTxn),
                _ => default,
            };
        return weight;
    }

    /// <summary>With ignore_value a few bytes of request copy a whole value.</summary>
    long Weigh(PutRequest request) =>
        request.PrevKv || request.IgnoreValue ? Weigh(new(request.Key.Span, []), reader.Current) : 0;

    CommandCost Weigh(DeleteRangeRequest request)
    {
        var range = new KeyRange(request.Key.Span, request.RangeEnd.Span);
        return new(
            request.PrevKv ? Weigh(range, reader.Current) : 0,
            range.IsSingle ? 1 : IndexReader.Count(reader.Root, range, reader.Current)
        );
    }

    CommandCost Weigh(RangeRequest request)
    {
        var error = reader.Check(request.Revision);
        if (error == StoreError.Compacted)
            return default;
        // A revision that is still to come may be an old one when the transaction is applied.
        var looks = Looks(request);
        if (error != StoreError.None || request.CountOnly || looks > CommandCost.LooksMax)
            return new(0, 0, looks);
        var cost = Weigh(
            new(request.Key.Span, request.RangeEnd.Span),
            request.Revision <= 0 ? reader.Current : request.Revision,
            request.Limit > 0 ? request.Limit : long.MaxValue,
            isSelected: !RangeReader.IsPlain(request),
            request.KeysOnly
        );
        return new(cost, 0, looks);
    }

    long Weigh(
        KeyRange range,
        long revision,
        long limit = long.MaxValue,
        bool isSelected = false,
        bool keysOnly = false
    )
    {
        var rows = new Rows(reader, revision, limit, isSelected, keysOnly, costMax);
        IndexReader.Walk(reader.Root, range, revision, descending: false, ref rows);
        return rows.Cost;
    }

    /// <param name="isSelected">Any of the rows may be among the first: a limit holds for the largest.</param>
    struct Rows(RangeReader reader, long revision, long limit, bool isSelected, bool keysOnly, long costMax)
        : IEntryVisitor
    {
        long count;
        long sum;
        long largest;

        public readonly long Cost =>
            count <= limit ? sum
            : largest > costMax / limit ? Math.Min(sum, costMax + 1)
            : Math.Min(sum, limit * largest);

        public bool Visit(in KeyEntry entry)
        {
            if (!isSelected && count == limit)
                return false;
            if (!entry.TryAt(revision, out var id))
                return true;
            // What compaction takes meanwhile is not answered either.
            var bytes = reader.EncodedSize(entry, id, keysOnly) ?? 0;
            var cost = ResponseCost.Of(bytes);
            (count, sum, largest) = (count + 1, sum + cost, Math.Max(largest, cost));
            return Cost <= costMax;
        }
    }
}
