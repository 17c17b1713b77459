using Grpc.Core;
using Operator.Controller.Errors;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;

namespace Operator.Controller.Members;

/// <summary>A member rejected a change, or did not respond.</summary>
sealed record MemberError(StatusCode Code, string Detail) : ReconcileError($"{Code}: {Detail}");

/// <summary>The gRPC calls of one reconcile to one member, with their token, deadlines and error handling.</summary>
/// <param name="token">Null for unauthenticated calls.</param>
/// <param name="deadlines">False on virtual time, because gRPC uses the system clock.</param>
sealed class MemberSession(Func<CallInvoker> channel, string? token, bool deadlines, CancellationToken cancellation)
{
    const int MaxDetailLength = 200;

    public Cluster.ClusterClient Cluster => new(channel());
    public Maintenance.MaintenanceClient Maintenance => new(channel());
    public Auth.AuthClient Auth => new(channel());
    public Backup.BackupClient Backup => new(channel());

    /// <summary>For a call that the member answers from memory.</summary>
    public CallOptions Fast => Options(TimeSpan.FromSeconds(2));

    /// <summary>For a call that needs a Raft proposal or a password hash.</summary>
    public CallOptions Slow => Options(TimeSpan.FromSeconds(7));

    /// <summary>Maps every failure to a value: a tenant can run any program in a member's pod.</summary>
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

    /// <summary>Only a short line that the member itself sent may appear in status, not a transport error.</summary>
    static string Quote(Status status) =>
        status is { DebugException: null, Detail.Length: <= MaxDetailLength } && !status.Detail.Any(char.IsControl)
            ? status.Detail
            : "the member's log says why";

    CallOptions Options(TimeSpan timeout) =>
        new(
            token is null ? null : new Metadata { { "token", token } },
            deadlines ? DateTime.UtcNow + timeout : null,
            cancellation
        );
}
