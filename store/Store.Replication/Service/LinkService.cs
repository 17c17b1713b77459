using System.Globalization;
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
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Links;
using Store.State.Views;

namespace Store.Replication.Service;

/// <summary>
/// Implements <c>storecluster.replication.ReplicationService</c>. The methods check a request and record it in the log.
/// The leader's <see cref="LinkWorker"/> carries it out.
/// </summary>
public sealed class LinkService(
    MemberIdentity identity,
    INode node,
    IChangeTarget target,
    SourceFactory sources,
    FlowController flow
)
{
    const int SeedBytes = 16;

    public async ValueTask<RpcResult> StatusAsync(ReplicationStatusRequest request, RpcCall call) =>
        await node.ReadIndexAsync(call) is not StoreError.None and var error ? error : Describe();

    public async ValueTask<RpcResult> FollowAsync(FollowRequest request, RpcCall call)
    {
        if (SourceFactory.Validate(request.Source, request.Tenant.Length > 0) is { } invalid)
            return new Status(StatusCode.InvalidArgument, invalid);
        if (request.Tenant.Length == 0 && sources.Flags is not null)
            return Rejected("the member's --standby-of flag specifies the source; change or remove the flag instead");
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        if (LinkOf(node.View, request.Tenant) is { } existing && request.Source.Equals(existing.Link.Source))
            return Describe();
        var (info, unusable) = await ProbeAsync(request.Source, call);
        var view = node.View;
        if ((unusable ?? new LinkPlanner(view, info!, target.QuotaBytes).CheckSource(request.Tenant)) is { } problem)
            return ToStatus(problem);
        if (request.Tenant.Length > 0 && CheckMove(view, request.Tenant, info!) is not StoreError.None and var conflict)
            return conflict;
        var create = new CreateLink
        {
            Tenant = request.Tenant,
            Id = target.NewId(),
            Source = request.Source,
            Identity = Lineage.IdentityOf(info!),
            Definition = info!.Tenant,
            SourceRevision = info.Revision,
            Seed = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(SeedBytes)),
        };
        return request.DryRun ? Describe() : await ProposeAsync(new() { Create = create }, call);
    }

    public async ValueTask<RpcResult> PromoteAsync(PromoteRequest request, RpcCall call)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        var replication = node.View.Replication;
        var switchover = new ReplicationCommand
        {
            Request = new() { Tenant = request.Tenant, Promote = request },
        };
        if (request.Tenant.Length > 0)
            return await ProposeAsync(switchover, call);
        if (replication.Role == ClusterRole.Primary)
            return Describe();
        if (await FindObstacleAsync(replication, call) is not { } obstacle)
            return await ProposeAsync(switchover, call);
        if (node.View.Replication.IsCopying)
            return Rejected($"this standby cannot be promoted, because its copy is incomplete and {obstacle}");
        var epoch = new Epoch { Id = target.NewId(), PromotedTimeMs = target.Now.WallMs };
        return request.Force
            ? await ProposeAsync(new() { FailOver = epoch }, call)
            : Rejected(
                $"a switchover is not possible: {obstacle}. To fail over, stop or isolate the primary and use --force."
                    + $" The primary's writes after {Position(node.View)} are then lost"
            );
    }

    public ValueTask<RpcResult> CancelAsync(CancelRequest request, RpcCall call) =>
        request is { Tenant: "", Remove: true } && sources.Flags is not null
            ? new(Rejected("the member's --standby-of flag would create the link again; remove the flag first"))
            : ProposeAsync(
                new()
                {
                    Request = new() { Tenant = request.Tenant, Cancel = request },
                },
                call
            );

    public async ValueTask<RpcResult> RejoinAsync(RejoinRequest request, RpcCall call)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        var view = node.View;
        if (view.Replication.Cluster is not { } link)
            return StoreError.LinkNotFound;
        if (view.Replication.Role == ClusterRole.Primary && Lineage.DivergedAfter(view) is null)
            return Rejected("this cluster is the primary, so its data is not discarded; promote the standby instead");
        var (info, unusable) = await ProbeAsync(sources.SourceOf(0, link.Link), call);
        if ((unusable ?? new LinkPlanner(view, info!, target.QuotaBytes).Copy(link).Problem) is { } problem)
            return ToStatus(problem);
        return info!.Role == ClusterRole.Primary
            ? await ProposeAsync(new() { Request = new() { Rejoin = request } }, call)
            : Rejected("the source is not the primary, so this cluster's data is not discarded");
    }

    public async Task LostWritesAsync(LostWritesRequest request, RpcCall call)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        using var pinned = await flow.PinnedViews.PinAsync(node, call.Http);
        var view = pinned.View;
        if (Lineage.DivergedAfter(view) is null && view.Replication.Role == ClusterRole.Primary)
            throw new RpcException(
                Rejected(
                    "this cluster is the primary, so it has no lost writes; use the former primary, and if it has not"
                        + " been fenced, run 'store standby follow' on it with the URLs of the new primary"
                )
            );
        using var pages = LostWrites.Read(pinned, Lineage.DivergedAfter(view) ?? view.Revision.Value).GetEnumerator();
        while (await Task.Run(pages.MoveNext, call.Aborted))
        {
            call.Stream!.ThrowIfRevoked();
            await flow.SnapshotSendTimeout.SendAsync(call.Stream.WriteAsync(pages.Current, call.Aborted));
        }
    }

    /// <summary>Returns why a switchover is not possible, or <c>null</c> if it is.</summary>
    /// <exception cref="RpcException">A failover is not possible either.</exception>
    async Task<string?> FindObstacleAsync(ReplicationView replication, RpcCall call)
    {
        const string Fenced = "this cluster is fenced and does not follow the promoted cluster";
        if (replication.Cluster is not { } link)
            return Fenced;
        var source = sources.SourceOf(0, link.Link);
        // The location is not probed, because a failover must not wait for an object store at the lost site.
        if (source is not null && SourceFactory.IsBackupLocation(source))
            return "the source is a backup location, through which the primary cannot be fenced";
        var (info, unusable) = await ProbeAsync(source, call);
        var view = node.View;
        // A switchover that was already running may have completed in the meantime.
        if (view.Replication is { Role: ClusterRole.Primary } or { Cluster: null })
            return null;
        var planner = info is null ? null : new LinkPlanner(view, info, target.QuotaBytes);
        var problem = unusable ?? planner!.Plan(view.Replication.Cluster).Problem;
        if (
            planner is { HasCompetingPrimary: true }
            && (problem is not null || view.Replication.Role == ClusterRole.Fenced)
        )
            throw new RpcException(
                Rejected(
                    "the source is serving as the primary, and a failover would leave two primaries;"
                        + $" {problem?.Message ?? "wait until this cluster follows it"}"
                )
            );
        return view.Replication.Role == ClusterRole.Fenced ? Fenced
            : problem is not null ? problem.Message
            : info!.Role == ClusterRole.Primary || view.Replication.Cluster.Link.IsFencing ? null
            : "the source is not the primary";
    }

    async Task<(SourceInfo? Info, Problem? Problem)> ProbeAsync(Source? source, RpcCall call)
    {
        try
        {
            using var open = sources.Open(source);
            return (await open.Source.DescribeAsync(0, call.Aborted), null);
        }
        catch (ReplicationException failure)
        {
            return (null, failure.Problem);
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

    async ValueTask<RpcResult> ProposeAsync(ReplicationCommand command, RpcCall call)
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

    RpcResult Describe()
    {
        var view = node.View;
        var replication = view.Replication;
        return RpcResult.Of(
            new ReplicationStatus
            {
                Header = identity.Header(view.Revision, node.Status),
                Role = replication.Role,
                Epochs = { Lineage.Of(view) },
                Cluster = replication.Cluster is { } link ? Describe(view, link) : null,
                Tenants =
                {
                    replication.Links.Values.Where(each => each.Tenant != 0).Select(each => Describe(view, each)),
                },
                IsSuperseded = replication.IsSuperseded,
                DivergedAfter = Lineage.DivergedAfter(view) ?? 0,
            }
        );
    }

    LinkStatus Describe(StateView view, LinkState link)
    {
        var source = sources.SourceOf(link.Tenant, link.Link)?.Clone();
        source?.Files.Clear();
        return new()
        {
            Tenant = view.Auth.Tenants.Find(link.Tenant)?.Name ?? "",
            Link = new(link.Link) { Source = source },
            Progress = link.Progress,
            LagMs = link.LagMs(target.Now.WallMs),
        };
    }

    static LinkState? LinkOf(StateView view, string tenant) =>
        tenant.Length == 0 ? view.Replication.Cluster
        : view.Auth.Tenants.Find(tenant) is { } found ? view.Replication.Links.GetValueOrDefault(found.Id)
        : null;

    static string Position(StateView view) =>
        Lineage.DivergedAfter(view) is { } common ? $"revision {common}"
        : view.Replication.Cluster?.Progress.RevisionTimeMs is > 0 and var time
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"revision {view.Revision} ({DateTimeOffset.FromUnixTimeMilliseconds(time):yyyy-MM-ddTHH:mm:ssZ})"
            )
        : $"revision {view.Revision}";

    static Status ToStatus(Problem problem) =>
        new(
            problem.Reason switch
            {
                ProblemReason.SourceUnreachable => StatusCode.Unavailable,
                ProblemReason.InsufficientQuota => StatusCode.ResourceExhausted,
                _ => StatusCode.FailedPrecondition,
            },
            problem.Message
        );

    static Status Rejected(string message) => new(StatusCode.FailedPrecondition, message);
}
