using Grpc.Core;
using Store.Protocol.Tenants;

namespace Chaos.Tests;

/// <summary>
/// Checks that a lease that is not revoked lasts for its whole TTL, counted from when the client sent its last
/// successful grant or renewal. A lock holder relies on exactly this, so there is no tolerance. Deleting a tenant
/// revokes its leases, which its clients can see through a member that has not applied the deletion yet.
/// </summary>
static class LeaseCheck
{
    public static IEnumerable<Violation> Check(
        History history,
        IReadOnlyList<Replay> replays,
        Sightings sightings,
        Product product
    )
    {
        var deletions = replays
            .SelectMany(replay => replay.LeaseEnds)
            .ToLookup(end => end.Key, end => sightings.FirstSeen(end.Value));
        var tenantDeletions = history
            .Calls.Where(call => call.Request is TenantDeleteRequest)
            .ToLookup(call => ((TenantDeleteRequest)call.Request).Name);
        return from lease in history.Calls.GroupBy(LeaseOf)
            let promise = lease.Where(call => TtlOf(call) > 0).MaxBy(call => call.Start)
            where promise is not null
            from ended in deletions[lease.Key].Concat(lease.Where(ReportsEnd).Select(call => call.End))
            let remaining = promise.Start + TimeSpan.FromSeconds(TtlOf(promise)) - ended
            where remaining > TimeSpan.Zero
            where !lease.Concat(tenantDeletions[promise.Keyspace]).Any(call => MayRevoke(call) && call.Start < ended)
            where product == Product.Store || !lease.Any(call => IsRenewalByFormerLeader(call, history))
            select new Violation(
                Guarantee.Leases,
                ended,
                $"Lease {lease.Key} ended at least {remaining.TotalMilliseconds:F0} ms early.",
                [.. lease.TakeLast(6)]
            );
    }

    /// <summary>
    /// An etcd leader whose disk has stalled keeps renewing and expiring leases after another has been elected.
    /// </summary>
    static bool IsRenewalByFormerLeader(Call call, History history) =>
        call.Response is LeaseKeepAliveResponse { Header.RaftTerm: var term }
        && history.Calls.Any(other =>
            other.End < call.Start && (other.Response as PutResponse)?.Header.RaftTerm > term
        );

    static long LeaseOf(Call call) =>
        call.Request switch
        {
            LeaseGrantRequest grant => grant.ID,
            LeaseKeepAliveRequest renewal => renewal.ID,
            LeaseRevokeRequest revoke => revoke.ID,
            LeaseTimeToLiveRequest query => query.ID,
            PutRequest put => put.Lease,
            _ => 0,
        };

    static long TtlOf(Call call) =>
        (call.Response as LeaseGrantResponse)?.TTL ?? (call.Response as LeaseKeepAliveResponse)?.TTL ?? 0;

    static bool ReportsEnd(Call call) =>
        call.Response is LeaseKeepAliveResponse { TTL: <= 0 } or LeaseTimeToLiveResponse { TTL: < 0 }
        || call.Status.StatusCode == StatusCode.NotFound
        || ListsNoKeys(call);

    /// <summary>A client asks only after it has attached a key, which only a tenant's restore removes early.</summary>
    static bool ListsNoKeys(Call call) =>
        call
            is {
                Keyspace: Users.App,
                Request: LeaseTimeToLiveRequest { Keys: true },
                Response: LeaseTimeToLiveResponse { Keys.Count: 0 },
            };

    static bool MayRevoke(Call call) =>
        call is { Request: LeaseRevokeRequest or TenantDeleteRequest, Outcome: not Outcome.Rejected };
}
