using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>Decides what a cluster does after it has contacted its other sites. See docs/design/sites.md.</summary>
/// <param name="view">The cluster's state, which has a link and includes what it has learned from the sites.</param>
public sealed class SitePlanner(StateView view, SiteSurvey survey, Capacity capacity)
{
    ReplicationView Own => view.Replication;

    Link Link => Own.Cluster!.Link;

    /// <param name="checksum">The checksum of the cluster's latest revision, if it has one.</param>
    /// <param name="isFirstSite">Whether this site becomes the primary if all sites are empty.</param>
    public LinkPlan Plan(uint? checksum, bool isFirstSite)
    {
        if (survey.Duplicate is { } duplicate)
            return duplicate;
        if (Own.OwnsEpoch)
            return new LinkPlan(
                LinkAction.Wait,
                survey.Failure ?? CheckFence() ?? CheckStandbys() ?? CheckListed(ProblemReason.SourceUnreachable)
            );
        if (survey.PrimaryFor(Own) is { } primary)
            return LinkLevels.CheckSource(view, primary) is { } incompatible
                ? incompatible
                : PlanStandby(primary, checksum);
        if (survey.Failure is { } failure)
            return failure;
        if (survey.States.FirstOrDefault(site => site.IsSwitchingOver || site.ReachesPrimary) is { } busy)
            return NotReady($"site {busy.Site} is still following a primary or switching over");
        if (!CanEndWait(isFirstSite))
            return NotReady($"no site is the primary; {Advice()}");
        // A test restore that was started with a site's flags must not take over when that site restarts.
        return CheckListed(ProblemReason.SourceNotReady) is { } unlisted ? unlisted : LinkAction.EndWait;
    }

    LinkPlan PlanStandby(SourceInfo primary, uint? checksum)
    {
        var revision = view.Revision.Value;
        if (Own.IsCopying)
            return Copy(primary, isStaged: false);
        if (Link.Consent is { } consent && consent.Fork == primary.Epochs[^1].Rank?.ForkId)
            return Copy(primary, isStaged: !consent.InPlace);
        if (Link.Divergence is not null)
            return LinkAction.Wait;
        if (Lineage.FindDivergence(Own.Epochs, HistoryPosition.Of(view), primary.Epochs) is { } divergence)
            return new LinkPlan(LinkAction.Diverge, divergence);
        if (Own.Epochs[^1].Id != primary.Epochs[^1].Id)
            return LinkAction.Adopt;
        if (revision < primary.OldestRevision)
            return Copy(primary, isStaged: true);
        if (checksum is null || !primary.HasChecksum)
            return LinkAction.VerifyAndFollow;
        return checksum == primary.Checksum
            ? LinkAction.Follow
            : new LinkPlan(LinkAction.Diverge, Problems.HashMismatch(revision));
    }

    LinkPlan Copy(SourceInfo primary, bool isStaged)
    {
        if (Link.Intent != LinkIntent.Follow)
            return NotReady("the primary has removed history that this standby needs, so it must be copied again");
        if (capacity.CheckCopy(view, primary, isStaged) is { } problem)
            return problem;
        return isStaged ? LinkAction.Stage : LinkAction.Copy;
    }

    /// <summary>
    /// Each waiting site contacts the others after it began to wait, so at least one of two sees the other. A rollback
    /// or a duplicate is an accident, so an administrator must choose the data to keep.
    /// </summary>
    bool CanEndWait(bool isFirstSite) =>
        Own switch
        {
            { Role: not ClusterRole.Waiting }
            or { Epochs: [.., { Cause: EpochCause.Rollback or EpochCause.Duplicate }] } => false,
            { Epochs: [] } => isFirstSite && Own.Latest is null && survey.States.All(site => site.Epochs.Count == 0),
            _ => !survey.States.Any(site => site is { Role: ClusterRole.Waiting, Epochs.Count: > 0 }),
        };

    Problem? CheckListed(ProblemReason reason) =>
        survey.IsListed
            ? null
            : Problems.Of(
                reason,
                "no other site has reached this cluster; check its URLs in their --sites, and the firewall. Start a"
                    + " test restore without --sites"
            );

    Problem? CheckFence() =>
        Own.Role == ClusterRole.Fenced && survey.RulesOutSwitchover
            ? NotReady($"this cluster is fenced for a switchover that no site is running; {Advice()}")
            : null;

    Problem? CheckStandbys() =>
        survey.States.FirstOrDefault(site => !site.HasNeededRevision) is { } diverged
            ? NotReady($"site {diverged.Site} has diverged and does not follow this cluster; check its status")
            : null;

    string Advice()
    {
        var sites = survey
            .States.Prepend(SiteExchange.Describe(view, nowMs: 0))
            .Where(site => site.HasCompleteData)
            .ToList();
        var candidates = sites.ConvertAll(site =>
            $"{site.Site} has {site.Keys} keys at revision {site.Revision}"
            + (sites.Any(other => other.AuthVersion < site.AuthVersion) ? " and more changes to users or tenants" : "")
        );
        return candidates.Count == 0
            ? "no site has data, so restore a backup, or start empty with 'store standby promote --force'"
            : $"run 'store standby promote --force' at the site whose data to keep ({string.Join(", ", candidates)})";
    }

    static Problem NotReady(string message) => Problems.Of(ProblemReason.SourceNotReady, message);
}
