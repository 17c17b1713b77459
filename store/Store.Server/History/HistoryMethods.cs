using Google.Protobuf;
using Store.Protocol.Backup;
using Store.Protocol.History;
using Store.State;
using static Store.Server.AccessRule;
using static Store.Server.MethodTraits;

namespace Store.Server;

/// <summary>The method table's rows for the history and backup services.</summary>
static class HistoryMethods
{
    public static RpcMethod[] Create(
        ApiOptions options,
        MemberIdentity identity,
        INode node,
        FlowController flow,
        AccessControl access
    )
    {
        var agents = new AgentPool(TimeProvider.System);
        return
        [
            .. Rows(new HistoryStreams(node, access, identity, options, flow, agents)),
            .. Rows(new BackupService(node, identity, agents, flow, TimeProvider.System)),
        ];
    }

    public static RpcMethod[] Rows(HistoryStreams history) =>
        [
            new Unary<BoundsRequest>("Bounds", history.BoundsAsync, AnyUser, Unmetered, "history/bounds")
            {
                Flow = FlowClass.Exempt,
            },
            new Unary<BackupsRequest>(
                "Backups",
                history.BackupsAsync,
                AnyUser,
                Unmetered | OnLearners,
                "history/backups"
            )
            {
                Flow = FlowClass.Exempt,
            },
            new ServerStream<ChangesRequest>(
                "Changes",
                history.ChangesAsync,
                Require<ChangesRequest>(request => RequiredAccess.Read(request.Key, request.RangeEnd)),
                Unmetered,
                "history/changes"
            )
            {
                Validate = request => RequireKey(request.Key),
            },
            new ServerStream<DifferenceRequest>(
                "Difference",
                history.DifferenceAsync,
                Require<DifferenceRequest>(request => RequiredAccess.Read(request.Key, request.RangeEnd)),
                Unmetered,
                "history/difference"
            )
            {
                Validate = request => RequireKey(request.Key),
            },
            new ServerStream<ContentRequest>(
                "Content",
                history.ContentAsync,
                Require<ContentRequest>(request => RequiredAccess.Read(request.Key, request.RangeEnd)),
                Unmetered,
                "history/content"
            )
            {
                Validate = request => RequireKey(request.Key),
            },
            new ServerStream<RestoreRequest>(
                "Restore",
                history.RestoreAsync,
                Require<RestoreRequest>(AccessOf),
                Unmetered,
                "history/restore"
            )
            {
                Validate = request => RequireKey(request.Key),
                Subject = request =>
                    new(request, RequiredAccess.Restore(request.Key, request.RangeEnd)) { IsDryRun = request.DryRun },
            },
            // The handler checks the keys that the revision has changed, which may be known only to backups.
            new ServerStream<RevertRequest>(
                "Revert",
                history.RevertAsync,
                Require(RequiredAccess.ReadAnyKey),
                Unmetered,
                "history/revert"
            )
            {
                Subject = request => new(request) { Revision = request.Revision, IsDryRun = request.DryRun },
            },
        ];

    public static RpcMethod[] Rows(BackupService backups)
    {
        const MethodTraits Traits = Unmetered | OnLearners;
        var backsUp = Require(RequiredAccess.BackUp);
        return
        [
            new ServerStream<CopyRequest>("Copy", backups.CopyAsync, backsUp, Traits),
            new Unary<RoleRequest>("Role", backups.RoleAsync, AnyUser, Traits) { Flow = FlowClass.Exempt },
            new Unary<ClusterRequest>("Cluster", backups.ClusterAsync, backsUp, Traits) { Flow = FlowClass.Exempt },
            new Duplex<AgentResponse>("ServeQueries", backups.ServeQueriesAsync, backsUp, Traits),
        ];
    }

    /// <summary>A dry run needs only the permission to read.</summary>
    static RequiredAccess AccessOf(RestoreRequest request) =>
        request.DryRun
            ? RequiredAccess.Read(request.Key, request.RangeEnd)
            : RequiredAccess.Restore(request.Key, request.RangeEnd);

    static StoreError RequireKey(ByteString key) => key.IsEmpty ? StoreError.KeyNotProvided : StoreError.None;
}
