using Store.Protocol.Replicated;
using Store.State;
using Store.State.Leases;

namespace Store.Simulation;

/// <summary>
/// Renews leases at both clusters, and checks that no lease expires before the TTL that a grant, a renewal or a
/// promotion has promised.
/// </summary>
sealed class LeaseCheck(ClusterPair pair, bool hasAccurateTicks)
{
    /// <summary>The time until which each lease must exist. A primary and its standby share a model.</summary>
    readonly Dictionary<(ClusterModel Model, long Id), long> promises = [];

    /// <summary>The IDs that have been revoked. A delayed expiry may hit the next lease that has the same ID.</summary>
    readonly HashSet<long> ended = [];

    long Now => pair.Schedule.Now;

    public void Start() => pair.Schedule.After(pair.Random.Next(100_000), () =>
        {
            if (!pair.IsFaultyPeriod)
                return;
            Renew(pair.Clusters[pair.Random.Next(2)]);
            Start();
        });

    public void OnApplied(CommittedLog log, Command command)
    {
        if (command.LeaseGrant is { } grant)
            Promise(log.Model, grant.ID, Now, grant.TTL);
        if (command.LeaseRevoke is not { ID: var id } || !ended.Add(id) || command.RequestId != 0 || !hasAccurateTicks)
            return;
        pair.Report.Expiries++;
        if (promises.GetValueOrDefault((log.Model, id)) - Now is > SimMember.TickMicroseconds and var early)
            throw new SimulationFailureException($"lease {id} expired {early / 1000} ms early");
    }

    /// <summary>Clients could not renew the leases at this cluster before, so all of them get their full TTL.</summary>
    public void OnPromoted(CommittedLog log, IEnumerable<LeaseInfo> leases)
    {
        foreach (var lease in leases)
            Promise(log.Model, lease.Id.Value, Now, lease.GrantedSeconds);
    }

    /// <summary>Chooses any member that considers itself the leader, including one that has been replaced.</summary>
    void Renew(World cluster)
    {
        var leaders = cluster.UpMembers.Where(member => member.Replica.IsLeader).ToList();
        if (leaders.Count == 0 || cluster.Committed.Reference.Leases.ToList() is not { Count: > 0 } leases)
            return;
        var (leader, id, sent) = (
            leaders[pair.Random.Next(leaders.Count)],
            leases[pair.Random.Next(leases.Count)].Id,
            Now
        );
        // Most leases are left to expire.
        if (id.Value % 3 != 0)
            return;
        leader.ReadIndex(error =>
        {
            if (
                error != StoreError.None
                || leader.Replica.RenewLease(id) is not { Error: StoreError.None, IsPending: false } renewal
            )
                return;
            pair.Report.Renewals++;
            Promise(leader.Model, id.Value, sent, renewal.TtlSeconds);
        });
    }

    void Promise(ClusterModel model, long id, long from, long seconds) =>
        promises[(model, id)] = Math.Max(promises.GetValueOrDefault((model, id)), from + seconds * 1_000_000);
}
