using Google.Protobuf;
using Store.Api;
using Store.History.Backups;
using Store.History.Service;
using Store.Node.Replication;
using Store.Protocol.Backup;
using Store.Protocol.History;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Security;
using Store.State;
using static Store.Rpc.Calls.AccessRule;
using static Store.Rpc.Calls.MethodTraits;

namespace Store.History;

/// <summary>The method table's rows for the history and backup services.</summary>
public static class HistoryMethods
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
        var contexts = new HistoryContextFactory(node, identity, flow, agents, options);
        var writer = new RestoreWriter(node, identity, access, flow.Bytes.Responses.Budget, options);
        return
        [
            .. Rows(new(node, identity, access, agents), new(contexts), new(contexts), new(contexts, writer)),
            .. Rows(new BackupService(node, identity, flow, TimeProvider.System), agents),
        ];
    }

    public static RpcMethod[] Rows(
        HistoryStatusHandler status,
        ChangesHandler changes,
        RangeHistoryHandler ranges,
        RestoreHandler restores
    ) =>
        [
            new Unary<BoundsRequest>(status.BoundsAsync, AnyUser, Unmetered, "history/bounds")
            {
                Flow = FlowClass.Exempt,
            },
            new Unary<BackupsRequest>(status.BackupsAsync, AnyUser, Unmetered | OnLearners, "history/backups")
            {
                Flow = FlowClass.Exempt,
            },
            Read<ChangesRequest>(changes.ChangesAsync, r => (r.Key, r.RangeEnd), "history/changes"),
            Read<ContentRequest>(ranges.ContentAsync, r => (r.Key, r.RangeEnd), "history/content"),
            Read<DifferenceRequest>(ranges.DifferenceAsync, r => (r.Key, r.RangeEnd), "history/difference"),
            new ServerStream<RestoreRequest>(
                restores.RestoreAsync,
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
                restores.RevertAsync,
                Require(RequiredAccess.ReadAnyKey),
                Unmetered,
                "history/revert"
            )
            {
                Subject = request => new(request) { Revision = request.Revision, IsDryRun = request.DryRun },
            },
        ];

    public static RpcMethod[] Rows(BackupService backups, AgentPool agents)
    {
        const MethodTraits Traits = Unmetered | OnLearners;
        var backsUp = Require(RequiredAccess.BackUp);
        return
        [
            new ServerStream<CopyRequest>(backups.CopyAsync, backsUp, Traits),
            new Unary<RoleRequest>(BackupService.RoleAsync, AnyUser, Traits) { Flow = FlowClass.Exempt },
            new Unary<ClusterRequest>(backups.ClusterAsync, backsUp, Traits) { Flow = FlowClass.Exempt },
            new Duplex<AgentResponse>(agents.ServeAsync, backsUp, Traits),
        ];
    }

    /// <summary>A stream that requires permission to read the key range of its request.</summary>
    static ServerStream<TRequest> Read<TRequest>(
        Func<TRequest, RpcCall, Task> handler,
        Func<TRequest, (ByteString Key, ByteString End)> rangeOf,
        string route
    )
        where TRequest : class, IMessage, new()
    {
        var access = Require<TRequest>(request => RequiredAccess.Read(rangeOf(request).Key, rangeOf(request).End));
        return new(handler, access, Unmetered, route) { Validate = request => RequireKey(rangeOf(request).Key) };
    }

    /// <summary>A dry run needs only the permission to read.</summary>
    static RequiredAccess AccessOf(RestoreRequest request) =>
        request.DryRun
            ? RequiredAccess.Read(request.Key, request.RangeEnd)
            : RequiredAccess.Restore(request.Key, request.RangeEnd);

    static StoreError RequireKey(ByteString key) => key.IsEmpty ? StoreError.KeyNotProvided : StoreError.None;
}
