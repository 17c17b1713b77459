using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>Keys that end in random bytes. With leases, the keys of each step share one.</summary>
sealed class KeyClass(MemberProcess member, string name, int keyBytes = 40, bool hasLeases = false)
    : MemoryClass(member, name, quickSteps: 15)
{
    readonly int keysPerStep = Math.Min(2_000, 500_000 / keyBytes);
    readonly List<long> leases = [];

    Lease.LeaseClient Leases => new(Member.Channel);

    /// <summary>Updates every key, until the member rejects an update.</summary>
    public async Task RewriteAsync()
    {
        for (var step = 0; step < Steps && await TryPutAsync(step); step++) { }
    }

    public override async Task ReleaseAsync()
    {
        foreach (var lease in leases)
            await Leases.LeaseRevokeAsync(new() { ID = lease }, cancellationToken: Token);
        leases.Clear();
        for (var step = 0; step <= Steps && !hasLeases; step += 10)
        {
            var range = new DeleteRangeRequest { Key = FirstOf(step), RangeEnd = FirstOf(step + 10) };
            await Kv.DeleteRangeAsync(range, cancellationToken: Token);
        }
    }

    public override async Task<bool> AcceptsAsync() => (!hasLeases || await TryGrantAsync()) && await TryPutAsync(0);

    protected override async Task<bool> TryStepAsync() =>
        (!hasLeases || leases.Count > Steps || await TryGrantAsync()) && await TryPutAsync(Steps);

    async Task<bool> TryGrantAsync()
    {
        var grant = Leases.LeaseGrantAsync(new() { TTL = 3_600 }, cancellationToken: Token).ResponseAsync;
        if (!await StateLimit.AdmitsAsync(grant))
            return false;
        leases.Add((await grant).ID);
        return true;
    }

    Task<bool> TryPutAsync(int step) =>
        TryWriteAsync(
            Enumerable
                .Range(step * keysPerStep, keysPerStep)
                .Select(number => new RequestOp
                {
                    RequestPut = new() { Key = KeyOf(number), Lease = hasLeases ? leases[step] : 0 },
                })
        );

    ByteString FirstOf(int step) => KeyOf(step * keysPerStep);

    ByteString KeyOf(int number) => StateLimit.RandomKey($"{Name}/", number, keyBytes);
}
