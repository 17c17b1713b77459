using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Storage;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests changes to spec.storage.storageClassName.</summary>
public sealed class StorageClassTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Tier2]
    public void Members_are_replaced_one_at_a_time_and_each_successor_votes_before_the_old_member_leaves(int replicas)
    {
        using var simulation = new Simulation();
        simulation.Apply("orders", Scenario.Spec(replicas));
        simulation.RunUntilSettled("orders");
        simulation.Apply(
            "orders",
            Scenario.Spec(replicas) with
            {
                Storage = new StorageSpec { StorageClassName = "fast" },
            }
        );
        simulation.RunUntilSettled("orders");
        Assert.Equal(
            Enumerable.Range(replicas + 1, replicas).Select(number => $"orders-{number}"),
            simulation.Cluster("orders").Status!.Members!.Select(member => member.Name)
        );
        Assert.All(simulation.Table.List("persistentvolumeclaims"), claim =>
            Assert.Equal("fast", (string?)claim["spec"]!["storageClassName"])
        );
        Assert.Empty(simulation.Safety.Violations);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_old_member_is_removed_once_its_successor_is_ready(bool serves)
    {
        var world = new World()
            .Bootstrapped(1)
            .Spec(spec => spec with { Storage = new StorageSpec { StorageClassName = "fast" } })
            .Member(1, member =>
            {
                (member.ClaimSize, member.ClaimClass) = ("8Gi", "slow");
                (member.ClaimAge, member.SetAge) = (TimeSpan.FromHours(2), TimeSpan.FromHours(1));
            })
            .Member(2, member =>
            {
                (member.ClaimSize, member.ClaimClass) = ("8Gi", "fast");
                if (!serves)
                    member.Starting();
            });
        var removal = world.Plan().Step as Step.StartRemoval;
        Assert.Equal(serves ? new MemberName("orders", 1) : (MemberName?)null, removal?.Member);
    }

    /// <summary>Simulates a webhook that changes the StorageClass of every PVC that a StatefulSet creates.</summary>
    [Fact]
    public void No_member_is_replaced_when_a_webhook_changes_the_StorageClass_of_its_PVC()
    {
        var world = new World()
            .Bootstrapped(1)
            .Spec(spec => spec with { Storage = new StorageSpec { StorageClassName = "fast" } })
            .Member(1, member =>
            {
                (member.ClaimSize, member.ClaimClass) = ("8Gi", "fast-v2");
                (member.ClaimAge, member.SetAge) = (TimeSpan.FromMinutes(4), TimeSpan.FromMinutes(5));
            });
        Assert.Null(world.Plan().Step);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(false)]
    [InlineData(true)]
    public void A_missing_StorageClass_is_reported_and_can_be_corrected_because_no_data_exists_yet(bool recreate)
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.MissingClasses.Add("fast");
        simulation.Apply("orders", WithStorage("fast", "8Gi"));
        simulation.RunUntil(
            () => Ready(simulation).Message.Contains("\"fast\" not found", StringComparison.Ordinal),
            TimeSpan.FromMinutes(1),
            () => simulation.Describe("orders")
        );
        if (recreate)
        {
            simulation.Delete("storeclusters", "orders");
            simulation.Run(TimeSpan.FromMinutes(1));
        }

        simulation.Apply("orders", WithStorage("standard", "9Gi"));
        simulation.RunUntilSettled("orders");
        var claim = Assert.Single(simulation.Table.List("persistentvolumeclaims"))["spec"]!;
        Assert.Equal(
            ("standard", "9Gi"),
            ((string?)claim["storageClassName"], (string?)claim["resources"]!["requests"]!["storage"])
        );
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(-1, false)]
    public void A_PVC_with_another_StorageClass_is_kept_if_its_own_StatefulSet_created_it(int older, bool replaced)
    {
        var view = new World()
            .Bootstrapped(1)
            .Spec(spec => spec with { Storage = new StorageSpec { StorageClassName = "standard" } })
            .Member(1, member =>
            {
                member.Starting();
                (member.ClaimSize, member.ClaimClass, member.ClaimPhase) = ("8Gi", "fast", "Pending");
                member.SetAge = TimeSpan.FromMinutes(5);
            })
            .View();
        view.Claims[0].Metadata.CreationTimestamp = view.StatefulSets[0].Metadata.CreationTimestamp?.AddMinutes(-older);
        Assert.Equal(replaced, Planner.Decide(Planner.Diagnose(view)).Step is Step.DeleteStatefulSet);
    }

    [Fact]
    public void A_PVC_that_becomes_bound_in_the_meantime_is_not_deleted()
    {
        var world = new World()
            .Bootstrapped(1)
            .Spec(spec => spec with { Storage = new StorageSpec { StorageClassName = "standard" } })
            .Member(1, member =>
            {
                member.Starting();
                (member.HasSet, member.HasPod) = (false, false);
                (member.ClaimSize, member.ClaimClass, member.ClaimPhase) = ("8Gi", "fast", "Pending");
            });
        var diagnosis = Planner.Diagnose(world.View());
        var delete = Assert.IsType<Step.DeleteClaim>(Planner.Decide(diagnosis).Step);
        Assert.Equal(diagnosis.View.Claims[0].Metadata.ResourceVersion, delete.UnboundVersion);
        Assert.Null(DataSafety.Check(diagnosis, delete));
        diagnosis.View.Claims[0].Metadata.ResourceVersion = "later";
        Assert.NotNull(DataSafety.Check(diagnosis, delete));
        diagnosis.View.Claims[0].Spec.DataSource = new k8s.Models.V1TypedLocalObjectReference { Name = "snapshot" };
        Assert.IsNotType<Step.DeleteClaim>(Planner.Decide(diagnosis).Step);
    }

    /// <summary>
    /// A smaller size is rejected unless the StorageClass also changes, because a replacement member needs enough space
    /// for the existing data.
    /// </summary>
    [Theory]
    [InlineData("slow", 8)]
    [InlineData("fast", 1)]
    public void A_smaller_size_applies_to_new_members_only_if_the_StorageClass_also_changes(
        string storageClass,
        int gibibytes
    )
    {
        var view = new World()
            .Bootstrapped(1)
            .Spec(spec => spec with { Storage = WithStorage(storageClass, "1Gi").Storage })
            .Member(1, member =>
            {
                (member.ClaimSize, member.ClaimClass) = ("8Gi", "slow");
                (member.ClaimAge, member.SetAge) = (TimeSpan.FromHours(2), TimeSpan.FromHours(1));
            })
            .View();
        Assert.Equal(
            (decimal)gibibytes * (1 << 30),
            VolumeSizes.SizeForNewMember(view).ToResourceQuantity().ToDecimal()
        );
    }

    static StoreClusterSpec WithStorage(string name, string size) =>
        Scenario.Spec(1) with
        {
            Storage = new StorageSpec { StorageClassName = name, Size = new Quantity(size) },
        };

    static k8s.Models.V1Condition Ready(Simulation simulation) =>
        simulation.Cluster("orders").Status?.Conditions?.Single(condition => condition.Type == "Ready")
        ?? new k8s.Models.V1Condition { Message = "" };

    [Fact]
    public void No_member_is_replaced_when_no_StorageClass_is_specified()
    {
        var world = new World().Bootstrapped(3);
        Assert.Null(world.Plan().Step);
    }
}
