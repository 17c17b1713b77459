using System.Runtime.ExceptionServices;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.State.Engine;
using Store.State.Keyspaces;

namespace Store.Simulation;

/// <summary>
/// Runs a link worker while a member is the leader, as <c>LinkRunner</c> does. It notices changes with a delay, so the
/// link worker of a former leader often overlaps with that of the next.
/// </summary>
sealed class SimLinkRunner(ClusterPair pair, World cluster, SimMember member)
{
    (Job Job, SimTarget Target)? running;

    public void Start() => member.RunAfter(pair.Random.Next(pair.Random.Next(10) == 0 ? 1_000_000 : 50_000), () =>
        {
            if (!member.IsPaused)
                Synchronize();
            Start();
        });

    void Synchronize()
    {
        var link = member.Replica.IsLeader
            ? member.Replica.State.View.Replication.Links.Values.SingleOrDefault()
            : null;
        var job = link is null ? null : JobOf(link);
        if (job == running?.Job)
            return;
        running?.Target.IsStopped = true;
        running = null;
        if (job is null)
            return;
        var target = new SimTarget(pair, cluster, member);
        running = (job, target);
        target.Post(state => _ = FollowAsync(target, link!.Tenant), null);
    }

    Job JobOf(LinkState link) =>
        new(
            link.Link.Id,
            link.IsCanceling ? (link.Link.Intent, link.Link.IsFencing) : null,
            member.Replica.State.View.Replication.Latest?.Id
        );

    async Task FollowAsync(SimTarget target, uint tenant)
    {
        using var source = new SimSource(pair, pair.Other(cluster), target, tenant == 0 ? "" : MoveAdministrator.Name);
        try
        {
            using var sites = new OtherSites(
                new Dictionary<string, IChangeSource> { [pair.SiteOf(pair.Other(cluster))] = source }
            )
            {
                IsFirstSite = cluster == pair.Clusters[0],
            };
            LinkWorker worker = tenant == 0 ? new SiteWorker(sites, target) : new MoveWorker(source, target, tenant);
            while (target.View.Replication.Links.ContainsKey(tenant))
                await worker.RunOnceAsync(CancellationToken.None);
        }
        catch (EngineException)
        {
            // The member's rows are corrupt. The next check starts another link worker.
            running = null;
        }
        catch (Exception failure)
        {
            pair.Schedule.After(0, () => ExceptionDispatchInfo.Throw(failure));
        }
    }

    sealed record Job(ulong Link, (LinkIntent, bool)? Cancellation, ulong? LatestEpoch);
}
