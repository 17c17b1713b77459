using Grpc.Core;
using Operator.Controller.Errors;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.Protocol.Upgrades;

namespace Operator.Controller.Members;

/// <summary>A member rejected a change, or did not respond.</summary>
sealed record MemberError(StatusCode Code, string Detail) : ReconcileError($"{Code}: {Detail}");

/// <summary>
/// Sends gRPC requests to one member during one reconcile. All requests use the same token, deadline settings and error
/// handling.
/// </summary>
/// <param name="channel">Returns the member's connection, which adds the token to each call.</param>
/// <param name="deadlines">
/// Whether calls have gRPC deadlines. Pass <c>false</c> when time is simulated, because gRPC uses the system clock.
/// </param>
sealed class MemberSession(Func<CallInvoker> channel, bool deadlines, CancellationToken cancellation)
{
    /// <summary>Long enough for an error that describes both the retained history and the backups.</summary>
    const int MaxDetailLength = 500;

    public Cluster.ClusterClient Cluster => new(channel());
    public Maintenance.MaintenanceClient Maintenance => new(channel());
    public Auth.AuthClient Auth => new(channel());
    public Backup.BackupClient Backup => new(channel());
    public TenantService.TenantServiceClient Tenants => new(channel());
    public ReplicationService.ReplicationServiceClient Replication => new(channel());
    public UpgradeService.UpgradeServiceClient Upgrades => new(channel());

    /// <summary>The options for a call that the member serves from memory.</summary>
    public CallOptions ShortTimeout => Options(TimeSpan.FromSeconds(2));

    /// <summary>The options for a call that needs a Raft proposal or a password hash.</summary>
    public CallOptions LongTimeout => Options(TimeSpan.FromSeconds(7));

    /// <summary>
    /// Runs a call and converts any exception to an error value. A member can fail in arbitrary ways, because a tenant
    /// can run any program in the member's pod.
    /// </summary>
    public async Task<T> TryAsync<T>(Func<Task<T>> call, Func<MemberError, T> onError)
    {
        try
        {
            return await call();
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            return onError(
                failure is RpcException rpc
                    ? new(rpc.StatusCode, Quote(rpc.Status))
                    : new(StatusCode.Unknown, $"the member's response is invalid ({failure.GetType().Name})")
            );
        }
    }

    public Task<ReconcileError?> ChangeAsync(Func<Task> change) =>
        TryAsync<ReconcileError?>(
            async () =>
            {
                await change();
                return null;
            },
            error => error
        );

    /// <summary>
    /// Returns error text that is safe to show in the status. The text is included only if it is a short line that the
    /// member itself sent. Transport errors are never included.
    /// </summary>
    static string Quote(Status status) =>
        status is { DebugException: null, Detail.Length: <= MaxDetailLength } && !status.Detail.Any(char.IsControl)
            ? status.Detail
            : "see the member's log for details";

    public CallOptions Options(TimeSpan timeout) =>
        new(deadline: deadlines ? DateTime.UtcNow + timeout : null, cancellationToken: cancellation);
}
