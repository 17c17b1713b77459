using System.Collections.Immutable;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.State;

namespace Testing.Model;

/// <summary>One change in the model's history.</summary>
/// <param name="Previous">The value before the revision, as watchers receive it.</param>
public sealed record ModelEvent(long Revision, bool IsDelete, KeyValue KeyValue, KeyValue? Previous);

/// <summary>The result that the model expects for a request.</summary>
/// <param name="Response">The response, or <c>null</c> after an error.</param>
public sealed record ModelResult(StoreError Error, long Revision, IMessage? Response);

/// <summary>
/// The reference model of etcd's keys, history and leases. It is deliberately simple, and keeps all keys of every
/// revision. Keys must be ASCII, so that ordinal string order equals byte order.
/// </summary>
public sealed class ModelStore
{
    readonly List<ModelEvent> events = [];

    /// <summary>The keys after each revision that changed any.</summary>
    readonly List<(long Revision, ImmutableSortedDictionary<string, KeyValue> Keys)> states =
    [
        (0, ImmutableSortedDictionary.Create<string, KeyValue>(StringComparer.Ordinal)),
    ];

    /// <summary>The revision at which <see cref="Set"/> and <see cref="Remove"/> record their changes.</summary>
    public long Revision { get; set; } = 1;

    /// <summary>The compacted revision, or -1 if nothing has been compacted, as in etcd.</summary>
    public long Compacted { get; private set; } = -1;

    public IReadOnlyList<ModelEvent> Events => events;

    public ImmutableSortedDictionary<string, KeyValue> Live => states[^1].Keys;

    /// <summary>The leases, each with the ID of the tenant that owns it, or 0.</summary>
    public SortedDictionary<long, uint> Leases { get; } = [];

    ResponseHeader Header => new() { Revision = Revision };

    /// <summary>Returns whether a key is in a range in the form that the etcd API uses.</summary>
    public static bool InRange(string candidate, ByteString key, ByteString end) =>
        end.IsEmpty
            ? candidate == key.ToStringUtf8()
            : string.CompareOrdinal(candidate, key.ToStringUtf8()) >= 0
                && (end.Span is [0] || string.CompareOrdinal(candidate, end.ToStringUtf8()) < 0);

    /// <summary>Returns the keys that were live at the revision.</summary>
    public ImmutableSortedDictionary<string, KeyValue> At(long revision) =>
        states.FindLast(state => state.Revision <= revision).Keys;

    /// <summary>Returns a model that has the changes up to the revision, and no leases.</summary>
    public ModelStore Fork(long revision)
    {
        var fork = new ModelStore { Revision = revision };
        fork.events.AddRange(events.TakeWhile(change => change.Revision <= revision));
        fork.states.AddRange(states.Skip(1).TakeWhile(state => state.Revision <= revision));
        return fork;
    }

    /// <summary>Discards the changes of keys after the revision, and continues from it.</summary>
    public void RollBack(long revision)
    {
        Revision = revision;
        while (events is [.., var last] && last.Revision > revision)
            events.RemoveAt(events.Count - 1);
        while (states[^1].Revision > revision)
            states.RemoveAt(states.Count - 1);
    }

    public ModelResult Range(RangeRequest request) =>
        ValidateRevision(request.Revision) is not StoreError.None and var error ? Failed(error) : Ok(Read(request));

    public ModelResult Put(PutRequest put) =>
        LacksLease(put) ? Failed(StoreError.LeaseNotFound)
        : LacksKey(put, Live) ? Failed(StoreError.KeyNotFound)
        : Ok(Put(put, Revision + 1));

    public ModelResult Delete(DeleteRangeRequest delete) => Ok(Delete(delete, Revision + 1));

    /// <summary>Runs a transaction. Its comparisons see the keys before any write.</summary>
    public ModelResult Txn(TxnRequest txn)
    {
        if (Validate([.. SelectedOperations(txn)]) is not StoreError.None and var error)
            return Failed(error);
        var response = Execute(txn, Revision + 1);
        response.Header = Header;
        return Ok(response);
    }

    public ModelResult Compact(long revision)
    {
        if (revision <= Compacted)
            return Failed(StoreError.Compacted);
        if (revision > Revision)
            return Failed(StoreError.FutureRevision);
        Compacted = revision;
        return Ok(new CompactionResponse { Header = Header });
    }

    public ModelResult Grant(LeaseGrantRequest grant, uint tenant = 0) =>
        Leases.TryAdd(grant.ID, tenant)
            ? Ok(
                new LeaseGrantResponse
                {
                    Header = Header,
                    ID = grant.ID,
                    TTL = grant.TTL,
                }
            )
            : Failed(StoreError.LeaseExists);

    public ModelResult Revoke(long id)
    {
        if (!Leases.Remove(id))
            return Failed(StoreError.LeaseNotFound);
        RemoveAll([.. Live.Values.Where(each => each.Lease == id)], Revision + 1);
        return Ok(new LeaseRevokeResponse { Header = Header });
    }

    /// <summary>Writes a key at the current revision.</summary>
    public void Set(PutRequest put)
    {
        var previous = Live.GetValueOrDefault(put.Key.ToStringUtf8());
        Import(
            new()
            {
                Key = put.Key,
                Value = put.IgnoreValue ? previous!.Value : put.Value,
                Lease = put.IgnoreLease ? previous!.Lease : put.Lease,
                CreateRevision = previous?.CreateRevision ?? Revision,
                ModRevision = Revision,
                Version = (previous?.Version ?? 0) + 1,
            }
        );
    }

    /// <summary>Writes a key at the current revision, with metadata that another store has chosen.</summary>
    public void Import(KeyValue written)
    {
        var key = written.Key.ToStringUtf8();
        Record(new(Revision, false, written, Live.ContainsKey(key) ? Before(key) : null), Live.SetItem(key, written));
    }

    /// <summary>Deletes a live key at the current revision.</summary>
    public void Remove(string key) =>
        Record(
            new(Revision, true, new() { Key = Live[key].Key, ModRevision = Revision }, Before(key)),
            Live.Remove(key)
        );

    StoreError ValidateRevision(long revision) =>
        revision > Revision ? StoreError.FutureRevision
        : revision > 0 && revision < Compacted ? StoreError.Compacted
        : StoreError.None;

    RangeResponse Read(RangeRequest request) =>
        ModelRange.Read(request, request.Revision <= 0 ? Live : At(request.Revision), Header);

    IEnumerable<RequestOp> SelectedOperations(TxnRequest txn) =>
        (txn.Compare.All(compare => ModelCompare.Holds(compare, At(Revision))) ? txn.Success : txn.Failure).SelectMany(
            operation => operation.RequestTxn is { } nested ? SelectedOperations(nested) : [operation]
        );

    StoreError Validate(List<RequestOp> operations)
    {
        var left = Live;
        foreach (var operation in operations)
        {
            if (operation.RequestDeleteRange is { } delete)
                left = left.RemoveRange(
                    ModelRange.Select(left, delete.Key, delete.RangeEnd).Select(kv => kv.Key.ToStringUtf8())
                );
            if (operation.RequestPut is not { } put)
                continue;
            // etcd checks these in the opposite order outside a transaction.
            if (LacksKey(put, left))
                return StoreError.KeyNotFound;
            if (LacksLease(put))
                return StoreError.LeaseNotFound;
        }
        // As in etcd, a negative revision in a transaction is treated as compacted, not as the current revision.
        return operations
            .Select(operation => operation.RequestRange?.Revision ?? 0)
            .Select(revision =>
                revision < 0 && revision < Compacted ? StoreError.Compacted : ValidateRevision(revision)
            )
            .FirstOrDefault(error => error != StoreError.None, StoreError.None);
    }

    TxnResponse Execute(TxnRequest txn, long next)
    {
        var succeeded = txn.Compare.All(compare => ModelCompare.Holds(compare, At(next - 1)));
        var response = new TxnResponse { Header = new(), Succeeded = succeeded };
        foreach (var operation in succeeded ? txn.Success : txn.Failure)
            response.Responses.Add(Execute(operation, next));
        return response;
    }

    ResponseOp Execute(RequestOp operation, long next) =>
        operation switch
        {
            { RequestPut: { } put } => new() { ResponsePut = Put(put, next) },
            { RequestDeleteRange: { } delete } => new() { ResponseDeleteRange = Delete(delete, next) },
            { RequestRange: { } range } => new() { ResponseRange = Read(range) },
            _ => new() { ResponseTxn = Execute(operation.RequestTxn, next) },
        };

    bool LacksLease(PutRequest put) => put.Lease != 0 && !Leases.ContainsKey(put.Lease);

    static bool LacksKey(PutRequest put, ImmutableSortedDictionary<string, KeyValue> state) =>
        (put.IgnoreLease || put.IgnoreValue) && !state.ContainsKey(put.Key.ToStringUtf8());

    PutResponse Put(PutRequest put, long next)
    {
        var previous = Live.GetValueOrDefault(put.Key.ToStringUtf8());
        Revision = next;
        Set(put);
        return new() { Header = Header, PrevKv = put.PrevKv ? previous : null };
    }

    DeleteRangeResponse Delete(DeleteRangeRequest delete, long next)
    {
        var deleted = ModelRange.Select(Live, delete.Key, delete.RangeEnd);
        RemoveAll(deleted, next);
        return new()
        {
            Header = Header,
            Deleted = deleted.Count,
            PrevKvs = { delete.PrevKv ? deleted : [] },
        };
    }

    void RemoveAll(List<KeyValue> keys, long next)
    {
        if (keys.Count > 0)
            Revision = next;
        keys.ForEach(each => Remove(each.Key.ToStringUtf8()));
    }

    KeyValue? Before(string key) => At(Revision - 1).GetValueOrDefault(key);

    void Record(ModelEvent change, ImmutableSortedDictionary<string, KeyValue> keys)
    {
        events.Add(change);
        if (states[^1].Revision == Revision)
            states.RemoveAt(states.Count - 1);
        states.Add((Revision, keys));
    }

    ModelResult Ok(IMessage response) => new(StoreError.None, Revision, response);

    ModelResult Failed(StoreError error) => new(error, Revision, null);
}
