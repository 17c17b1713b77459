using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Mvcc;

namespace Store.State.Commands;

/// <summary>
/// What a write needs from the reserve of a full state. Writes that are rarer and smaller may use more of the reserve,
/// so a steady stream of other writes cannot use up the room for them.
/// </summary>
/// <remarks>
/// In Kubernetes, for example, the heartbeats of nodes and controllers get half. The updates that mark an object as
/// deleted or remove its finalizers get three quarters, and so do the API server's leases. The transaction with which
/// the API servers agree on who compacts gets all of it.
/// </remarks>
/// <param name="Bytes">The memory that the write can add.</param>
/// <param name="Quarters">The part of the reserve up to which the write is admitted.</param>
readonly record struct ReserveClaim(long Bytes, int Quarters)
{
    const int FrequentWrite = 2,
        RareWrite = 3,
        Coordination = 4;

    /// <summary>A key with this many uncompacted revisions is written frequently.</summary>
    const int FrequentRevisions = 8;

    /// <summary>The size of a key and a value that can hold a counter or a name, but no document.</summary>
    const int MaxCoordinationBytes = 64;

    /// <summary>Returns the claim of a command, or <c>null</c> if the command must wait for free memory.</summary>
    /// <param name="hasRoomAfterCompaction">Whether only history keeps the state from accepting new keys.</param>
    public static ReserveClaim? Of(MvccStore store, Command command, bool hasRoomAfterCompaction)
    {
        if (command.LeaseGrant is not null)
            return new ReserveClaim(ResidentCost.Lease, RareWrite);
        List<PutRequest> puts = command.Put is { } single ? [single] : [.. PutsOf(command.Txn)];
        if (puts.Count == 0)
            return null;
        var coordinates = command.Txn is { Compare.Count: > 0 } && puts is [var only] && IsTiny(only);
        if (coordinates && hasRoomAfterCompaction && store.Find(puts[0].Key.Span) is null)
            return new ReserveClaim(ResidentCost.ForLiveKey(puts[0].Key.Length, lease: 0), Coordination);
        if (puts.Exists(put => StateGrowth.Of(store, put) == Growth.Entries))
            return null;
        var bytes = puts.Count * ResidentCost.OlderRevision;
        if (puts.Exists(put => IsWrittenFrequently(store, put.Key.Span)))
            return new ReserveClaim(bytes, FrequentWrite);
        return new ReserveClaim(bytes, coordinates ? Coordination : RareWrite);
    }

    static bool IsTiny(PutRequest put) => put.Lease == 0 && put.Key.Length + put.Value.Length <= MaxCoordinationBytes;

    static bool IsWrittenFrequently(MvccStore store, ReadOnlySpan<byte> key) =>
        store.Find(key)?.OlderCountAfter(store.Points.At(key)) >= FrequentRevisions;

    static IEnumerable<PutRequest> PutsOf(TxnRequest? txn) =>
        txn is null
            ? []
            : txn
                .Success.Concat(txn.Failure)
                .SelectMany(operation => operation.RequestPut is { } put ? [put] : PutsOf(operation.RequestTxn));
}
