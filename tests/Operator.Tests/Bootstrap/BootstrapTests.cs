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
    /// <summary>
    /// A StoreCluster was deleted and recreated with the same name. The StatefulSets are gone, but the terminating pods
    /// still respond for a few seconds.
    /// </summary>
    [Fact]
    public void Members_of_a_previous_StoreCluster_with_the_same_name_are_not_adopted()
    {
        var world = new World()
            .Bootstrapped(3)
            .Status(status => status with { ClusterId = null, BootstrappedAt = null, MemberHighWater = null });
        Assert.IsType<RecordBootstrapped>(world.Plan().Step);
        foreach (var number in new[] { 1, 2, 3 })
            world.Member(number, member => member.HasSet = false);
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Equal(
            (RuleId.Bootstrap, Reason.PodTerminating),
            (Assert.Single(plan.Blocked).Rule, plan.Blocked[0].Reason)
        );
    }

    /// <summary>
    /// The cluster token has been recovered, but no StatefulSet remains to show that the cluster was bootstrapped.
    /// </summary>
    [Fact]
    public void PVCs_alone_prove_that_a_cluster_with_this_token_was_bootstrapped()
    {
        var world = new World().TokenAssigned();
        foreach (var number in new[] { 1, 2, 3 })
            world.Member(number, member =>
                (member.HasSet, member.HasPod, member.IsListed, member.IsResponsive) = (false, false, false, false)
            );
        Assert.Equal(3, Assert.IsType<RecoverStatus>(world.Plan().Step).Retained.Members.Count);
    }

    [Fact]
    public void A_new_cluster_gets_its_token_first()
    {
        var plan = new World().NoServices().Plan();
        Assert.Equal(new MintToken(null), plan.Step);
    }

    [Fact]
    public void The_token_is_recovered_from_a_StatefulSet_after_the_status_is_lost()
    {
        var plan = new World().Bootstrapped(3).NoStatus().Plan();
        Assert.Equal("token", Assert.IsType<MintToken>(plan.Step).Recovered);
    }

    [Theory]
    [InlineData(0, "orders-peers")]
    [InlineData(1, "orders")]
    public void Services_are_created_before_members(int existing, string next)
    {
        var world = new World().TokenAssigned().NoServices();
        if (existing > 0)
            world.Service(PeerService.Build(world.Cluster()));
        Assert.Equal(next, Applied<V1Service>(world.Plan()).Metadata.Name);
    }

    [Fact]
    public void The_number_of_the_seed_member_is_recorded_before_the_member_is_created() =>
        Assert.Equal(
            new Step.StartOperation(Operations.Bootstrap, new MemberName("orders", 1)),
            new World().TokenAssigned().Plan().Step
        );

    [Fact]
    public void Only_the_seed_member_starts_with_initial_cluster_state_new()
    {
        var set = Applied<V1StatefulSet>(new World().TokenAssigned().Operation(Operations.Bootstrap, 1).Plan());
        Assert.Equal("orders-1", set.Metadata.Name);
        Assert.Contains("--initial-cluster-state=new", set.Spec.Template.Spec.Containers[0].Args);
        Assert.Contains("--initial-cluster-token=token", set.Spec.Template.Spec.Containers[0].Args);
        Assert.Contains(
            "--initial-cluster=orders-1=https://orders-1-0.orders-peers.shop.svc:2380",
            set.Spec.Template.Spec.Containers[0].Args
        );
    }

    [Fact]
    public void No_other_member_is_created_while_the_seed_member_starts()
    {
        var plan = Bootstrapping(seed =>
            {
                seed.Starting();
                seed.IsListed = false;
            })
            .Plan();
        Assert.Null(plan.Step);
        Assert.Equal(Reason.Bootstrapping, Assert.Single(plan.Blocked).Reason);
    }

    [Fact]
    public void Bootstrap_is_recorded_once_the_seed_member_responds() =>
        Assert.Equal(new RecordBootstrapped("cafe"), Bootstrapping(_ => { }).Plan().Step);

    [Fact]
    public void The_seed_member_switches_to_initial_cluster_state_existing_after_bootstrap()
    {
        var set = Applied<V1StatefulSet>(
            new World().Bootstrapped(1).Member(1, seed => seed.BootstrapMode = BootstrapKind.Seed).Plan()
        );
        Assert.Contains("--initial-cluster-state=existing", set.Spec.Template.Spec.Containers[0].Args);
        Assert.Equal("existing", set.Metadata.Annotations[Annotations.BootstrapMode]);
    }

    [Fact]
    public void Changing_the_bootstrap_mode_does_not_require_a_restart() =>
        Assert.False(
            Planner
                .Diagnose(new World().Bootstrapped(1).Member(1, seed => seed.BootstrapMode = BootstrapKind.Seed).View())
                .Members[0]
                .Outdated
        );

    [Fact]
    public void A_cluster_is_never_bootstrapped_again_while_it_has_unresponsive_members()
    {
        var world = new World().Bootstrapped(3).NoStatus().TokenAssigned().NoQuorum();
        var retained = Assert.IsType<RecoverStatus>(world.Plan().Step).Retained;
        Assert.Equal(["orders-1", "orders-2", "orders-3"], retained.Members.Select(member => $"{member}"));
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.HasClaim = false);
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Equal(BootstrapReasons.StatusLost, Assert.Single(plan.Blocked).Reason);
    }

    [Fact]
    public void A_lost_status_is_recovered_from_responding_members() =>
        Assert.Equal(
            new RecordBootstrapped("cafe"),
            new World().Bootstrapped(3).NoStatus().TokenAssigned().Plan().Step
        );

    [Fact]
    public void A_seed_pod_that_cannot_pull_its_image_is_recreated_with_the_corrected_image()
    {
        var world = Bootstrapping(seed =>
        {
            seed.WaitingWithReason("ImagePullBackOff", "no such image");
            seed.IsListed = false;
            seed.PodImage = "nowhere/store:1";
        });
        Assert.Equal("orders-1-0", Assert.IsType<Step.DeletePod>(world.Plan().Step).Pod);
    }

    [Fact]
    public void Leftover_PVCs_of_a_previous_cluster_are_never_reused() =>
        Assert.Equal(
            new Step.StartOperation(Operations.Bootstrap, new MemberName("orders", 5)),
            new World().TokenAssigned().Claim("data-orders-4-0").Plan().Step
        );

    [Fact]
    public void A_cluster_on_a_manually_recreated_PVC_counts_as_already_bootstrapped()
    {
        var claim = BoundClaim("data-orders-1-0");
        var view = new World().View() with { Claims = [claim] };
        Assert.Contains(
            $"{Annotations.ClusterToken}={claim.Metadata.Uid}",
            Assert.Single(Planner.Decide(Planner.Diagnose(view)).Blocked).Message,
            StringComparison.Ordinal
        );
        claim.Metadata.Annotations = new Dictionary<string, string> { [Annotations.ClusterToken] = claim.Metadata.Uid };
        var minted = Assert.IsType<MintToken>(Planner.Decide(Planner.Diagnose(view)).Step);
        var status = new RecordToken(claim.Metadata.Uid, minted).Record(new StoreClusterStatus(), World.Now);
        Assert.Equal(World.Now, status.BootstrappedAt);
        Assert.Null(status.Operation);
    }

    /// <summary>
    /// A member does not find data that was written under another member's name. It would start with an empty data
    /// directory on the copied volume.
    /// </summary>
    [Fact]
    public void A_cluster_is_not_bootstrapped_on_a_PVC_that_was_copied_from_another_member()
    {
        var claim = BoundClaim("data-orders-1-0");
        claim.Metadata.Labels = Labels.ForClaim(new MemberName("shop", 2));
        claim.Metadata.Annotations = new Dictionary<string, string> { [Annotations.ClusterToken] = "token" };
        var plan = Planner.Decide(Planner.Diagnose(new World().View() with { Claims = [claim] }));
        Assert.Null(plan.Step);
        Assert.Contains("data-shop-2-0", Assert.Single(plan.Blocked).Message, StringComparison.Ordinal);
    }

    static V1PersistentVolumeClaim BoundClaim(string name) =>
        new()
        {
            Metadata = new V1ObjectMeta { Name = name, Uid = "claim-1" },
            Status = new V1PersistentVolumeClaimStatus { Phase = "Bound" },
        };

    /// <summary>
    /// One of three volumes remains, and a user has recreated its PVC. A quorum repair can recover the cluster from
    /// that volume.
    /// </summary>
    [Fact]
    public void A_seed_with_data_from_a_multi_member_cluster_counts_as_already_bootstrapped()
    {
        var world = Bootstrapping(seed =>
        {
            (seed.IsListed, seed.PodReady, seed.Started, seed.Leader) = (false, false, true, 0);
            seed.UnreadyFor = TimeSpan.FromSeconds(10);
        });
        Assert.Null(world.Plan().Step);
        world.Member(1, seed => seed.UnreadyFor = TimeSpan.FromMinutes(2));
        var retained = Assert.IsType<RecoverStatus>(world.Plan().Step).Retained;
        Assert.Equal("orders-1", Assert.Single(retained.Members).ToString());
    }

    static World Bootstrapping(Action<MemberBuilder> seed) =>
        new World()
            .TokenAssigned()
            .Operation(Operations.Bootstrap, 1)
            .Member(1, member =>
            {
                member.BootstrapMode = BootstrapKind.Seed;
                seed(member);
            });

    static T Applied<T>(Plan plan) => Assert.IsType<T>(Assert.IsType<Step.Apply>(plan.Step).Object);
}
