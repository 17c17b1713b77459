using Store.Node.Loop;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;

namespace Store.Api.Watches;

/// <summary>Counts the watchers of one stream toward the limit of the caller's tenant, if it has one.</summary>
sealed class TenantWatchLimit(RpcCall call, INode node)
{
    /// <summary>The tenant is known only after the stream's first request has been authenticated.</summary>
    TenantShare? share;
    int counted;

    /// <summary>Records the stream's current number of watchers.</summary>
    public void Count(int watchers)
    {
        share ??= call.Share;
        if (watchers == counted || share is null)
            return;
        share.AddWatches(watchers - counted);
        counted = watchers;
    }

    /// <summary>Returns whether a stream with the given number of watchers may create another.</summary>
    public bool CanAddWatcher(int watchers)
    {
        Count(watchers);
        var tenants = node.View.Auth.Tenants;
        return share is null
            || tenants.Find(share.Id) is not { } tenant
            || share.AdmitsWatch(tenants.LimitsOf(tenant).MaxWatches);
    }
}
