using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Links;

namespace Store.Replication.Following;

/// <summary>Serves a link that has one source and ends with its switchover: a tenant's move, or a migration.</summary>
/// <param name="tenant">The ID of the tenant, or 0 for a migration.</param>
public sealed class MoveWorker(IChangeSource source, IChangeTarget target, uint tenant) : LinkWorker(target, tenant)
{
    private protected override Task UnfenceAsync(LinkState link, UnfenceRequest request, CancellationToken canceled) =>
        source.UnfenceAsync(request, canceled);

    private protected override async Task<LinkPlan?> ReplicateAsync(
        LinkState link,
        LinkWriter writer,
        CancellationToken canceled
    )
    {
        var info = await source.DescribeAsync(new(), canceled);
        var planner = new MovePlanner(Target.View, info, Target.Capacity.QuotaBytes);
        var plan = planner.Plan(link);
        var stream = new ChangeStream(source, Target, writer, info, canceled);
        if (plan.Action == LinkAction.Follow && !await stream.FollowAsync())
            plan = planner.Copy(link);
        if (plan.Action == LinkAction.Copy)
            await stream.CopyAsync(isStaged: link.IsPermanent && !Target.View.Replication.IsCopying);
        if (plan.Problem is { } problem)
        {
            await FailSwitchoverAsync(writer, problem);
            await writer.ReportAsync(new LinkProgress(writer.Current.Progress) { Problem = problem });
        }
        return plan;
    }
}
