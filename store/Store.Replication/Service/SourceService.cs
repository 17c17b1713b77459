using System.Security.Cryptography;
using Grpc.Core;
using Store.Node.Loop;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.Replication.Sources;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Links;
using Store.State.Views;
using static Store.Replication.Service.LinkAuthentication;

namespace Store.Replication.Service;

/// <summary>Implements <c>storecluster.replication.ReplicationSource</c>.</summary>
public sealed class SourceService(
    MemberIdentity identity,
    INode node,
    FlowController flow,
    IChangeTarget target,
    SourceFactory sources
)
{
    /// <summary>Shorter than the target's timeout, so that it learns the outcome.</summary>
    static readonly TimeSpan SurveyTimeout = TimeSpan.FromSeconds(2);

    readonly ulong process = target.NewId();
    readonly SiteCallbacks callbacks = new(sources, target);

    public async ValueTask<RpcResult> DescribeAsync(DescribeRequest request, RpcCall call)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        RequireScope(call, node.View.Auth.Tenants.Find(request.Tenant)?.Id);
        if (TenantOf(call) != 0 || request.Caller is not { } caller)
            return Describe(request);
        if (!sources.Sites!.Others.Contains(caller.Site))
            return new Status(
                StatusCode.FailedPrecondition,
                $"the caller is not one of the other sites of {sources.Sites.Name}; give every site the same --sites"
                    + " and its own --site"
            );
        // A promotion applies wherever it has happened, but a duplicate must not move the slot of a standby.
        await ApplyAsync(SiteExchange.LearnPromotion(node.View.Replication, caller, target.NewEpoch), call);
        var callback = await callbacks.CheckAsync(caller, call.Aborted);
        if (callback?.OtherCluster is null)
            await ApplyAsync(SiteExchange.Learn(node.View, caller, target.NewEpoch), call);
        return Describe(request, callback);
    }

    public ValueTask<RpcResult> EpochsAsync(EpochsRequest request, RpcCall call)
    {
        var record = node.View.Replication.Record;
        return new(RpcResult.Of(new SourceInfo { Epochs = { record.Epochs }, Successor = { record.Successor } }));
    }

    public async ValueTask<RpcResult> AuthorizeMoveAsync(AuthorizeMoveRequest request, RpcCall call)
    {
        if (request is not { Tenant.Length: > 0, KeyHash.Length: 0 or SHA256.HashSizeInBytes })
            return new Status(StatusCode.InvalidArgument, "specify a tenant, and the SHA-256 hash of a key or none");
        var result = request.KeyHash.IsEmpty
            ? await node.ReadIndexAsync(call)
            : await node.ProposeAsync(new() { Replication = new() { Authorize = request } }, call, identity);
        return result.Failed ? result : Describe(new DescribeRequest { Tenant = request.Tenant });
    }

    public ValueTask<RpcResult> RevokeAsync(RevokeRequest request, RpcCall call)
    {
        var revoke = new RevokeMoveKey { Tenant = TenantOf(call), KeyHash = KeyHashOf(call) };
        return node.ProposeAsync(new() { Replication = new() { Revoke = revoke } }, call, identity);
    }

    public async Task CopyAsync(CopyRequest request, RpcCall call)
    {
        using var permit = await call.AcquireAsync(flow.Snapshots);
        using var pinned = await PinAsync(call, request.Identity);
        var reader = ChangeReader.Open(pinned, request.Identity)
            ?? throw StatusMapping.ToException(StoreError.SourceChanged);
        using var batches = (await Task.Run(() => reader.Copy(), call.Aborted)).GetEnumerator();
        while (await Task.Run(batches.MoveNext, call.Aborted))
        {
            call.Stream!.ThrowIfRevoked();
            await flow.SnapshotSendTimeout.SendAsync(call.Stream.WriteAsync(batches.Current, call.Aborted));
        }
    }

    public async ValueTask<RpcResult> PullAsync(PullRequest request, RpcCall call)
    {
        using var pinned = await PinAsync(call, request.Identity);
        if (ChangeReader.Open(pinned, request.Identity) is not { } reader)
            return StoreError.SourceChanged;
        var now = target.Now.WallMs;
        var (error, response) = await Task.Run(() => (reader.Pull(request, now, out var pulled), pulled));
        return error == StoreError.None ? RpcResult.Of(response) : Explain(error);
    }

    public async ValueTask<RpcResult> DigestAsync(DigestRequest request, RpcCall call)
    {
        using var pinned = await PinAsync(call, request.Identity);
        if (ChangeReader.Open(pinned, request.Identity) is not { } reader)
            return StoreError.SourceChanged;
        var (error, digest) = await NodeTarget.HashAsync(
            onPage => (reader.Digest(request, onPage, out var hashed), hashed),
            call.Aborted
        );
        digest.Process = process;
        return error == StoreError.None ? RpcResult.Of(digest) : StoreError.SourceChanged;
    }

    public async ValueTask<RpcResult> FenceAsync(FenceRequest request, RpcCall call)
    {
        RequireScope(call, request.Identity?.Tenant);
        var result = await node.ProposeAsync(new() { Replication = new() { Fence = request } }, call, identity);
        if (result.Failed || TenantOf(call) == 0 || node.View.Replication.Cluster is null)
            return result;
        // After a failover without the fence, two clusters would serve the tenant.
        return await ReachesStandbysAsync(request.Identity!.Epoch, node.View.Auth.Version)
            ? result
            : StoreError.FenceRejected;
    }

    public ValueTask<RpcResult> UnfenceAsync(UnfenceRequest request, RpcCall call)
    {
        RequireScope(call, request.Tenant);
        return node.ProposeAsync(new() { Replication = new() { Unfence = request } }, call, identity);
    }

    async Task ApplyAsync(ReplicationCommand? learned, RpcCall call)
    {
        if (learned is not null)
            (await target.ProposeAsync(learned, call.Aborted)).ThrowIfFailed();
    }

    /// <summary>Returns whether all standbys get a change of the tenants before the timeout.</summary>
    async Task<bool> ReachesStandbysAsync(ulong epoch, ulong authVersion)
    {
        using var timeout = new CancellationTokenSource(SurveyTimeout);
        using var sites = sources.OpenSites();
        try
        {
            await sites.SurveyUntilAsync(target, survey => survey.AllHave(epoch, authVersion), timeout.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    RpcResult Describe(DescribeRequest request, Callback? callback = null)
    {
        using var pinned = node.View.Pin();
        var error = ChangeReader.Describe(pinned, request, target.Now.WallMs, out var info);
        info.Callback = callback;
        return error != StoreError.None ? error : RpcResult.Of(info);
    }

    /// <summary>
    /// A target that is ahead of the source must compare the two histories again. Unlike a target that is too far
    /// behind, it must not start a new copy, which would discard its newer writes.
    /// </summary>
    static StoreError Explain(StoreError error) =>
        error == StoreError.FutureRevision ? StoreError.SourceChanged : error;

    async ValueTask<PinnedView> PinAsync(RpcCall call, SourceIdentity? source)
    {
        RequireScope(call, source?.Tenant);
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        return await flow.PinnedViews.PinAsync(node, call.Http);
    }
}
