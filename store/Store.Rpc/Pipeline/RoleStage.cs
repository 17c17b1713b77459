using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;
using Store.Node.Loop;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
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
    /// <summary>Longer than sites take to make contact. It ends the requests of a member without a leader.</summary>
    static readonly TimeSpan MaxStartupWait = TimeSpan.FromSeconds(15);

    static readonly FrozenSet<string> KeyServices =
    [
        KV.Descriptor.FullName,
        Watch.Descriptor.FullName,
        Lease.Descriptor.FullName,
        Protocol.V3lockpb.Lock.Descriptor.FullName,
        Election.Descriptor.FullName,
    ];

    /// <summary>The services whose writes may be needed to start, and do not change the replicated data.</summary>
    static readonly FrozenSet<string> SiteServices = [Cluster.Descriptor.FullName, Maintenance.Descriptor.FullName];

    readonly INode node;
    readonly MemberRole role;
    CancellationTokenSource historyEnded = new();

    public RoleStage(INode node, MemberRole role)
    {
        this.node = node;
        this.role = role;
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
    KeyspaceState ClusterKeyspace => role.KeyspaceIn(node.View);

    public override ValueTask<RpcResult> OnStartAsync(RpcCall call)
    {
        if (call.Stream is null || !ServesKeys(call))
            return default;
        var opened = node.View.Replication;
        call.Stream.IsOutdated = () => node.View.Replication is var now && now != opened && now.EndsStreamsOf(opened);
        call.Stream.EndWhen(StoreError.ClusterFenced, Volatile.Read(ref historyEnded).Token);
        return call.Method.IsDuplex ? OnRequestAsync(call) : default;
    }

    public override ValueTask<RpcResult> OnRequestAsync(RpcCall call) =>
        Check(call) is var error && error == StoreError.ClusterWaiting ? CheckAfterStartupAsync(call) : new(error);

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

    /// <summary>
    /// A standby may have discarded its data while a serializable read was waiting. A primary may have been paused
    /// during a request, and must not acknowledge it without knowing that it still is the primary.
    /// </summary>
    public override RpcResult OnResponse(RpcCall call, RpcResult response)
    {
        var view = node.View;
        var isInterrupted = role.IsUnconfirmed(view) && !IsLocalRead(call);
        if (!(view.Replication.IsCopying || isInterrupted) || !ServesKeys(call))
            return response;
        response.Release();
        return isInterrupted ? StoreError.Timeout : StoreError.StandbyCopying;
    }

    public override void OnEnd(RpcCall call)
    {
        if (IsServedByAnotherCluster(call.Stream?.EndReason ?? call.Error))
            NamePrimary(call);
        if ((call.Stream?.EndReason ?? call.Error) == StoreError.ClusterWaiting && role.AwaitsResume(node.View))
            call.Status = new(call.Status.StatusCode, $"{call.Status.Detail} ({MemberRole.ResumeAdvice})");
        if (
            call.Status.StatusCode == Grpc.Core.StatusCode.Unavailable
            && ((!ClusterKeyspace.ServesWrites && ServesKeys(call)) || HasMoved(call))
        )
            call.Connection?.RequestClose("another cluster serves the client's requests");
    }

    StoreError Check(RpcCall call)
    {
        var keyspace = ClusterKeyspace;
        if (keyspace.ServesWrites)
            return StoreError.None;
        // The state machine checks the other writes, but it cannot know that this member is still starting. They wait
        // in every role, because a member that is promoted while it starts would doubt its own promotion.
        if (!ServesKeys(call))
            return !role.Confirmation.IsValid && WritesData(call) && !MayEndWait(call)
                ? StoreError.ClusterWaiting
                : StoreError.None;
        return IsLocalRead(call) ? keyspace.LocalReads : keyspace.Writes;
    }

    /// <summary>A switchover that has already fenced this cluster can complete or be canceled.</summary>
    bool MayEndWait(RpcCall call) =>
        role.Confirmation.IsWaiting
        && call.Request switch
        {
            ResumeRequest or PromoteRequest { Tenant: "" } or UnfenceRequest { Tenant: 0 } => true,
            FenceRequest { Identity.Tenant: 0 } => node.View.Replication.Role == ClusterRole.Fenced,
            _ => false,
        };

    static bool IsLocalRead(RpcCall call) =>
        call.Request is RangeRequest { Serializable: true }
        || call.Method.IsServedByLearners(call.Request)
        || call.Method.Descriptor.Service == Watch.Descriptor;

    /// <summary>
    /// etcd's clients do not retry writes, so a rejection during each restart would reach applications.
    /// </summary>
    async ValueTask<RpcResult> CheckAfterStartupAsync(RpcCall call)
    {
        var outcome = role.Confirmation.Outcome;
        if (!role.Confirmation.IsValid)
            await outcome
                .WaitAsync(MaxStartupWait, call.Aborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Check(call) is var error && error == StoreError.ClusterWaiting && !node.HasLeader
            ? StoreError.NoLeader
            : error;
    }

    /// <summary>A tenant's own endpoint does not reveal the addresses of the sites.</summary>
    void NamePrimary(RpcCall call)
    {
        var view = node.View;
        if (call.Connection?.PinnedTenant is null && string.Join(',', role.PrimaryUrls(view)) is { Length: > 0 } urls)
            call.Status = new(
                call.Status.StatusCode,
                $"{call.Status.Detail} (the last known primary is site {view.Replication.Latest!.Site} at {urls})"
            );
    }

    /// <summary>An administrator must be able to log in, which is a public write, and to detach the cluster.</summary>
    static bool WritesData(RpcCall call) =>
        call.Method.Has(MethodTraits.Writes)
        && call.Method.Access != AccessRule.Public
        && call.Request is not CancelRequest { Tenant: "", Remove: true }
        && !SiteServices.Contains(call.Method.Descriptor.Service.FullName);

    static bool ServesKeys(RpcCall call) => KeyServices.Contains(call.Method.Descriptor.Service.FullName);

    static bool IsServedByAnotherCluster(StoreError error) =>
        error
            is StoreError.NotPrimary
                or StoreError.StandbyCopying
                or StoreError.ClusterFenced
                or StoreError.ClusterWaiting;

    bool HasMoved(RpcCall call) =>
        call.Tenant is { } tenant && node.View.Auth.Tenants.Find(tenant.Id)?.State == TenantState.Moved;
}
