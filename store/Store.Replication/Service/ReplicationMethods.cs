using Store.Protocol.Replication;
using Store.Rpc.Calls;
using static Store.Rpc.Calls.AccessRule;
using static Store.Rpc.Calls.MethodTraits;

namespace Store.Replication.Service;

/// <summary>The method table of the replication API.</summary>
public static class ReplicationMethods
{
    const MethodTraits Write = Writes | ManagesAuth | Unmetered;

    public static RpcMethod[] Methods(LinkService links) =>
        [
            new Unary<ReplicationStatusRequest>(links.StatusAsync, RootOnly, Unmetered, "replication/status"),
            new Unary<FollowRequest>(links.FollowAsync, RootOnly, Write),
            new Unary<PromoteRequest>(links.PromoteAsync, RootOnly, Write),
            new Unary<CancelRequest>(links.CancelAsync, RootOnly, Write),
            new Unary<RejoinRequest>(links.RejoinAsync, RootOnly, Write),
            new ServerStream<LostWritesRequest>(links.LostWritesAsync, RootOnly, ManagesAuth | Unmetered),
        ];

    /// <summary>
    /// A target's requests do not queue behind those of clients, so that client load does not increase the replication
    /// lag.
    /// </summary>
    public static RpcMethod[] Methods(SourceService source) =>
        [
            new Unary<DescribeRequest>(source.DescribeAsync, RootOnly, Unmetered) { Flow = FlowClass.Exempt },
            new ServerStream<CopyRequest>(source.CopyAsync, RootOnly, ManagesAuth | Unmetered),
            new Unary<PullRequest>(source.PullAsync, RootOnly, Unmetered) { Flow = FlowClass.Exempt },
            new Unary<DigestRequest>(source.DigestAsync, RootOnly, Unmetered) { Flow = FlowClass.Exempt },
            new Unary<FenceRequest>(source.FenceAsync, RootOnly, Write) { Flow = FlowClass.Exempt },
            new Unary<UnfenceRequest>(source.UnfenceAsync, RootOnly, Write) { Flow = FlowClass.Exempt },
        ];
}
