using Store.Protocol.Etcdserverpb;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Replicas;
using Xunit;

namespace Store.State.Tests;

public sealed class LeaseTests
{
    [Fact]
    public void A_lease_ID_can_be_granted_only_once()
    {
        var machine = new Machine();
        var granted = Assert.IsType<LeaseGrantResponse>(machine.Grant(7, ttl: 30).Response);
        Assert.Equal((7, 30, 1), (granted.ID, granted.TTL, granted.Header.Revision));
        Assert.Equal(StoreError.LeaseExists, machine.Grant(7).Error);
        Assert.Equal(StoreError.LeaseTtlTooLarge, machine.Grant(8, ttl: 9_000_000_001).Error);
    }

    /// <summary>
    /// As in etcd, the errors take precedence in this order: corrupt cluster, no space, TTL too large, lease exists.
    /// </summary>
    [Fact]
    public void Lease_grant_errors_have_the_same_precedence_as_in_etcd()
    {
        var machine = new Machine();
        const long ExcessiveTtl = 9_000_000_001;
        void Set(AlarmType type, AlarmRequest.Types.AlarmAction action) =>
            machine.Run(
                new()
                {
                    Alarm = new()
                    {
                        Action = action,
                        MemberID = 5,
                        Alarm = type,
                    },
                }
            );
        machine.Grant(7);
        Set(AlarmType.Nospace, AlarmRequest.Types.AlarmAction.Activate);
        Set(AlarmType.Corrupt, AlarmRequest.Types.AlarmAction.Activate);
        Assert.Equal(StoreError.CorruptCluster, machine.Grant(7, ExcessiveTtl).Error);
        Set(AlarmType.Corrupt, AlarmRequest.Types.AlarmAction.Deactivate);
        Assert.Equal(StoreError.NoSpace, machine.Grant(7, ExcessiveTtl).Error);
        Set(AlarmType.Nospace, AlarmRequest.Types.AlarmAction.Deactivate);
        Assert.Equal(StoreError.LeaseTtlTooLarge, machine.Grant(7, ExcessiveTtl).Error);
        Assert.Equal(StoreError.LeaseExists, machine.Grant(7).Error);
    }

    [Fact]
    public void Revoking_a_lease_deletes_its_keys_in_sorted_order_in_one_revision()
    {
        var machine = new Machine();
        machine.Grant(7);
        foreach (var key in new[] { "c", "a", "b" })
            machine.Put(key, "v", lease: 7);
        machine.Put("d");
        var revoked = Assert.IsType<LeaseRevokeResponse>(machine.Revoke(7).Response);
        Assert.Equal(6, revoked.Header.Revision);
        Assert.Equal("6:a! 6:b! 6:c!", machine.Events(6));
        Assert.Equal("d=v", machine.Dump());
        Assert.Equal(StoreError.LeaseNotFound, machine.Revoke(7).Error);
    }

    [Fact]
    public void The_leader_does_not_keep_revoked_leases_queued_until_their_expiration_time()
    {
        const long CenturiesInSeconds = 9_000_000_000;
        const int Revoked = 50_000;
        var machine = new Machine();
        machine.Grant(7, CenturiesInSeconds);
        Assert.Equal(new LeaseId(7), machine.Revoke(7).Revoked);
        var clock = new LeaseClock(tickMilliseconds: 100);
        clock.Track(Lease(1, 60), remainingSeconds: 60, now: 0, extraTicks: 0);
        for (var id = 2; id < 2 + Revoked; id++)
        {
            clock.Track(Lease(id, CenturiesInSeconds), CenturiesInSeconds, now: 0, extraTicks: 0);
            clock.Remove(new(id));
        }
        Assert.Equal(1, clock.Count);
        Assert.InRange(clock.Queued, 1, Revoked / 2);
        Assert.Equal(new LeaseId(1), clock.TakeExpired(now: 601));
        Assert.Null(clock.TakeExpired(now: 601));
    }

    /// <summary>A request during tick 5 can arrive just before tick 6, so 2 s may not have passed at tick 25.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lease_lasts_its_whole_TTL_when_its_request_arrives_at_the_end_of_a_tick(bool isRenewal)
    {
        var clock = new LeaseClock(tickMilliseconds: 100);
        clock.Track(Lease(1, 2), remainingSeconds: 2, now: isRenewal ? 0 : 5, extraTicks: 0);
        if (isRenewal)
            clock.Renew(new(1), now: 5);
        Assert.Null(clock.TakeExpired(now: 25));
        Assert.NotNull(clock.TakeExpired(now: 26));
    }

    [Fact]
    public void A_lease_does_not_wait_for_the_expired_leases_of_another_tenant()
    {
        var clock = new LeaseClock(tickMilliseconds: 100);
        for (var id = 1; id < 100; id++)
            clock.Track(Lease(id, 2, tenant: 1), remainingSeconds: 2, now: 0, extraTicks: 0);
        clock.Track(Lease(100, 3, tenant: 2), remainingSeconds: 3, now: 0, extraTicks: 0);

        long[] ticks = [30, 31, 31, 31];

        Assert.Equal([1, 2, 100, 3], ticks.Select(now => clock.TakeExpired(now)!.Value.Value));
    }

    static LeaseInfo Lease(long id, long seconds, uint tenant = 0) =>
        new(new LeaseId(id), seconds, remainingSeconds: 0) { Tenant = tenant };

    [Fact]
    public void Revoking_a_lease_without_keys_does_not_create_a_revision()
    {
        var machine = new Machine();
        machine.Grant(7);
        machine.Revoke(7);
        Assert.Equal(new Revision(1), machine.View.Revision);
    }

    [Fact]
    public void Revoking_a_lease_deletes_its_keys_in_one_revision_even_across_several_batches()
    {
        var machine = new Machine(new() { MaxBatchBytes = 1_000 });
        machine.Grant(7);
        for (var i = 0; i < 100; i++)
            machine.Put($"k{i}", lease: 7);
        var before = machine.View;
        machine.Engine.Flush();
        machine.Revoke(7);
        Assert.InRange(machine.Engine.UnflushedBatches, 5, 50);
        Assert.Equal((100, 0), (before.KeyCount, machine.View.KeyCount));
        Assert.Equal(100, machine.Events(102, 102).Split(' ').Length);

        // Simulate a power loss in the middle of the revocation.
        machine.Engine.Crash(lostBatches: 3);
        machine.Reopen();
        Assert.Equal((new Revision(101), 100), (machine.View.Revision, machine.View.KeyCount));
        // Apply a different entry, as after a recovery that also lost the end of the log.
        machine.Put("other");
        machine.Reopen();
        Assert.Equal(101, machine.View.KeyCount);
        Assert.Equal("102:other=v", machine.Events(102));
    }

    [Fact]
    public void The_keys_of_a_lease_are_read_page_by_page()
    {
        var machine = new Machine();
        machine.Grant(7);
        foreach (var key in new[] { "b", "a", "aa", "c" })
            machine.Put(key, lease: 7);
        var lease = machine.State.FindLease(new(7))!;
        string Page(string after) =>
            string.Join(
                ' ',
                lease
                    .KeysAfter(Machine.Text(after).Span, maxCount: 2)
                    .Select(key => System.Text.Encoding.UTF8.GetString(key.Span))
            );
        Assert.Equal(("a aa", "b c", ""), (Page(""), Page("aa"), Page("c")));
        Assert.Equal((4, 5), (lease.KeyCount, lease.KeyBytes));
        machine.Delete("aa");
        Assert.Equal((3, 3), (lease.KeyCount, lease.KeyBytes));
    }

    [Fact]
    public void A_key_is_attached_to_the_lease_of_its_last_put()
    {
        var machine = new Machine();
        machine.Grant(1);
        machine.Grant(2);
        machine.Put("a", "v", lease: 1);
        machine.Put("b", "v", lease: 1);
        machine.Put("c", "v", lease: 1);
        machine.Put("a", "v", lease: 2);
        machine.Put("b", "v");
        machine.Delete("c");
        Assert.Empty(machine.State.FindLease(new(1))!.AttachedKeys);
        Assert.Single(machine.State.FindLease(new(2))!.AttachedKeys);
        machine.Revoke(1);
        Assert.Equal("a=v b=v", machine.Dump());
    }

    [Fact]
    public void A_put_with_an_unknown_lease_rejects_the_whole_request()
    {
        var machine = new Machine();
        Assert.Equal(StoreError.LeaseNotFound, machine.Put("a", "v", lease: 9).Error);
        RequestOp put(string key, long lease) =>
            new()
            {
                RequestPut = new() { Key = Machine.Text(key), Lease = lease },
            };
        Assert.Equal(
            StoreError.LeaseNotFound,
            machine.Run(new() { Txn = new() { Success = { put("a", 0), put("b", 9) } } }).Error
        );
        Assert.Equal(new Revision(1), machine.View.Revision);
    }

    [Fact]
    public void Leases_their_keys_and_their_checkpoints_survive_a_restart()
    {
        var machine = new Machine();
        machine.Grant(3, ttl: 1000);
        machine.Put("a", "v", lease: 3);
        machine.Run(
            new()
            {
                LeaseCheckpoint = new()
                {
                    Checkpoints =
                    {
                        new LeaseCheckpoint { ID = 3, RemainingTTL = 400 },
                        new LeaseCheckpoint { ID = 99, RemainingTTL = 1 },
                    },
                },
            }
        );
        machine.Reopen();
        var lease = Assert.Single(machine.State.Leases);
        Assert.Equal((new LeaseId(3), 1000, 400), (lease.Id, lease.GrantedSeconds, lease.RemainingSeconds));
        Assert.Equal("a"u8.ToArray(), Assert.Single(lease.AttachedKeys));
    }

    [Fact]
    public void PrepareProposal_sets_the_TTL_lease_ID_and_quota_before_the_command_is_logged()
    {
        var machine = new Machine(new() { MinLeaseTtlSeconds = 2, QuotaBytes = 5 });
        var command = new Protocol.Replicated.Command { LeaseGrant = new() { TTL = -4 } };
        machine.State.PrepareProposal(command, new(77));
        Assert.Equal((2, 77, 5), (command.LeaseGrant.TTL, command.LeaseGrant.ID, command.QuotaBytes));
    }
}
