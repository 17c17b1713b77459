using System.Text;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Auth;
using Operator.Core.Lifecycle;
using Operator.Core.Model;
using Operator.Core.Replication;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

public sealed class StandbyTests
{
    static readonly LinkProblem Isolated = new(LinkProblemKind.SourceUnreachable, "deleted", IsIsolated: true);

    static readonly ReplicationState Empty = new(StoreRole.Waiting) { Revision = 1, Link = new(LinkPhase.Copying) };

    [Fact]
    public void A_new_standby_is_not_ready_until_it_follows_its_source()
    {
        var site = new Site(Empty);
        Assert.Null(site.Reconcile().Step);
        Assert.Equal(("False", ReplicationReasons.WaitingForSites), site.Condition(ConditionTypes.Ready));
        site.State = Site.Standby();
        site.ChangeLink(link => link with { Phase = LinkPhase.Copying, CopiedBytes = 10, TotalBytes = 40 });
        site.Reconcile();
        Assert.Equal(("False", ReplicationReasons.Copying), site.Condition(ConditionTypes.Ready));
        Assert.Equal(("False", ReplicationReasons.Copying), site.Condition(ConditionTypes.Available));
        Assert.Equal((10, 40), (site.Status.Replication!.CopiedBytes, site.Status.Replication.TotalBytes));
        site.State = Site.Standby();
        Assert.Null(site.Reconcile().Step);
        Assert.Equal(("True", "Standby"), (site.Condition(ConditionTypes.Ready).Status, site.Status.Phase));
    }

    [Fact]
    public void Only_a_primary_is_detached_or_restarts_without_its_sites()
    {
        var site = new Site(Site.Standby()) { Spec = null };
        site.World.Member(2, member => member.PodImage = "localhost/store:old");
        var plan = site.Reconcile();
        Assert.Null(plan.Step);
        Assert.Contains(plan.Blocked, blocked => blocked.Reason == ReplicationReasons.SitesRequired);
        site.State = Site.Primary(1);
        Assert.Null(site.Reconcile().Step);
        site.ChangeLink(link => link with { Problem = Isolated });
        var isolated = site.State;
        Assert.IsType<RemoveLink>(site.Reconcile().Step);
        site.State = isolated with { Role = StoreRole.Waiting };
        Assert.IsType<RemoveLink>(site.Reconcile().Step);
    }

    [Fact]
    public void A_primary_keeps_its_sites_while_they_are_running()
    {
        var site = new Site(Site.Primary());
        var pods = site.World.View().Pods;
        site.World.Spec(spec => spec with { Replication = null });
        Assert.True(IsBlocked());

        foreach (var kind in Enum.GetValues<LinkProblemKind>())
        {
            site.ChangeLink(link => link with { Problem = new(kind, "one site responds") });
            Assert.True(IsBlocked());
        }

        site.ChangeLink(link => link with { Problem = Isolated });
        Assert.False(IsBlocked());

        bool IsBlocked() =>
            Planner
                .Decide(
                    Planner.Diagnose(
                        site.World.View().With(new ReplicationObservation(site.State)) with
                        {
                            Pods = pods,
                        }
                    )
                )
                .Blocked.Any(blocked => blocked.Reason == ReplicationReasons.SitesRequired);
    }

    [Fact]
    public void The_sites_stay_in_effect_until_the_cluster_is_observed_as_an_isolated_primary()
    {
        var isolated = Site.Primary() with { Link = new(LinkPhase.Monitoring) { Problem = Isolated } };
        Assert.True(KeepsSitesAfter(Site.Primary()));
        Assert.True(KeepsSitesAfter(isolated with { Role = StoreRole.Standby }));
        Assert.True(KeepsSitesAfter(isolated, null));
        Assert.False(KeepsSitesAfter(Site.Primary(), isolated));
        Assert.False(KeepsSitesAfter(Site.Primary(1) with { Link = null }, null));

        static bool KeepsSitesAfter(params ReplicationState?[] observations)
        {
            var site = new Site(null);
            foreach (var state in observations)
            {
                site.State = state;
                site.Reconcile();
            }
            var edited = site.World.Revision(site.World).Spec(spec => spec with { Replication = null });
            return AcceptedSpec.Resolve(edited.View()).Spec.Replication is not null;
        }
    }

    [Fact]
    public void An_isolation_from_before_the_edit_does_not_allow_the_removal_of_the_sites()
    {
        var site = new Site(Site.Primary() with { Link = new(LinkPhase.Monitoring) { Problem = Isolated } });
        site.Reconcile();
        site.World.Revision(site.World)
            .Spec(spec => spec with { Replication = null })
            .Status(status => status with { ObservedGeneration = status.ObservedGeneration - 1 });
        var kept = AcceptedSpec.Resolve(site.World.View());
        Assert.NotNull(kept.Spec.Replication);

        var diagnosis = Planner.Diagnose(kept.With(new ReplicationObservation(site.State)));
        site.World.Status(_ => StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null));
        Assert.Null(AcceptedSpec.Resolve(site.World.View()).Spec.Replication);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("too short")]
    public void No_member_restarts_with_an_unusable_key(string? key)
    {
        var secret = key is null
            ? null
            : new V1Secret
            {
                Data = new Dictionary<string, byte[]> { ["replication.key"] = Encoding.UTF8.GetBytes(key) },
            };
        var site = new Site(Site.Primary()) { SecretError = ReplicationKey.Check(Site.Sites, secret) };
        site.World.Member(2, member => member.PodImage = "localhost/store:old");
        Assert.Null(site.Reconcile().Step);
        site.SecretError = null;
        Assert.Equal(RuleNames.RollingUpdate, site.Reconcile().Rule);
    }

    [Fact]
    public void A_standby_that_could_not_take_over_is_not_ready()
    {
        var site = new Site(Site.Standby() with { Obstacle = new(LinkProblemKind.InsufficientQuota, "too large") });
        site.Reconcile();
        Assert.Equal(("False", ReplicationReasons.NotPromotable), site.Condition(ConditionTypes.Ready));
        Assert.False(site.Status.Replication!.Promotable);
    }

    [Fact]
    public void A_failover_that_was_left_in_the_manifest_does_not_initialize_an_emptied_site() =>
        Assert.Null(new Site(Empty).Request(1, PromotionSpec.Failover).Reconcile().Step);

    [Fact]
    public void A_primary_reports_its_failover_and_stays_ready_while_the_other_site_is_down()
    {
        var time = World.Now.AddMinutes(-5);
        var site = new Site(Site.Primary() with { Promotions = [new(1, 60, time, World.Now, IsFailover: true)] });
        site.ChangeLink(link => link with { Problem = new(LinkProblemKind.SourceUnreachable, "no response") });
        site.Reconcile();
        Assert.Equal(("True", Reason.MembersReady), site.Condition(ConditionTypes.Ready));
        Assert.Equal("no response", site.Status.Replication!.Message);
        var failover = site.Status.Replication!.LastFailover!;
        Assert.Equal((60, time), (failover.Revision, failover.RevisionTime));
    }

    [Fact]
    public void A_fenced_cluster_is_not_available()
    {
        var site = new Site(Site.Fenced());
        site.Reconcile();
        Assert.Equal("Fenced", site.Status.Phase);
        Assert.Equal(("False", ReplicationReasons.Fenced), site.Condition(ConditionTypes.Available));
    }

    [Fact]
    public void Data_is_discarded_only_after_divergence_and_at_the_confirmed_revision()
    {
        var site = new Site(Site.Standby()) { Spec = Site.Sites with { Rejoin = new() { Revision = 70 } } };
        Assert.Null(site.Reconcile().Step);
        site.State = Site.Fenced() with { Revision = 71, DivergedAfter = 60 };
        Assert.Null(site.Reconcile().Step);
        var message = Conditions.Find(site.Status.Conditions, ConditionTypes.Ready)!.Message;
        Assert.EndsWith("spec.replication.rejoin.revision to 71", message, StringComparison.Ordinal);
        site.Spec = site.Spec with { Rejoin = new() { Revision = 71 } };
        Assert.Equal(new RejoinSource(site.Spec.Rejoin), site.Reconcile().Step);
        site.ChangeLink(link => link with { RejoinsInPlace = false });
        Assert.Null(site.Reconcile().Step);
    }

    [Fact]
    public void Progress_changes_the_status_at_most_every_30_seconds_and_an_idle_link_not_at_all()
    {
        var site = new Site(Site.Standby());
        site.Reconcile();
        var first = site.Status.Replication;
        site.ChangeLink(link => link with { Lag = TimeSpan.FromSeconds(1.3) });
        site.Elapsed = TimeSpan.FromSeconds(40);
        site.Reconcile();
        Assert.Equal(first, site.Status.Replication);
        foreach (var (revision, seconds) in new[] { (80, 40), (90, 60) })
        {
            (site.State, site.Elapsed) = (site.State! with { Revision = revision }, TimeSpan.FromSeconds(seconds));
            site.Reconcile();
            Assert.Equal(80, site.Status.Replication!.Revision);
        }
    }

    [Fact]
    public void Users_are_left_alone_on_a_standby_and_are_verified_again_after_its_promotion()
    {
        var auth = new AuthObservation
        {
            LoginSecretUid = "login",
            Root = new("root@1"),
            Enabled = false,
            Agents = new() { SecretUid = "agents" },
        };
        var site = new Site(Site.Standby()) { Auth = auth };
        site.World.Spec(spec => Scenario.BackedUp(Scenario.WithAuth(spec), "backups"));
        Assert.Null(site.Reconcile().Step);
        Assert.Equal(("False", AuthReasons.PrimaryAuthDiffers), site.Condition(ConditionTypes.AuthReady));
        site.Auth = auth with { Enabled = true, AuthenticatedAs = LoginUser.Root };
        site.World.Status(status =>
            status with
            {
                Auth = new() { RootSecretVersion = "root@1", AgentLogin = "a" },
            }
        );
        Assert.Null(site.Reconcile().Step);
        Assert.Equal("True", site.Condition(ConditionTypes.AuthReady).Status);
        site.Auth = site.Auth with { Agents = auth.Agents with { DiffersFromSites = true } };
        Assert.IsType<DeleteAgentSecret>(site.Reconcile().Step);
        site.Auth = site.Auth with { Agents = auth.Agents };
        site.State = null;
        Assert.Null(site.Reconcile().Step);
        site.State = Site.Primary(1);
        Assert.IsType<RestoreLogin>(site.Reconcile().Step);
        Assert.Equal(new AuthStatus { Epoch = 1 }, site.Status.Auth);
    }
}
