using Store.Api.Maintenance;
using Store.History.Health;
using Store.Node;
using Store.Node.Versioning;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Rpc.Calls;
using Store.State;
using Store.State.Auth;
using Store.State.Keyspaces;

namespace Store.History.Service;

/// <summary>Assesses a member's health, and reports the parts of it that etcd's API has no fields for.</summary>
/// <param name="clientCertificateExpiry">Returns <c>null</c> if the client ports do not use TLS.</param>
public sealed class MemberHealthHandler(
    StoreNode member,
    MaintenanceService maintenance,
    BackupStatusCache backups,
    Func<DateTimeOffset?> clientCertificateExpiry,
    TimeProvider time
)
{
    public async ValueTask<RpcResult> HealthAsync(HealthRequest request, RpcCall call)
    {
        var backupState = request.WithBackups ? await backups.ReadAsync(call.Aborted) : null;
        var status = (StatusResponse)(await maintenance.StatusAsync(new(), call)).Message!;
        var view = member.Loop.View;
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var response = new HealthResponse
        {
            Header = status.Header,
            Version = ServerVersion.Product,
            Standby = StandbyOf(view.Replication, nowMs),
        };
        if (call.Tenant is null)
        {
            response.UnreachableMembers.AddRange(member.UnreachablePeers.Select(id => id.Value));
            Add("client", clientCertificateExpiry());
            Add("peer", member.PeerCertificateExpiry);
        }
        response.Assessment = HealthAssessment.Of(
            new(status, view.Replication, nowMs)
            {
                Members = [.. view.Cluster.Members.Values],
                UnreachableMembers = response.UnreachableMembers,
                Certificates = response.Certificates,
                Backups = backupState,
                ShowsAgentMessages =
                    Authorization.Check(view.Auth, call.Credentials, RequiredAccess.Backup, _ => null)
                    == StoreError.None,
            }
        );
        return RpcResult.Of(response);

        void Add(string name, DateTimeOffset? expiry)
        {
            if (expiry is { } end)
                response.Certificates.Add(
                    new CertificateExpiry { Name = name, ExpiresMs = end.ToUnixTimeMilliseconds() }
                );
        }
    }

    static StandbyHealth? StandbyOf(ReplicationView view, long nowMs) =>
        StandbyLag.LinkOf(view) is { } link
            ? new StandbyHealth
            {
                IsShadow = link.IsShadow,
                IsCopying = view.IsCopying,
                IsBlocked = link.Problem is not null,
                LagMs = link.LagMs(nowMs),
                VerifiedMs = link.Link.Verification?.TimeMs ?? 0,
            }
            : null;
}
