using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Leases;
using Store.State.Links;
using Store.State.Views;

namespace Store.Simulation;

/// <summary>Operates a primary and its standby, with a link in each direction.</summary>
sealed class StandbyAdministrator(ClusterPair pair) : IAdministrator
{
    public bool IsSettled =>
        pair.Clusters.Any(cluster =>
            ViewOf(cluster) is { Replication: { Role: ClusterRole.Primary, Cluster: not null } } primary
            && ViewOf(pair.Other(cluster)) is { Replication.Cluster: { } link } standby
            && link
                is {
                    Link: { Stage: LinkStage.Following, Intent: LinkIntent.Follow, Copy: null, Consent: null },
                    Problem: null
                }
            && link.Link.Verification is not null
            && standby.Revision == primary.Revision
            && LeasesOf(cluster).SequenceEqual(LeasesOf(pair.Other(cluster)))
            && standby.Replication.Epochs.SequenceEqual(primary.Replication.Epochs)
        );

    /// <summary>The first site is initialized explicitly, so that its clients need not wait for the link.</summary>
    public IEnumerable<Command> SetupOf(World cluster)
    {
        var join = new JoinSites
        {
            Link = pair.NewId(),
            Site = pair.SiteOf(cluster),
            Others = { pair.SiteOf(pair.Other(cluster)) },
        };
        yield return new() { Replication = new() { Join = join } };
        if (cluster == pair.Clusters[0])
            yield return new() { Replication = FailOver(cluster) };
    }

    public void Act()
    {
        Recover();
        var cluster = pair.Clusters.FirstOrDefault(IsStandby) ?? pair.Clusters[pair.Random.Next(2)];
        switch (pair.Random.Next(20))
        {
            case < 4:
                Request(cluster, new() { Promote = new() });
                break;
            case < 9:
                Request(cluster, new() { Promote = new() });
                pair.Schedule.After(pair.Random.Next(100_000), () => Request(cluster, new() { Cancel = new() }));
                break;
            case 9:
                Request(cluster, new() { Cancel = new() });
                break;
            case 10 when pair.Random.Next(2) == 0 && IsStandby(cluster):
                Rejoin(cluster);
                break;
            case 15 when pair.Random.Next(3) == 0:
                Propose(pair.Other(cluster), new() { Restart = new() { Id = pair.NewId() } });
                break;
            case 13 or 14:
                // The history for the standby has reached its limit.
                Propose(pair.Other(cluster), new() { Retain = new() { Site = pair.SiteOf(cluster) } });
                break;
            case 11 or 12 when pair.Options.Pair == PairScenario.Failover && CanFailOver(cluster):
                Propose(cluster, FailOver(cluster));
                break;
        }
    }

    public void Recover()
    {
        foreach (var cluster in pair.Clusters)
            if (ViewOf(cluster).Replication.Cluster is { Link.Divergence: not null } && pair.Check.IsAbandoned(cluster))
                RejoinAfterFailover(cluster);
    }

    public void SwitchOverWhile(Func<bool> condition)
    {
        if (!condition())
            return;
        Request(pair.Clusters.First(IsStandby), new() { Promote = new() });
        pair.Schedule.After(10_000_000, () => SwitchOverWhile(condition));
    }

    static StateView ViewOf(World cluster) => cluster.Committed.Reference.View;

    static IEnumerable<LeaseId> LeasesOf(World cluster) => cluster.Committed.Reference.Leases.Select(lease => lease.Id);

    static bool IsStandby(World cluster) => ViewOf(cluster).Replication.Role == ClusterRole.Standby;

    /// <summary>The model can fork only from the current history. SiteStateTests covers the other cases.</summary>
    bool CanFailOver(World cluster) => IsStandby(cluster) && !pair.Check.IsAbandoned(cluster);

    ReplicationCommand FailOver(World cluster) =>
        new()
        {
            FailOver = new SiteSurvey([]).ForkFor(
                ViewOf(cluster),
                new() { Id = pair.NewId(), PromotedTimeMs = pair.Schedule.Now / 1000 }
            ),
        };

    void RejoinAfterFailover(World cluster)
    {
        if (pair.AnyMember(cluster) is not { } member || !pair.Check.TryCheckLostWrites(cluster, member))
            return;
        Rejoin(cluster);
    }

    void Rejoin(World cluster)
    {
        if (
            ViewOf(pair.Other(cluster)).Replication is not { Role: ClusterRole.Primary, Latest: { } epoch }
            || ViewOf(cluster).Replication.Cluster?.Link.Consent is not null
        )
            return;
        var consent = new Consent { Fork = epoch.Rank.ForkId, InPlace = pair.Random.Next(4) == 0 };
        Request(
            cluster,
            new()
            {
                Rejoin = new() { Revision = ViewOf(cluster).Revision.Value, Consent = consent },
            }
        );
    }

    void Request(World cluster, LinkRequest request) => Propose(cluster, new() { Request = request });

    void Propose(World cluster, ReplicationCommand command) => pair.AnyMember(cluster)?.Propose(command, _ => { });
}
