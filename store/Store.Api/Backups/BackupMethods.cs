using Store.Protocol.Backup;
using Store.Rpc.Calls;
using Store.State.Auth;
using static Store.Rpc.Calls.AccessRule;
using static Store.Rpc.Calls.MethodTraits;

namespace Store.Api.Backups;

/// <summary>Defines the method table entries for the backup service.</summary>
public static class BackupMethods
{
    public static RpcMethod[] Create(BackupService backups, AgentPool agents)
    {
        const MethodTraits Traits = Unmetered | OnLearners;
        var backupAccess = Require(RequiredAccess.Backup);
        return
        [
            new ServerStream<CopyRequest>(backups.CopyAsync, backupAccess, Traits),
            new Unary<RoleRequest>(BackupService.RoleAsync, AnyUser, Traits) { Flow = FlowClass.Exempt },
            new Unary<ClusterRequest>(backups.ClusterAsync, backupAccess, Traits) { Flow = FlowClass.Exempt },
            new Duplex<AgentResponse>(agents.ServeAsync, backupAccess, Traits),
            new ServerStream<AdministerRequest>(
                (request, call) => AdministrationRelay.RunAsync(agents, request, call),
                RootOnly,
                Traits | ManagesAuth
            )
            {
                Subject = request => new(request) { IsDryRun = request.DryRun },
            },
        ];
    }
}
