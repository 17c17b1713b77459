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
            && link is { Link: { Stage: LinkStage.Following, Intent: LinkIntent.Follow }, Progress.Problem: null }
            && standby.Revision == primary.Revision
            && LeasesOf(cluster).SequenceEqual(LeasesOf(pair.Other(cluster)))
            && Lineage.Compare(Lineage.Of(standby), Lineage.Of(primary)) == LineageRelation.Same
        );

    public IEnumerable<Command> SetupOf(World cluster) =>
        cluster == pair.Clusters[0] ? [] : [new() { Replication = new() { Create = new() { Id = pair.NewId() } } }];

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
            case 10 when pair.Random.Next(4) == 0 && IsStandby(cluster):
                Rejoin(cluster);
                break;
            case 11 or 12 when pair.Options.Pair == PairScenario.Failover && CanFailOver(cluster):
                Propose(cluster, new() { FailOver = new() { Id = pair.NewId() } });
                break;
        }
    }

    public void Recover()
    {
        foreach (var cluster in pair.Clusters)
        {
            var view = ViewOf(cluster);
            if (view.Replication.Cluster is null)
                Follow(cluster);
            else if (Lineage.DivergedAfter(view) is not null && pair.Check.IsAbandoned(cluster))
                RejoinAfterFailover(cluster);
        }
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

    /// <summary>A standby that has missed the previous failover could choose the same revision.</summary>
    bool CanFailOver(World cluster) => IsStandby(cluster) && !pair.Check.IsAbandoned(cluster);

    void Follow(World cluster)
    {
        if (Lineage.Of(ViewOf(pair.Other(cluster))) is [var origin, ..])
            Propose(
                cluster,
                new()
                {
                    Create = new()
                    {
                        Id = pair.NewId(),
                        Identity = new() { Origin = origin.Id },
                    },
                }
            );
    }

    void RejoinAfterFailover(World cluster)
    {
        if (pair.AnyMember(cluster) is not { } member || !pair.Check.TryCheckLostWrites(cluster, member))
            return;
        Rejoin(cluster);
    }

    void Rejoin(World cluster)
    {
        if (ViewOf(pair.Other(cluster)).Replication.Role == ClusterRole.Primary)
            Request(cluster, new() { Rejoin = new() { Revision = ViewOf(cluster).Revision.Value } });
    }

    void Request(World cluster, LinkRequest request) => Propose(cluster, new() { Request = request });

    void Propose(World cluster, ReplicationCommand command) => pair.AnyMember(cluster)?.Propose(command, _ => { });
}
