using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Simulation;

/// <summary>One change in the model's history.</summary>
sealed record ModelEvent(long Revision, bool IsDelete, KeyValue KeyValue, KeyValue? Previous);

/// <summary>The result that the model expects for a request.</summary>
sealed record ModelResult(StoreError Error, long Revision, IMessage? Response);

/// <summary>
/// A deliberately simple reference model of the store, consisting of one dictionary and one list of changes. Supports
/// the operations that simulated clients use: put, delete, transactions, compaction, leases and restores.
/// </summary>
sealed partial class ModelStore
{
    readonly SortedDictionary<string, KeyValue> live = new(StringComparer.Ordinal);
    readonly List<ModelEvent> events = [];
    readonly Dictionary<ulong, ModelResult> results = [];
    readonly Dictionary<LogIndex, long> revisionAt = [];

    /// <summary>The leases, each with the ID of the tenant that owns it, or 0.</summary>
    readonly SortedDictionary<long, uint> leases = [];

    public Revision Revision { get; private set; } = Revision.Initial;

    /// <summary>The compacted revision, or -1 if nothing has been compacted, as in etcd.</summary>
    public long Compacted => Tenants.LowestPoint;

    /// <summary>The ID of the lease that was revoked last, or 0.</summary>
    public long LastRevoked { get; private set; }

    public int LeaseCount => leases.Count;

    public ModelTenants Tenants { get; } = new();

    public IReadOnlyList<ModelEvent> Events => events;

    public IReadOnlyDictionary<string, KeyValue> Live => live;

    public ModelResult? Result(ulong requestId) => results.GetValueOrDefault(requestId);

    /// <summary>Returns the keys that were live at the revision.</summary>
    public SortedDictionary<string, KeyValue> At(long revision)
    {
        var state = new SortedDictionary<string, KeyValue>(StringComparer.Ordinal);
        foreach (var change in events)
        {
            if (change.Revision > revision)
                break;
            var key = change.KeyValue.Key.ToStringUtf8();
            if (change.IsDelete)
                state.Remove(key);
            else
                state[key] = change.KeyValue;
        }
        return state;
    }

    /// <summary>Returns whether a key is in a range in the form that the etcd API uses.</summary>
    public static bool InRange(string candidate, ByteString key, ByteString end) =>
        end.IsEmpty
            ? candidate == key.ToStringUtf8()
            : string.CompareOrdinal(candidate, key.ToStringUtf8()) >= 0
                && string.CompareOrdinal(candidate, end.ToStringUtf8()) < 0;

    /// <summary>
    /// Records the last slice of a command. Its result has the latest revision, while its response keeps its own.
    /// </summary>
    public void Finish(Command sliced)
    {
        if (results.TryGetValue(sliced.RequestId, out var result))
            results[sliced.RequestId] = result with { Revision = Revision.Value };
    }

    /// <param name="lacksSpaceAt">See <see cref="SliceStep.LacksSpaceAt"/>.</param>
    public void Apply(LogIndex index, Command command, Revision? lacksSpaceAt)
    {
        var result = command.OperationCase switch
        {
            _ when Admit(command, lacksSpaceAt) is not StoreError.None and var error => Failed(error),
            Command.OperationOneofCase.Tenant => Manage(command.Tenant, index),
            Command.OperationOneofCase.Trim => Trim(command.Trim),
            Command.OperationOneofCase.Put => Put(command.Put),
            Command.OperationOneofCase.DeleteRange => Delete(command.DeleteRange),
            Command.OperationOneofCase.Txn => Txn(command.Txn),
            Command.OperationOneofCase.Compaction => Compact(command),
            Command.OperationOneofCase.LeaseGrant => Grant(command.LeaseGrant, Tenants.Of(command.Username)),
            Command.OperationOneofCase.LeaseRevoke => Revoke(command.LeaseRevoke),
            Command.OperationOneofCase.Restore => Restore(command.Restore),
            _ => null,
        };
        if (result is not null && command.RequestId != 0)
            results[command.RequestId] = result;
        revisionAt[index] = Revision.Value;
        RecordKeyspaces(index);
    }

    ResponseHeader Header => new() { Revision = Revision.Value };

    ModelResult Ok(Func<ResponseHeader, IMessage> response) => new(StoreError.None, Revision.Value, response(Header));

    ModelResult Failed(StoreError error) => new(error, Revision.Value, null);

    ModelResult Put(PutRequest put)
    {
        if (put.Lease != 0 && !leases.ContainsKey(put.Lease))
            return Failed(StoreError.LeaseNotFound);
        Revision = Revision.Next;
        var previous = Set(put);
        return Ok(header => new PutResponse { Header = header, PrevKv = put.PrevKv ? previous : null });
    }

    ModelResult Delete(DeleteRangeRequest delete)
    {
        var response = Delete(delete, Revision.Next);
        return Ok(_ => response);
    }

    /// <param name="next">The revision of the command's changes.</param>
    DeleteRangeResponse Delete(DeleteRangeRequest delete, Revision next)
    {
        var removed = Keys(delete.Key, delete.RangeEnd);
        if (removed.Count > 0)
            Revision = next;
        var previous = removed.ConvertAll(Remove);
        var response = new DeleteRangeResponse { Header = Header, Deleted = previous.Count };
        if (delete.PrevKv)
            response.PrevKvs.AddRange(previous);
        return response;
    }

    /// <summary>Applies a transaction that compares the mod revision of one key, as Kubernetes does.</summary>
    ModelResult Txn(TxnRequest txn)
    {
        var compare = txn.Compare.Single();
        var key = compare.Key.ToStringUtf8();
        var succeeded = (live.TryGetValue(key, out var now) ? now.ModRevision : 0) == compare.ModRevision;
        var next = Revision.Next;
        var responses = (succeeded ? txn.Success : txn.Failure).Select(each => Operation(each, next)).ToList();
        return Ok(header =>
        {
            var response = new TxnResponse { Header = header, Succeeded = succeeded };
            response.Responses.AddRange(responses);
            return response;
        });
    }

    ResponseOp Operation(RequestOp operation, Revision next)
    {
        switch (operation.RequestCase)
        {
            case RequestOp.RequestOneofCase.RequestPut:
                Revision = next;
                Set(operation.RequestPut);
                return new() { ResponsePut = new() { Header = Header } };
            case RequestOp.RequestOneofCase.RequestDeleteRange:
                return new() { ResponseDeleteRange = Delete(operation.RequestDeleteRange, next) };
            default:
                var range = new RangeResponse { Header = Header };
                foreach (var key in Keys(operation.RequestRange.Key, operation.RequestRange.RangeEnd))
                    range.Kvs.Add(live[key]);
                range.Count = range.Kvs.Count;
                return new() { ResponseRange = range };
        }
    }

    ModelResult Compact(Command command)
    {
        var (compaction, tenant) = (command.Compaction, Tenants.Of(command.Username));
        var isRoot = command.Username is "" or AuthView.Root;
        if (compaction.Revision <= (isRoot ? Compacted : Tenants.PointOf(tenant?.Prefix ?? ByteString.Empty)))
            return Failed(StoreError.Compacted);
        if (compaction.Revision > Revision.Value)
            return Failed(StoreError.FutureRevision);
        var regions = isRoot ? Tenants.Regions : Tenants.RegionsOf(tenant);
        Tenants.Raise(regions, compaction.Revision, point: true, floor: !command.RetainHistory);
        return Ok(header => new CompactionResponse { Header = header });
    }

    ModelResult Grant(LeaseGrantRequest grant, ModelTenant? owner)
    {
        if (!leases.TryAdd(grant.ID, owner?.Id ?? 0))
            return Failed(StoreError.LeaseExists);
        return Ok(header => new LeaseGrantResponse
        {
            Header = header,
            ID = grant.ID,
            TTL = grant.TTL,
        });
    }

    ModelResult Revoke(LeaseRevokeRequest revoke)
    {
        if (!leases.Remove(revoke.ID))
            return Failed(StoreError.LeaseNotFound);
        LastRevoked = revoke.ID;
        var attached = live.Where(pair => pair.Value.Lease == revoke.ID).Select(pair => pair.Key).ToList();
        if (attached.Count > 0)
            Revision = Revision.Next;
        attached.ForEach(key => Remove(key));
        return Ok(header => new LeaseRevokeResponse { Header = header });
    }

    KeyValue? Set(PutRequest put)
    {
        var key = put.Key.ToStringUtf8();
        var previous = live.GetValueOrDefault(key);
        var next = new KeyValue
        {
            Key = put.Key,
            Value = put.Value,
            CreateRevision = previous?.CreateRevision ?? Revision.Value,
            ModRevision = Revision.Value,
            Version = (previous?.Version ?? 0) + 1,
            Lease = put.Lease,
        };
        live[key] = next;
        events.Add(new(Revision.Value, false, next, previous));
        return previous;
    }

    KeyValue Remove(string key)
    {
        live.Remove(key, out var previous);
        events.Add(new(Revision.Value, true, new() { Key = previous!.Key, ModRevision = Revision.Value }, previous));
        return previous;
    }

    List<string> Keys(ByteString key, ByteString end) => [.. live.Keys.Where(each => InRange(each, key, end))];
}
