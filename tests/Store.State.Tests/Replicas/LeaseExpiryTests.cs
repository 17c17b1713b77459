using Google.Protobuf;
using Xunit;

namespace Store.State.Tests;

public sealed class LeaseExpiryTests
{
    const int Leases = 5_000;

    [Fact]
    public void Leases_that_expire_together_are_revoked_in_one_sweep_each_in_its_own_revision()
    {
        var trio = CreateTrioWithLeases();
        var before = trio.Leader.State.View.Revision.Value;
        // Wait for the TTL plus the 500 ms interval between two expiry sweeps.
        trio.Tick(26);
        Assert.All(trio.Ids, id => Assert.Equal(0, trio[id].State.View.LeaseCount));
        Assert.Equal(before + Leases, trio.Leader.State.View.Revision.Value);
        Assert.Equal(Leases, trio.Leader.LeasesExpired);
    }

    [Fact]
    [Tier2]
    public void A_write_waits_for_at_most_one_batch_of_lease_revocations()
    {
        var trio = CreateTrioWithLeases();
        var leader = trio.Leader;
        trio.Tick(19);
        // Only the leader ticks here, so no batch is committed.
        for (var tick = 0; tick < 8; tick++)
            leader.Tick();
        var before = leader.State.View.Revision.Value;
        leader.Propose(ReplicaTrio.Put(1_000_000, "foreground"));
        trio.Settle();
        var written = (Protocol.Etcdserverpb.PutResponse)trio.ReplyTo(1_000_000).Result!.Response!;
        Assert.InRange(written.Header.Revision - before, 1, 501);
        Assert.Equal(0, leader.State.View.LeaseCount);
    }

    static ReplicaTrio CreateTrioWithLeases()
    {
        var trio = new ReplicaTrio();
        var leader = trio.Leader;
        for (var id = 1; id <= Leases; id++)
        {
            leader.Propose(
                new()
                {
                    RequestId = 2 * (ulong)id,
                    LeaseGrant = new() { ID = id, TTL = 2 },
                }
            );
            leader.Propose(
                new()
                {
                    RequestId = 2 * (ulong)id + 1,
                    Put = new() { Key = ByteString.CopyFromUtf8($"k{id}"), Lease = id },
                }
            );
            if (id % 40 == 0)
                trio.Settle();
        }
        Assert.Equal(Leases, leader.State.View.LeaseCount);
        return trio;
    }
}
