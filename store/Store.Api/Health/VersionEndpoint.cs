using Microsoft.AspNetCore.Http;
using Store.Node.Replication;
using Store.Node.Versioning;
using Store.Rpc.Http;

namespace Store.Api.Health;

/// <summary>GET /version.</summary>
public static class VersionEndpoint
{
    public static async Task ServeAsync(HttpContext http, INode loop)
    {
        if (!await PlainResponse.AcceptGetAsync(http))
            return;
        var view = loop.View.Cluster;
        var cluster = view.Version is { Length: > 0 } agreed ? agreed : "not_decided";
        var (etcd, storage, own) = (ServerVersion.Etcd, ServerVersion.StorageOf(view), ServerVersion.Own);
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
