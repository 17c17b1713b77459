using Operator.Api;
using Operator.Core.Restore;
using Xunit;
using static Operator.Tests.RestoreFixtures;

namespace Operator.Tests;

/// <summary>Tests that a confirmation applies only to the cluster and incarnation that it was given for.</summary>
public sealed class RestoreConfirmationTests
{
    [Theory]
    [InlineData(null)]
    [InlineData("orders@incarnation=2")]
    [InlineData("order@incarnation=1")]
    public void A_restore_describes_the_data_loss_and_accepts_only_the_exact_confirmation(string? confirm)
    {
        var run = RestoreRun.Decide(
            Restore(
                new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = "orders" },
                    Time = "2026-11-23T09:00:00Z",
                    Confirm = confirm,
                }
            ),
            CreateContext(),
            World.Now
        );
        Assert.Equal(
            (StoreRestoreStatus.AwaitingConfirmation, 2, 90L, "cafe", null),
            (
                run.Status.Phase,
                run.Status.IncarnationAfter,
                run.Status.CurrentRevision,
                run.Status.ClusterId,
                run.Status.StartedAt
            )
        );
        Assert.StartsWith($"set spec.confirm to {Confirmation}", run.Status.Message, StringComparison.Ordinal);
        Assert.Contains("2026-11-23T09:00:00Z", run.Status.Message, StringComparison.Ordinal);
        Assert.Contains("revision 90", run.Status.Message, StringComparison.Ordinal);
        Assert.Contains("safety backup", run.Status.Message, StringComparison.Ordinal);
        Assert.Null(run.Status.Conditions);
    }

    [Fact]
    public void The_confirmation_of_a_previous_incarnation_is_not_accepted()
    {
        var cluster = BackedUp();
        var later = CreateContext() with
        {
            Cluster = cluster with { Status = cluster.Status! with { Incarnation = 2 } },
        };
        var run = RestoreRun.Decide(
            Restore(
                new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = "orders" },
                    Confirm = Confirmation,
                }
            ),
            later,
            World.Now
        );
        Assert.Equal(StoreRestoreStatus.AwaitingConfirmation, run.Status.Phase);
        Assert.Contains(
            "orders@incarnation=2 (currently orders@incarnation=1)",
            run.Status.Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>
    /// A namespace backup can contain a failed or abandoned StoreRestore, which Velero later recreates.
    /// </summary>
    [Theory]
    [InlineData(Confirmation, StoreRestoreStatus.Failed)]
    [InlineData(null, StoreRestoreStatus.AwaitingConfirmation)]
    public void A_confirmation_that_Velero_restored_is_not_accepted(string? confirm, string phase)
    {
        var restore = Restore(
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = "orders" },
                Confirm = confirm,
            }
        );
        restore.Metadata.Labels = new Dictionary<string, string> { ["velero.io/restore-name"] = "monday" };
        var status = RestoreRun.Decide(restore, CreateContext(), World.Now).Status;
        Assert.Equal(phase, status.Phase);
        if (confirm is not null)
            return;
        // A confirmation that is added after the Velero restore is intentional.
        var confirmed = restore with { Spec = restore.Spec with { Confirm = Confirmation }, Status = status };
        Assert.Equal(
            StoreRestoreStatus.TakingSafetyBackup,
            RestoreRun.Decide(confirmed, CreateContext(), World.Now).Status.Phase
        );
    }

    /// <summary>The new cluster has the same name and incarnation.</summary>
    [Theory]
    [InlineData(StoreRestoreStatus.Pending)]
    [InlineData(StoreRestoreStatus.TakingSafetyBackup)]
    [InlineData(StoreRestoreStatus.Restoring)]
    public void A_StoreRestore_fails_without_changes_if_its_cluster_is_recreated_after_confirmation(string phase)
    {
        var (spec, paused) = (
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = "orders" },
                Confirm = Confirmation,
                SafetyBackup =
                    phase == StoreRestoreStatus.Restoring ? StoreRestoreSpec.None : StoreRestoreSpec.Required,
            },
            BackedUp()
        );
        var first = CreateContext() with
        {
            Cluster =
                phase == StoreRestoreStatus.Pending
                    ? paused with
                    {
                        Spec = paused.Spec with { Paused = true },
                    }
                    : paused,
        };
        var waiting = RestoreRun.Decide(Restore(spec), first, World.Now).Status;
        Assert.Equal(phase, waiting.Phase);
        foreach (var gone in new[] { true, false })
        {
            // The StoreRestore may have been reconciled while the cluster did not exist.
            var between =
                gone && phase == StoreRestoreStatus.Pending
                    ? RestoreRun
                        .Decide(Restore(spec, waiting), CreateContext() with { Cluster = null }, World.Now)
                        .Status
                    : waiting;
            var run = RestoreRun.Decide(
                Restore(spec, between),
                CreateContext() with
                {
                    Cluster = RecreatedCluster(),
                },
                World.Now
            );
            Assert.Equal((StoreRestoreStatus.Failed, null), (run.Status.Phase, run.RequestFrom));
            Assert.Contains("StoreCluster orders was recreated", run.Status.Message, StringComparison.Ordinal);
        }
    }

    /// <summary>
    /// The StoreRestore was never reconciled, because it was applied while the operator was down or before the
    /// StoreCluster existed.
    /// </summary>
    [Fact]
    public void A_confirmed_StoreRestore_that_is_older_than_its_cluster_fails()
    {
        var restore = Restore(
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = "orders" },
                Confirm = Confirmation,
            }
        );
        restore.Metadata.CreationTimestamp = World.Now.AddHours(-2);
        var cluster = BackedUp();
        cluster.Metadata.CreationTimestamp = World.Now.AddHours(-1);
        Assert.Equal(
            StoreRestoreStatus.Failed,
            RestoreRun.Decide(restore, CreateContext() with { Cluster = cluster }, World.Now).Status.Phase
        );
        cluster.Metadata.CreationTimestamp = World.Now.AddHours(-3);
        Assert.Equal(
            StoreRestoreStatus.TakingSafetyBackup,
            RestoreRun.Decide(restore, CreateContext() with { Cluster = cluster }, World.Now).Status.Phase
        );
    }

    [Fact]
    public void An_unconfirmed_StoreRestore_is_replanned_for_a_recreated_cluster_and_can_be_confirmed()
    {
        var initial = RestoreRun
            .Decide(
                Restore(new StoreRestoreSpec { ClusterRef = new() { Name = "orders" } }),
                CreateContext(),
                World.Now
            )
            .Status;
        var again = RestoreRun
            .Decide(
                Restore(new StoreRestoreSpec { ClusterRef = new() { Name = "orders" } }, initial),
                CreateContext() with
                {
                    Cluster = RecreatedCluster(),
                },
                World.Now
            )
            .Status;
        Assert.Equal((StoreRestoreStatus.AwaitingConfirmation, "uid-2"), (again.Phase, again.ClusterUid));
        var confirmed = RestoreRun
            .Decide(
                Restore(
                    new StoreRestoreSpec
                    {
                        ClusterRef = new() { Name = "orders" },
                        Confirm = Confirmation,
                    },
                    again
                ),
                CreateContext() with
                {
                    Cluster = RecreatedCluster(),
                },
                World.Now
            )
            .Status;
        Assert.Equal(StoreRestoreStatus.TakingSafetyBackup, confirmed.Phase);
    }

    static StoreCluster RecreatedCluster()
    {
        var cluster = BackedUp();
        cluster.Metadata.Uid = "uid-2";
        return cluster;
    }
}
