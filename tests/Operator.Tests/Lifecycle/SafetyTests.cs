using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Storage;
using Xunit;

namespace Operator.Tests;

public sealed class SafetyTests
{
    [Fact]
    public void A_cluster_that_is_being_deleted_is_left_alone() =>
        Halted("Deleting", new World().Formed(3).Deleting().Spec(spec => spec with { Replicas = 5 }));

    [Fact]
    public void A_paused_cluster_is_left_alone_whatever_fails() =>
        Halted(
            "Paused",
            new World()
                .Formed(3)
                .Member(2, member => member.WaitsWith("ImagePullBackOff", "no such image"))
                .Spec(spec => spec with { Paused = true, Replicas = 5 })
        );

    [Fact]
    public void A_budget_that_is_no_longer_wanted_goes() =>
        Assert.IsType<Step.Delete>(
            new World()
                .Formed(3)
                .Spec(spec => spec with { Disruption = new DisruptionSpec { Budget = DisruptionSpec.None } })
                .Plan()
                .Step
        );

    [Fact]
    public void An_invalid_spec_stops_all_changes() => Halted("InvalidSpec", new World().Spec(InvalidSpecs.Of));

    [Fact]
    public void Objects_of_an_earlier_cluster_of_this_name_have_to_go_first() =>
        Halted(
            "ResourceConflict",
            new World()
                .Named()
                .Member(1, member =>
                {
                    member.SetOwner = "uid-0";
                    member.IsListed = false;
                    member.Answers = false;
                })
        );

    [Fact]
    public void A_member_of_another_cluster_freezes_everything() =>
        Halted(
            "ClusterIdConflict",
            new World()
                .Formed(3)
                .Member(2, member => member.ClusterId = "beef")
                .Spec(spec => spec with { Replicas = 5 })
        );

    /// <summary>A snapshot of another cluster was put in place of the volumes, or of one.</summary>
    [Theory]
    [InlineData(1, 1, "delete none of their volumes")]
    [InlineData(3, 2, "delete none of their volumes")]
    [InlineData(3, 1, "kubectl delete pvc data-orders-1-0 ")]
    [InlineData(4, 2, "Delete no volume before")]
    public void Of_data_that_most_members_have_nobody_is_told_to_delete_it(int members, int strange, string words)
    {
        var world = new World().Formed(members).Spec(spec => spec with { Replicas = members | 1 });
        for (var number = 1; number <= strange; number++)
            world.Member(number, member => member.ClusterId = "beef");
        Assert.Contains(words, Assert.Single(world.Plan().Blocked).Message, StringComparison.Ordinal);
    }

    /// <summary>Those that only do not answer the operator may serve clients.</summary>
    [Theory]
    [InlineData(true, "delete nothing")]
    [InlineData(false, "kubectl delete statefulset orders-2 orders-3 -n shop")]
    public void Only_StatefulSets_of_members_that_are_off_the_list_are_to_be_deleted(bool isListed, string words)
    {
        var world = new World().Formed(3);
        foreach (var number in new[] { 2, 3 })
            world.Member(number, member => (member.IsListed, member.Answers) = (isListed, false));
        Assert.Contains(words, MemberListAgreement.Lacks(Planner.Diagnose(world.View())), StringComparison.Ordinal);
    }

    [Fact]
    public void A_volume_that_is_to_shrink_is_answered_and_never_applied()
    {
        var world = new World().Formed(3);
        var sets = world.View().StatefulSets;
        var view = world
            .Spec(spec => spec with { Storage = spec.Storage with { Size = new Quantity("4Gi") } })
            .View() with
        {
            StatefulSets = sets,
        };
        var plan = Planner.Decide(Planner.Diagnose(view));
        Assert.Null(plan.Step);
        Assert.Equal(StorageReasons.StorageUnchangeable, Assert.Single(plan.Blocked).Reason);
    }

    [Fact]
    public void The_same_size_in_other_words_is_no_change()
    {
        var world = new World().Formed(3);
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
    public void Volumes_are_given_to_the_cluster_when_they_are_to_go_with_it() =>
        Assert.Equal(
            new Step.OwnClaim("data-orders-1-0", "claim-1", Owned: true),
            new World()
                .Formed(3)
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
    public void Every_decline_and_halt_says_why_in_a_sentence()
    {
        var plans = new[]
        {
            new World().Formed(3).NoQuorum().Plan(),
            new World()
                .Formed(3)
                .Member(1, member => member.Starting())
                .Spec(spec => spec with { Replicas = 5 })
                .Plan(),
        };
        Assert.All(plans.SelectMany(plan => plan.Blocked), blocked =>
            Assert.True(blocked.Message!.Length > 10 && blocked.Rule != RuleId.Steady)
        );
    }

    static void Halted(string reason, World world)
    {
        var plan = world.Plan();
        Assert.Null(plan.Step);
        Assert.Equal(reason, Assert.Single(plan.Blocked).Reason.ToString());
    }
}
