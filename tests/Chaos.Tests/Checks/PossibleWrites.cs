using Google.Protobuf;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.Protocol.V3lockpb;

namespace Chaos.Tests;

/// <summary>The writes that may have taken effect at a revision that no response names.</summary>
sealed class PossibleWrites(IEnumerable<Call> calls)
{
    /// <summary>
    /// The writes by each value that they put, or by the empty value. Deletions without a put are the only writes that
    /// can have the same effect as another. One that compares the key's revision can explain no other change, so it is
    /// chosen first. Of the others, the earliest one is always a valid choice.
    /// </summary>
    readonly ILookup<ByteString, (Call Call, IMessage Write)> byValue = (
        from call in calls.OrderBy(call => call.Start)
        from write in WritesOf(call)
        from value in ValuesOf(write).DefaultIfEmpty(ByteString.Empty)
        select (Value: value, Call: call, Write: write)
    ).ToLookup(each => each.Value, each => (each.Call, each.Write));

    readonly List<Call> restores =
    [
        .. calls.Where(call => call is { Request: RestoreRequest, Outcome: Outcome.Unknown }),
    ];
    readonly HashSet<(Call, IMessage)> used = [];

    public static IEnumerable<ByteString> ValuesOf(IMessage? request) =>
        request switch
        {
            PutRequest put => [put.Value],
            TxnRequest txn => txn.Success.Concat(txn.Failure).SelectMany(operation => ValuesOf(operation.RequestPut)),
            _ => [],
        };

    /// <summary>Finds a write that produces the events of one revision, and uses it up.</summary>
    /// <param name="seen">A time by which the revision existed.</param>
    /// <param name="tryApply">Applies a write to the model if it produces the events.</param>
    public bool TryUse(IReadOnlyList<Event> events, TimeSpan seen, Func<IMessage, bool> tryApply)
    {
        // A restore can look like a deletion or another restore. Using up the wrong one would cause a false alarm.
        if (restores.Exists(restore => restore.Start < seen && tryApply(restore.Request)))
            return true;
        return byValue[events[0].Kv.Value]
            .TakeWhile(each => each.Call.Start < seen)
            .OrderByDescending(each => each.Write is TxnRequest)
            .Where(each => !used.Contains(each) && MayChange(each.Write, events[0].Kv.Key) && tryApply(each.Write))
            .Any(used.Add);
    }

    static bool MayChange(IMessage? write, ByteString key) =>
        write switch
        {
            PutRequest put => put.Key == key,
            DeleteRangeRequest delete => key.Span.StartsWith(delete.Key.Span),
            TxnRequest txn => txn
                .Success.Concat(txn.Failure)
                .Any(operation => MayChange(operation.RequestPut, key) || MayChange(operation.RequestDeleteRange, key)),
            _ => false,
        };

    static IEnumerable<IMessage> WritesOf(Call call) =>
        (call.Request, call.Outcome) switch
        {
            (PutRequest or DeleteRangeRequest or TxnRequest, Outcome.Unknown) => [call.Request],
            (LockRequest request, Outcome.Acknowledged) => [Enqueue(request)],
            // A call that fails while it waits for the lock removes its key again.
            (LockRequest request, _) => [Enqueue(request), new DeleteRangeRequest { Key = Enqueue(request).Key }],
            (UnlockRequest request, not Outcome.Rejected) => [new DeleteRangeRequest { Key = request.Key }],
            _ => [],
        };

    static PutRequest Enqueue(LockRequest request) =>
        new() { Key = Keys.Locks[$"{request.Lease:x}"], Lease = request.Lease };
}
