using System.Buffers;
using System.Runtime.CompilerServices;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.SlowLog;
using Store.State;

namespace Store.Api.Kv;

/// <summary>etcdserverpb.KV: reads from the published view, writes through the log.</summary>
public sealed class KvService(ApiOptions options, MemberIdentity identity, INode loop, FlowController flow)
{
    /// <summary>A range of at most so many rows does not ask for admission: it is small unless its values are
    /// huge.</summary>
    const long RowsWithoutAdmission = 100;

    /// <summary>An answer that takes no more memory is bounded by the number of requests alone.</summary>
    const long SmallResponseBytes = 128 << 10;

    /// <summary>To look at so few keys takes a millisecond at most.</summary>
    const long LooksAlwaysLight = 10_000;

    /// <summary>The memory of a decoded comparison or operation, and of its response.</summary>
    const int TxnPartBytes = 320;

    /// <summary>This many parts are covered by what every call is charged.</summary>
    const int FreeTxnParts = 8;

    static readonly TimeSpan CompactionPollInterval = TimeSpan.FromMilliseconds(10);

    readonly FairLimiter memory = flow.Bytes.Responses;
    readonly long deletedKeysMax = options.Memory.DeletedKeys;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RpcResult> RangeAsync(RangeRequest request, RpcCall call)
    {
        KvMetrics.Ranges.Add();
        if (await ReadyToReadAsync(request.Serializable, call) is not StoreError.None and var notReady)
            return notReady;

        var (rows, bytes) = Estimate(request);
        if (bytes > StreamedRange.MemoryBytes)
            return await StreamRangeAsync(request, rows, call);

        FairLimiter.Permit lease = default;
        if (bytes > 0)
            lease = await call.AcquireAsync(memory, bytes);
        // Whoever writes the answer gives the lease back. Until there is an answer that falls to us, also when the read
        // throws: else it would be lost for ever.
        var answered = false;
        try
        {
            using var turn = await AcquireScanAsync(request, call);
            var result = loop.View.Range(request, Math.Max(SmallResponseBytes, 4 * bytes));
            if (result.Error == StoreError.None)
            {
                answered = true;
                var encoder = new RangeEncoder(identity, result.Revision, loop.Status, result.More, result.Count);
                return RpcResult.Of(new BufferedRange(encoder, result.KeyValues, lease));
            }
            if (result.Error != StoreError.AnswerTooLarge)
                return result.Error;
        }
        finally
        {
            if (!answered)
                lease.Dispose();
        }
        // Its values are larger than most.
        return await StreamRangeAsync(request, rows, call);
    }

    /// <summary>A large range is not collected: it is read while it is written.</summary>
    /// <param name="rows">Of those that are sorted or filtered, each is held meanwhile without its value.</param>
    async ValueTask<RpcResult> StreamRangeAsync(RangeRequest request, long rows, RpcCall call)
    {
        var lease = await call.AcquireAsync(memory, StreamedRange.MemoryBytesFor(request, rows));
        PinnedView? view = null;
        var answered = false;
        try
        {
            using var turn = await AcquireScanAsync(request, call);
            view = flow.PinnedViews.Pin(loop, call.Http);
            // A response cannot end with an error status in the middle of its message.
            if (loop.Condition != StateCondition.Healthy)
                await Task.Run(() => RangeRows.ReadThrough(view, request, memory.Budget), call.Aborted);
            var error = RangeRows.Begin(view, request, memory.Budget, out var range);
            if (error != StoreError.None)
                return error;
            answered = true;
            var encoder = new RangeEncoder(identity, range!.Revision, loop.Status, range.More, range.Count);
            return RpcResult.Of(new StreamedRange(encoder, view, range, lease));
        }
        finally
        {
            if (!answered)
            {
                view?.Dispose();
                lease.Dispose();
            }
        }
    }

    /// <summary>
    /// For the largest of a million keys all of them are looked at, and perhaps read from the disk. Some such requests
    /// would leave no thread to others. Whoever has its turn waits for nothing else.
    /// </summary>
    ValueTask<FairLimiter.Permit> AcquireScanAsync(RangeRequest request, RpcCall call) =>
        RequestValidation.IsSearch(request) && loop.View.KeysOf(request) > LooksAlwaysLight
            ? call.AcquireAsync(flow.Work.Scans)
            : default;

    public ValueTask<RpcResult> PutAsync(PutRequest request, RpcCall call)
    {
        KvMetrics.Puts.Add();
        if (loop.View.Crowded.KeysOf(request.Lease) >= deletedKeysMax)
            return new(StoreError.LeaseTooLarge);
        return ProposeWeighedAsync(new() { Put = request }, call);
    }

    public ValueTask<RpcResult> DeleteRangeAsync(DeleteRangeRequest request, RpcCall call)
    {
        KvMetrics.Deletes.Add();
        return ProposeWeighedAsync(new() { DeleteRange = request }, call);
    }

    /// <summary>Rejects a transaction with too many parts before it is decoded, and charges the others.</summary>
    public StoreError LimitTxnParts(ReadOnlySequence<byte> request, RpcCall call)
    {
        var most = TxnOperationCount.Most(options.TxnOperationsMax);
        var parts = TxnOperationCount.Count(request, most);
        return parts > most ? StoreError.TooManyOperations
            : parts > FreeTxnParts && !call.TryCharge(parts * TxnPartBytes) ? StoreError.TooManyRequests
            : StoreError.None;
    }

    public RpcResult ValidateTxn(TxnRequest request) => RequestValidation.CheckTxn(request, options.TxnOperationsMax);

    /// <summary>
    /// A transaction that only reads needs no log. Nor does a compare-and-swap that is lost already: when the newest
    /// state here takes a path without writes, the read is confirmed and then the path taken; only a path that writes
    /// is proposed, and there it is decided anew. With users it is always proposed unless it could not write at all:
    /// whether one may read is then checked with what is read. So it is under NOSPACE, which refuses what might have
    /// written, too.
    /// </summary>
    public ValueTask<RpcResult> TxnAsync(TxnRequest request, RpcCall call)
    {
        KvMetrics.Txns.Add();
        if (loop.View.Crowded.KeysOf(request) >= deletedKeysMax)
            return new(StoreError.LeaseTooLarge);
        var weight = loop.View.Weigh(request, memory.Budget);
        if (weight.Looks > CommandCost.LooksMax)
            return new(StoreError.TransactionTooLong);
        return IsLight(weight) ? RunTxnAsync(request, call) : RunHeavyTxnAsync(weight, request, call);
    }

    ValueTask<RpcResult> RunHeavyTxnAsync(CommandCost weight, TxnRequest request, RpcCall call) =>
        RunHeavyAsync(weight, call, () => RunTxnAsync(request, call));

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    async ValueTask<RpcResult> RunTxnAsync(TxnRequest request, RpcCall call)
    {
        if (
            RequestValidation.IsReadOnly(request)
            || (
                call.Credentials.IsNobody
                && loop.View.Cluster is { IsFull: false, IsCorrupt: false }
                && !loop.View.WouldWrite(request)
            )
        )
        {
            var ready = await ReadyToReadAsync(RequestValidation.IsSerializable(request), call);
            if (ready != StoreError.None)
                return ready;
            if (loop.View.Txn(request, memory.Budget) is { } read)
            {
                if (read.Error != StoreError.None)
                    return read.Error;
                identity.Stamp(read.Response!.Header, loop.Status);
                return RpcResult.Of(read.Response);
            }
        }

        return await loop.ProposeAsync(new() { Txn = request }, call, identity);
    }

    public async ValueTask<RpcResult> CompactAsync(CompactionRequest request, RpcCall call)
    {
        var answer = await loop.ProposeAsync(new() { Compaction = request }, call, identity);
        if (answer.Error != StoreError.None || !request.Physical)
            return answer;
        // `physical` asks for the space, too: the loop deletes in small pieces between its other work.
        while (await loop.IsCompactingAsync())
        {
            // Deleting is paused while the state is corrupt.
            if (loop.Condition != StateCondition.Healthy)
                return loop.CorruptReadError;
            await Task.Delay(CompactionPollInterval, call.Aborted);
        }
        return answer;
    }

    /// <summary>What needs little memory and time to be applied and answered need not ask for it.</summary>
    bool IsLight(CommandCost weight) =>
        weight.AnswerCost <= Math.Min(SmallResponseBytes, memory.Budget / 256)
        && weight.Deletions <= deletedKeysMax
        && weight.Looks <= LooksAlwaysLight;

    ValueTask<RpcResult> ProposeWeighedAsync(Command command, RpcCall call)
    {
        var weight = loop.View.Weigh(command, memory.Budget);
        return IsLight(weight) ? loop.ProposeAsync(command, call, identity) : ProposeHeavyAsync(weight, command, call);
    }

    ValueTask<RpcResult> ProposeHeavyAsync(CommandCost weight, Command command, RpcCall call) =>
        RunHeavyAsync(weight, call, () => loop.ProposeAsync(command, call, identity));

    /// <summary>
    /// Refuses what this member could not hold. In the log it would be too late: every member has to apply what stands
    /// there, again at each start. What is let in holds the memory of its answer until that is on its way.
    /// </summary>
    async ValueTask<RpcResult> RunHeavyAsync(CommandCost weight, RpcCall call, Func<ValueTask<RpcResult>> run)
    {
        if (weight.AnswerCost > memory.Budget)
            return StoreError.AnswerTooLarge;
        if (weight.Deletions > deletedKeysMax)
            return StoreError.TooManyDeletions;
        // Everybody's writes wait while keys are looked at. Who asks for as many looks as there may be has one such
        // transaction under way at a time.
        var looksCost = memory.Budget * weight.Looks / CommandCost.LooksMax;
        return await call.WithMemoryAsync(memory, Math.Max(weight.AnswerCost, looksCost), run);
    }

    async ValueTask<StoreError> ReadyToReadAsync(bool serializable, RpcCall call)
    {
        if (!serializable)
        {
            call.Trace?.Enter(RequestSteps.Leader);
            if (await loop.ReadIndexAsync(CancellationToken.None) is not StoreError.None and var notReady)
                return notReady;
        }
        if (call.Connection?.Memory is { } buffers && !await buffers.WaitForRoomAsync(options.RequestTimeout))
            return StoreError.TooManyRequests;
        call.Trace?.Enter(RequestSteps.Reading);
        return StoreError.None;
    }

    /// <summary>Zero for a range that is small by its shape. A count in the index (O(log n)) tells the share of the
    /// live bytes that it may return.</summary>
    (long Rows, long Bytes) Estimate(RangeRequest request)
    {
        if (request.RangeEnd.IsEmpty || request.CountOnly)
            return (1, 0);
        if (request.Limit is > 0 and <= RowsWithoutAdmission)
            return (request.Limit, 0);
        var view = loop.View;
        var rows = view.Range(
            new()
            {
                Key = request.Key,
                RangeEnd = request.RangeEnd,
                CountOnly = true,
            }
        ).Count;
        if (request.Limit > 0)
            rows = Math.Min(rows, request.Limit);
        return (rows, rows <= RowsWithoutAdmission ? 0 : view.LiveBytes / Math.Max(1, view.KeyCount) * rows);
    }
}
