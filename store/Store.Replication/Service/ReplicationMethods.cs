using Store.Protocol.Replication;
using Store.Rpc.Calls;
using static Store.Rpc.Calls.AccessRule;
using static Store.Rpc.Calls.MethodTraits;

namespace Store.Replication.Service;

/// <summary>The method table of the replication API.</summary>
public static class ReplicationMethods
{
    const MethodTraits Write = Writes | ManagesAuth | Unmetered;

    public static RpcMethod[] Methods(LinkService links, SiteService sites) =>
        [
            new Unary<ReplicationStatusRequest>(links.StatusAsync, RootOnly, Unmetered, "replication/status"),
            new Unary<FollowRequest>(links.FollowAsync, RootOnly, Write),
            new Unary<PromoteRequest>(sites.PromoteAsync, RootOnly, Write),
            new Unary<ResumeRequest>(sites.ResumeAsync, RootOnly, Write),
            new Unary<CancelRequest>(sites.CancelAsync, RootOnly, Write),
            new Unary<RejoinRequest>(sites.RejoinAsync, RootOnly, Write),
            new Unary<EraseHistoryRequest>(sites.EraseHistoryAsync, RootOnly, Write, "replication/erase-history"),
            new ServerStream<LostWritesRequest>(sites.LostWritesAsync, RootOnly, ManagesAuth | Unmetered),
        ];

    /// <summary>
    /// A target's requests do not queue behind those of clients, so that client load does not increase the replication
    /// lag.
    /// </summary>
    public static RpcMethod[] Methods(SourceService source, LinkAuthentication callers)
    {
        var link = ForLinks(callers.CheckKeyAsync);
        return
        [
            new Unary<AuthorizeMoveRequest>(source.AuthorizeMoveAsync, RootOnly, Write),
            new Unary<DescribeRequest>(source.DescribeAsync, link, Unmetered) { Flow = FlowClass.Exempt },
            new ServerStream<CopyRequest>(source.CopyAsync, link, ManagesAuth | Unmetered),
            new Unary<PullRequest>(source.PullAsync, link, Unmetered) { Flow = FlowClass.Exempt },
            new Unary<DigestRequest>(source.DigestAsync, link, Unmetered) { Flow = FlowClass.Exempt },
            new Unary<FenceRequest>(source.FenceAsync, link, Write) { Flow = FlowClass.Exempt },
            new Unary<UnfenceRequest>(source.UnfenceAsync, link, Write) { Flow = FlowClass.Exempt },
            new Unary<RevokeRequest>(source.RevokeAsync, link, Write) { Flow = FlowClass.Exempt },
            new Unary<EpochsRequest>(source.EpochsAsync, ForLinks(callers.CheckOriginAsync), Unmetered)
            {
                Flow = FlowClass.Exempt,
            },
        ];
    }
}
