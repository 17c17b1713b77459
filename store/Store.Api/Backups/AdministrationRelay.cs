using Store.Protocol.Backup;
using Store.Rpc.Calls;

namespace Store.Api.Backups;

/// <summary>Passes <c>Backup.Administer</c> to the agent, which has the credentials of the backup location.</summary>
static class AdministrationRelay
{
    public static async Task RunAsync(AgentPool agents, AdministerRequest request, RpcCall call)
    {
        // A client has one session at a time, and this one must not hold up the caller's history queries.
        var agent = new AgentSession(agents, new("administration"), mayReadData: true, call.Aborted);
        await foreach (var response in agent.QueryAsync(new() { Administer = request }))
        {
            call.Stream!.ThrowIfRevoked();
            await call.Stream.WriteAsync(response.Administer ?? throw AgentErrors.InvalidResponse, call.Aborted);
        }
    }
}
