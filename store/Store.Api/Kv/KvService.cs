using System.Buffers;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Store.Node.Loop;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.SlowLog;
using Store.State;
using Store.State.Quotas;
using Store.State.Replicas;
using Store.State.Requests;
using Store.State.Views;

namespace Store.Api.Kv;

/// <summary>
/// Implements <c>etcdserverpb.KV</c>. Reads are served from the published state view, and writes are replicated through
/// the Raft log.
/// </summary>
public sealed class KvService(ApiOptions options, MemberIdentity identity, INode node, FlowController flow)
{
    /// <summary>
    /// The maximum number of rows that a range request can return without a memory permit. Such a response is small
    /// unless its values are very large.
    /// </summary>
    const long MaxRowsWithoutPermit = 100;

    /// <summary>
    /// The maximum size of a response that needs no memory permit. The request concurrency limit already bounds the
    /// total memory of such responses.
    /// </summary>
    const long SmallResponseBytes = 128 << 10;

    /// <summary>The estimated size above which a range is read while it is sent.</summary>
    const long MaxBufferedBytes = 1 << 20;

    /// <summary>
    /// The maximum number of keys that a request can scan without a permit. A scan of this size takes at most one
    /// millisecond.
    /// </summary>
    const long MaxKeysScannedWithoutPermit = 10_000;

    /// <summary>The estimated memory for one decoded comparison or operation and its response, in bytes.</summary>
    const int TxnPartBytes = 320;

    /// <summary>
    /// The number of comparisons and operations that a transaction can contain before additional memory is charged to
    /// the call.
    /// </summary>
    const int FreeTxnParts = 8;

    internal static readonly TimeSpan CompactionPollInterval = TimeSpan.FromMilliseconds(10);

    readonly FairLimiter memory = flow.Bytes.Responses;
    readonly LargeResponses large = new(identity, node, flow);

    long MaxDeletedKeys =>
        node.View.Cluster.FeatureLevel < FeatureLevels.LargeState ? options.Memory.FirstLevel.DeletedKeys : 0;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RpcResult> RangeAsync(RangeRequest request, RpcCall call)
    {
        KvMetrics.Ranges.Add();
        if (await WaitUntilReadableAsync(request.Serializable, call) is not StoreError.None and var notReady)
            return notReady;

        if (node.View.IsLocked(request) && await WaitUntilUnlockedAsync(request, call) is null)
            return StoreError.Timeout;
        var bytes = EstimateBytes(request);
        FairLimiter.Permit permit = default;
        // A streamed response needs no reservation, so a range does not wait for memory that others hold.
        if (bytes > MaxBufferedBytes || (bytes > 0 && !memory.TryAcquire(call.Client, bytes, call, out permit)))
            return await StreamRangeAsync(request, call);
        // The response takes ownership of the permit. If no response is created, including when the read throws, the
        // permit must be released here or it would leak.
        var hasResponse = false;
        try
        {
            using var scanPermit =
                RequestValidation.RequiresFullScan(request) || CountsOldKeys(request)
                    ? await AcquireScanAsync(flow, node.View, request, call)
                    : default;
            var result = node.View.Range(request, Math.Max(SmallResponseBytes, 4 * bytes));
            if (result.Error == StoreError.None)
            {
                hasResponse = true;
                var encoder = new RangeEncoder(identity, result.Revision, node.Status, result.More, result.Count);
                return RpcResult.Of(new BufferedRange(encoder, result.KeyValues, call.Keyspace, permit));
            }
            if (result.Error is not (StoreError.ResponseTooLarge or StoreError.KeysLocked))
                return result.Error;
        }
        finally
        {
            if (!hasResponse)
                permit.Dispose();
        }
        // The values are larger than estimated, or the keys have just been locked. A streamed response handles both.
        return await StreamRangeAsync(request, call);
    }

    /// <summary>The index has key counts only for the current revision.</summary>
    bool CountsOldKeys(RangeRequest request) =>
        request.Revision > 0 && node.View.CountKeysInRange(request) > MaxKeysScannedWithoutPermit;

    /// <summary>
    /// Streams a large range. Rows are read as the response is written, instead of being buffered first.
    /// </summary>
    async ValueTask<RpcResult> StreamRangeAsync(RangeRequest request, RpcCall call)
    {
        var pages = new RangePageWriter(call, flow);
        await pages.ReserveAsync(node.View, request);
        PinnedView? view = null;
        var hasResponse = false;
        try
        {
            view = await flow.PinnedViews.PinAsync(node, call.Http, request);
            using var scanPermit = await AcquireScanAsync(flow, view.View, request, call);
            // A response cannot fail with an error status in the middle of a message, so check for corruption before
            // sending.
            if (node.Condition != StateCondition.Healthy)
                await Task.Run(() => RangeRows.Drain(view, request, memory.Budget), call.Aborted);
            var error = RangeRows.Begin(view, request, memory.Budget, out var range, call.Keyspace);
            if (error != StoreError.None)
                return error;
            hasResponse = true;
            var encoder = new RangeEncoder(identity, range!.Revision, node.Status, range.More, range.Count);
            return RpcResult.Of(new StreamedRange(encoder, view, range, pages));
        }
        finally
        {
            if (!hasResponse)
            {
                view?.Dispose();
                pages.Dispose();
            }
        }
    }

    /// <summary>
    /// Acquires a scan permit if sorting, filtering or measuring the range visits many keys or loads rows. A few such
    /// requests would exhaust the thread pool. A request never waits for another resource while it holds the permit.
    /// </summary>
    internal static ValueTask<FairLimiter.Permit> AcquireScanAsync(
        FlowController flow,
        StateView view,
        RangeRequest request,
        RpcCall call
    ) =>
        request is { SortTarget: RangeRequest.Types.SortTarget.Value } or { Revision: > 0 }
        || view.CountKeysInRange(request) > MaxKeysScannedWithoutPermit
            ? call.AcquireAsync(flow.Scheduler.Scans)
            : default;

    public ValueTask<RpcResult> PutAsync(PutRequest request, RpcCall call) =>
        ProposeWithCostCheckAsync(new() { Put = request }, call);

    public ValueTask<RpcResult> DeleteRangeAsync(DeleteRangeRequest request, RpcCall call) =>
        NeedsStreaming(call) && PreviousRows.TakeFrom(request) is { } previous
            ? StreamPreviousAsync(previous, call)
            : ProposeWithCostCheckAsync(new() { DeleteRange = request }, call);

    /// <summary>
    /// Rejects a transaction that has too many comparisons and operations, without decoding it. For any other
    /// transaction, the memory needed for decoding is charged to the call.
    /// </summary>
    public StoreError LimitTxnParts(ReadOnlySequence<byte> request, RpcCall call)
    {
        var maxParts = ElementCount.MaxCount(options.MaxTxnOperations);
        var parts = call.Elements = ElementCount.Count(TxnRequest.Descriptor, request, maxParts);
        return parts > maxParts ? StoreError.TooManyOperations
            : parts > FreeTxnParts && !call.TryCharge(parts * TxnPartBytes) ? StoreError.TooManyRequests
            : StoreError.None;
    }

    public RpcResult ValidateTxn(TxnRequest request) => RequestValidation.CheckTxn(request, options.MaxTxnOperations);

    /// <summary>Executes a transaction. Read-only transactions bypass the Raft log.</summary>
    /// <remarks>
    /// A compare-and-swap whose comparison already fails also bypasses the Raft log. If the latest local state selects
    /// a branch without writes, the transaction runs as a linearizable read. The transaction is proposed only if the
    /// selected branch writes, and its comparisons are evaluated again when it is applied. Apart from long scans, there
    /// are two exceptions in which every transaction that could write is proposed. The first is an authenticated user,
    /// whose read permissions must be checked against the same state that is read. The second is an active NOSPACE
    /// alarm, which must reject every transaction that could write.
    /// </remarks>
    public ValueTask<RpcResult> TxnAsync(TxnRequest request, RpcCall call)
    {
        // The JSON gateway holds the whole response of each operation in memory.
        if (!NeedsStreaming(call) || call.IsViaGateway)
            return TxnAsync(request, call.Cost, call);
        if (RequestValidation.IsReadOnly(request))
            return StreamTxnAsync(request, call);
        return PreviousRows.TakeFrom(request) is { } previous
            ? StreamPreviousAsync(previous, call)
            : TxnAsync(request, call.Cost, call);
    }

    /// <summary>
    /// Returns whether a call exceeds the limits of a buffered response. A member with corrupt rows does not stream,
    /// because a response cannot fail with an error status in the middle of a message.
    /// </summary>
    bool NeedsStreaming(RpcCall call) =>
        call.Cost.Check(memory.Budget, maxDeletedKeys: 0) != StoreError.None
        && node.Condition == StateCondition.Healthy;

    async ValueTask<RpcResult> StreamTxnAsync(TxnRequest request, RpcCall call)
    {
        var error = await WaitUntilReadableAsync(RequestValidation.IsSerializable(request), call);
        if (error != StoreError.None)
            return error;
        var result = await large.ReadAsync(request, call);
        // A transaction that cannot be streamed fails with the limit that it exceeds otherwise.
        return result.Error == StoreError.TransactionTooLong
            ? call.Cost.Check(memory.Budget, maxDeletedKeys: 0)
            : result;
    }

    async ValueTask<RpcResult> StreamPreviousAsync(PreviousRows previous, RpcCall call)
    {
        var cost = await node.EstimateAsync(previous.Request, call, flow);
        if (cost.Check(memory.Budget, MaxDeletedKeys) is not StoreError.None and var excess)
            return excess;
        return await large.DeleteAsync(previous, cost, call, () =>
            ProposeAsync(CommandOf(previous.Request), cost, call)
        );

        static Command CommandOf(IMessage request) =>
            request is TxnRequest txn ? new() { Txn = txn } : new() { DeleteRange = (DeleteRangeRequest)request };
    }

    /// <summary>Executes a transaction that the pipeline has not seen, such as a step of a lock.</summary>
    internal async ValueTask<RpcResult> RunStepAsync(TxnRequest request, RpcCall call) =>
        ValidateTxn(request) is { Failed: true } invalid
            ? invalid
            : await TxnAsync(request, await node.EstimateAsync(request, call, flow), call);

    ValueTask<RpcResult> TxnAsync(TxnRequest request, CommandCost cost, RpcCall call) =>
        RequestValidation.IsReadOnly(request) ? ReadOnlyTxnAsync(request, cost, call)
        : IsCheap(cost) ? WritingTxnAsync(request, cost, call)
        : ExpensiveWritingTxnAsync(request, cost, call);

    /// <summary>If the data outgrows the estimate while the call waits, the call reserves the maximum.</summary>
    async ValueTask<RpcResult> ReadOnlyTxnAsync(TxnRequest request, CommandCost cost, RpcCall call)
    {
        var hasOutgrown = false;
        var result = await (IsCheap(cost) ? RunAsync() : RunExpensiveAsync(cost, call, RunAsync));
        if (!hasOutgrown)
            return result;
        cost = new CommandCost(memory.Budget, Deletions: 0, CommandCost.MaxKeyVisits);
        return await RunExpensiveAsync(cost, call, RunAsync);

        async ValueTask<RpcResult> RunAsync()
        {
            var error = await WaitUntilReadableAsync(RequestValidation.IsSerializable(request), call);
            if (error != StoreError.None)
                return error;
            // A read is not charged as a write, so it must wait for its keys here instead of in the log.
            do
            {
                if (await ReadAsync(request, cost, call) is { } read)
                {
                    hasOutgrown = read.Error == StoreError.TooManyRequests;
                    return ResultOf(read);
                }
            } while (await WaitUntilUnlockedAsync(request, call) is not null);
            return StoreError.Timeout;
        }
    }

    ValueTask<RpcResult> ExpensiveWritingTxnAsync(TxnRequest request, CommandCost cost, RpcCall call) =>
        RunExpensiveAsync(cost, call, () => WritingTxnAsync(request, cost, call));

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    async ValueTask<RpcResult> WritingTxnAsync(TxnRequest request, CommandCost cost, RpcCall call)
    {
        if (
            call.Credentials.IsAnonymous
            && node.View.Cluster is { IsFull: false, IsCorrupt: false }
            && cost.KeyVisits <= MaxKeysScannedWithoutPermit
            && !node.View.WouldWrite(request)
        )
        {
            if (await WaitUntilReadableAsync(serializable: false, call) is not StoreError.None and var notReady)
                return notReady;
            if (await ReadAsync(request, cost, call) is { Error: not StoreError.TooManyRequests } read)
                return ResultOf(read);
        }
        return await ProposeAsync(new() { Txn = request }, cost, call);
    }

    async ValueTask<TxnResult?> ReadAsync(TxnRequest request, CommandCost cost, RpcCall call)
    {
        var isScan = cost.KeyVisits > MaxKeysScannedWithoutPermit;
        using var permit = isScan ? await call.AcquireAsync(flow.Scheduler.Scans) : default;
        var scheduled = new CommandCost(
            cost.ResponseCost + SmallResponseBytes,
            Deletions: 0,
            isScan ? CommandCost.MaxKeyVisits : 2 * MaxKeysScannedWithoutPermit
        );
        return node.View.Txn(request, memory.Budget, scheduled);
    }

    RpcResult ResultOf(TxnResult read)
    {
        if (read.Error != StoreError.None)
            return read.Error;
        KvMetrics.Add(read.Operations);
        identity.Stamp(read.Response!.Header, node.Status);
        return RpcResult.Of(read.Response);
    }

    public async ValueTask<RpcResult> CompactAsync(CompactionRequest request, RpcCall call)
    {
        var response = await node.ProposeAsync(new() { Compaction = request }, call, identity);
        // A tenant's history is removed by retention, and a tenant must not wait for the compactions of others.
        if (response.Error != StoreError.None || !request.Physical || call.Tenant is not null)
            return response;
        // A physical compaction also waits until the old revisions that are not retained have been deleted. The replica
        // loop deletes them in small batches between other work.
        while (await node.IsCompactingAsync())
        {
            // The deletion of old revisions is paused while the member's state is corrupt.
            if (node.Condition != StateCondition.Healthy)
                return node.CorruptReadError;
            await Task.Delay(CompactionPollInterval, call.Aborted);
        }
        return response;
    }

    /// <summary>Returns whether a command is within the limits and needs no memory permit.</summary>
    bool IsCheap(CommandCost cost) =>
        cost.ResponseCost <= Math.Min(SmallResponseBytes, memory.Budget / 256)
        && cost.Check(memory.Budget, MaxDeletedKeys) == StoreError.None;

    ValueTask<RpcResult> ProposeWithCostCheckAsync(Command command, RpcCall call) =>
        IsCheap(call.Cost) ? ProposeAsync(command, call.Cost, call) : ProposeExpensiveAsync(command, call);

    ValueTask<RpcResult> ProposeExpensiveAsync(Command command, RpcCall call) =>
        RunExpensiveAsync(call.Cost, call, () => ProposeAsync(command, call.Cost, call));

    ValueTask<RpcResult> ProposeAsync(Command command, CommandCost cost, RpcCall call)
    {
        command.Turn = flow.Scheduler.TurnFor(
            call.Share,
            Math.Max(call.WriteBytes, WriteCost.OfVisits(cost.KeyVisits))
        );
        return node.ProposeAsync(command, call, identity);
    }

    /// <summary>
    /// Runs an expensive command, which holds a memory permit until its response is sent. The state machine enforces
    /// the limits, so rejecting the command here only saves its log entry.
    /// </summary>
    ValueTask<RpcResult> RunExpensiveAsync(CommandCost cost, RpcCall call, Func<ValueTask<RpcResult>> run) =>
        cost.Check(memory.Budget, MaxDeletedKeys) is not StoreError.None and var excess
            ? new(excess)
            : call.WithMemoryAsync(memory, cost.ResponseCost, run);

    ValueTask<StateView?> WaitUntilUnlockedAsync(RangeRequest request, RpcCall call) =>
        node.UnlockedViewAsync(view => view.IsLocked(request), call.Aborted);

    ValueTask<StateView?> WaitUntilUnlockedAsync(TxnRequest request, RpcCall call) =>
        node.UnlockedViewAsync(view => view.IsLocked(request), call.Aborted);

    async ValueTask<StoreError> WaitUntilReadableAsync(bool serializable, RpcCall call)
    {
        if (!serializable)
        {
            call.Trace?.Enter(RequestSteps.WaitingForLeader);
            if (await node.ReadIndexAsync(CancellationToken.None) is not StoreError.None and var notReady)
                return notReady;
            if (node.CheckServes(call) is not StoreError.None and var fenced)
                return fenced;
        }
        if (call.Connection?.Memory is { } buffers && !await buffers.WaitForCapacityAsync(options.RequestTimeout))
            return StoreError.TooManyRequests;
        call.Trace?.Enter(RequestSteps.Reading);
        return StoreError.None;
    }

    /// <summary>
    /// Estimates the number of bytes that a range request returns. The estimated size is zero if the request
    /// itself guarantees a small result. Otherwise, the keys in the range are counted in the index in O(log n) time,
    /// and the count is multiplied by the average size of a live key and its value.
    /// </summary>
    long EstimateBytes(RangeRequest request)
    {
        if (request.RangeEnd.IsEmpty || request.CountOnly || request.Limit is > 0 and <= MaxRowsWithoutPermit)
            return 0;
        var view = node.View;
        var count = new RangeRequest
        {
            Key = request.Key,
            RangeEnd = request.RangeEnd,
            CountOnly = true,
        };
        var rows = view.IsLocked(count) ? view.CountKeysInRange(count) : view.Range(count).Count;
        if (request.Limit > 0)
            rows = Math.Min(rows, request.Limit);
        return rows <= MaxRowsWithoutPermit ? 0 : view.LiveBytes / Math.Max(1, view.KeyCount) * rows;
    }
}
