using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Links;

namespace Store.Replication.Following;

/// <summary>Serves the link of a cluster that has sites, in every role. See docs/design/sites.md.</summary>
public sealed class SiteWorker(OtherSites sites, IChangeTarget target) : LinkWorker(target, tenant: 0)
{
    const long CallbackIntervalMs = 10_000;

    readonly Verifier verifier = new(target);
    long callbackDueMs;

    private protected override IChangeSource SourceOf(LinkState link) => sites[link.Progress.SourceSite];

    private protected override async Task<LinkPlan?> ReplicateAsync(
        LinkState link,
        LinkWriter writer,
        CancellationToken canceled
    )
    {
        if (link.Link.Copy is { IsStaged: true })
        {
            await EndCopyAsync(link, writer);
            return null;
        }
        var role = Target.View.Replication.Role;
        var (revision, checksum) = LatestChecksum();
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
                LinkAction.EndWait => writer.StepAsync(new() { EndWait = survey.ForkFor(view, Target.NewEpoch()) }),
                LinkAction.Adopt => writer.StepAsync(new() { Adopt = primary }),
                _ => TransferAsync(plan.Action, primary!, writer, canceled),
            }
        );
        return plan;
    }

    /// <summary>Loads a complete copy, or deletes one that was interrupted.</summary>
    static async Task EndCopyAsync(LinkState link, LinkWriter writer)
    {
        if (link.IsStaging)
            await writer.StepAsync(new() { AbandonCopy = true });
        while (writer.Current.IsInstalling)
            await writer.StepAsync(new() { Install = true });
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
        using var comparisons = verifier.Start(source, Lineage.IdentityOf(primary), writer, canceled);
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

    (long Revision, uint? Checksum) LatestChecksum()
    {
        if (Target.View.Replication is not { Role: ClusterRole.Standby, IsCopying: false })
            return (0, null);
        using var pinned = Target.View.Pin();
        var revision = pinned.View.CompleteRevision.Value;
        return (revision, ChangeReader.ChecksumOf(pinned, revision));
    }
}
