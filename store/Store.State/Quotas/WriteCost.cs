using Google.Protobuf;
using Google.Protobuf.Collections;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3electionpb;
using Store.Protocol.V3lockpb;
using Store.State.Requests;
using Store.State.Views;

namespace Store.State.Quotas;

/// <summary>What a request counts toward its tenant's write rate.</summary>
/// <param name="Data">The bytes that the request adds to the log and the history.</param>
/// <param name="Work">
/// The time that the replica thread spends on the request, in bytes that take about as long to write.
/// </param>
/// <param name="CanAdd">Whether the request can add keys or leases.</param>
public readonly record struct WriteCost(long Data, long Work, bool CanAdd)
{
    /// <summary>The fixed cost of a log entry, which limits the rate of small writes.</summary>
    public const long EntryBytes = 512;

    const long BytesPerKey = 16;
    const long BytesPerPut = 512;
    const long TypicalSliceKeys = 2_000;
    const long CompactionBytes = 16 << 10;

    /// <summary>A compaction rewrites the compaction points of all tenants.</summary>
    const long CompactionBytesPerTenant = 64;

    /// <summary>The longest time for which the work of one request can delay later requests.</summary>
    const long MaxWorkSeconds = 10;

    /// <summary>
    /// The key visits that any write may add to its estimate. They suffice to read one large value.
    /// </summary>
    const long UnscheduledVisits = 50_000;

    /// <summary>The key visits that this cost covers when the request is applied, or zero for no limit.</summary>
    public long MaxKeyVisits { get; init; }

    [Flags]
    enum Effects
    {
        None = 0,
        Deletes = 1,
        Puts = 2,
        Copies = 4,
    }

    /// <summary>Returns the cost of a validated request, or <c>null</c> for a read-only transaction.</summary>
    public static WriteCost? Of(StateView view, IMessage request, long requestBytes, CommandCost estimate)
    {
        var effects = EffectsOf(request);
        if (effects == Effects.None)
            return null;
        var copies = (effects & Effects.Copies) != Effects.None;
        return new(
            EntryBytes + requestBytes + (copies ? estimate.ResponseCost : 0),
            request is CompactionRequest
                ? CompactionBytes + CompactionBytesPerTenant * view.Auth.Tenants.All.Length
                : BytesPerKey * (estimate.KeyVisits + estimate.Deletions)
                    + BytesPerPut * Math.Max(0, estimate.Puts - 1),
            (effects & Effects.Puts) != Effects.None
        )
        {
            MaxKeyVisits = request is TxnRequest or PutRequest ? 2 * estimate.KeyVisits + UnscheduledVisits : 0,
        };
    }

    /// <summary>Returns the cost of key visits, in bytes.</summary>
    public static long OfVisits(long keyVisits) => BytesPerKey * Math.Max(0, keyVisits);

    /// <summary>
    /// Returns the time for which deleting keys delays other commands, which ends with the first slice.
    /// </summary>
    public static long OfDeletions(long keys) => BytesPerPut * Math.Min(keys, TypicalSliceKeys);

    /// <summary>Returns the total cost at a rate, in bytes.</summary>
    public long At(long bytesPerSecond) =>
        Data + (Work / MaxWorkSeconds < bytesPerSecond ? Work : bytesPerSecond * MaxWorkSeconds);

    static Effects EffectsOf(IMessage? request) =>
        request switch
        {
            PutRequest put => put.IgnoreValue ? Effects.Puts | Effects.Copies : Effects.Puts,
            TxnRequest txn => EffectsOf(txn.Success) | EffectsOf(txn.Failure),
            DeleteRangeRequest or LeaseRevokeRequest or CompactionRequest => Effects.Deletes,
            UnlockRequest or ResignRequest => Effects.Deletes,
            null => Effects.None,
            _ => Effects.Puts,
        };

    static Effects EffectsOf(RepeatedField<RequestOp> operations)
    {
        var effects = Effects.None;
        for (var i = 0; i < operations.Count; i++)
            effects |= EffectsOf(
                operations[i].RequestPut ?? operations[i].RequestDeleteRange ?? (IMessage?)operations[i].RequestTxn
            );
        return effects;
    }
}
