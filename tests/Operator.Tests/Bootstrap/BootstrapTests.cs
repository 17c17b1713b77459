using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Bootstrap;
using Operator.Core.Model;
using Operator.Core.Network;
using Xunit;

namespace Operator.Tests;

public sealed class BootstrapTests
{
    /// <summary>A StoreCluster was deleted and another one made of its name. The StatefulSets are gone, and the pods
    /// have some seconds left, in which they answer.</summary>
    [Fact]
    public void The_members_of_an_earlier_StoreCluster_are_not_taken_for_its_own()
    {
        var world = new World()
            .Formed(3)
            .Status(status => status with { ClusterId = null, FormedAt = null, MemberHighWater = null });
        Assert.IsType<LatchFormed>(world.Plan().Step);
        foreach (var number in new[] { 1, 2, 3 })
            world.Member(number, member => member.HasSet = false);
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Equal((RuleId.Form, Reason.PodTerminating), (Assert.Single(plan.Blocked).Rule, plan.Blocked[0].Reason));
    }

    /// <summary>Status has the token again, and no StatefulSet is left to tell that the cluster has formed.</summary>
    [Fact]
    public void Volumes_alone_tell_that_a_cluster_of_this_token_has_formed()
    {
        var world = new World().Named();
        foreach (var number in new[] { 1, 2, 3 })
            world.Member(number, member =>
                (member.HasSet, member.HasPod, member.IsListed, member.Answers) = (false, false, false, false)
            );
        Assert.Equal(3, Assert.IsType<TakeUp>(world.Plan().Step).Kept.Members.Count);
    }

    [Fact]
    public void A_new_cluster_is_named_before_anything_else()
    {
        var plan = new World().NoServices().Plan();
        Assert.Equal(new MintToken(null), plan.Step);
    }

    [Fact]
    public void A_lost_status_finds_its_token_again_on_a_StatefulSet()
    {
        var plan = new World().Formed(3).NoStatus().Plan();
        Assert.Equal("token", Assert.IsType<MintToken>(plan.Step).Recovered);
    }

    [Theory]
    [InlineData(0, "orders-peers")]
    [InlineData(1, "orders")]
    public void Services_come_before_members(int existing, string next)
    {
        var world = new World().Named().NoServices();
        if (existing > 0)
            world.Service(PeerService.Build(world.Cluster()));
        Assert.Equal(next, Applied<V1Service>(world.Plan()).Metadata.Name);
    }

    [Fact]
    public void The_seeds_number_is_written_down_before_the_seed_is_made() =>
        Assert.Equal(
            new Step.StartOperation(Operations.Form, new MemberName("orders", 1)),
            new World().Named().Plan().Step
        );

    [Fact]
    public void The_seed_alone_may_form_a_cluster()
    {
        var set = Applied<V1StatefulSet>(new World().Named().Operation(Operations.Form, 1).Plan());
        Assert.Equal("orders-1", set.Metadata.Name);
        Assert.Contains("--initial-cluster-state=new", set.Spec.Template.Spec.Containers[0].Args);
        Assert.Contains("--initial-cluster-token=token", set.Spec.Template.Spec.Containers[0].Args);
        Assert.Contains(
            "--initial-cluster=orders-1=https://orders-1-0.orders-peers.shop.svc:2380",
            set.Spec.Template.Spec.Containers[0].Args
        );
    }

    [Fact]
    public void Nobody_else_is_made_while_the_seed_starts()
    {
        var plan = Forming(seed =>
            {
                seed.Starting();
                seed.IsListed = false;
            })
            .Plan();
        Assert.Null(plan.Step);
        Assert.Equal(Reason.Bootstrapping, Assert.Single(plan.Blocked).Reason);
    }

    [Fact]
    public void A_seed_that_answers_is_latched() =>
        Assert.Equal(new LatchFormed("cafe"), Forming(_ => { }).Plan().Step);

    [Fact]
    public void A_formed_cluster_seals_its_seed()
    {
        var set = Applied<V1StatefulSet>(
            new World().Formed(1).Member(1, seed => seed.BootstrapMode = BootstrapKind.Form).Plan()
        );
        Assert.Contains("--initial-cluster-state=existing", set.Spec.Template.Spec.Containers[0].Args);
        Assert.Equal("existing", set.Metadata.Annotations[Annotations.BootstrapMode]);
    }

    [Fact]
    public void Sealing_asks_for_no_restart() =>
        Assert.False(
            Planner
                .Diagnose(new World().Formed(1).Member(1, seed => seed.BootstrapMode = BootstrapKind.Form).View())
                .Members[0]
                .Outdated
        );

    [Fact]
    public void A_cluster_is_never_formed_again_when_members_of_it_exist_but_do_not_answer()
    {
        var world = new World().Formed(3).NoStatus().Named().NoQuorum();
        var kept = Assert.IsType<TakeUp>(world.Plan().Step).Kept;
        Assert.Equal(["orders-1", "orders-2", "orders-3"], kept.Members.Select(member => $"{member}"));
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.HasClaim = false);
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Equal(BootstrapReasons.StatusLost, Assert.Single(plan.Blocked).Reason);
    }

    [Fact]
    public void A_lost_status_is_latched_again_from_members_that_answer() =>
        Assert.Equal(new LatchFormed("cafe"), new World().Formed(3).NoStatus().Named().Plan().Step);

    [Fact]
    public void A_corrected_image_reaches_a_seed_that_could_not_be_pulled()
    {
        var world = Forming(seed =>
        {
            seed.WaitsWith("ImagePullBackOff", "no such image");
            seed.IsListed = false;
            seed.PodImage = "nowhere/store:1";
        });
        Assert.Equal("orders-1-0", Assert.IsType<Step.DeletePod>(world.Plan().Step).Pod);
    }

    [Fact]
    public void Volumes_left_of_an_earlier_cluster_are_never_taken_over() =>
        Assert.Equal(
            new Step.StartOperation(Operations.Form, new MemberName("orders", 5)),
            new World().Named().Claim("data-orders-4-0").Plan().Step
        );

    [Fact]
    public void A_volume_whose_claim_was_made_anew_by_hand_has_formed_before()
    {
        var claim = Made("data-orders-1-0");
        var view = new World().View() with { Claims = [claim] };
        Assert.Contains(
            $"{Annotations.ClusterToken}={claim.Metadata.Uid}",
            Assert.Single(Planner.Decide(Planner.Diagnose(view)).Blocked).Message,
            StringComparison.Ordinal
        );
        claim.Metadata.Annotations = new Dictionary<string, string> { [Annotations.ClusterToken] = claim.Metadata.Uid };
        var minted = Assert.IsType<MintToken>(Planner.Decide(Planner.Diagnose(view)).Step);
        var status = new LatchToken(claim.Metadata.Uid, minted).Record(new StoreClusterStatus(), World.Now);
        Assert.Equal(World.Now, status.FormedAt);
        Assert.Null(status.Operation);
    }

    /// <summary>On the volume of a member of another name it would find nothing, and begin anew beside the
    /// data.</summary>
    [Fact]
    public void Nothing_begins_on_a_volume_whose_claim_was_copied_for_another_name()
    {
        var claim = Made("data-orders-1-0");
        claim.Metadata.Labels = Labels.OfClaim(new MemberName("shop", 2));
        claim.Metadata.Annotations = new Dictionary<string, string> { [Annotations.ClusterToken] = "token" };
        var plan = Planner.Decide(Planner.Diagnose(new World().View() with { Claims = [claim] }));
        Assert.Null(plan.Step);
        Assert.Contains("make claim data-shop-2-0", Assert.Single(plan.Blocked).Message, StringComparison.Ordinal);
    }

    static V1PersistentVolumeClaim Made(string name) =>
        new()
        {
            Metadata = new V1ObjectMeta { Name = name, Uid = "claim-1" },
            Status = new V1PersistentVolumeClaimStatus { Phase = "Bound" },
        };

    /// <summary>Of three volumes one is left, and somebody made its claim anew. A repair can go on with it.</summary>
    [Fact]
    public void A_seed_whose_disk_is_that_of_a_member_of_several_has_formed_before()
    {
        var world = Forming(seed =>
        {
            (seed.IsListed, seed.PodReady, seed.Started, seed.Leader) = (false, false, true, 0);
            seed.UnreadyFor = TimeSpan.FromSeconds(10);
        });
        Assert.Null(world.Plan().Step);
        world.Member(1, seed => seed.UnreadyFor = TimeSpan.FromMinutes(2));
        var kept = Assert.IsType<TakeUp>(world.Plan().Step).Kept;
        Assert.Equal("orders-1", Assert.Single(kept.Members).ToString());
    }

    static World Forming(Action<MemberBuilder> seed) =>
        new World()
            .Named()
            .Operation(Operations.Form, 1)
            .Member(1, member =>
            {
                member.BootstrapMode = BootstrapKind.Form;
                seed(member);
            });

    static T Applied<T>(Plan plan) => Assert.IsType<T>(Assert.IsType<Step.Apply>(plan.Step).Object);
}
