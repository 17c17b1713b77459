using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.Replication.Sources;
using Store.Rpc.Calls;
using Store.State.Links;
using Store.State.Views;
using static Store.Replication.Service.LinkService;

namespace Store.Replication.Service;

/// <summary>Checks the requests to promote a shadow or to replace its data, and records them.</summary>
/// <param name="view">The shadow's state after a read index.</param>
sealed class ShadowRequests(LinkService links, StateView view, Capacity capacity)
{
    /// <summary>A shadow cannot fail over, because only a switchover stops etcd from accepting writes.</summary>
    /// <param name="source">etcd, or <c>null</c> if this member lacks the flags of a shadow.</param>
    public async ValueTask<RpcResult> PromoteAsync(PromoteRequest request, ShadowSource? source, RpcCall call)
    {
        if (PromotionChecks.CheckShadowSwitchover(view, capacity) is { } obstacle)
            return Rejected(
                $"a switchover is not possible: {obstacle.Message}. A shadow cannot fail over; if etcd is lost, restore"
                    + " the shadow's backups or a snapshot of it"
            );
        if (!request.DryRun)
            return await links.ProposeAsync(new() { Request = new() { Promote = request } }, call);
        return await FindObstacleAsync(source, call) is { } problem
            ? Rejected($"a switchover is not possible: {problem}")
            : links.Describe("A switchover is possible. It would make etcd read-only, and lose no writes.");
    }

    public async ValueTask<RpcResult> RejoinAsync(RejoinRequest request, RpcCall call)
    {
        var rejoin = new Rejoin
        {
            Revision = request.Revision,
            Consent = new() { InPlace = request.InPlace },
        };
        return request.DryRun
            ? links.Describe(
                $"Rejoining replaces this shadow's {view.KeyCount} keys at revision {view.Revision} with etcd's data,"
                    + " and starts a new backup set."
            )
            : await links.ProposeAsync(new() { Request = new() { Rejoin = rejoin } }, call);
    }

    /// <summary>Runs the check that the link worker runs before it fences etcd.</summary>
    async Task<string?> FindObstacleAsync(ShadowSource? source, RpcCall call)
    {
        if (source is null)
            return "this member was started without --shadow-of";
        try
        {
            using var etcd = await source.OpenAsync(view.Replication.Cluster!.Link, view.Auth, call.Aborted);
            return (await etcd.FindObstacleAsync(call.Aborted))?.Message;
        }
        catch (ReplicationException failure)
        {
            return failure.Message;
        }
    }
}
