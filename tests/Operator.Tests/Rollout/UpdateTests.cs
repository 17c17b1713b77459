using Operator.Api;
using Operator.Core.Membership;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class UpdateTests
{
    const string OldImage = "localhost/store:old";

    [Fact]
    public void The_next_member_waits_until_the_previous_one_has_been_ready_for_minReadySeconds() =>
        AssertBlocked("WaitingMinReady", Outdated(1, 2).Member(3, member => member.ReadyFor = TimeSpan.FromSeconds(4)));

    [Fact]
    public void The_next_member_is_restarted_after_minReadySeconds() =>
        Assert.Equal(
            "orders-2-0",
            RestartedPod(Outdated(1, 2).Member(3, member => member.ReadyFor = TimeSpan.FromSeconds(5)))
        );

    [Fact]
    public void ByNumber_restarts_the_oldest_member_first_and_transfers_leadership_if_needed()
    {
        static StoreClusterSpec ByNumber(StoreClusterSpec spec) =>
            spec with
            {
                Update = spec.Update with { Order = UpdateSpec.ByNumber },
            };
        Assert.IsType<MoveLeader>(Outdated(1, 2, 3).Spec(ByNumber).Plan().Step);
        var world = Outdated(1, 2, 3).Spec(ByNumber);
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.Leader = 3);
        Assert.Equal("orders-1-0", RestartedPod(world));
    }

    [Fact]
    public void A_member_that_does_not_become_ready_stops_the_update() =>
        AssertBlocked("UpdateFailed", Outdated(1, 2).Member(3, member => Stuck(member, seconds: 600)));

    [Fact]
    public void The_update_waits_for_an_unready_member_until_the_timeout() =>
        AssertBlocked("MemberNotReady", Outdated(1, 2).Member(3, member => Stuck(member, seconds: 599)));

    [Fact]
    public void The_Retry_policy_restarts_a_failed_member_again() =>
        Assert.Equal(
            "orders-3-0",
            RestartedPod(
                Outdated(1, 2)
                    .Spec(spec => spec with { Update = spec.Update with { OnFailure = UpdateSpec.Retry } })
                    .Member(3, member => Stuck(member, seconds: 600))
            )
        );

    [Fact]
    public void Volumes_are_expanded_after_all_other_changes()
    {
        var world = Claims("8Gi", "8Gi");
        Assert.Equal(new Step.ResizeClaim("data-orders-1-0", "claim-1", new Quantity("16Gi")), world.Plan().Step);
        Assert.IsType<Step.DeletePod>(world.Member(3, member => member.PodImage = OldImage).Plan().Step);
    }

    [Fact]
    public void The_operator_waits_for_a_volume_expansion() => AssertBlocked("VolumeResizing", Claims("16Gi", "8Gi"));

    [Fact]
    public void A_completed_volume_expansion_blocks_nothing() => Assert.Empty(Claims("16Gi", "16Gi").Plan().Blocked);

    /// <summary>
    /// Kubernetes allows the storage request of a PVC to be reduced, as long as the request stays above the current
    /// capacity.
    /// </summary>
    [Theory]
    [InlineData("16Gi", false)]
    [InlineData("12Gi", true)]
    public void Reverting_a_rejected_volume_expansion_unblocks_the_cluster(string capacity, bool resizes)
    {
        var plan = Claims("32Gi", capacity).Plan();
        Assert.Equal(resizes, plan.Step is Step.ResizeClaim);
        Assert.Empty(plan.Blocked);
    }

    /// <summary>The new pod waits for capacity on a node, and the other disks could fill up in the meantime.</summary>
    [Fact]
    public void Volumes_are_expanded_while_a_new_member_is_pending()
    {
        var world = Claims("8Gi", "8Gi")
            .Spec(spec => spec with { Replicas = 5 })
            .Member(4, member =>
            {
                member.AddedToMemberListOnly();
                member.HasSet = true;
                member.BootstrapMode = BootstrapKind.Join;
            })
            .Operation(Operations.Add, 4);
        Assert.IsType<Step.ResizeClaim>(world.Plan().Step);
    }

    static World Claims(string requested, string capacity)
    {
        var world = new World()
            .Bootstrapped(3)
            .Spec(spec => spec with { Storage = spec.Storage with { Size = new Quantity("16Gi") } });
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => (member.ClaimSize, member.ClaimCapacity) = (requested, capacity));
        return world;
    }

    static void Stuck(MemberBuilder member, int seconds)
    {
        member.WaitingWithReason("CrashLoopBackOff", "exit 1");
        member.PodAge = TimeSpan.FromSeconds(seconds);
    }

    static World Outdated(params int[] members)
    {
        var world = new World().Bootstrapped(3);
        foreach (var number in members)
            world.Member(number, member => member.PodImage = OldImage);
        return world;
    }

    static string RestartedPod(World world) => Assert.IsType<Step.DeletePod>(world.Plan().Step).Pod;

    static void AssertBlocked(string reason, World world)
    {
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Contains(plan.Blocked, blocked => $"{blocked.Reason}" == reason && blocked.Message!.Length > 10);
    }
}
