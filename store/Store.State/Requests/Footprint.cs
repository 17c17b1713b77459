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

    /// <inheritdoc cref="NeedsCompleteState"/>
    public static Footprint CompleteState => new() { NeedsCompleteState = true };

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
    /// Whether the command must wait for any sliced command, whatever its keys are. For example, a compaction must not
    /// pass an incomplete revision, a new tenant could not measure its usage, and only one sliced command runs at once.
    /// </summary>
    public bool NeedsCompleteState { get; private set; }

    public static Footprint Of(PutRequest put) => new Footprint().Add(put);

    public static Footprint Of(DeleteRangeRequest delete) => new Footprint().Add(delete);

    public static Footprint Of(TxnRequest txn) => new Footprint().Add(txn);

    /// <inheritdoc cref="ConditionalWrites"/>
    public static Footprint ConditionalWrite(ByteString key, ByteString rangeEnd) =>
        ConditionalWrites([new KeyOrRange(key, rangeEnd)]);

    /// <summary>Returns the footprint of a command that reads the complete state to decide what it writes.</summary>
    public static Footprint ConditionalWrites(IEnumerable<KeyOrRange> keys)
    {
        var footprint = new Footprint { NeedsCompleteState = true, IsConditional = true };
        footprint.writes.AddRange(keys);
        return footprint;
    }

    /// <summary>Sets <see cref="NeedsCompleteState"/> and returns this footprint.</summary>
    public Footprint NeedingCompleteState(bool isNeeded)
    {
        NeedsCompleteState = isNeeded;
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
