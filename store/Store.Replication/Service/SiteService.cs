using System.Globalization;
using Grpc.Core;
using Store.Node.Loop;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.Replication.Sources;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Pipeline;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Links;
using Store.State.Views;
using static Store.Replication.Service.LinkService;

namespace Store.Replication.Service;

/// <summary>Implements the methods of <c>ReplicationService</c> that depend on the other sites.</summary>
public sealed class SiteService(
    LinkService links,
    INode node,
    IChangeTarget target,
    SourceFactory sources,
    MemberRole role,
    FlowController flow
)
{
    /// <summary>The time that a healthy standby gets to pass the erased revision, which saves it a new copy.</summary>
    const long EraseGraceMs = 3_000;

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    string WaitAdvice =>
        sources.Sites is null
            ? "start its members with --sites, or run 'store standby detach' if the other sites are retired"
            : MemberRole.ResumeAdvice;

    public async ValueTask<RpcResult> PromoteAsync(PromoteRequest request, RpcCall call)
    {
        var switchover = new ReplicationCommand
        {
            Request = new() { Tenant = request.Tenant, Promote = request },
        };
        if (request.Tenant.Length > 0)
            return request.DryRun
                ? Rejected("only the promotion of a cluster has a dry run")
                : await links.ProposeAsync(switchover, call);
        var (view, survey) = await SurveyAsync(call);
        if (view.Replication.Role == ClusterRole.Primary)
            return role.IsUnconfirmed(view)
                ? Rejected($"this cluster is the primary, but is waiting for its other sites: {WaitAdvice}")
                : links.Describe();
        if (view.Replication.Cluster is { IsShadow: true })
            return await new ShadowRequests(links, view, target.Capacity).PromoteAsync(request, sources.Shadow, call);
        if (sources.Sites is null)
            return Rejected(
                "this member cannot check the other sites; start it with --sites, even if they are lost. For an"
                    + " independent copy of the data, restore a snapshot instead"
            );
        if (PromotionChecks.CheckSwitchover(view, survey, target.Capacity) is not { } obstacle)
            return request.DryRun
                ? links.Describe("A switchover is possible, and would lose no writes.")
                : await links.ProposeAsync(switchover, call);
        var rejection = $"a switchover is not possible: {obstacle.Message}";
        var blocking = PromotionChecks
            .CheckFailover(view, survey, target.Capacity)
            .Where(problem =>
                problem.Reason == ProblemReason.IncompleteCopy || !request.Ignore.Contains(problem.Reason)
            )
            .ToList();
        if (blocking.Count > 0)
            return Rejected($"{rejection}. {ExplainFailover(blocking, obstacle)}");
        if (!request.Force)
            return Rejected($"{rejection}. To fail over, stop or isolate the primary and use --force. {Loss(view)}");
        return request.DryRun
            ? links.Describe($"A failover is possible, but {rejection}. {Loss(view)}.")
            : await links.ProposeAsync(
                new() { FailOver = survey.ForkFor(view, target.NewEpoch(), target.RevisionFloor) },
                call
            );
    }

    public async ValueTask<RpcResult> ResumeAsync(ResumeRequest request, RpcCall call)
    {
        var (view, survey) = await SurveyAsync(call, evenIfPrimary: role.IsUnconfirmed(node.View));
        if (PromotionChecks.CheckResume(view.Replication) is { } obstacle)
            return Rejected(obstacle);
        if (!role.IsUnconfirmed(view))
            return links.Describe();
        if (sources.Sites is null)
            return Rejected($"this member knows no other site; {WaitAdvice}");
        if (role.WaitIdIn(view) is not { Length: > 0 } wait)
            return StoreError.ClusterWaiting;
        if (request.DryRun)
            return links.Describe(
                $"There is no contact with every site ({survey.Failure?.Message ?? "none has called back"}). If one"
                    + " was promoted, the writes that this cluster accepts will be lost."
            );
        if (request.WaitId != wait)
            return Rejected($"the request is for another wait; check the other sites again, and then resume {wait}");
        (await target.ProposeAsync(new() { Restart = target.NewEpoch() }, call.Aborted)).ThrowIfFailed();
        while (role.AwaitsResume(node.View))
            await target.DelayAsync(PollInterval, call.Aborted);
        return role.In(node.View) == ClusterRole.Primary ? links.Describe() : StoreError.ClusterWaiting;
    }

    public async ValueTask<RpcResult> CancelAsync(CancelRequest request, RpcCall call)
    {
        // A site that keeps running could be promoted later, and could not fence a detached cluster.
        if (
            request is { Tenant: "", Remove: true, Force: false }
            && await SurveyAsync(call, evenIfPrimary: true) is ({ Replication.Role: ClusterRole.Primary }, var survey)
            && survey.RunningSite is { } running
        )
            return Rejected($"site {running} is still running; stop it permanently before you detach this cluster");
        return await links.ProposeAsync(
            new()
            {
                Request = new() { Tenant = request.Tenant, Cancel = request },
            },
            call
        );
    }

    public async ValueTask<RpcResult> RejoinAsync(RejoinRequest request, RpcCall call)
    {
        var (view, survey) = await SurveyAsync(call);
        var own = view.Replication;
        if (own.OwnsEpoch)
            return Rejected("this cluster is the primary, so its data is not replaced");
        if (own.Cluster is { IsShadow: true })
            return await new ShadowRequests(links, view, target.Capacity).RejoinAsync(request, call);
        if (survey.PrimaryFor(own) is not { Role: ClusterRole.Primary } primary)
            return Rejected(
                "there is no primary to copy: "
                    + (
                        survey.Failure?.Message
                        ?? "compare the status of all sites, and promote the one whose data to keep"
                    )
            );
        var exchange =
            $"this cluster's {view.KeyCount} keys at revision {view.Revision} with the {primary.Keys} keys of"
            + $" site {primary.Site}";
        if (!own.IsCopying && !request.AllowUnrelated && !Lineage.AreRelated(own.Epochs, primary.Epochs))
            return Rejected(
                $"the primary has unrelated data; to replace {exchange}, save a snapshot and add --allow-unrelated"
            );
        if (
            (LinkLevels.CheckSource(view, primary) ?? target.Capacity.CheckCopy(view, primary, !request.InPlace)) is
            { } problem
        )
            return ToStatus(problem);
        var rejoin = new Rejoin
        {
            Revision = request.Revision,
            Consent = new() { Fork = primary.Epochs[^1].Rank.ForkId, InPlace = request.InPlace },
        };
        return request.DryRun
            ? links.Describe($"Rejoining replaces {exchange}.")
            : await links.ProposeAsync(new() { Request = new() { Rejoin = rejoin } }, call);
    }

    public async Task LostWritesAsync(LostWritesRequest request, RpcCall call)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        using var pinned = await flow.PinnedViews.PinAsync(node, call.Http);
        var own = pinned.View.Replication;
        if (own.OwnsEpoch || own.Role == ClusterRole.Waiting)
            throw new RpcException(
                Rejected(
                    "this cluster knows of no other primary, so it has no lost writes; use the former primary once it"
                        + " has contact with the new one"
                )
            );
        using var pages = LostWrites
            .Read(pinned, own.Cluster!.Link.Divergence?.CommonRevision ?? pinned.View.Revision.Value)
            .GetEnumerator();
        while (await Task.Run(pages.MoveNext, call.Aborted))
        {
            call.Stream!.ThrowIfRevoked();
            await flow.SnapshotSendTimeout.SendAsync(call.Stream.WriteAsync(pages.Current, call.Aborted));
        }
    }

    public async ValueTask<RpcResult> EraseHistoryAsync(EraseHistoryRequest request, RpcCall call)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        // A standby erases its history together with its primary, but etcd has no such request.
        var keyspace = role.KeyspaceIn(node.View);
        (node.View.Replication.Cluster is { IsShadow: true } ? keyspace.LocalReads : keyspace.Writes).ThrowIfFailed();
        var current = node.View.Revision.Value;
        var revision = request.Revision == 0 ? current : request.Revision;
        if (revision < 0 || revision > current)
            return Rejected($"revision {revision} does not exist; the current revision is {current}");
        var deadlineMs = target.Now.MonotonicMs + EraseGraceMs;
        while (node.View.Replication.OldestSlot < revision && target.Now.MonotonicMs < deadlineMs)
            await target.DelayAsync(PollInterval, call.Aborted);
        var trim = new TrimHistory
        {
            Revision = revision,
            Compact = true,
            ReleaseSlotsBelow = revision,
        };
        var reply = await node.ProposeAsync(new() { Trim = trim }, call);
        (reply.Result?.Error ?? reply.Error).ThrowIfFailed();
        return node.View.HistoryFloors.Lowest >= revision
            ? links.Describe()
            : Rejected("a tenant's restore still needs some of the history; repeat the command when it has ended");
    }

    /// <summary>Contacts the sites that follow this cluster. Returns <c>null</c> if it is no site's primary.</summary>
    /// <exception cref="RpcException">This cluster has lost its leader.</exception>
    public async Task<SiteSurvey?> SurveyStandbysAsync(CancellationToken canceled) =>
        node.View.Replication is { OwnsEpoch: true, Cluster: not null } ? await ContactSitesAsync(canceled) : null;

    /// <summary>Returns the cluster's state after it has contacted the other sites.</summary>
    async Task<(StateView View, SiteSurvey Survey)> SurveyAsync(RpcCall call, bool evenIfPrimary = false)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        var view = node.View;
        if (
            view.Replication is { Cluster.IsShadow: true }
            || (!evenIfPrimary && view.Replication.Role == ClusterRole.Primary)
        )
            return (view, new SiteSurvey([]));
        var survey = await ContactSitesAsync(call.Aborted);
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        return (node.View, survey);
    }

    async Task<SiteSurvey> ContactSitesAsync(CancellationToken canceled)
    {
        using var sites = sources.OpenSites();
        try
        {
            return await sites.SurveyAsync(target, checksumRevision: 0, canceled);
        }
        catch (ReplicationException failure)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, failure.Message));
        }
    }

    static string ExplainFailover(List<Problem> blocking, Problem explained) =>
        "A failover is blocked by "
        + string.Join(
            " and ",
            blocking.Select(each => each.Equals(explained) ? $"{each.Reason}" : $"{each.Reason} ({each.Message})")
        );

    static string Loss(StateView view)
    {
        var link = view.Replication.Cluster!;
        if (view.Replication.Epochs is not [.., var epoch])
            return "This cluster then starts without any data";
        if ((link.Link.Divergence?.CommonRevision ?? (epoch.Rank is null ? epoch.StartRevision : null)) is { } common)
            return $"The writes that only other sites have after revision {common} are then lost";
        var time = DateTimeOffset.FromUnixTimeMilliseconds(link.Progress.RevisionTimeMs);
        var when =
            link.Progress.RevisionTimeMs > 0
                ? string.Create(CultureInfo.InvariantCulture, $" ({time:yyyy-MM-ddTHH:mm:ssZ})")
                : "";
        return $"The primary's writes after revision {view.Revision}{when} are then lost";
    }
}
