using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.State.Views;

namespace Store.Simulation;

/// <summary>The compaction points, history floors and tenant usage after one log entry.</summary>
sealed record ModelKeyspaces(List<ModelRegion> Regions, List<(uint Id, long Keys, long Leases, long Bytes)> Usage);

/// <summary>
/// The reference model of a cluster. It adds tenants, permissions, restores and replication to
/// <see cref="ModelStore"/>, and remembers the result of each request.
/// </summary>
sealed class ClusterModel
{
    readonly Dictionary<ulong, ModelResult> results = [];
    readonly Dictionary<LogIndex, ModelKeyspaces> keyspacesAt = [];
    readonly ModelStore store;
    readonly ModelUsage usage;
    readonly ModelAdmission admission;
    readonly ModelTenantCommands tenantCommands;
    readonly ModelKeyUndo restores;
    readonly ModelReplication replication;

    public ClusterModel()
        : this(new ModelStore(), new ModelTenants()) { }

    ClusterModel(ModelStore store, ModelTenants tenants)
    {
        this.store = store;
        Tenants = tenants;
        usage = new ModelUsage(store);
        admission = new ModelAdmission(store, tenants, usage);
        tenantCommands = new ModelTenantCommands(store, tenants, usage);
        restores = new ModelKeyUndo(store, tenants);
        replication = new ModelReplication(store, tenants, usage);
    }

    public Revision Revision => new(store.Revision);

    /// <summary>The compacted revision, or -1 if nothing has been compacted, as in etcd.</summary>
    public long Compacted => Tenants.LowestPoint;

    /// <summary>The ID of the lease that was revoked last, or 0.</summary>
    public long LastRevoked { get; private set; }

    public int LeaseCount => store.Leases.Count;

    public ModelTenants Tenants { get; }

    public IReadOnlyList<ModelEvent> Events => store.Events;

    public IReadOnlyDictionary<string, KeyValue> Live => store.Live;

    public ModelResult? Result(ulong requestId) => results.GetValueOrDefault(requestId);

    /// <inheritdoc cref="ModelStore.At"/>
    public IReadOnlyDictionary<string, KeyValue> At(long revision) => store.At(revision);

    /// <summary>
    /// Returns <c>null</c> if the entry is not a command, or the cluster had no tenants at that time.
    /// </summary>
    public ModelKeyspaces? KeyspacesAt(LogIndex index) => keyspacesAt.GetValueOrDefault(index);

    /// <inheritdoc cref="ModelUsage.LeasesOf"/>
    public List<long> LeasesOf(ModelTenant? tenant) => usage.LeasesOf(tenant);

    /// <summary>Returns the history that a failover starts, which has the changes up to the given revision.</summary>
    /// <remarks>The tenants of a standby can be ahead of its keys, so they are taken over and then verified.</remarks>
    public ClusterModel Fork(long replicated, StateMachine promoted)
    {
        var fork = new ClusterModel(store.Fork(replicated), Tenants.Fork(replicated, promoted.View.Auth.Tenants));
        fork.replication.AdoptPromoted(promoted);
        return fork;
    }

    /// <inheritdoc cref="ModelReplication.TryImport"/>
    public void Import(string name, StateView before, StateMachine state, LogIndex index)
    {
        if (replication.TryImport(name, before, state))
            RecordKeyspaces(index);
    }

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
            _ when admission.Admit(command, lacksSpaceAt) is not StoreError.None and var error => Failed(error),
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

    void RecordKeyspaces(LogIndex index)
    {
        if (Tenants.Regions.Count > 1)
            keyspacesAt[index] = new(
                Tenants.Regions.ConvertAll(region => region with { }),
                Tenants.All.ConvertAll(usage.Recount)
            );
    }

    ModelResult Manage(TenantCommand command, LogIndex index)
    {
        var error = tenantCommands.Apply(command, index);
        return error == StoreError.None ? Ok(header => new TenantResponse { Header = header }) : Failed(error);
    }

    ModelResult Restore(Restore restore)
    {
        var totals = new RestoreTotals();
        var error = restores.Apply(restore, totals);
        return error == StoreError.None
            ? Ok(header => new RestoreResponse { Header = header, Totals = totals })
            : Failed(error);
    }

    ModelResult Trim(TrimHistory trim)
    {
        var tenant = Tenants.All.Find(each => each.Id == trim.Keyspace);
        var regions = trim.HasKeyspace ? Tenants.RegionsOf(tenant) : Tenants.Regions;
        var isDeleted = trim.Keyspace != 0 && tenant is null;
        if (isDeleted)
            regions = regions.FindAll(region => region.Prefix == Keyspace.PrefixOf(trim.Keyspace));
        Tenants.Raise(regions, Math.Min(trim.Revision, Revision.Value), trim.Compact && !isDeleted, floor: true);
        return new(StoreError.None, Revision.Value, null);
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

    ModelResult Revoke(LeaseRevokeRequest revoke)
    {
        if (store.Leases.ContainsKey(revoke.ID))
            LastRevoked = revoke.ID;
        return store.Revoke(revoke.ID);
    }
}
