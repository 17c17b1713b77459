using Operator.Api;
using Operator.Core.Restore;
using Xunit;
using static Operator.Tests.RestoreFixtures;

namespace Operator.Tests;

/// <summary>Tests the plan of a StoreRestore that rebuilds a cluster from one member.</summary>
public sealed class RepairRunTests
{
    /// <summary>
    /// The confirmation does not name a member. If a more up-to-date member responds late, the best member can change
    /// after the user has seen the choice.
    /// </summary>
    [Fact]
    public void A_repair_uses_the_member_that_was_shown_or_requires_a_new_confirmation()
    {
        var initial = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Member = StoreRestoreSpec.Best,
        };
        StoreRestoreStatus Next(StoreRestoreStatus? before, string? confirm, IReadOnlyList<SurvivorStatus> survivors) =>
            RestoreRun
                .Decide(
                    Restore(initial with { Confirm = confirm }, before),
                    CreateContext() with
                    {
                        Cluster = new World()
                            .Bootstrapped(5)
                            .Status(status => status with { Survivors = survivors })
                            .Cluster(),
                    },
                    World.Now
                )
                .Status;
        var (first, second) = (
            new SurvivorStatus { Name = "orders-1", Revision = 3000 },
            new SurvivorStatus { Name = "orders-2", Revision = 5000 }
        );
        var shown = Next(null, null, [second, first]);
        Assert.Equal("orders-2", shown.Member);
        var unresponsive = Next(shown, Confirmation, []);
        Assert.Equal(StoreRestoreStatus.Pending, unresponsive.Phase);
        var other = Next(unresponsive, Confirmation, [first]);
        Assert.Equal((StoreRestoreStatus.AwaitingConfirmation, "orders-2"), (other.Phase, other.Member));
        Assert.Contains("confirmed for orders-2", other.Message, StringComparison.Ordinal);
        Assert.Equal(StoreRestoreStatus.AwaitingConfirmation, Next(other, Confirmation, [first]).Phase);
        var back = Next(other, Confirmation, [second, first]);
        Assert.Equal((StoreRestoreStatus.Restoring, "orders-2"), (back.Phase, back.Member));
        var again = Next(Next(other, null, [first]), Confirmation, [first]);
        Assert.Equal((StoreRestoreStatus.Restoring, "orders-1"), (again.Phase, again.Member));
    }

    /// <summary>
    /// A quorum can be running without a leader if the certificates have expired, for example. A repair would then
    /// discard intact members.
    /// </summary>
    [Theory]
    [InlineData(1, StoreRestoreStatus.AwaitingConfirmation)]
    [InlineData(2, StoreRestoreStatus.Pending)]
    public void A_repair_does_not_start_while_a_quorum_responds_without_a_leader(int responding, string phase)
    {
        var cluster = new World()
            .Bootstrapped(3)
            .Status(status =>
                status with
                {
                    Voters = 3,
                    Survivors =
                    [
                        .. Enumerable
                            .Range(1, responding)
                            .Select(number => new SurvivorStatus { Name = $"orders-{number}" }),
                    ],
                }
            )
            .Cluster();
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Member = StoreRestoreSpec.Best,
        };
        var status = RestoreRun.Decide(Restore(spec), CreateContext() with { Cluster = cluster }, World.Now).Status;
        Assert.Equal(phase, status.Phase);
        Assert.Equal(
            phase == StoreRestoreStatus.Pending,
            status.Message!.Contains("CertificatesReady", StringComparison.Ordinal)
        );
        // No member is known to be lost. The outage could be caused by a missing image, for example.
        Assert.Equal(
            phase == StoreRestoreStatus.AwaitingConfirmation,
            status.Message?.Contains("appear to be recoverable", StringComparison.Ordinal) == true
        );
    }

    /// <summary>
    /// One member is still running. The members that have already stopped are also intact, so they must not be
    /// discarded.
    /// </summary>
    [Fact]
    public void A_repair_does_not_discard_members_that_are_only_suspended()
    {
        var cluster = new World()
            .Bootstrapped(3)
            .Spec(spec => spec with { Suspend = true })
            .Status(status => status with { Voters = 3, Survivors = [new SurvivorStatus { Name = "orders-1" }] })
            .Cluster();
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Member = StoreRestoreSpec.Best,
            Confirm = Confirmation,
        };
        var status = RestoreRun.Decide(Restore(spec), CreateContext() with { Cluster = cluster }, World.Now).Status;
        Assert.Equal(StoreRestoreStatus.Pending, status.Phase);
        Assert.Contains("spec.suspend", status.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(900L, false)]
    public void Backups_are_recommended_over_a_survivor_only_if_it_has_applied_its_log(
        long? unapplied,
        bool isRecommended
    )
    {
        var context = CreateContext();
        var status = context.Cluster!.Status! with
        {
            Conditions = null,
            Voters = 3,
            Backup = new() { RecoverableRevision = 500 },
            Survivors =
            [
                new()
                {
                    Name = "orders-1",
                    Revision = 1,
                    UnappliedEntries = unapplied,
                },
            ],
        };
        var repair = Restore(
            new()
            {
                ClusterRef = new() { Name = "orders" },
                Member = StoreRestoreSpec.Best,
            }
        );
        var plan = RestoreRun.Decide(
            repair,
            context with
            {
                Cluster = context.Cluster with { Status = status },
            },
            World.Now
        );
        Assert.Equal(isRecommended, plan.Status.Message!.Contains("would lose less data", StringComparison.Ordinal));
    }
}
