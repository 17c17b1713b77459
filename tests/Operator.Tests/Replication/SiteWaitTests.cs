using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;
using Xunit;

namespace Operator.Tests;

public sealed class SiteWaitTests
{
    const string First = "wait-0000000000000001",
        Second = "wait-0000000000000002";

    static readonly ReplicationState Isolated = PrimaryWith(LinkProblemKind.SourceUnreachable);

    [Fact]
    public void Only_the_ID_of_the_current_wait_resumes_a_primary()
    {
        var site = new Site(Waiting(First));
        Assert.Null(site.Reconcile().Step);
        Assert.Equal(("False", ReplicationReasons.ResumeRequired), site.Condition(ConditionTypes.Available));
        Assert.Equal(("False", ReplicationReasons.ResumeRequired), site.Condition(ConditionTypes.Ready));

        site.Spec = Site.Sites with { Resume = site.Status.Replication!.WaitId };
        Assert.Equal(new ResumePrimary(First), site.Reconcile().Step);
        site.State = Isolated;
        Assert.Null(site.Reconcile().Step);

        site.State = Waiting(Second);
        Assert.Null(site.Reconcile().Step);
        Assert.Equal(Second, site.Status.Replication!.WaitId);
    }

    [Fact]
    public void A_failover_that_is_requested_on_a_waiting_primary_does_not_run_after_it_has_stepped_down()
    {
        var site = new Site(Waiting(First)).Request(1, PromotionSpec.Failover);
        Assert.Null(site.Reconcile().Step);
        site.State = Site.Fenced();
        Assert.Null(site.Reconcile().Step);
    }

    [Theory]
    [InlineData(LinkProblemKind.SourceUnreachable)]
    [InlineData(LinkProblemKind.AccessDenied)]
    public void The_only_member_of_a_primary_is_restarted_only_with_contact(LinkProblemKind problem)
    {
        var site = Outdated(PrimaryWith(problem), members: 1);
        var plan = site.Reconcile();
        Assert.Null(plan.Step);
        Assert.Contains(plan.Blocked, blocked => blocked.Reason == ReplicationReasons.RestartWouldWait);
        site.State = null;
        Assert.Null(site.Reconcile().Step);

        site.State = Site.Primary();
        AssertRestarts(site);
    }

    [Fact]
    public void A_restart_that_begins_no_wait_proceeds_while_the_other_site_has_a_problem()
    {
        AssertRestarts(Outdated(Isolated, members: 3));
        AssertRestarts(Outdated(Isolated with { Role = StoreRole.Standby }, members: 1));
        AssertRestarts(Outdated(PrimaryWith(LinkProblemKind.SourceNotReady), members: 1));
        AssertRestarts(Outdated(Waiting(First), members: 1));
        var optedIn = Outdated(Isolated, members: 1);
        optedIn.World.Spec(spec => spec with { Server = new() { ExtraArgs = ["--site-startup-timeout=9s"] } });
        AssertRestarts(optedIn);
    }

    [Fact]
    public void Only_an_edit_that_replaces_a_URL_or_a_Secret_may_restore_the_contact()
    {
        var pod = new Site(Isolated, members: 1).World.View().Pods.Single().Spec;
        var (east, west) = (Site.Sites.Sites![0], Site.Sites.Sites[1]);

        Assert.False(MayRestore(Site.Sites));
        Assert.False(MayRestore(Site.Sites with { Sites = [east, west, east with { Name = "north" }] }));
        Assert.True(MayRestore(Site.Sites with { Sites = [east with { Endpoints = ["https://right:2379"] }, west] }));
        Assert.True(MayRestore(Site.Sites with { TlsSecret = new() { Name = "other-site" } }));

        bool MayRestore(ReplicationSpec spec) => ReplicationFeature.MayRestoreContact(pod, spec);
    }

    static ReplicationState PrimaryWith(LinkProblemKind problem) =>
        Site.Primary() with
        {
            Link = new(LinkPhase.Monitoring) { Problem = new(problem, "site east: no response") },
        };

    static ReplicationState Waiting(string id) => Isolated with { Role = StoreRole.Waiting, WaitId = id };

    static Site Outdated(ReplicationState state, int members)
    {
        var site = new Site(state, members);
        site.World.Member(members, member => member.PodImage = "localhost/store:old");
        return site;
    }

    static void AssertRestarts(Site site) => Assert.Equal(RuleNames.RollingUpdate, site.Reconcile().Rule);
}
