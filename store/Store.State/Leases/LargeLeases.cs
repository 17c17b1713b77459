using Store.Protocol.Etcdserverpb;

namespace Store.State;

/// <summary>
/// Leases with very many keys. All keys of a lease go in one revision, which takes memory for each of them on every
/// member, and no member may refuse that once the lease has run out. So whoever serves clients refuses the next key
/// while there still is enough. Most stores have no such lease.
/// </summary>
public sealed class LargeLeases
{
    internal const int KeysMin = 50_000;

    public static readonly LargeLeases None = new([]);

    readonly LeaseInfo[] leases;

    LargeLeases(LeaseInfo[] leases) => this.leases = leases;

    internal LargeLeases With(LeaseInfo lease) => leases.Contains(lease) ? this : new([.. leases, lease]);

    internal LargeLeases Without(LeaseInfo lease) =>
        leases.Contains(lease) ? new([.. leases.Where(other => other != lease)]) : this;

    /// <summary>Keys that hang on the lease; zero if it has not very many.</summary>
    public long KeysOf(long lease)
    {
        foreach (var crowded in leases)
            if (crowded.Id.Value == lease)
                return crowded.KeyCount;
        return 0;
    }

    /// <summary>Of the most crowded lease on which the transaction hangs a key.</summary>
    public long KeysOf(TxnRequest request)
    {
        if (leases.Length == 0)
            return 0;
        var most = 0L;
        foreach (var operation in request.Success.Concat(request.Failure))
        {
            var keys = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestPut => KeysOf(operation.RequestPut.Lease),
                RequestOp.RequestOneofCase.RequestTxn => KeysOf(operation.RequestTxn),
                _ => 0,
            };
            most = Math.Max(most, keys);
        }
        return most;
    }
}
