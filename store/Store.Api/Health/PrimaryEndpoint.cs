using Microsoft.AspNetCore.Http;
using Store.Node.Loop;
using Store.Protocol.Replication;
using Store.Rpc.Http;
using Store.Rpc.Pipeline;
using Store.State;

namespace Store.Api.Health;

/// <summary>
/// Serves <c>GET /primary</c>, with which a load balancer in front of two sites finds the members that accept writes.
/// </summary>
public static class PrimaryEndpoint
{
    public static async Task ServeAsync(HttpContext http, INode node, MemberRole member)
    {
        if (!await PlainResponse.AcceptGetAsync(http))
            return;
        var role = member.In(node.View);
        var isServing =
            role == ClusterRole.Primary && node.ExpectsLeader && !node.IsLearner && node.StateError == StoreError.None;
        await PlainResponse.WriteAsync(
            http,
            isServing ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable,
            PlainResponse.Json,
            $$"""{"role":"{{role.ToString().ToLowerInvariant()}}","serving":{{(isServing ? "true" : "false")}}}"""
        );
    }
}
