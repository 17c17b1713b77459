using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;
using Xunit;

namespace Operator.Tests;

public sealed class PromotionTests
{
    static readonly LinkProblem Unreachable = new(LinkProblemKind.SourceUnreachable, "no response");

    [Fact]
    public void A_standby_is_never_promoted_without_a_request()
    {
        var site = new Site(Site.Standby());
        site.ChangeLink(link => link with { Problem = Unreachable, Lag = TimeSpan.FromDays(1) });
        Assert.Null(site.Reconcile().Step);
        Assert.Equal(("False", ReplicationReasons.SourceUnreachable), site.Condition(ConditionTypes.Ready));
    }

    [Theory]
    [InlineData(PromotionSpec.Switchover)]
    [InlineData(PromotionSpec.Failover)]
    public void A_request_promotes_once_and_not_again_after_the_cluster_has_stepped_down(string mode)
    {
        var site = new Site(Site.Standby()).Request(1, mode);
        Assert.Equal(new PromoteStandby(mode == PromotionSpec.Failover), site.Reconcile().Step);
        site.ChangeLink(link => link with { Goal = LinkGoal.SwitchOver, Attempt = 9 });
        Assert.Equal(Reason.SwitchingOver, Assert.Single(site.Reconcile().Blocked).Reason);

        // A rejoin can lead back to an earlier epoch.
        foreach (var state in new[] { Site.Primary(1), Site.Fenced(1), Site.Standby(2), Site.Standby(0) })
        {
            site.State = state;
            Assert.Equal(Plan.Steady, site.Reconcile().Rule);
            Assert.Null(site.Status.Blocked);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    public void A_request_for_another_epoch_is_rejected_even_without_a_journal(long epoch)
    {
        var site = new Site(Site.Standby(2)).Request(epoch, PromotionSpec.Failover);
        foreach (var state in new[] { Site.Standby(2), Site.Standby(3) })
        {
            site.State = state;
            Assert.Null(site.Reconcile().Step);
            Assert.Equal(ReplicationReasons.PromotionRejected, Assert.Single(site.Status.Blocked!).Reason);
        }

        Assert.IsType<PromoteStandby>(site.Request(4).Reconcile().Step);
    }

    [Fact]
    public void A_failover_that_was_requested_on_the_primary_does_not_run_when_it_is_fenced()
    {
        var site = new Site(Site.Primary()).Request(1, PromotionSpec.Failover);
        Assert.Null(site.Reconcile().Step);
        site.State = Site.Fenced();
        Assert.Null(site.Reconcile().Step);
    }

    [Fact]
    public void Only_the_Failover_mode_promotes_without_the_primary()
    {
        var site = new Site(Site.Standby()).Request(1);
        site.Reconcile();
        site.ChangeLink(link => link with { Goal = LinkGoal.SwitchOver, Attempt = 9, Problem = Unreachable });
        Assert.Null(site.Reconcile().Step);
        Assert.Equal(new PromoteStandby(true), site.Request(1, PromotionSpec.Failover).Reconcile().Step);
    }

    [Fact]
    public void A_request_waits_for_the_copy_during_which_the_epoch_is_unknown()
    {
        var site = new Site(Site.Standby()).Request(3);
        site.ChangeLink(link => link with { Phase = LinkPhase.Copying });
        Assert.Equal(ReplicationReasons.PromotionPending, Assert.Single(site.Reconcile().Blocked).Reason);
        site.State = Site.Standby(2);
        Assert.IsType<PromoteStandby>(site.Reconcile().Step);
    }

    [Fact]
    public void A_fenced_cluster_is_promoted_only_by_a_failover()
    {
        var site = new Site(Site.Fenced()).Request(1);
        Assert.Null(site.Reconcile().Step);
        Assert.Equal(new PromoteStandby(true), site.Request(1, PromotionSpec.Failover).Reconcile().Step);
    }

    [Fact]
    public void Removing_the_request_cancels_its_switchover_but_not_one_from_the_CLI()
    {
        var site = new Site(Site.Standby()).Request(1);
        site.Reconcile();
        site.ChangeLink(link => link with { Goal = LinkGoal.SwitchOver, Attempt = 9 });
        site.Spec = site.Spec! with { Promotion = null };
        Assert.IsType<CancelSwitchover>(site.Reconcile().Step);
        site.ChangeLink(link => link with { Goal = LinkGoal.Follow });
        Assert.Null(site.Reconcile().Step);
        site.ChangeLink(link => link with { Goal = LinkGoal.SwitchOver, Attempt = 12 });
        Assert.Null(site.Reconcile().Step);
    }

    [Fact]
    public void A_failed_switchover_is_repeated_only_on_a_new_request()
    {
        var site = new Site(Site.Standby()).Request(1);
        site.Reconcile();
        site.ChangeLink(link => link with { Attempt = 9, SwitchoverFailure = new(LinkProblemKind.HashMismatch, "") });
        Assert.Equal(ReplicationReasons.SwitchoverFailed, Assert.Single(site.Reconcile().Blocked).Reason);
        site.Spec = site.Spec! with { Promotion = null };
        site.Reconcile();
        Assert.IsType<PromoteStandby>(site.Request(1).Reconcile().Step);
    }
}
