using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Links;

namespace Store.Replication.Following;

/// <summary>Serves the link of a cluster that has sites, in every role. See docs/design/sites.md.</summary>
public sealed class SiteWorker(OtherSites sites, IChangeTarget target) : LinkWorker(target, tenant: 0)
{
    const long CallbackIntervalMs = 10_000;
    const long VerificationIntervalMs = 10_000;
    const long FullVerificationIntervalMs = 3_600_000;

    readonly Verifier verifier = new(target, VerificationIntervalMs, FullVerificationIntervalMs);
    long callbackDueMs;

    private protected override Task UnfenceAsync(LinkState link, UnfenceRequest request, CancellationToken canceled) =>
        sites[link.Progress.SourceSite].UnfenceAsync(request, canceled);

    private protected override async Task<LinkPlan?> ReplicateAsync(
        LinkState link,
        LinkWriter writer,
        CancellationToken canceled
    )
    {
        var role = Target.View.Replication.Role;
        var (revision, checksum) = ChangeReader.LatestChecksum(Target.View);
        var survey = await sites.SurveyAsync(Target, revision, canceled);
        var view = Target.View;
        // The responses may be older than a change of this cluster.
        if (view.Replication.Cluster?.Sequence != link.Sequence || view.Replication.Role != role)
            return null;
        var plan = new SitePlanner(view, survey, Target.Capacity).Plan(checksum, sites.IsFirstSite);
        var primary = survey.PrimaryFor(view.Replication);
        // A switchover outlasts an outage of the primary, which it may already have fenced.
        if (primary is not null || survey.Failure is null)
            await FailSwitchoverAsync(writer, plan.Problem ?? link.Link.Divergence);
        await (
            plan.Action switch
            {
                LinkAction.Wait => writer.ReportAsync(new LinkProgress(link.Progress) { Problem = plan.Problem }),
                LinkAction.Diverge => writer.StepAsync(new() { Diverge = plan.Problem }),
                LinkAction.EndWait => writer.StepAsync(
                    new() { EndWait = survey.ForkFor(view, Target.NewEpoch(), Target.RevisionFloor) }
                ),
                LinkAction.Adopt => writer.StepAsync(new() { Adopt = primary }),
                _ => TransferAsync(plan.Action, primary!, writer, canceled),
            }
        );
        return plan;
    }

    async Task TransferAsync(LinkAction action, SourceInfo primary, LinkWriter writer, CancellationToken canceled)
    {
        var source = sites[primary.Site];
        var stream = new ChangeStream(source, Target, writer, primary, canceled);
        if (action is LinkAction.Copy or LinkAction.Stage)
        {
            await stream.CopyAsync(isStaged: action == LinkAction.Stage);
            return;
        }
        using var comparisons = verifier.Start(source, Lineage.IdentityOf(primary), writer, delayMs: 0, canceled);
        if (action == LinkAction.VerifyAndFollow)
            await comparisons.CompareNowAsync();
        var isListed = primary.Callback is not null;
        await stream.FollowAsync(afterPull: async () =>
        {
            await comparisons.ContinueAsync();
            if (!isListed && Target.Now.MonotonicMs >= callbackDueMs)
                isListed = await RequestCallbackAsync(source, canceled);
        });
    }

    /// <summary>Until the primary has reached this cluster, it may be a duplicate of a standby that is down.</summary>
    async Task<bool> RequestCallbackAsync(IChangeSource primary, CancellationToken canceled)
    {
        callbackDueMs = Target.Now.MonotonicMs + CallbackIntervalMs;
        var request = new DescribeRequest { Caller = SiteExchange.Describe(Target.View, Target.Now.WallMs) };
        var callback = (await primary.DescribeAsync(request, canceled)).Callback;
        if (callback?.OtherCluster is not null)
            throw ReplicationException.Outdated("the primary reaches another cluster under this site's name");
        return callback is not null;
    }
}
