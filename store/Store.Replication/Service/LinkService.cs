using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Store.Node.Loop;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.Replication.Following;
using Store.Replication.Sources;
using Store.Rpc.Calls;
using Store.Rpc.Pipeline;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Links;
using Store.State.Views;

namespace Store.Replication.Service;

/// <summary>
/// Implements <c>ReplicationService</c> together with <see cref="SiteService"/>. The methods check a request and record
/// it in the log. The leader's <see cref="LinkWorker"/> carries it out.
/// </summary>
public sealed class LinkService(
    MemberIdentity identity,
    INode node,
    IChangeTarget target,
    SourceFactory sources,
    MemberRole role
)
{
    const int SeedBytes = 16;

    public async ValueTask<RpcResult> StatusAsync(ReplicationStatusRequest request, RpcCall call) =>
        await node.ReadIndexAsync(call) is not StoreError.None and var error ? error : Describe();

    public async ValueTask<RpcResult> FollowAsync(FollowRequest request, RpcCall call)
    {
        if (SourceFactory.Validate(request.Source, request.Tenant) is { } invalid)
            return new Status(StatusCode.InvalidArgument, invalid);
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        var existing = LinkOf(node.View, request.Tenant);
        var key = existing?.Link.Source.Files.GetValueOrDefault(ReplicationKeys.FileName)?.ToStringUtf8()
            ?? ReplicationKeys.Create();
        var stored = SourceFactory.ToStored(request.Source, key);
        if (stored.Equals(existing?.Link.Source) && existing!.Problem?.Reason != ProblemReason.AccessDenied)
            return Describe();
        var info = await AuthorizeAsync(request, key: null, call);
        var view = node.View;
        if (new MovePlanner(view, info, target.Capacity.QuotaBytes).CheckSource(request.Tenant) is { } problem)
            return ToStatus(problem);
        if (CheckMove(view, request.Tenant, info) is not StoreError.None and var conflict)
            return conflict;
        if (request.DryRun)
            return Describe();
        if (!request.Source.IsEtcd)
            await AuthorizeAsync(request, key, call);
        var create = new CreateLink
        {
            Tenant = request.Tenant,
            Id = target.NewId(),
            Source = stored,
            Identity = Lineage.IdentityOf(info),
            Definition = info.Tenant,
            SourceRevision = info.Revision,
            Seed = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(SeedBytes)),
        };
        return await ProposeAsync(new() { Create = create }, call);
    }

    async Task<SourceInfo> AuthorizeAsync(FollowRequest request, string? key, RpcCall call)
    {
        try
        {
            return await sources.AuthorizeAsync(request.Source, request.Tenant, key, call.Aborted);
        }
        catch (ReplicationException failure)
        {
            throw new RpcException(ToStatus(failure.Problem));
        }
    }

    static StoreError CheckMove(StateView view, string name, SourceInfo source)
    {
        var tenant = view.Auth.Tenants.Find(name);
        var revisionError = view.Auth.Tenants.CheckSourceRevision(source.Revision, view.Revision.Value);
        return view.ClusterKeyspace.Writes is not StoreError.None and var notPrimary ? notPrimary
            : LinkOf(view, name) is not null ? StoreError.None
            : revisionError != StoreError.None ? revisionError
            : MoveRules.CheckReceiver(view.Auth, name, view.UsageOf(tenant?.Id ?? 0), source.Tenant);
    }

    internal async ValueTask<RpcResult> ProposeAsync(ReplicationCommand command, RpcCall call)
    {
        var result = await node.ProposeAsync(new() { Replication = command }, call, identity);
        // A repeated request to switch over finds no link if the move has already completed.
        var isDone =
            result.Error == StoreError.LinkNotFound
            && command.Request is { Promote: not null, Tenant: var name }
            && node.View.Auth.Tenants.Find(name)
                is { IsFenced: false, Record.Operation: { State: TenantState.Receiving, Failure: "" } };
        return result.Failed && !isDone ? result : Describe();
    }

    internal RpcResult Describe(string plan = "")
    {
        var view = node.View;
        var replication = view.Replication;
        return RpcResult.Of(
            new ReplicationStatus
            {
                Header = identity.Header(view.Revision, node.Status),
                Role = role.In(view),
                Epochs = { replication.Epochs },
                Cluster = replication.Cluster is { } link ? Describe(view, link) : null,
                Tenants =
                {
                    replication.Links.Values.Where(each => each.Tenant != 0).Select(each => Describe(view, each)),
                },
                Latest = replication.Latest,
                DivergedAfter = replication.Cluster?.Link.Divergence?.CommonRevision ?? 0,
                PrimaryUrls = { role.PrimaryUrls(view) },
                Readiness = PromotionChecks.ReadinessOf(view, target.Capacity, target.Now.WallMs),
                Slots = { replication.Record.Slots },
                Plan = plan,
                WaitId = role.WaitIdIn(view),
            }
        );
    }

    LinkStatus Describe(StateView view, LinkState link)
    {
        var source = link.Link.Source?.Clone();
        source?.Files.Clear();
        return new()
        {
            Tenant = view.Auth.Tenants.Find(link.Tenant)?.Name ?? "",
            Link = new(link.Link) { Source = source },
            Progress = new(link.Progress) { Problem = link.Problem },
            LagMs = link.LagMs(target.Now.WallMs),
        };
    }

    static LinkState? LinkOf(StateView view, string tenant) =>
        view.Auth.Tenants.Find(tenant) is { } found ? view.Replication.Links.GetValueOrDefault(found.Id) : null;

    internal static Status ToStatus(Problem problem) =>
        new(
            problem.Reason switch
            {
                ProblemReason.SourceUnreachable => StatusCode.Unavailable,
                ProblemReason.InsufficientQuota => StatusCode.ResourceExhausted,
                _ => StatusCode.FailedPrecondition,
            },
            problem.Message
        );

    internal static Status Rejected(string message) => new(StatusCode.FailedPrecondition, message);
}
