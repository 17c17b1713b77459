using Store.Protocol.Etcdserverpb;

namespace Store.State.Leases;

/// <summary>
/// Tracks leases that have a very large number of keys. When a lease expires, all of its keys are deleted in one
/// revision. That deletion needs memory for each key on every member, and it cannot be rejected. The serving member
/// therefore stops attaching keys to a lease before the deletion would need too much memory. Most stores have no such
/// leases.
/// </summary>
public sealed class LargeLeases
{
    internal const int MinKeys = 50_000;

    public static readonly LargeLeases None = new([]);

    readonly LeaseInfo[] leases;

    LargeLeases(LeaseInfo[] leases) => this.leases = leases;

    internal LargeLeases With(LeaseInfo lease) => leases.Contains(lease) ? this : new([.. leases, lease]);

    internal LargeLeases Without(LeaseInfo lease) =>
        leases.Contains(lease) ? new([.. leases.Where(other => other != lease)]) : this;

    /// <summary>Returns the number of keys attached to the lease, or zero if it is not a large lease.</summary>
    public long KeyCountOf(long lease)
    {
        foreach (var large in leases)
            if (large.Id.Value == lease)
                return large.KeyCount;
        return 0;
    }

    /// <summary>Returns the key count of the largest lease that the transaction attaches a key to.</summary>
    public long KeyCountOf(TxnRequest request)
    {
        if (leases.Length == 0)
            return 0;
        var largest = 0L;
        foreach (var operation in request.Success.Concat(request.Failure))
        {
            var keys = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestPut => KeyCountOf(operation.RequestPut.Lease),
                RequestOp.RequestOneofCase.RequestTxn => KeyCountOf(operation.RequestTxn),
                _ => 0,
            };
            largest = Math.Max(largest, keys);
        }
        return largest;
    }
}
