using Store.Raft;
using Store.State.Membership;

namespace Store.State.Links;

/// <summary>Decides whether a cluster's feature level can be raised. The results are messages for users.</summary>
public static class Finalization
{
    /// <summary>Returns why a member might not run at the level, or <c>null</c> if all can.</summary>
    /// <param name="unreachable">The members that are down. They may come back with another version.</param>
    public static string? CheckMembers(ClusterView cluster, uint level, IEnumerable<NodeId> unreachable)
    {
        if (cluster.Members.Values.FirstOrDefault(member => member.MaxFeatureLevel < level) is { } outdated)
            return outdated.MaxFeatureLevel == 0
                ? $"member {outdated.Id} has never started; start it with the new version, or remove it"
                : $"member {outdated.Name} runs version {outdated.Version}, which supports feature levels up to"
                    + $" {outdated.MaxFeatureLevel}; upgrade it first";
        return
            unreachable.Select(cluster.Members.GetValueOrDefault).FirstOrDefault(each => each is not null) is { } down
            ? $"member {down.Name} is unreachable, so its version cannot be confirmed; start it, or remove it"
            : null;
    }

    /// <summary>Returns why a standby might stop following a primary at the level, or <c>null</c>.</summary>
    public static string? CheckStandbys(SiteSurvey survey, uint level) =>
        survey.States.FirstOrDefault(site => site.FeatureLevel < level) is { } behind
            ? $"site {behind.Site} is at feature level {behind.FeatureLevel} and would stop following; upgrade and"
                + " finalize that site first"
        : survey.Failure is { } failure
            ? $"the feature level of a standby is unknown ({failure.Message}); retry when it responds, or use"
                + " --ignore-standbys"
        : null;
}
