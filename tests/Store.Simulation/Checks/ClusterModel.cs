using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.State.Auth;
using Store.State.Mvcc;

namespace Store.Simulation;

/// <summary>
/// The reference model of a cluster. It adds tenants, permissions, restores and replication to
/// <see cref="ModelStore"/>, and remembers the result of each request.
/// </summary>
sealed partial class ClusterModel
{
    readonly Dictionary<ulong, ModelResult> results = [];
    readonly ModelStore store;

    public ClusterModel()
        : this(new()) { }

    ClusterModel(ModelStore store) => this.store = store;

    public Revision Revision => new(store.Revision);

    /// <summary>The compacted revision, or -1 if nothing has been compacted, as in etcd.</summary>
    public long Compacted => Tenants.LowestPoint;

    /// <summary>The ID of the lease that was revoked last, or 0.</summary>
    public long LastRevoked { get; private set; }

    public int LeaseCount => store.Leases.Count;

    public ModelTenants Tenants { get; private init; } = new();

    public IReadOnlyList<ModelEvent> Events => store.Events;

    public IReadOnlyDictionary<string, KeyValue> Live => store.Live;

    public ModelResult? Result(ulong requestId) => results.GetValueOrDefault(requestId);

    /// <inheritdoc cref="ModelStore.At"/>
    public IReadOnlyDictionary<string, KeyValue> At(long revision) => store.At(revision);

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
            Command.OperationOneofCase.Put => store.Put(command.Put),
            Command.OperationOneofCase.DeleteRange => store.Delete(command.DeleteRange),
            Command.OperationOneofCase.Txn => store.Txn(command.Txn),
            Command.OperationOneofCase.Compaction => Compact(command),
            Command.OperationOneofCase.LeaseGrant => store.Grant(
                command.LeaseGrant,
                Tenants.Of(command.Username)?.Id ?? 0
            ),
            Command.OperationOneofCase.LeaseRevoke => Revoke(command.LeaseRevoke),
            Command.OperationOneofCase.Restore => Restore(command.Restore),
            _ => null,
        };
        if (result is not null && command.RequestId != 0)
            results[command.RequestId] = result;
        RecordKeyspaces(index);
    }

    ResponseHeader Header => new() { Revision = Revision.Value };

    ModelResult Ok(Func<ResponseHeader, IMessage> response) => new(StoreError.None, Revision.Value, response(Header));

    ModelResult Failed(StoreError error) => new(error, Revision.Value, null);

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

    ModelResult Revoke(LeaseRevokeRequest revoke)
    {
        if (store.Leases.ContainsKey(revoke.ID))
            LastRevoked = revoke.ID;
        return store.Revoke(revoke.ID);
    }
}
