using Store.Protocol.Replicated;
using Store.Protocol.Replication;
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
    public async ValueTask<RpcResult> PromoteAsync(PromoteRequest request, RpcCall call)
    {
        if (PromotionChecks.CheckShadowSwitchover(view, capacity) is { } obstacle)
            return Rejected(
                $"a switchover is not possible: {obstacle.Message}. A shadow cannot fail over; if etcd is lost, restore"
                    + " the shadow's backups or a snapshot of it"
            );
        return request.DryRun
            ? links.Describe("A switchover is possible. It would make etcd read-only, and lose no writes.")
            : await links.ProposeAsync(new() { Request = new() { Promote = request } }, call);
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
}
