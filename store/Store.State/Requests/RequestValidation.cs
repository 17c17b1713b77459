using System.Text;
using Google.Protobuf.Collections;
using Store.Protocol.Etcdserverpb;
using Store.State.Mvcc;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.State.Requests;

/// <summary>
/// Provides the request checks that do not depend on state. The server runs these checks before it serves a read or
/// proposes a write. The apply path assumes that the checks have passed.
/// </summary>
public static class RequestValidation
{
    /// <summary>The maximum lease TTL, which is about 285 years.</summary>
    internal const long MaxLeaseTtlSeconds = 9_000_000_000;

    /// <summary>
    /// The maximum length of a user or role name. etcd stores these names as bbolt keys and crashes on a longer key.
    /// </summary>
    const int MaxNameBytes = 32_768;

    /// <summary>Validates a range request. Can return <c>KeyNotProvided</c> or <c>InvalidSortOption</c>.</summary>
    public static StoreError CheckRange(RangeRequest request) =>
        request.Key.IsEmpty ? StoreError.KeyNotProvided : RangeReader.CheckSort(request);

    /// <summary>
    /// Returns whether the range is sorted or filtered, in which case all of its keys are scanned even if the response
    /// is small.
    /// </summary>
    public static bool RequiresFullScan(RangeRequest request) =>
        !request.CountOnly && (request.SortTarget != SortTarget.Key || RangeReader.HasFilters(request));

    /// <summary>Returns whether the range's rows, if it has any, can be sent as they are found in the index.</summary>
    public static bool IsInKeyOrder(RangeRequest request) =>
        request.CountOnly || request.SortTarget == RangeRequest.Types.SortTarget.Key;

    /// <summary>
    /// Validates a put request. Can return <c>KeyNotProvided</c>, <c>ValueProvided</c> or <c>LeaseProvided</c>.
    /// </summary>
    public static StoreError CheckPut(PutRequest request) =>
        request.Key.IsEmpty ? StoreError.KeyNotProvided
        : request.IgnoreValue && !request.Value.IsEmpty ? StoreError.ValueProvided
        : request.IgnoreLease && request.Lease != 0 ? StoreError.LeaseProvided
        : StoreError.None;

    /// <summary>Returns <c>KeyNotProvided</c> if the key is empty.</summary>
    public static StoreError CheckDeleteRange(DeleteRangeRequest request) =>
        request.Key.IsEmpty ? StoreError.KeyNotProvided : StoreError.None;

    /// <summary>Returns <c>LeaseTtlTooLarge</c> if the TTL exceeds the maximum.</summary>
    public static StoreError CheckLeaseGrant(LeaseGrantRequest request) =>
        request.TTL > MaxLeaseTtlSeconds ? StoreError.LeaseTtlTooLarge : StoreError.None;

    /// <summary>
    /// Validates the name of a new user or role. Returns <c>RequestTooLarge</c> if the name would not fit in an etcd
    /// snapshot.
    /// </summary>
    public static StoreError CheckName(string name) =>
        Encoding.UTF8.GetByteCount(name) > MaxNameBytes ? StoreError.RequestTooLarge : StoreError.None;

    /// <summary>
    /// The limit on the total number of operations in nested transactions, as a multiple of the per-transaction limit.
    /// Operations are checked against each other for overlap. Without this limit, a request of a few hundred kilobytes
    /// could stall all members for seconds.
    /// </summary>
    const int NestedOperationsFactor = 16;

    /// <summary>
    /// Validates a transaction. Can return <c>TooManyOperations</c>, <c>DuplicateKey</c>, or the error of an individual
    /// operation. As in etcd, an empty operation results in <c>KeyNotFound</c>. The operation limit of a nested
    /// transaction is reduced by the operations of its enclosing transactions.
    /// </summary>
    /// <param name="isTranslated">
    /// Whether the keys are in stored form. A tenant's unbounded deletion then has an upper bound, so a put inside a
    /// deleted range is no longer an error.
    /// </param>
    public static StoreError CheckTxn(TxnRequest request, int maxOperations, bool isTranslated = false)
    {
        var error = CheckOperations(request, maxOperations);
        // In the common case, each branch has at most one simple operation, so nothing can overlap.
        if (request is { Success: [] or [{ RequestTxn: null }], Failure: [] or [{ RequestTxn: null }] })
            return error;
        if (error == StoreError.None && CountOperations(request) > (long)maxOperations * NestedOperationsFactor)
            error = StoreError.TooManyOperations;
        return error != StoreError.None ? error : TxnOverlap.Check(request, allowsDeletedPuts: isTranslated);
    }

    static long CountOperations(TxnRequest request) =>
        request.Success.Concat(request.Failure).Sum(operation => 1 + CountNested(operation));

    static long CountNested(RequestOp operation) => operation.RequestTxn is { } nested ? CountOperations(nested) : 0;

    /// <summary>
    /// Returns whether the transaction only reads, in every branch and at every depth. Such a transaction is served
    /// without a log entry, and its permissions are checked as those of a read.
    /// </summary>
    public static bool IsReadOnly(TxnRequest request) => AreReads(request.Success) && AreReads(request.Failure);

    static bool AreReads(RepeatedField<RequestOp> operations)
    {
        for (var i = 0; i < operations.Count; i++)
            if (operations[i].RequestTxn is { } nested ? !IsReadOnly(nested) : !IsRange(operations[i]))
                return false;
        return true;
    }

    /// <summary>
    /// Returns whether the transaction contains only serializable ranges and can be served without contacting the
    /// leader.
    /// </summary>
    public static bool IsSerializable(TxnRequest request) =>
        request
            .Success.Concat(request.Failure)
            .All(operation => IsRange(operation) && operation.RequestRange.Serializable);

    /// <summary>Returns the maximum number of quota bytes that the put needs.</summary>
    public static long QuotaCost(PutRequest request) => SpaceUsage.CostOf(request.Key.Length, request.Value.Length);

    /// <summary>
    /// Returns the maximum number of quota bytes that the more expensive branch needs, or zero if the transaction has
    /// no puts.
    /// </summary>
    public static long QuotaCost(TxnRequest request) =>
        Math.Max(QuotaCost(request.Success), QuotaCost(request.Failure));

    static long QuotaCost(IEnumerable<RequestOp> operations)
    {
        long cost = 0;
        foreach (var operation in operations)
        {
            if (operation.RequestPut is { } put)
                cost += QuotaCost(put);
            else if (operation.RequestTxn is { } txn)
                cost += QuotaCost(txn);
        }
        return cost;
    }

    static bool IsRange(RequestOp operation) => operation.RequestCase == RequestOp.RequestOneofCase.RequestRange;

    static StoreError CheckOperations(TxnRequest request, int maxOperations)
    {
        var operations = Math.Max(request.Compare.Count, Math.Max(request.Success.Count, request.Failure.Count));
        if (operations > maxOperations)
            return StoreError.TooManyOperations;
        foreach (var compare in request.Compare)
            if (compare.Key.IsEmpty)
                return StoreError.KeyNotProvided;
        foreach (var operation in request.Success)
            if (CheckOperation(operation, maxOperations - operations) is not StoreError.None and var error)
                return error;
        foreach (var operation in request.Failure)
            if (CheckOperation(operation, maxOperations - operations) is not StoreError.None and var error)
                return error;
        return StoreError.None;
    }

    static StoreError CheckOperation(RequestOp operation, int maxOperations) =>
        operation.RequestCase switch
        {
            RequestOp.RequestOneofCase.RequestRange => CheckRange(operation.RequestRange),
            RequestOp.RequestOneofCase.RequestPut => CheckPut(operation.RequestPut),
            RequestOp.RequestOneofCase.RequestDeleteRange => CheckDeleteRange(operation.RequestDeleteRange),
            RequestOp.RequestOneofCase.RequestTxn => CheckOperations(operation.RequestTxn, maxOperations),
            _ => StoreError.KeyNotFound,
        };
}
