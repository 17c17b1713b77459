using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Restore;
using Xunit;
using static Operator.Tests.RestoreFixtures;

namespace Operator.Tests;

/// <summary>Tests the status and next action of a confirmed StoreRestore.</summary>
public sealed class RestoreRunTests
{
    [Fact]
    public void A_confirmed_restore_takes_the_safety_backup_before_it_changes_the_cluster()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Confirm = Confirmation,
        };
        var confirmed = RestoreRun.Decide(Restore(spec), CreateContext(), World.Now);
        Assert.Equal(
            (StoreRestoreStatus.TakingSafetyBackup, World.Now, null),
            (confirmed.Status.Phase, confirmed.Status.StartedAt, confirmed.RequestFrom)
        );
        var started = RestoreRun.Decide(Restore(spec, confirmed.Status), CreateContext(), World.Now);
        Assert.Equal((Old, null), (started.Status.SafetyBackup!.PreviousFullBackup, started.RequestFrom));
        Assert.Equal(
            new MemberName("orders", 2),
            RestoreRun.Decide(Restore(spec, started.Status), CreateContext(), World.Now).RequestFrom
        );
        var taken = RestoreRun.Decide(Restore(spec, started.Status), CreateContext(New), World.Now).Status;
        Assert.Equal(
            (StoreRestoreStatus.Restoring, New, "s3://backups/"),
            (taken.Phase, taken.SafetyBackup!.Id, taken.SafetyBackup.Location)
        );
        var source = taken.Source!;
        Assert.Equal(
            ("backups", "cafe", null, null),
            (source.From!.S3!.Bucket, source.BackupSetId, source.Time, source.Revision)
        );
    }

    [Fact]
    public void A_recovery_point_lost_during_the_safety_backup_halts_the_restore_before_the_cluster_stops()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Time = "2026-11-23T09:00:00Z",
            Confirm = Confirmation,
        };
        var confirmed = RestoreRun.Decide(Restore(spec), CreateContext(), World.Now).Status;
        var started = RestoreRun.Decide(Restore(spec, confirmed), CreateContext(), World.Now).Status;
        var context = CreateContext(New);
        var lost = context with
        {
            Agents = context.Agents.ToDictionary(
                agent => agent.Key,
                agent => agent.Value.Active ? agent.Value with { RecoverableFrom = Now } : agent.Value
            ),
        };
        var run = RestoreRun.Decide(Restore(spec, started), lost, World.Now);
        Assert.Equal((StoreRestoreStatus.TakingSafetyBackup, null), (run.Status.Phase, run.RequestFrom));
        Assert.Matches("^nothing .*changed.*oldest backup", run.Status.Message);
        Assert.Equal(
            StoreRestoreStatus.Restoring,
            RestoreRun.Decide(Restore(spec, run.Status), context, World.Now).Status.Phase
        );
    }

    [Fact]
    public void A_failed_safety_backup_fails_the_restore_without_changing_anything()
    {
        var run = RestoreRun.Decide(TakingSafetyBackup(), CreateContext(), World.Now.AddHours(2));
        Assert.Equal(StoreRestoreStatus.Failed, run.Status.Phase);
        Assert.Contains("safety backup failed", run.Status.Message, StringComparison.Ordinal);
        Assert.Same(
            run.Status,
            RestoreRun
                .Decide(TakingSafetyBackup() with { Status = run.Status }, CreateContext(), World.Now.AddDays(1))
                .Status
        );
    }

    [Fact]
    public void A_successful_restore_reports_how_to_undo_it()
    {
        var (restore, cluster) = (TakingSafetyBackup(), BackedUp());
        var taken = RestoreRun.Decide(restore, CreateContext(New), World.Now).Status;
        var restored = cluster with
        {
            Status = cluster.Status! with
            {
                ClusterId = "beef",
                InPlaceRestore = new InPlaceRestoreStatus { Name = "back", Uid = restore.Metadata.Uid },
                Conditions =
                [
                    new V1Condition
                    {
                        Type = ConditionTypes.Ready,
                        Status = "True",
                        ObservedGeneration = cluster.Metadata.Generation,
                    },
                ],
            },
        };
        var run = RestoreRun.Decide(
            restore with
            {
                Status = taken,
            },
            CreateContext() with
            {
                Cluster = restored,
            },
            World.Now
        );
        Assert.Equal(StoreRestoreStatus.Succeeded, run.Status.Phase);
        Assert.Contains("the previous data is in backup set cafe", run.Status.Message, StringComparison.Ordinal);
        Assert.EndsWith(
            "run 'kubectl storecluster restore-cluster orders --backup-set cafe -n shop'",
            run.Status.Message,
            StringComparison.Ordinal
        );

        var primary = restored with { Spec = restored.Spec with { Replication = Site.Sites } };
        run = RestoreRun.Decide(restore with { Status = taken }, CreateContext() with { Cluster = primary }, World.Now);
        Assert.Contains("set its spec.replication.rejoin", run.Status.Message, StringComparison.Ordinal);
    }

    /// <summary>All members may be down, in which case the safety backup can never complete.</summary>
    [Fact]
    public void With_IfPossible_the_restore_continues_after_the_safety_backup_times_out()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Confirm = Confirmation,
            SafetyBackup = StoreRestoreSpec.IfPossible,
        };
        var unresponsive = CreateContext() with { Agents = new Dictionary<MemberName, AgentReport>() };
        var confirmed = Restore(spec, RestoreRun.Decide(Restore(spec), unresponsive, World.Now).Status);
        string? PhaseAfter(int seconds) =>
            RestoreRun.Decide(confirmed, unresponsive, World.Now.AddSeconds(seconds)).Status.Phase;
        Assert.Equal(StoreRestoreStatus.TakingSafetyBackup, PhaseAfter(3599));
        Assert.Equal(StoreRestoreStatus.Restoring, PhaseAfter(3600));
    }

    [Fact]
    public void A_suspended_cluster_is_never_restored_without_its_safety_backup()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Confirm = Confirmation,
            SafetyBackup = StoreRestoreSpec.IfPossible,
        };
        var (cluster, unresponsive) = (
            BackedUp(),
            CreateContext() with
            {
                Agents = new Dictionary<MemberName, AgentReport>(),
            }
        );
        var suspended = unresponsive with { Cluster = cluster with { Spec = cluster.Spec with { Suspend = true } } };
        var confirmed = RestoreRun.Decide(Restore(spec), CreateContext(), World.Now).Status;
        var waiting = RestoreRun.Decide(Restore(spec, confirmed), suspended, World.Now.AddDays(1)).Status;
        Assert.Equal(StoreRestoreStatus.TakingSafetyBackup, waiting.Phase);
        Assert.Contains("spec.suspend", waiting.Message, StringComparison.Ordinal);
        // The agents start to respond shortly after the cluster is resumed.
        var resumed = RestoreRun.Decide(Restore(spec, waiting), unresponsive, World.Now.AddDays(2)).Status;
        Assert.Equal((StoreRestoreStatus.TakingSafetyBackup, World.Now.AddDays(2)), (resumed.Phase, resumed.StartedAt));
    }

    [Fact]
    public void A_failed_safety_backup_request_is_reported_with_its_cause()
    {
        var run = RestoreRun.Decide(
            TakingSafetyBackup(),
            CreateContext() with
            {
                RequestError = "403 Forbidden: secrets",
            },
            World.Now
        );
        Assert.Contains("403 Forbidden: secrets", run.Status.Message, StringComparison.Ordinal);
        Assert.NotNull(run.RequestFrom);
    }

    [Fact]
    public void Without_a_safety_backup_the_restore_starts_immediately_even_if_no_agent_responds()
    {
        var run = RestoreRun.Decide(
            Restore(
                new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = "orders" },
                    Confirm = Confirmation,
                    SafetyBackup = StoreRestoreSpec.None,
                }
            ),
            CreateContext() with
            {
                Agents = new Dictionary<MemberName, AgentReport>(),
            },
            World.Now
        );
        Assert.Equal(StoreRestoreStatus.Restoring, run.Status.Phase);
    }

    [Fact]
    public void A_StoreRestore_fails_without_changes_if_another_one_has_started_its_incarnation()
    {
        var run = ReconcileAfterConfirmation(status =>
            status with
            {
                Incarnation = 2,
                InPlaceRestore = new InPlaceRestoreStatus { Name = "other", Uid = "other" },
            }
        );
        Assert.Equal(StoreRestoreStatus.Failed, run.Status.Phase);
        Assert.Contains("started by StoreRestore other", run.Status.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_StoreRestore_reports_why_the_cluster_is_blocked()
    {
        var run = ReconcileAfterConfirmation(status =>
            status with
            {
                Blocked =
                [
                    new BlockedStatus
                    {
                        Rule = RuleId.Validate,
                        Reason = Reason.InvalidSpec,
                        Message = "spec.auth.rootSecret is missing",
                    },
                ],
            }
        );
        Assert.Equal(StoreRestoreStatus.Restoring, run.Status.Phase);
        Assert.Matches(@"StoreCluster orders .*: spec\.auth\.rootSecret is missing$", run.Status.Message);
    }

    [Fact]
    public void A_restore_fails_if_the_cluster_is_deleted_during_the_safety_backup()
    {
        var run = RestoreRun.Decide(TakingSafetyBackup(), CreateContext() with { Cluster = null }, World.Now);
        Assert.Equal(StoreRestoreStatus.Failed, run.Status.Phase);
        Assert.Matches("StoreCluster orders .*exists", run.Status.Message);
    }

    /// <summary>
    /// Runs the first reconcile after the confirmation, with a StoreCluster status that has changed in between.
    /// </summary>
    static RestoreRun ReconcileAfterConfirmation(Func<StoreClusterStatus, StoreClusterStatus> change)
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Confirm = Confirmation,
            SafetyBackup = StoreRestoreSpec.None,
        };
        var initial = RestoreRun.Decide(Restore(spec), CreateContext(), World.Now).Status;
        var cluster = BackedUp();
        return RestoreRun.Decide(
            Restore(spec, initial),
            CreateContext() with
            {
                Cluster = cluster with { Status = change(cluster.Status!) },
            },
            World.Now
        );
    }
}
