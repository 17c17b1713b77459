using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Storage;
using Xunit;

namespace Operator.Tests;

public sealed class SafetyTests
{
    [Fact]
    public void A_cluster_that_is_being_deleted_is_not_modified() =>
        AssertHalted("Deleting", new World().Bootstrapped(3).Deleting().Spec(spec => spec with { Replicas = 5 }));

    [Fact]
    public void A_paused_cluster_is_not_modified_even_if_a_member_fails() =>
        AssertHalted(
            "Paused",
            new World()
                .Bootstrapped(3)
                .Member(2, member => member.WaitingWithReason("ImagePullBackOff", "no such image"))
                .Spec(spec => spec with { Paused = true, Replicas = 5 })
        );

    [Fact]
    public void A_PodDisruptionBudget_is_deleted_when_the_spec_disables_it() =>
        Assert.IsType<Step.Delete>(
            new World()
                .Bootstrapped(3)
                .Spec(spec => spec with { Disruption = new DisruptionSpec { Budget = DisruptionSpec.None } })
                .Plan()
                .Step
        );

    [Fact]
    public void An_invalid_spec_stops_all_changes() => AssertHalted("InvalidSpec", new World().Spec(InvalidSpecs.Of));

    [Fact]
    public void Objects_of_a_previous_cluster_with_the_same_name_halt_reconciliation() =>
        AssertHalted(
            "ResourceConflict",
            new World()
                .TokenAssigned()
                .Member(1, member =>
                {
                    member.SetOwner = "uid-0";
                    member.IsListed = false;
                    member.IsResponsive = false;
                })
        );

    [Fact]
    public void A_member_with_a_different_cluster_ID_halts_reconciliation() =>
        AssertHalted(
            "ClusterIdConflict",
            new World()
                .Bootstrapped(3)
                .Member(2, member => member.ClusterId = "beef")
                .Spec(spec => spec with { Replicas = 5 })
        );

    /// <summary>Some or all volumes were replaced with volumes restored from another cluster's snapshot.</summary>
    [Theory]
    [InlineData(1, 1, "do not delete their volumes")]
    [InlineData(3, 2, "do not delete their volumes")]
    [InlineData(3, 1, "kubectl delete pvc data-orders-1-0 ")]
    [InlineData(4, 2, "Do not delete any volume")]
    public void The_user_is_never_advised_to_delete_data_that_a_majority_of_members_have(
        int members,
        int foreignMembers,
        string expected
    )
    {
        var world = new World().Bootstrapped(members).Spec(spec => spec with { Replicas = members | 1 });
        for (var number = 1; number <= foreignMembers; number++)
            world.Member(number, member => member.ClusterId = "beef");
        Assert.Contains(expected, Assert.Single(world.Plan().Blocked).Message, StringComparison.Ordinal);
    }

    /// <summary>Members that do not respond to the operator may still be serving clients.</summary>
    [Theory]
    [InlineData(true, "do not delete anything")]
    [InlineData(false, "kubectl delete statefulset orders-2 orders-3 -n shop")]
    public void Deletion_is_advised_only_for_StatefulSets_of_members_that_are_not_in_the_member_list(
        bool isListed,
        string expected
    )
    {
        var world = new World().Bootstrapped(3);
        foreach (var number in new[] { 2, 3 })
            world.Member(number, member => (member.IsListed, member.IsResponsive) = (isListed, false));
        Assert.Contains(
            expected,
            MemberListAgreement.Disagreement(Planner.Diagnose(world.View())),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_smaller_volume_size_is_reported_as_unsupported_and_never_applied()
    {
        var world = new World().Bootstrapped(3);
        var sets = world.View().StatefulSets;
        var view = world
            .Spec(spec => spec with { Storage = spec.Storage with { Size = new Quantity("4Gi") } })
            .View() with
        {
            StatefulSets = sets,
        };
        var plan = Planner.Decide(Planner.Diagnose(view));
        Assert.Null(plan.Step);
        Assert.Equal(StorageReasons.StorageChangeUnsupported, Assert.Single(plan.Blocked).Reason);
    }

    [Fact]
    public void The_same_volume_size_in_a_different_unit_is_not_a_change()
    {
        var world = new World().Bootstrapped(3);
        var sets = world.View().StatefulSets;
        var view = world
            .Spec(spec => spec with { Storage = spec.Storage with { Size = new Quantity("8192Mi") } })
            .View() with
        {
            StatefulSets = sets,
        };
        Assert.Empty(Planner.Decide(Planner.Diagnose(view)).Blocked);
    }

    [Fact]
    public void The_StoreCluster_owns_its_PVCs_if_the_retention_policy_is_Delete() =>
        Assert.Equal(
            new Step.SetClaimOwner("data-orders-1-0", "claim-1", Owned: true),
            new World()
                .Bootstrapped(3)
                .Spec(spec =>
                    spec with
                    {
                        Storage = spec.Storage with
                        {
                            RetentionPolicy = new RetentionPolicySpec { WhenDeleted = RetentionPolicySpec.Delete },
                        },
                    }
                )
                .Plan()
                .Step
        );

    [Fact]
    public void Every_blocked_entry_has_a_rule_and_a_message()
    {
        var plans = new[]
        {
            new World().Bootstrapped(3).NoQuorum().Plan(),
            new World()
                .Bootstrapped(3)
                .Member(1, member => member.Starting())
                .Spec(spec => spec with { Replicas = 5 })
                .Plan(),
        };
        Assert.All(plans.SelectMany(plan => plan.Blocked), blocked =>
            Assert.True(blocked.Message!.Length > 10 && blocked.Rule != RuleId.Steady)
        );
    }

    static void AssertHalted(string reason, World world)
    {
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Equal(reason, Assert.Single(plan.Blocked).Reason.ToString());
    }
}
