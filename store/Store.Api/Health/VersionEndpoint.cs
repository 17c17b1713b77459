using Microsoft.AspNetCore.Http;
using Store.Node.Loop;
using Store.Node.Versioning;
using Store.Rpc.Http;

namespace Store.Api.Health;

/// <summary>Serves <c>GET /version</c>.</summary>
public static class VersionEndpoint
{
    public static async Task ServeAsync(HttpContext http, INode node)
    {
        if (!await PlainResponse.AcceptGetAsync(http))
            return;
        var cluster = node.View.Cluster.EtcdVersion is { Length: > 0 } agreed ? agreed : "not_decided";
        var etcd = ServerVersion.Etcd;
        var storage = ServerVersion.EtcdStorage;
        var own = ServerVersion.Product;
        await PlainResponse.WriteAsync(
            http,
            StatusCodes.Status200OK,
            PlainResponse.Json,
            $$"""
            {"etcdserver":"{{etcd}}","etcdcluster":"{{cluster}}","storage":"{{storage}}","storecluster":"{{own}}"}
            """
        );
    }
}
