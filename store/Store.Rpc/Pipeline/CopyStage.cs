using System.Collections.Frozen;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.Security;
using Store.State;

namespace Store.Rpc.Pipeline;

/// <summary>Applies the <see cref="CopyGate"/> to each call. A method that is not listed here returns data.</summary>
/// <param name="gate">The gate, or <c>null</c> if the member is not a copy.</param>
sealed class CopyStage(CopyGate? gate) : RpcStage
{
    /// <summary>
    /// The methods that monitoring and a rolling update need. Like <c>/metrics</c>, they reveal no keys and no users.
    /// </summary>
    static readonly FrozenSet<Type> StatusRequests =
    [
        typeof(StatusRequest),
        typeof(MemberListRequest),
        typeof(MoveLeaderRequest),
        typeof(AuthStatusRequest),
        typeof(Protocol.GrpcHealth.HealthCheckRequest),
        typeof(Protocol.Backup.RoleRequest),
        typeof(Protocol.Backup.ClusterRequest),
        typeof(Protocol.Replication.ReplicationStatusRequest),
        typeof(Protocol.Upgrades.UpgradeStatusRequest),
    ];

    /// <summary>Their streaming methods, such as a snapshot, return data. The others manage the cluster.</summary>
    static readonly FrozenSet<string> AdministrationServices =
    [
        Auth.Descriptor.FullName,
        Cluster.Descriptor.FullName,
        Maintenance.Descriptor.FullName,
        Protocol.Replication.ReplicationService.Descriptor.FullName,
        Protocol.Tenants.TenantService.Descriptor.FullName,
        Protocol.Upgrades.UpgradeService.Descriptor.FullName,
    ];

    public override ValueTask<RpcResult> OnStartAsync(RpcCall call)
    {
        var method = call.Method.Descriptor;
        // Another site has the replication key, which it needs at the source too.
        if (
            gate is null
            || call.Method.Access.AuthenticateLink is not null
            || StatusRequests.Contains(method.InputType.ClrType)
        )
            return default;
        call.Stream?.EndWhen(StoreError.AuthorizationRevoked, gate.Tightened);
        var isAdministration = !method.IsServerStreaming && AdministrationServices.Contains(method.Service.FullName);
        return gate.Rejection(call.Http, isAdministration) is { } rejection ? new(rejection) : default;
    }
}
