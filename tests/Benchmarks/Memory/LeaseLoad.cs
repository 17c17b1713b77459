using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>Grants leases without keys.</summary>
sealed class LeaseLoad(MemberProcess member) : GrowingLoad(member, batch: 1, concurrency: 256)
{
    readonly Lease.LeaseClient leases = new(member.Channel);

    protected override async Task AddAsync(int first, int count, CancellationToken stop) =>
        await leases.LeaseGrantAsync(new() { TTL = 3_600 }, cancellationToken: stop);
}
