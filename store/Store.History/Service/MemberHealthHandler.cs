using Store.Node;
using Store.Node.Versioning;
using Store.Protocol.History;
using Store.Protocol.Replication;
using Store.Rpc.Calls;
using Store.State.Keyspaces;

namespace Store.History.Service;

/// <summary>Reports the parts of a member's health that etcd's API has no fields for.</summary>
/// <param name="clientCertificateExpiry">Returns <c>null</c> if the client ports do not use TLS.</param>
public sealed class MemberHealthHandler(
    StoreNode member,
    Func<DateTimeOffset?> clientCertificateExpiry,
    TimeProvider time
)
{
    public ValueTask<RpcResult> HealthAsync(HealthRequest _, RpcCall call)
    {
        var response = new HealthResponse
        {
            Header = member.Identity.Header(member.Loop.View.Revision, member.Loop.Status),
            Version = ServerVersion.Product,
            Standby = StandbyOf(member.Loop.View.Replication, time.GetUtcNow().ToUnixTimeMilliseconds()),
        };
        if (call.Tenant is null)
        {
            response.UnreachableMembers.AddRange(member.UnreachablePeers.Select(id => id.Value));
            Add("client", clientCertificateExpiry());
            Add("peer", member.PeerCertificateExpiry);
        }
        return new(RpcResult.Of(response));

        void Add(string name, DateTimeOffset? expiry)
        {
            if (expiry is { } end)
                response.Certificates.Add(
                    new CertificateExpiry { Name = name, ExpiresMs = end.ToUnixTimeMilliseconds() }
                );
        }
    }

    static StandbyHealth? StandbyOf(ReplicationView view, long nowMs) =>
        view is { Role: not ClusterRole.Primary, Cluster: { Link.Stage: not LinkStage.Monitoring } link }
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
