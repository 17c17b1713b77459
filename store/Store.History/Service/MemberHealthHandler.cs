using Store.Node;
using Store.Node.Versioning;
using Store.Protocol.History;
using Store.Rpc.Calls;

namespace Store.History.Service;

/// <summary>Reports the parts of a member's health that etcd's API has no fields for.</summary>
/// <param name="clientCertificateExpiry">Returns <c>null</c> if the client ports do not use TLS.</param>
public sealed class MemberHealthHandler(StoreNode member, Func<DateTimeOffset?> clientCertificateExpiry)
{
    public ValueTask<RpcResult> HealthAsync(HealthRequest _, RpcCall call)
    {
        var response = new HealthResponse
        {
            Header = member.Identity.Header(member.Loop.View.Revision, member.Loop.Status),
            Version = ServerVersion.Product,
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
            if (expiry is { } time)
                response.Certificates.Add(
                    new CertificateExpiry { Name = name, ExpiresMs = time.ToUnixTimeMilliseconds() }
                );
        }
    }
}
