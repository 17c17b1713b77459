using Operator.Api;
using Operator.Core;
using Operator.Core.Auth;
using Operator.Core.Lifecycle;
using Operator.Core.Model;
using Operator.Core.Replication;
using Xunit;

namespace Operator.Tests;

public sealed class ShadowTests
{
    static readonly ShadowSpec Etcd = new() { Endpoints = ["https://etcd:2379"] };

    static readonly ReplicationState Following = Site.Standby() with
    {
        Shadow = new() { Timeline = 1, Gaps = 2 },
    };

    static readonly ReplicationState Promoted = Site.Primary() with { Link = null };

    [Fact]
    public void A_shadow_is_ready_while_it_follows_etcd()
    {
        var site = Shadow();
        Assert.Null(site.Reconcile().Step);
        Assert.Equal(("True", "Shadow"), (site.Condition(ConditionTypes.Ready).Status, site.Status.Phase));
        Assert.Equal(Following.Shadow, site.Status.Replication!.Shadow);
        Assert.Equal("the shadow is in sync with etcd", site.Status.Replication.Message);

        Block(site, LinkProblemKind.AccessDenied);
        site.Reconcile();
        Assert.Equal(("False", ReplicationReasons.SourceRejected), site.Condition(ConditionTypes.Ready));
        Assert.Equal("True", site.Condition(ConditionTypes.Available).Status);

        site.ChangeLink(link => link with { Problem = null, TotalBytes = 40 });
        site.Reconcile();
        Assert.Equal(("False", ReplicationReasons.Copying), site.Condition(ConditionTypes.Ready));
    }

    [Fact]
    public void A_shadow_that_downloads_a_new_snapshot_is_copying_and_not_blocked()
    {
        var site = Shadow();
        Block(site, LinkProblemKind.CopyPending);
        site.Reconcile();
        Assert.Equal(("False", ReplicationReasons.Copying), site.Condition(ConditionTypes.Ready));

        Block(site, LinkProblemKind.SourceNotReady);
        site.Reconcile();
        Assert.Equal(("False", ReplicationReasons.ReplicationBlocked), site.Condition(ConditionTypes.Ready));
    }

    [Fact]
    public void A_shadow_is_updated_and_scaled_like_any_cluster()
    {
        var site = Shadow();
        site.World.Member(2, member => member.PodImage = "localhost/store:old");
        Assert.Equal(RuleNames.RollingUpdate, site.Reconcile().Rule);

        site = Shadow();
        site.World.Spec(spec => spec with { Replicas = 5 });
        site.Reconcile();
        Assert.NotNull(site.Status.Operation);
    }

    [Fact]
    public void A_switchover_waits_for_etcd_and_is_requested_once()
    {
        var site = Shadow(Etcd with { SwitchOver = true });
        Block(site, LinkProblemKind.SourceUnreachable);
        var blocked = site.Reconcile();
        Assert.Null(blocked.Step);
        Assert.DoesNotContain("Failover", Assert.Single(blocked.Blocked).Message, StringComparison.Ordinal);

        site.State = Following;
        Assert.Equal(new PromoteStandby(AllowsFailover: false), site.Reconcile().Step);
        Assert.Equal(("False", Reason.SwitchingOver), site.Condition(ConditionTypes.Ready));

        site.State = Promoted;
        Assert.Null(site.Reconcile().Step);
        Assert.Equal(("True", "Running"), (site.Condition(ConditionTypes.Ready).Status, site.Status.Phase));
        Assert.Equal((null, null), (site.Status.Replication, site.Status.Promotion));
    }

    [Fact]
    public void A_switchover_can_be_canceled_and_is_repeated_only_on_request()
    {
        var site = Shadow(Etcd with { SwitchOver = true });
        site.Reconcile();
        site.ChangeLink(link => link with { Attempt = 9 });
        Assert.Equal(ReplicationReasons.SwitchoverFailed, Assert.Single(site.Reconcile().Blocked).Reason);

        Edit(site, Etcd).Reconcile();
        Assert.IsType<PromoteStandby>(Edit(site, Etcd with { SwitchOver = true }).Reconcile().Step);
        site.ChangeLink(link => link with { Attempt = 12, Goal = LinkGoal.SwitchOver });
        Assert.IsType<CancelSwitchover>(Edit(site, Etcd).Reconcile().Step);
    }

    [Fact]
    public void A_cluster_that_has_replaced_etcd_does_not_pass_for_a_shadow()
    {
        var site = Shadow();
        site.State = Promoted;
        Assert.Contains("has replaced etcd", Assert.Single(site.Reconcile().Blocked).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(LinkProblemKind.Diverged)]
    [InlineData(LinkProblemKind.HashMismatch)]
    public void Data_is_discarded_only_in_the_confirmed_timeline_and_revision(LinkProblemKind problem)
    {
        var site = Shadow(Rejoining(revision: 70));
        Assert.Null(site.Reconcile().Step);
        Block(site, problem);
        Assert.Null(Edit(site, Rejoining(revision: 69)).Reconcile().Step);
        Assert.Equal(("False", ReplicationReasons.Diverged), site.Condition(ConditionTypes.Ready));
        Assert.Matches("save a snapshot .* {timeline: 1, revision: 70}", site.Status.Replication!.Message);

        Assert.Equal(new RejoinSource(new() { Revision = 70 }), Edit(site, Rejoining(revision: 70)).Reconcile().Step);

        site.State = site.State! with { Shadow = Following.Shadow! with { Timeline = 2 } };
        Assert.Null(site.Reconcile().Step);

        static ShadowSpec Rejoining(long revision) =>
            Etcd with
            {
                Rejoin = new() { Timeline = 1, Revision = revision },
            };
    }

    [Fact]
    public void The_field_stays_in_effect_until_the_shadow_has_replaced_etcd()
    {
        Assert.NotNull(AfterRemoval(Following).Spec.Shadow);
        Assert.Contains("restore spec.shadow", AfterRemoval(Following).SpecError, StringComparison.Ordinal);
        Assert.Null(AfterRemoval(Promoted).Spec.Shadow);

        static ClusterView AfterRemoval(ReplicationState state)
        {
            var site = Shadow();
            site.State = state;
            site.Reconcile();
            site.World.Revision(site.World);
            return AcceptedSpec.Resolve(Edit(site, shadow: null).World.View());
        }
    }

    [Fact]
    public void Removing_the_field_withdraws_a_switchover_that_has_not_completed()
    {
        var site = Shadow(Etcd with { SwitchOver = true });
        site.Reconcile();
        site.World.Revision(site.World);

        var view = AcceptedSpec.Resolve(Edit(site, shadow: null).World.View());

        var plan = Planner.Decide(Planner.Diagnose(view.With(new ReplicationObservation(Following))));
        Assert.Equal(new RecordPromotion(Promotion: null), plan.Step);
    }

    [Fact]
    public void A_cluster_with_its_own_data_keeps_its_spec_if_the_field_is_added()
    {
        var site = Shadow();
        site.State = Promoted;
        Edit(site, shadow: null).World.Status(status => status with { Bootstrap = null });
        site.Reconcile();
        site.World.Revision(site.World);

        var view = AcceptedSpec.Resolve(Edit(site, Etcd).World.View());

        Assert.Null(view.Spec.Shadow);
        Assert.Contains("has its own data", view.SpecError, StringComparison.Ordinal);
    }

    [Fact]
    public void The_users_of_the_operator_are_created_only_after_the_switchover()
    {
        var site = Shadow(Etcd with { SwitchOver = true });
        site.World.Spec(spec => Scenario.BackedUp(Scenario.WithAuth(spec), "backups"));
        site.World.Status(status => status with { Auth = new() { RootSecretVersion = "root@1" } });
        site.Auth = new AuthObservation
        {
            Enabled = true,
            AuthenticatedAs = LoginUser.Root,
            LoginSecretUid = "login",
            Root = new("root@1"),
            Agents = new() { SecretUid = "agents" },
        };
        site.ChangeLink(link => link with { Goal = LinkGoal.SwitchOver });
        Assert.Null(site.Reconcile().Step);
        Assert.Equal("True", site.Condition(ConditionTypes.AuthReady).Status);

        site.State = Promoted;
        Assert.IsType<RestoreLogin>(site.Reconcile().Step);
    }

    static Site Shadow(ShadowSpec? shadow = null)
    {
        var site = new Site(Following) { Spec = null };
        site.World.Status(status => status with { Bootstrap = "shadow" });
        return Edit(site, shadow ?? Etcd);
    }

    static Site Edit(Site site, ShadowSpec? shadow)
    {
        site.World.Spec(spec => spec with { Shadow = shadow });
        return site;
    }

    static void Block(Site site, LinkProblemKind kind) =>
        site.ChangeLink(link => link with { Problem = new(kind, "a problem") });
}
