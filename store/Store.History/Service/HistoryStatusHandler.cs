using Grpc.Core;
using Store.Api.Backups;
using Store.Node.Loop;
using Store.Protocol.History;
using Store.Rpc.Calls;
using Store.Rpc.Security;
using Store.State;
using Store.State.Auth;
using Store.State.History;

namespace Store.History.Service;

/// <summary>Reports the time ranges that the member's history and the backups cover.</summary>
public sealed class HistoryStatusHandler(INode node, MemberIdentity identity, AccessControl access, AgentPool agents)
{
    public async ValueTask<RpcResult> BoundsAsync(BoundsRequest _, RpcCall call)
    {
        if (await node.ReadIndexAsync(call) is not StoreError.None and var error)
            return error;
        using var view = node.View.Pin();
        var scope = HistoryContextFactory.ScopeOf(call, view.View, HistoryScope.KeysOf(call.Tenant, call.Keyspace));
        var reader = new HistoryReader(view, node.Clock.WallMs) { Scope = scope };
        var header = identity.Header(view.View.Revision, node.Status);
        return RpcResult.Of(
            new BoundsResponse
            {
                Header = header,
                Oldest = reader.Oldest,
                Newest = reader.Newest,
            }
        );
    }

    /// <summary>
    /// Returns the backup status. This does not require a leader, because backups matter most after quorum loss.
    /// </summary>
    public async ValueTask<RpcResult> BackupsAsync(BackupsRequest request, RpcCall call)
    {
        var mayBackUp = (await access.AdmitAsync(call.Http, RequiredAccess.Backup)).Error == StoreError.None;
        BackupsResponse response;
        try
        {
            var agent = new AgentSession(agents, call.Client, mayReadData: false, call.Aborted)
            {
                HidesErrors = call.Tenant is not null,
            };
            response = (await agent.QueryAsync(new() { Backups = request }).FirstAsync(call.Aborted)).Backups;
        }
        catch (RpcException e)
        {
            response = new() { UnavailableReason = e.Status.Detail };
        }
        response.Header = identity.Header(node.View.Revision, node.Status);
        if (!mayBackUp)
            Redact(response);
        if (!mayBackUp && node.View.Auth.Tenants.IsInUse)
            RedactSizes(response);
        return RpcResult.Of(response);
    }

    /// <summary>
    /// Removes the backup location from a response, including the error messages that may contain it.
    /// </summary>
    static void Redact(BackupsResponse response)
    {
        response.Location = "";
        response.LastVerification?.Problem = "";
        response.LastFailure?.Problem = "";
        response.Unusable.Clear();
    }

    /// <summary>Removes the fields that reveal how much data the other tenants store and write.</summary>
    static void RedactSizes(BackupsResponse response)
    {
        foreach (var backup in new[] { response.LastFull, response.LastIncremental }.OfType<BackupInfo>())
        {
            backup.Bytes = 0;
            backup.StoredBytes = 0;
        }
        response.LastVerification?.DurationMs = 0;
    }
}
