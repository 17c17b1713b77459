using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.State.Mvcc;

namespace Store.State.Requests;

/// <summary>A key or a range of keys in the form of the etcd API, in which an empty end denotes a single key.</summary>
readonly record struct KeyOrRange(ByteString Key, ByteString End)
{
    public KeyRange Range => new(Key.Span, End.Span);

    public static KeyOrRange Single(ByteString key) => new(key, ByteString.Empty);
}

/// <summary>
/// The keys and leases that a command may read or write, on any branch of a transaction. It decides whether the command
/// must wait for a sliced command, and which keys a salvage can no longer verify.
/// </summary>
sealed class Footprint
{
    readonly List<KeyOrRange> writes = [];
    readonly List<RangeRequest> reads = [];
    readonly List<Compare> compares = [];

    public static Footprint None => new();

    /// <summary>The footprint of a command that waits for any sliced command, whatever its keys are.</summary>
    public static Footprint CompleteState => new() { Barrier = RevisionMap.Uniform(long.MaxValue) };

    public IReadOnlyList<KeyOrRange> Writes => writes;

    public IReadOnlyList<RangeRequest> Reads => reads;

    public IReadOnlyList<Compare> Compares => compares;

    /// <summary>The ID of the lease that the command grants, or zero.</summary>
    public long GrantedLease { get; init; }

    /// <summary>The ID of the lease that the command revokes together with its keys, or zero.</summary>
    public long RevokedLease { get; init; }

    /// <summary>Whether the command's writes depend on the state to which it is applied.</summary>
    public bool IsConditional { get; private set; }

    /// <summary>
    /// For each key, the revision up to which no sliced command may still need its history. For example, a compaction
    /// must not pass an incomplete revision, but only in the keyspace that it compacts.
    /// </summary>
    public RevisionMap? Barrier { get; init; }

    public static Footprint Of(PutRequest put) => new Footprint().Add(put);

    public static Footprint Of(DeleteRangeRequest delete) => new Footprint().Add(delete);

    public static Footprint Of(TxnRequest txn) => new Footprint().Add(txn);

    /// <summary>
    /// Returns the footprint of a command that waits for any sliced command on the given keys. For example, a new
    /// tenant could not measure its usage.
    /// </summary>
    public static Footprint CompleteKeys(KeySpan? keys) =>
        keys is { } span ? new() { Barrier = RevisionMap.Of([(span, long.MaxValue)], RevisionMap.Never) } : None;

    /// <summary>Adds keys whose new values depend on the state, and returns this footprint.</summary>
    public Footprint WithConditionalWrites(IEnumerable<KeyOrRange> keys)
    {
        IsConditional = true;
        writes.AddRange(keys);
        return this;
    }

    Footprint Add(PutRequest put)
    {
        writes.Add(KeyOrRange.Single(put.Key));
        IsConditional |= put.IgnoreValue || put.IgnoreLease || put.Lease != 0;
        return this;
    }

    Footprint Add(DeleteRangeRequest delete)
    {
        writes.Add(new KeyOrRange(delete.Key, delete.RangeEnd));
        return this;
    }

    /// <summary>The failure branch of a transaction without comparisons never runs.</summary>
    Footprint Add(TxnRequest txn)
    {
        compares.AddRange(txn.Compare);
        IsConditional |= txn.Compare.Count > 0;
        foreach (var operation in txn.Compare.Count > 0 ? txn.Success.Concat(txn.Failure) : txn.Success)
        {
            if (operation.RequestRange is { } range)
                reads.Add(range);
            else if (operation.RequestPut is { } put)
                Add(put);
            else if (operation.RequestDeleteRange is { } delete)
                Add(delete);
            else if (operation.RequestTxn is { } nested)
                Add(nested);
        }
        return this;
    }
}
