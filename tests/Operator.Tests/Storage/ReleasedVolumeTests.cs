using Operator.Api;
using Xunit;
using static Operator.Tests.Scenario;

namespace Operator.Tests;

/// <summary>Tests that the volumes that a restore replaces stay until the user releases them.</summary>
public sealed class ReleasedVolumeTests : IDisposable
{
    readonly Simulation simulation = new();

    public void Dispose() => simulation.Dispose();

    [Theory]
    [InlineData(RetentionPolicySpec.Delete)]
    [InlineData(RetentionPolicySpec.Retain)]
    [Tier2]
    public void Only_the_released_volumes_are_deleted_whatever_the_retention_policy(string whenScaled)
    {
        var storage = new StorageSpec { RetentionPolicy = new() { WhenScaled = whenScaled } };
        simulation.ApplyBackedUp(Cluster, Spec(1) with { Storage = storage });
        foreach (var incarnation in new[] { 1, 2 })
        {
            Restore(incarnation);
            simulation.RunUntilRestore($"back-{incarnation}", StoreRestoreStatus.Succeeded);
            simulation.RunUntilBackedUp(Cluster);
        }

        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(["data-orders-1-0", "data-orders-2-0", "data-orders-3-0"], simulation.ClaimNames);

        // The third volume belongs to the running member.
        simulation.ReleaseVolumes(Cluster, "data-orders-2-0", "data-orders-3-0");
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Equal(["data-orders-1-0", "data-orders-3-0"], simulation.ClaimNames);
    }

    [Fact]
    public void A_released_volume_is_kept_until_the_restored_cluster_serves()
    {
        simulation.ApplyBackedUp(Cluster, Spec(1));
        simulation.ReleaseVolumes(Cluster, "data-orders-1-0");
        Restore(incarnation: 1);
        RunUntil(() => simulation.Cluster(Cluster).Status!.Incarnation == 2);
        simulation.Store.Backups.Buckets.Clear();
        RunUntil(() => simulation.ReasonOf(Cluster) == Reason.RestoreFailed);
        Assert.Contains("data-orders-1-0", simulation.ClaimNames);

        simulation.Store.Backups.Buckets.Add("backups");
        RunUntil(() => simulation.ClaimNames is ["data-orders-2-0"]);
    }

    void Restore(int incarnation) =>
        simulation.Restore(
            $"back-{incarnation}",
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Cluster },
                Confirm = $"orders@incarnation={incarnation}",
            }
        );

    void RunUntil(Func<bool> reached) =>
        simulation.RunUntil(reached, TimeSpan.FromMinutes(10), () => simulation.Describe(Cluster));
}
