using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Tenants;
using Store.Protocol.V3electionpb;
using Store.Rpc.Calls;
using Store.State;
using Store.State.Keyspaces;

namespace Store.Rpc.Pipeline;

/// <summary>
/// Rejects requests for keys and leases that another cluster serves, and then closes the connection. The client
/// resolves its endpoint again when it reconnects, which is how it reaches the new primary or the tenant's new cluster.
/// </summary>
/// <remarks>
/// This check only makes requests fail early. The fence itself is in the state machine for writes, and follows the read
/// index for linearizable reads (see <see cref="NodeCalls"/>).
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and streams may hold its token.")]
sealed class RoleStage : RpcStage
{
    static readonly FrozenSet<string> KeyServices =
    [
        KV.Descriptor.FullName,
        Watch.Descriptor.FullName,
        Lease.Descriptor.FullName,
        Protocol.V3lockpb.Lock.Descriptor.FullName,
        Election.Descriptor.FullName,
    ];

    readonly INode node;
    readonly bool hasStandbyFlag;
    CancellationTokenSource historyEnded = new();

    /// <param name="hasStandbyFlag">Whether the member was started with <c>--standby-of</c>.</param>
    public RoleStage(INode node, bool hasStandbyFlag)
    {
        this.node = node;
        this.hasStandbyFlag = hasStandbyFlag;
        var published = node.View.Replication;
        node.Published += view =>
        {
            // Do not dispose the canceled source, because streams may still hold its token.
            if (!ReferenceEquals(published, view.Replication) && view.Replication.EndsStreamsOf(published))
                _ = Interlocked.Exchange(ref historyEnded, new()).CancelAsync();
            published = view.Replication;
        };
    }

    /// <summary>The caller's tenant is not known before it has been authenticated, which happens later.</summary>
    KeyspaceState ClusterKeyspace => node.View.KeyspaceStateOf(tenant: 0, hasStandbyFlag);

    public override ValueTask<RpcResult> OnStartAsync(RpcCall call)
    {
        if (call.Stream is null || !ServesKeys(call))
            return default;
        var opened = node.View.Replication;
        call.Stream.IsOutdated = () => node.View.Replication is var now && now != opened && now.EndsStreamsOf(opened);
        call.Stream.EndWhen(StoreError.ClusterFenced, Volatile.Read(ref historyEnded).Token);
        return call.Method.IsDuplex ? OnRequestAsync(call) : default;
    }

    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call)
    {
        var keyspace = ClusterKeyspace;
        if (keyspace.ServesWrites || !ServesKeys(call))
            return default;
        var isLocalRead =
            call.Request is RangeRequest { Serializable: true }
            || call.Method.IsServedByLearners(call.Request)
            || call.Method.Descriptor.Service == Watch.Descriptor;
        return new(isLocalRead ? keyspace.LocalReads : keyspace.Writes);
    }

    /// <summary>A watch stream survives a rejected request, so it must be ended explicitly.</summary>
    public override void OnRequestChecked(RpcCall call, RpcResult result)
    {
        if (!result.Failed || !call.Method.IsDuplex)
            return;
        if (IsServedByAnotherCluster(result.Error) || result.Error == StoreError.TenantSuspended)
            call.Stream!.EndWhen(result.Error, new CancellationToken(canceled: true));
        else if (HasMoved(call))
            call.Stream!.EndWhen(StoreError.TenantUnavailable, new CancellationToken(canceled: true));
    }

    /// <summary>A standby may have discarded its data while a serializable read was waiting.</summary>
    public override RpcResult OnResponse(RpcCall call, RpcResult response)
    {
        if (!node.View.Replication.IsCopying || !ServesKeys(call))
            return response;
        response.Release();
        return StoreError.StandbyCopying;
    }

    public override void OnEnd(RpcCall call)
    {
        if (
            call.Status.StatusCode == Grpc.Core.StatusCode.Unavailable
            && ((!ClusterKeyspace.ServesWrites && ServesKeys(call)) || HasMoved(call))
        )
            call.Connection?.RequestClose("another cluster serves the client's requests");
    }

    static bool ServesKeys(RpcCall call) => KeyServices.Contains(call.Method.Descriptor.Service.FullName);

    static bool IsServedByAnotherCluster(StoreError error) =>
        error is StoreError.NotPrimary or StoreError.StandbyCopying or StoreError.ClusterFenced;

    bool HasMoved(RpcCall call) =>
        call.Tenant is { } tenant && node.View.Auth.Tenants.Find(tenant.Id)?.State == TenantState.Moved;
}
