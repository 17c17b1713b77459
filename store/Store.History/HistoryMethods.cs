using Google.Protobuf;
using Store.Api;
using Store.Api.Backups;
using Store.History.Service;
using Store.History.Tenants;
using Store.Node.Loop;
using Store.Protocol.History;
using Store.Protocol.Tenants;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Security;
using Store.State;
using Store.State.Auth;
using static Store.Rpc.Calls.AccessRule;
using static Store.Rpc.Calls.MethodTraits;

namespace Store.History;

/// <summary>Defines the method table entries for the history service.</summary>
public static class HistoryMethods
{
    public static RpcMethod[] Create(
        ApiOptions options,
        MemberIdentity identity,
        INode node,
        FlowController flow,
        AccessControl access,
        AgentPool agents,
        BackupStatusCache backups,
        Api.Tenants.TenantService tenants
    )
    {
        var contexts = new HistoryContextFactory(node, identity, flow, agents, options);
        var writer = new KeyUndoWriter(node, identity, access, flow.Bytes.Responses.Budget, options);
        return
        [
            .. Methods(new(node, identity, access, agents), new(contexts), new(contexts), new(contexts, writer)),
            .. Methods(new ActivityHandler(contexts, backups)),
            .. Methods(new BrowsingHandler(node, identity, contexts)),
            .. Methods(new TenantRewindHandler(node, tenants, new(node, options), agents)),
        ];
    }

    public static RpcMethod[] Methods(
        HistoryStatusHandler status,
        ChangesHandler changes,
        RangeHistoryHandler ranges,
        KeyUndoHandler restores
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
                Unmetered | Writes,
                "history/restore"
            )
            {
                Validate = request => RequireKey(request.Key),
                Subject = request =>
                    new(request, RequiredAccess.Restore(request.Key, request.RangeEnd))
                    {
                        IsDryRun = request.DryRun || request.CheckOnly,
                    },
            },
            // The handler checks permissions for the keys that the revision changed. The check cannot happen here,
            // because the list of keys may exist only in backups.
            new ServerStream<RevertRequest>(
                restores.RevertAsync,
                Require(RequiredAccess.ReadAnyKey),
                Unmetered | Writes,
                "history/revert"
            )
            {
                Subject = request =>
                    new(request) { Revision = request.Revision, IsDryRun = request.DryRun || request.CheckOnly },
            },
        ];

    public static RpcMethod[] Methods(MemberHealthHandler health) =>
        [
            new Unary<HealthRequest>(
                health.HealthAsync,
                AnyUser,
                Unmetered | OnLearners | WithoutState,
                "history/health"
            ),
        ];

    public static RpcMethod[] Methods(ActivityHandler activity) =>
        [
            Read<TimelineRequest>(activity.TimelineAsync, r => (r.Key, r.RangeEnd), "history/timeline"),
            Read<ActivityRequest>(activity.ActivityAsync, r => (r.Key, r.RangeEnd), "history/activity"),
            Read<UsageRequest>(activity.UsageAsync, r => (r.Key, r.RangeEnd), "history/usage"),
        ];

    public static RpcMethod[] Methods(BrowsingHandler browsing) =>
        [
            new Unary<PermissionsRequest>(
                browsing.PermissionsAsync,
                AnyUser,
                Unmetered | OnLearners,
                "history/permissions"
            ),
            // The handler narrows the range to the keys that the caller may read.
            new ServerStream<SearchRequest>(
                browsing.SearchAsync,
                Require(RequiredAccess.ReadAnyKey),
                Unmetered,
                "history/search"
            )
            {
                Validate = request => RequireKey(request.Key),
            },
        ];

    public static RpcMethod[] Methods(TenantRewindHandler tenants) =>
        [
            new Unary<TenantRestoreRequest>(tenants.RestoreAsync, RootOnly, ManagesAuth | Unmetered, "tenant/restore")
            {
                Flow = FlowClass.LongRunning,
                Validate = TenantRewindHandler.Validate,
                Subject = request => new(request) { IsDryRun = request.DryRun },
            },
        ];

    /// <summary>Creates a streaming method that requires read permission for the key range of its request.</summary>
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

    /// <summary>Returns the access that a restore requires. A dry run requires only read permission.</summary>
    static RequiredAccess AccessOf(RestoreRequest request) =>
        request.DryRun
            ? RequiredAccess.Read(request.Key, request.RangeEnd)
            : RequiredAccess.Restore(request.Key, request.RangeEnd);

    static StoreError RequireKey(ByteString key) => key.IsEmpty ? StoreError.KeyNotProvided : StoreError.None;
}
