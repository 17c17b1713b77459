using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>Leases without keys.</summary>
sealed class LeaseClass(MemberProcess member) : MemoryClass(member, "leases", quickSteps: 30)
{
    const int Concurrency = 64;

    readonly List<long> granted = [];

    Lease.LeaseClient Leases => new(Member.Channel);

    public override async Task ReleaseAsync()
    {
        foreach (var leases in granted.Chunk(Concurrency))
            await Task.WhenAll(
                leases.Select(id => Leases.LeaseRevokeAsync(new() { ID = id }, cancellationToken: Token).ResponseAsync)
            );
        granted.Clear();
    }

    protected override async Task<bool> TryStepAsync()
    {
        var grants = Enumerable
            .Range(0, Concurrency)
            .Select(_ => Leases.LeaseGrantAsync(new() { TTL = 3_600 }, cancellationToken: Token).ResponseAsync)
            .ToList();
        var outcomes = await Task.WhenAll(grants.Select(StateLimit.AdmitsAsync));
        foreach (var grant in grants.Where(grant => grant.IsCompletedSuccessfully))
            granted.Add((await grant).ID);
        return outcomes.All(isAdmitted => isAdmitted);
    }
}
