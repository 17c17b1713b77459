using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>Decides whether a site that is not the primary can be promoted.</summary>
public static class PromotionChecks
{
    const long MaxVerificationDelayMs = 10 * 60_000;

    /// <summary>Runs the checks that need no other site. Returns <c>null</c> for the primary.</summary>
    public static Readiness? ReadinessOf(StateView view, Capacity capacity, long nowMs) =>
        view.Replication is { Role: not ClusterRole.Primary, Cluster: { } link }
            ? new Readiness
            {
                Obstacles = { Obstacles(view, capacity) },
                Warnings = { Warnings(link, capacity, nowMs) },
            }
            : null;

    /// <summary>Returns the reasons why the cluster could not serve the primary's data and accept writes.</summary>
    public static IEnumerable<Problem> Obstacles(StateView view, Capacity capacity)
    {
        var link = view.Replication.Cluster!;
        if (view.Replication.IsCopying)
            yield return Problems.Of(
                ProblemReason.IncompleteCopy,
                link.IsInstalling
                    ? "this cluster is loading a complete copy, for which it does not need the primary; wait for it"
                    : "this cluster has no complete copy of the data"
            );
        if (link.Link.Divergence is { } divergence)
            yield return divergence;
        if (link.Progress.Problem is { Reason: ProblemReason.DuplicateSite } duplicate)
            yield return duplicate;
        if (capacity.CheckData(view, view.LiveBytes, view.ResidentBytes - view.HistoryBytes) is { } tooLarge)
            yield return tooLarge;
        if (view.Cluster.IsCorrupt || view.Cluster.IsFull)
            yield return Problems.Of(ProblemReason.AlarmActive, "an alarm blocks writes; see 'etcdctl alarm list'");
    }

    /// <summary>Returns why a switchover is not possible, or <c>null</c> if it is.</summary>
    public static Problem? CheckSwitchover(StateView view, SiteSurvey survey, Capacity capacity)
    {
        var own = view.Replication;
        if (survey.PrimaryFor(own) is not { } primary)
            return survey.Failure ?? Problems.Of(ProblemReason.SourceNotReady, "no other site is the primary");
        if (
            (
                survey.Duplicate
                ?? LinkLevels.CheckSwitchover(view, primary)
                ?? Obstacles(view, capacity).FirstOrDefault()
                ?? capacity.CheckWritable(view)
            ) is
            { } problem
        )
            return problem;
        if (own is not { Role: ClusterRole.Standby, Cluster.Link: { Copy: null, Consent: null } link })
            return Problems.Of(
                ProblemReason.SourceNotReady,
                $"this cluster does not follow site {primary.Site} yet; wait until it has caught up"
            );
        return primary.Role == ClusterRole.Primary || link.IsFencing
            ? null
            : Problems.Of(ProblemReason.SourceNotReady, $"site {primary.Site} is fenced for another switchover");
    }

    /// <summary>Returns why a cluster cannot continue its epoch as the primary, or <c>null</c> if it can.</summary>
    public static string? CheckResume(ReplicationView own) =>
        own switch
        {
            { Role: ClusterRole.Primary } => null,
            { Cluster.IsShadow: true } => "this cluster is a shadow, which waits for no other site",
            { Role: ClusterRole.Waiting } =>
                "this cluster is empty or has lost data, so it cannot continue its history; see 'store standby status',"
                    + " and use 'store standby promote --force' to serve its data with new revisions",
            { OwnsEpoch: true } =>
                "this cluster is fenced for a switchover; if the other site is lost, use 'store standby promote"
                    + " --force'",
            _ => $"this cluster is not the primary; the last known primary is site {own.Latest?.Site}",
        };

    /// <summary>Returns why a shadow cannot replace etcd, or <c>null</c> if it can.</summary>
    public static Problem? CheckShadowSwitchover(StateView view, Capacity capacity) =>
        Obstacles(view, capacity).FirstOrDefault()
        ?? capacity.CheckWritable(view)
        ?? view.Replication.Cluster switch
        {
            { Problem: { } problem } => problem,
            { Link: { Copy: null, Consent: null } } => null,
            _ => Problems.Of(ProblemReason.SourceNotReady, "this shadow is copying etcd; wait until it follows again"),
        };

    /// <summary>Returns the reasons why a failover would not work, or would lose more data than necessary.</summary>
    public static IEnumerable<Problem> CheckFailover(StateView view, SiteSurvey survey, Capacity capacity)
    {
        var own = view.Replication;
        // Promoting an empty site initializes it, unless it knows of data.
        foreach (var obstacle in own.Latest is null ? [] : Obstacles(view, capacity))
            yield return obstacle;
        if (survey.Contacts.FirstOrDefault(contact => ShowsPrimary(contact, own)) is { } witness)
            yield return Problems.Of(
                ProblemReason.PrimaryResponds,
                $"the response of site {witness.Site} shows that the primary may be running, so a failover could leave"
                    + " two primaries and lose its latest writes"
            );
        else if (survey.States.FirstOrDefault(site => IsAhead(site, view)) is { } ahead)
            yield return Problems.Of(
                ProblemReason.OtherSiteAhead,
                $"site {ahead.Site} has {ahead.Keys} keys at revision {ahead.Revision}, with changes to keys, users or"
                    + " tenants that this cluster lacks; promote that site instead"
            );
    }

    /// <summary>A site that rejects the credentials is running, and may have been promoted.</summary>
    static bool ShowsPrimary(SiteContact contact, ReplicationView own) =>
        contact.State is { } site
            ? site.Role == ClusterRole.Primary || site.IsSwitchingOver || (site.ReachesPrimary && !own.OwnsEpoch)
            : contact.IsRunning;

    /// <summary>A restore raises the revision without writes, and diverged data has already been abandoned.</summary>
    static bool IsAhead(SourceInfo site, StateView view)
    {
        if (site is not { HasCompleteData: true, Epochs: [.., var epoch] })
            return false;
        var written = epoch.Rank is null ? HistoryPosition.StartOf(epoch) : HistoryPosition.Of(site);
        return view.Replication.Epochs.Count == 0
            || (!Lineage.Shared(view, site).Includes(written) && site.Successor.Count == 0);
    }

    static IEnumerable<Problem> Warnings(LinkState link, Capacity capacity, long nowMs)
    {
        if (link.Link is not { Stage: LinkStage.Following, Divergence: null })
            yield break;
        if (
            link.Link.Verification is not { } verified
            || nowMs - verified.TimeMs > verified.IntervalMs + MaxVerificationDelayMs
        )
            yield return Problems.Of(
                ProblemReason.NotVerified,
                "the data has not been compared with the source's, or the next comparison is ten minutes overdue"
            );
        if (capacity.QuotaBytes > 0 && link.Progress.SourceQuotaBytes > capacity.QuotaBytes)
            yield return Problems.Of(
                ProblemReason.LowerQuota,
                $"the primary's quota is {Problems.MiB(link.Progress.SourceQuotaBytes)}, but this cluster's is"
                    + $" {Problems.MiB(capacity.QuotaBytes)}; raise its --quota-backend-bytes"
            );
    }
}
