using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Engine;
using Store.State.Links;
using Store.State.Quotas;
using Store.State.Salvage;
using Xunit;

namespace Store.State.Tests;

public sealed class SiteStateTests
{
    readonly SiteMachine a = SiteMachine.Primary("a");
    readonly SiteMachine b;

    public SiteStateTests() => b = a.AddStandby("b");

    [Fact]
    public void A_hash_mismatch_in_a_switchover_blocks_the_standby_after_the_cancellation()
    {
        b.Run(new() { Request = new() { Promote = new() } });
        var attempt = b.Link.Link.Attempt;

        b.Step(
            new()
            {
                Fail = new() { Attempt = attempt, Problem = Problems.HashMismatch(2) },
            }
        );
        b.Step(new() { EndCancellation = attempt, Progress = new() });

        Assert.Equal((ClusterRole.Fenced, ProblemReason.HashMismatch), (b.Own.Role, b.Link.Problem?.Reason));
        Assert.Equal(LinkAction.Wait, b.Contact(a).Action);
        Assert.Equal(StoreError.LinkChanged, b.Step(a.CopySteps(isStaged: true)[0]));
        Assert.Empty(a.Own.Record.Slots);
    }

    [Fact]
    public void A_former_primary_with_only_a_later_role_has_diverged()
    {
        b.FailOver();
        a.Machine.Run(new() { RoleAdd = new() { Name = "late" } });

        a.Contact(b);

        Assert.True(
            a.Link.Link.Divergence is { Reason: ProblemReason.Diverged, HasAuthChanges: true, CommonRevision: 2 }
        );
    }

    [Fact]
    public void A_standby_with_only_a_later_role_is_the_one_to_promote()
    {
        a.Machine.Run(new() { RoleAdd = new() { Name = "late" } });
        var c = a.AddStandby("c");

        var obstacles = PromotionChecks.CheckFailover(
            b.Machine.View,
            new([new("c", c.State, Problem: null)]),
            b.Capacity
        );

        Assert.Equal(ProblemReason.OtherSiteAhead, Assert.Single(obstacles).Reason);
        Assert.Contains("c has 1 keys at revision 2 and more changes to users", b.Contact(c).Problem?.Message);
    }

    [Fact]
    public void The_users_that_a_site_keeps_during_its_copy_do_not_suggest_a_rollback()
    {
        var machine = new Machine();
        machine.Run(new() { RoleAdd = new() { Name = "own" } });
        var c = new SiteMachine("c", machine);
        c.Step(a.CopySteps(isStaged: false)[0]);

        c.Contact(a);

        Assert.Equal(ClusterRole.Primary, a.Own.Role);
    }

    [Fact]
    public void A_test_restore_that_no_site_calls_does_not_take_over_while_the_primary_is_down()
    {
        var copy = new SiteMachine("a", a.Machine.Restored());

        Assert.Contains("no other site has reached", copy.Plan(new(b.State) { Callback = null }).Problem?.Message);
    }

    [Fact]
    public void A_primary_yields_only_to_a_listed_primary_that_it_does_not_outrank()
    {
        var c = a.AddStandby("c");
        b.FailOver();

        Assert.Equal(ClusterRole.Primary, RoleAfterFinding(new SiteMachine("b").State));
        Assert.Equal(ClusterRole.Primary, RoleAfterFinding(new(a.State) { Site = "b" }));
        Assert.Equal(ClusterRole.Waiting, RoleAfterFinding(b.State));
        Assert.Equal(LinkAction.Wait, b.Plan(c.State).Action);

        ClusterRole RoleAfterFinding(SourceInfo listed)
        {
            b.Learn(new(c.State) { Callback = new() { OtherCluster = listed } });
            return b.Own.Role;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_serving_primary_fences_a_tenant_once_if_it_has_lost_a_move_that_has_ended(bool hasEnded)
    {
        var former = WithTenant();
        var promoted = former.AddStandby("b");
        var key = ByteString.CopyFromUtf8("hash");
        var source = new SourceIdentity(Lineage.IdentityOf(former.State)) { Tenant = 1 };
        former.Run(
            new()
            {
                Authorize = new() { Tenant = "shop", KeyHash = key },
            }
        );
        former.Run(
            new()
            {
                Fence = new()
                {
                    Identity = source,
                    Attempt = new() { Number = 1 },
                },
            }
        );
        if (hasEnded)
            former.Run(
                new()
                {
                    Revoke = new() { Tenant = 1, KeyHash = key },
                }
            );
        promoted.FailOver();

        Assert.Equal(hasEnded, IsFencedAfterContact());
        promoted.Run(
            new()
            {
                Request = new()
                {
                    Tenant = "shop",
                    Promote = new() { Force = true },
                },
            }
        );
        Assert.False(IsFencedAfterContact());

        bool IsFencedAfterContact()
        {
            promoted.Contact(former);
            return promoted.Machine.View.Auth.Tenants.Find("shop")!.IsFenced;
        }
    }

    [Fact]
    public void History_is_retained_before_the_first_copy_begins()
    {
        new SiteMachine("c").Contact(a);
        Assert.Equal(0, a.Own.OldestSlot);
    }

    [Fact]
    public void A_missing_checksum_is_not_a_match() => Assert.Equal(LinkAction.VerifyAndFollow, b.Contact(a).Action);

    [Fact]
    public void A_site_has_all_old_or_all_new_data_after_a_restart_at_any_step_of_a_copy()
    {
        var old = b.Machine.Dump();
        for (var i = 0; i < 8; i++)
            a.Machine.Put($"key{i}", new string('x', 100_000));

        foreach (var step in a.CopySteps(isStaged: true))
        {
            Assert.Equal(old, b.Machine.Dump());
            Assert.Equal(StoreError.None, b.Step(step));
            b.Machine.Reopen();
        }
        while (b.Link.IsInstalling)
        {
            Assert.Equal(StoreError.StandbyCopying, b.FailOver());
            Assert.Equal(StoreError.None, b.Step(new() { Install = true }));
            b.Machine.Reopen();
        }

        Assert.Equal(a.Machine.Dump(), b.Machine.Dump());
        Assert.Empty(b.Machine.Engine.Scan(Table.Meta, MetaKeys.StagedBatches, MetaKeys.EndOf(MetaKeys.StagedBatches)));
    }

    [Fact]
    public void A_salvage_loads_a_complete_staged_copy()
    {
        a.Machine.Put("key");
        a.CopySteps(isStaged: true).ForEach(step => b.Step(step));

        var salvage = new StateSalvage(
            new(b.Machine.Engine, IsRepaired: false),
            new([], b.Machine.State.Applied, IsEndKnown: true),
            new MemoryEngine()
        );

        Assert.Equal((2, true), (salvage.View.KeyCount, salvage.Losses.IsEmpty));
    }

    [Fact]
    public void A_copy_without_room_needs_consent()
    {
        b.Capacity = b.Capacity with { FreeDiskBytes = 1 };
        var trimmed = new SourceInfo(a.State) { OldestRevision = 9 };
        Assert.Equal(ProblemReason.InsufficientDisk, b.Plan(trimmed).Problem?.Reason);
        Assert.Equal(StoreError.LinkChanged, b.Step(a.CopySteps(isStaged: false)[0]));

        var consent = new Consent { Fork = a.Own.Latest!.Rank.ForkId, InPlace = true };
        b.Run(new() { Request = new() { Rejoin = new() { Consent = consent } } });

        Assert.Equal(LinkAction.Copy, b.Plan(trimmed).Action);
        Assert.Equal(StoreError.None, b.Step(a.CopySteps(isStaged: false)[0]));
    }

    [Theory]
    [InlineData(400_000, true)]
    [InlineData(100_000, false)]
    public void A_busy_tenant_removes_the_history_of_a_standby_only_above_the_limit(long limit, bool isRetained)
    {
        var primary = WithTenant();
        var standby = primary.AddStandby("b");
        for (var i = 0; i < 240; i++)
            primary.Machine.PutAs("shop", "key", 1_000);
        var policy = new RetentionPolicy(100_000, long.MaxValue, AutoCompacts: false) { StandbyBytes = limit };

        for (var trims = 0; policy.TrimUnderPressure(primary.Machine.View, () => long.MaxValue) is { } trim; trims++)
        {
            Assert.InRange(trims, 0, 10);
            primary.Machine.Run(new() { Trim = trim });
        }

        Assert.Equal(isRetained, primary.Own.Record.Slots.Count > 0);
        Assert.Equal(isRetained ? LinkAction.VerifyAndFollow : LinkAction.Stage, standby.Contact(primary).Action);
    }

    [Fact]
    public void A_repaired_primary_waits_for_a_switchover_for_another_primary_and_for_another_repair()
    {
        a.Recover();

        Assert.Equal(LinkAction.EndWait, a.Contact(b).Action);
        Assert.Equal(LinkAction.Wait, a.Plan(new(b.State) { IsSwitchingOver = true }).Action);
        Assert.Equal(LinkAction.Wait, a.Plan(new(b.State) { ReachesPrimary = true }).Action);
        Assert.Equal(LinkAction.Wait, a.Contact(new SiteMachine("b", b.Machine.Restored())).Action);
        b.FailOver();
        Assert.Equal(LinkAction.Adopt, a.Contact(b).Action);
    }

    [Fact]
    public void A_tenant_cannot_be_moved_from_a_standby()
    {
        var standby = WithTenant().AddStandby("b");
        using var pinned = standby.Machine.View.Pin();

        Assert.Equal(
            StoreError.NotPrimary,
            ChangeReader.Describe(pinned, new() { Tenant = "shop" }, nowMs: 0, out var info)
        );
        Assert.Null(ChangeReader.Open(pinned, new(Lineage.IdentityOf(info)) { Tenant = 1 }));
    }

    [Fact]
    public void A_recovered_standby_abandons_its_switchover()
    {
        b.Run(new() { Request = new() { Promote = new() } });
        var attempt = b.Link.Link.Attempt;
        b.Step(new() { BeginFencing = attempt });

        b.Recover();

        Assert.Equal(StoreError.LinkChanged, b.Step(new() { Promote = new() { Attempt = attempt } }));
        Assert.Equal((ClusterRole.Standby, false), (b.Own.Role, b.Link.IsCanceling));
    }

    [Fact]
    public void The_snapshot_of_another_cluster_does_not_fence_the_primary()
    {
        var other = SiteMachine.Primary("c").AddStandby("b");
        other.FailOver();

        var plan = new SiteMachine("b", other.Machine.Restored()).Contact(a);

        Assert.Equal((LinkAction.Diverge, ProblemReason.OtherIdentity), (plan.Action, plan.Problem?.Reason));
        Assert.Equal(ClusterRole.Primary, a.Own.Role);
    }

    [Fact]
    public void An_instance_does_not_recur_when_a_starting_member_repeats_its_command()
    {
        List<ulong> instances = [];
        foreach (var link in new ulong[] { 7, 8, 7 })
        {
            a.Run(
                new()
                {
                    Join = new() { Site = "a", Link = link },
                }
            );
            instances.Add(a.State.Instance);
        }

        Assert.Distinct(instances);
    }

    [Fact]
    public void A_copy_of_the_disks_cannot_run_as_another_site() =>
        Assert.Equal(StoreError.LinkBusy, a.Run(new() { Join = new() { Site = "b" } }));

    [Fact]
    public void A_site_waits_after_the_restore_of_a_snapshot_from_before_it_had_sites() =>
        Assert.Equal(ClusterRole.Waiting, new SiteMachine("a", new Machine().Restored()).Own.Role);

    [Fact]
    public void An_older_cluster_that_gets_its_sites_later_does_not_displace_the_primary()
    {
        var older = new Machine();
        older.Run(
            new()
            {
                Incarnation = new() { Value = ulong.MaxValue, TimeMs = -1 },
            }
        );

        SiteMachine.Primary("c", older).Contact(a);

        Assert.Equal(ClusterRole.Primary, a.Own.Role);
    }

    [Fact]
    public void A_clone_that_has_served_keeps_serving_when_it_gets_sites_and_loses_to_the_original()
    {
        var clone = SiteMachine.Primary("c", a.Machine.Restored());
        Assert.Equal(ClusterRole.Primary, clone.Own.Role);

        a.Contact(clone);

        Assert.Equal((ClusterRole.Primary, ClusterRole.Waiting), (a.Own.Role, clone.Own.Role));
        Assert.Equal(LinkAction.Diverge, clone.Contact(a).Action);
    }

    [Fact]
    public void A_clone_outranks_the_primary_that_its_original_had_replaced()
    {
        b.FailOver();
        var clone = SiteMachine.Primary("c", b.Machine.Restored());

        a.Contact(clone);
        Assert.Equal((ClusterRole.Fenced, ClusterRole.Primary), (a.Own.Role, clone.Own.Role));

        Assert.Equal(LinkAction.Diverge, clone.Contact(b).Action);
        Assert.Equal(ClusterRole.Primary, b.Own.Role);
    }

    [Fact]
    public void A_clone_takes_over_from_a_retired_standby_and_keeps_its_own_standby()
    {
        var clone = SiteMachine.Primary("a", a.Machine.Restored());
        var standby = clone.AddStandby("c");
        standby.Contact(b);

        Assert.Equal(LinkAction.EndWait, clone.Contact(b).Action);
        Assert.Equal(LinkAction.Wait, clone.Plan(new SourceInfo(b.State) { ReachesPrimary = true }).Action);
        clone.FailOver();

        Assert.Equal(LinkAction.Adopt, standby.Contact(clone).Action);
        b.Contact(clone);
        Assert.Equal((ClusterRole.Primary, ClusterRole.Fenced), (clone.Own.Role, b.Own.Role));
    }

    [Theory]
    [InlineData(ProblemReason.SourceUnreachable, true)]
    [InlineData(ProblemReason.AccessDenied, false)]
    public void A_cluster_is_isolated_only_if_no_site_is_running(ProblemReason second, bool isIsolated)
    {
        var down = new SiteContact("b", State: null, new() { Reason = ProblemReason.SourceUnreachable });

        var survey = new SiteSurvey([down, new("c", State: null, new() { Reason = second })]);

        Assert.Equal(isIsolated, survey.Failure?.IsIsolated);
    }

    [Fact]
    public void A_standby_stops_following_a_primary_at_a_higher_feature_level()
    {
        var finalized = new SourceInfo(a.State) { FeatureLevel = b.State.FeatureLevel + 1 };

        Assert.Null(b.Plan(a.State).Problem);
        Assert.Equal(ProblemReason.IncompatibleVersion, b.Plan(finalized).Problem?.Reason);
    }

    [Theory]
    [InlineData(FeatureLevels.Oldest, false)]
    [InlineData(FeatureLevels.Oldest, true)]
    [InlineData(FeatureLevels.Newest, false)]
    [InlineData(FeatureLevels.Newest, true)]
    public void A_standby_keeps_its_feature_level_when_it_copies_a_primary(uint primaryLevel, bool isStaged)
    {
        var primary = SiteMachine.Primary("a", AtLevel(primaryLevel));
        var standby = new SiteMachine("b", AtLevel(FeatureLevels.Newest));

        // A staged copy replaces the data of an earlier one.
        foreach (var step in primary.CopySteps(isStaged: false).Concat(isStaged ? primary.CopySteps(isStaged) : []))
            Assert.Equal(StoreError.None, standby.Step(step));
        standby.Machine.Reopen();

        Assert.Equal(FeatureLevels.Newest, standby.State.FeatureLevel);
        Assert.Null(LinkLevels.CheckSource(standby.Machine.View, primary.State));

        static Machine AtLevel(uint level)
        {
            var machine = new Machine();
            var incarnation = new ClusterIncarnation { Value = 1, FeatureLevel = level };
            machine.Run(new() { Incarnation = incarnation });
            return machine;
        }
    }

    [Fact]
    public void A_source_sends_nothing_to_a_session_that_began_at_another_feature_level()
    {
        using var pinned = a.Machine.View.Pin();
        var identity = Lineage.IdentityOf(a.State);

        Assert.NotNull(ChangeReader.Open(pinned, identity));
        identity.FeatureLevel--;
        Assert.Null(ChangeReader.Open(pinned, identity));
    }

    static SiteMachine WithTenant()
    {
        var machine = TenantSteps.Start();
        machine.Create("shop");
        return new SiteMachine("a", machine);
    }
}
