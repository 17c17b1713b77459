using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>The outcome of contacting one site. Exactly one of its state and the problem is set.</summary>
public sealed record SiteContact(string Site, SourceInfo? State, Problem? Problem)
{
    /// <summary>Whether the site has responded, even if only to reject the caller.</summary>
    public bool IsRunning => Problem?.Reason != ProblemReason.SourceUnreachable;
}

/// <summary>The outcome of contacting every other site once.</summary>
public sealed record SiteSurvey(IReadOnlyList<SiteContact> Contacts)
{
    /// <summary>The states of the sites that have responded.</summary>
    public IEnumerable<SourceInfo> States => Contacts.Select(contact => contact.State).OfType<SourceInfo>();

    /// <summary>Why a site has not responded, or <c>null</c> if all have.</summary>
    public Problem? Failure => FirstProblem is { } problem ? new(problem) { IsIsolated = RunningSite is null } : null;

    /// <summary>The name of a site that is running, or <c>null</c> if none is.</summary>
    public string? RunningSite => Contacts.FirstOrDefault(contact => contact.IsRunning)?.Site;

    Problem? FirstProblem =>
        Contacts.Count > 0
            ? Contacts.Select(contact => contact.Problem).FirstOrDefault(problem => problem is not null)
            : Problems.Of(
                ProblemReason.Failed,
                "this member knows no other site; start every member with --sites, or run 'store standby detach' on a"
                    + " primary whose other sites are retired"
            );

    /// <summary>Whether a site has reached this cluster at the URLs in its configuration.</summary>
    public bool IsListed => States.Any(site => site.Callback is { OtherCluster: null });

    /// <summary>The problem if a site reaches another cluster under this site's name, or <c>null</c>.</summary>
    public Problem? Duplicate =>
        States.FirstOrDefault(site => site.Callback?.OtherCluster is not null) is { } witness
            ? Problems.Of(
                ProblemReason.DuplicateSite,
                $"site {witness.Site} reaches another cluster as site {witness.Callback.OtherCluster.Site}; stop one of"
                    + " the two, or correct --site and --sites. For a test, restore a snapshot without these flags"
            )
            : null;

    /// <summary>Whether every site has responded that it is not switching over.</summary>
    public bool RulesOutSwitchover => Failure is null && !States.Any(site => site.IsSwitchingOver);

    /// <summary>Returns the state of the site that owns the latest epoch, if it has responded.</summary>
    /// <remarks>The ranks of a repaired cluster are irrelevant here, because they may be those of other data.</remarks>
    public SourceInfo? PrimaryFor(ReplicationView own)
    {
        var latest = own.Record.Successor.LastOrDefault() ?? own.Record.Epochs.LastOrDefault();
        return States.FirstOrDefault(site =>
            site is { OwnsEpoch: true, Epochs: [.., var epoch] } && !Ranks.Outranks(latest, epoch)
        );
    }

    /// <summary>Returns whether every site that could be promoted has a change of the primary's tenants.</summary>
    public bool AllHave(ulong epoch, ulong authVersion) =>
        Failure is null
        && States
            .Where(site => site is { HasCompleteData: true } and ({ HasNeededRevision: true } or { OwnsEpoch: true }))
            .All(site => site.Epochs[^1].Id == epoch && site.AuthVersion >= authVersion);

    /// <summary>Returns the promotion of a cluster above all revisions that the sites have reported.</summary>
    /// <param name="epoch">The ID and the start time of the new epoch.</param>
    /// <param name="floor">A revision that the promotion must exceed as well.</param>
    public Fork ForkFor(StateView view, Epoch epoch, long floor = 0) =>
        new()
        {
            Epoch = epoch,
            KnownRevision = States.Select(site => site.Revision).Append(floor).Max(),
            AfterEpoch = view.Replication.Latest?.Id ?? 0,
            MovedTenants = { States.SelectMany(site => MovedTenants.LostBy(view, site)) },
        };
}
