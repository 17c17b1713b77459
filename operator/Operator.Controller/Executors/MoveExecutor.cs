using Grpc.Core;
using Operator.Controller.Errors;
using Operator.Controller.Members;
using Operator.Core.Model;
using Operator.Core.Tenants;

namespace Operator.Controller.Executors;

/// <summary>Sends the replication requests of a tenant's move.</summary>
sealed class MoveExecutor(TenantHosts hosts)
{
    public async Task<ReconcileError?> ExecuteAsync(
        TenantView view,
        MoveStep.LinkChange step,
        CancellationToken cancellation
    )
    {
        var name = view.Tenant.StoreName;
        var receiver = step is MoveStep.Unfence ? view : view.OtherClusterView!;
        if (hosts.Connect(receiver.Cluster!, cancellation)?.Replication is not { } client)
            return new NoMemberAvailableError();
        return step switch
        {
            MoveStep.Follow => await FollowAsync(client, view),
            // Follow is repeated first, because it fails if the link has another source. An earlier StoreTenant may
            // have left such a link, which must not be promoted.
            MoveStep.SwitchOver => await FollowAsync(client, view) ?? await client.PromoteAsync(name),
            MoveStep.Cancel cancel => await client.CancelAsync(name, remove: true, cancel.Force),
            MoveStep.Unfence => await client.PromoteAsync(name, force: true),
        };
    }

    /// <summary>Returns the condition that reports a failed step.</summary>
    public static ConditionValue Describe(MoveStep step, ReconcileError error) =>
        error switch
        {
            MemberError { Code: StatusCode.ResourceExhausted } full => MovePolicy.TooLarge(full.Detail),
            MemberError
            {
                Code: StatusCode.FailedPrecondition or StatusCode.AlreadyExists or StatusCode.Unimplemented
            } rejected => MovePolicy.Rejected(rejected.Detail),
            _ => MovePolicy.Interrupted($"{step} failed: {error}"),
        };

    async Task<ReconcileError?> FollowAsync(ReplicationClient target, TenantView view) =>
        hosts.Find(view.Cluster!)?.Access is { } access
            ? await target.FollowAsync(view.Tenant.StoreName, access.ToSource(view.Tenant.StoreName))
            : new NoMemberAvailableError();
}
