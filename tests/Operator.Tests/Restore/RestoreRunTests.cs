using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Restore;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the status and next action of a StoreRestore.</summary>
public sealed class RestoreRunTests
{
    const string Confirmation = "orders@incarnation=1",
        Old = "20261123T080000Z-00000002",
        New = "20261123T100000Z-00000001";
    static readonly DateTimeOffset Now = new(World.Now);

    [Theory]
    [InlineData("no cluster", "StoreCluster orders does not exist")]
    [InlineData("not bootstrapped yet", "not bootstrapped")]
    [InlineData("paused", "spec.paused")]
    [InlineData("standby", "is not the primary")]
    [InlineData("shadow", "is a shadow, so restore etcd")]
    [InlineData("another restore", "waiting for StoreRestore first")]
    [InlineData("no backups", "safetyBackup: None")]
    [InlineData("no backups and no safety backup", "spec.backupRef or spec.from")]
    [InlineData("unknown StoreBackup", "StoreBackup monday does not exist")]
    [InlineData("failed StoreBackup", "StoreBackup monday failed: the bucket is full")]
    [InlineData("in the future", "2026-11-23T10:00:01Z.*future")]
    [InlineData("before the first backup", "ID beef")]
    [InlineData("between recovery points", "2026-11-20T14:00:00Z.*2026-11-19T22:00:00Z.*2026-11-20T22:00:00Z")]
    [InlineData("before the oldest recovery point", "2026-11-19T22:00:00Z.*spec.time.*2026-11-18T14:00:00Z")]
    [InlineData("in a hole", "damaged.*2026-11-20T14:00:00Z and 2026-11-20T14:02:00Z")]
    [InlineData("not backed up yet", "latest recovery point.*2026-11-23 09:59:55Z")]
    [InlineData("all backups are incomplete", "first backup")]
    [InlineData("revision too new", "revision 91 .*latest.* 90")]
    [InlineData("no private key", "encryptionKeySecretRef")]
    public void A_confirmed_restore_that_cannot_start_reports_the_cause_and_changes_nothing(
        string scenario,
        string expected
    )
    {
        var (spec, cluster, context) = (
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = "orders" },
                Confirm = Confirmation,
            },
            BackedUp(),
            CreateContext()
        );
        var bucket = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = "elsewhere" } };
        StoreBackup Monday(StoreBackupStatus status) =>
            new()
            {
                Metadata = new V1ObjectMeta { Name = "monday" },
                Spec = new StoreBackupSpec { ClusterRef = new() { Name = "orders" } },
                Status = status,
            };
        switch (scenario)
        {
            case "no cluster":
                context = context with { Cluster = null };
                break;
            case "not bootstrapped yet":
                context = context with
                {
                    Cluster = new World().TokenAssigned().Spec(one => Scenario.BackedUp(one, "backups")).Cluster(),
                };
                break;
            case "standby":
                var standby = cluster.Status! with { Replication = new() { Role = StandbyStatus.Standby } };
                context = context with { Cluster = cluster with { Status = standby } };
                break;
            case "shadow":
                var shadow = cluster.Spec with { Shadow = new() { Endpoints = ["https://etcd:2379"] } };
                context = context with { Cluster = cluster with { Spec = shadow } };
                break;
            case "paused":
                context = context with { Cluster = cluster with { Spec = cluster.Spec with { Paused = true } } };
                break;
            case "another restore":
                context = context with { OtherRestore = "first" };
                break;
            case "no backups":
                context = context with { Cluster = new World().Bootstrapped(3).Cluster() };
                break;
            case "no backups and no safety backup":
                (context, spec) = (
                    context with
                    {
                        Cluster = new World().Bootstrapped(3).Cluster(),
                    },
                    spec with
                    {
                        SafetyBackup = StoreRestoreSpec.None,
                    }
                );
                break;
            case "unknown StoreBackup":
                spec = spec with { BackupRef = new() { Name = "monday" } };
                break;
            case "failed StoreBackup":
                (context, spec) = (
                    context with
                    {
                        ReferencedBackup = Monday(
                            new StoreBackupStatus { Phase = StoreBackupStatus.Failed, Message = "the bucket is full" }
                        ),
                    },
                    spec with
                    {
                        BackupRef = new() { Name = "monday" },
                    }
                );
                break;
            case "in the future":
                spec = spec with { Time = "2026-11-23T10:00:01Z" };
                break;
            case "before the first backup":
                context = context with
                {
                    Cluster = cluster with
                    {
                        Status = cluster.Status! with
                        {
                            InPlaceRestore = new InPlaceRestoreStatus
                            {
                                Name = "first",
                                Uid = "uid",
                                FormerClusterId = "beef",
                            },
                        },
                    },
                };
                spec = spec with { Time = "2026-11-23T07:59:59Z" };
                break;
            case "between recovery points":
                (context, spec) = (WithOlderRecoveryPoints(context), spec with { Time = "2026-11-20T15:00:00+01:00" });
                break;
            case "before the oldest recovery point":
                (context, spec) = (WithOlderRecoveryPoints(context), spec with { Time = "2026-11-18T14:00:00Z" });
                break;
            case "in a hole":
                var start = new DateTimeOffset(2026, 11, 20, 14, 0, 0, TimeSpan.Zero);
                AgentHole[] holes = [new(start, start.AddMinutes(2), FirstRevision: 4, LastRevision: 16)];
                context = context with
                {
                    Agents = context.Agents.ToDictionary(
                        agent => agent.Key,
                        agent => agent.Value with { Holes = holes }
                    ),
                };
                spec = spec with { Time = "2026-11-20T14:01:00Z" };
                break;
            case "not backed up yet":
                spec = spec with { Time = "2026-11-23T09:59:56Z" };
                break;
            case "all backups are incomplete":
                context = context with
                {
                    Agents = context.Agents.ToDictionary(
                        agent => agent.Key,
                        agent =>
                            agent.Value.Active
                                ? agent.Value with
                                {
                                    RecoverableFrom = null,
                                    RecoverableTo = null,
                                }
                                : agent.Value
                    ),
                };
                break;
            case "revision too new":
                spec = spec with { Revision = 91 };
                break;
            case "no private key":
                context = context with { Cluster = ClusterWithPublicKey() };
                break;
        }

        var run = RestoreRun.Decide(Restore(spec), context, World.Now);
        Assert.Equal(
            (StoreRestoreStatus.Pending, null, null),
            (run.Status.Phase, run.RequestFrom, run.Status.StartedAt)
        );
        Assert.Matches(expected, run.Status.Message);
        Assert.Same(
            run.Status.Conditions,
            RestoreRun.Decide(Restore(spec, run.Status), context, World.Now).Status.Conditions
        );
    }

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

    /// <summary>
    /// Velero cloned the cluster with its volumes, and both clusters write their backups to the same bucket.
    /// </summary>
    [Fact]
    public void A_restore_identifies_the_backups_of_the_cluster_by_an_ID_that_a_clone_does_not_share()
    {
        const string Incarnation = "5b0e7c1d92a4f863";
        var context = CreateContext();
        context = context with
        {
            Agents = context.Agents.ToDictionary(
                agent => agent.Key,
                agent => agent.Value with { Directory = $"000000000000cafe-{Incarnation}" }
            ),
        };
        var spec = new StoreRestoreSpec { ClusterRef = new() { Name = "orders" } };
        var source = RestoreRun.Decide(Restore(spec), context, World.Now).Status.Source!;
        Assert.Equal(Incarnation, source.BackupSetId);
        // The recovery window is still checked for this backup set.
        Assert.NotNull(RestorePlan.CheckRecoveryWindow(source with { Revision = 91 }, context));
    }

    [Theory]
    [InlineData("2026-11-19T22:00:00Z")]
    [InlineData("2026-11-20T22:03:00Z")]
    [InlineData("2026-11-21T12:00:00Z")]
    [InlineData("2026-11-23T08:00:00Z")]
    public void An_older_recovery_point_can_be_restored(string time)
    {
        var run = RestoreRun.Decide(
            Restore(
                new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = "orders" },
                    Time = time,
                }
            ),
            WithOlderRecoveryPoints(CreateContext()),
            World.Now
        );
        Assert.Equal(StoreRestoreStatus.AwaitingConfirmation, run.Status.Phase);
    }

    [Fact]
    public void An_ambiguous_time_is_rejected_before_the_cluster_is_stopped()
    {
        var time = new DateTimeOffset(2026, 11, 23, 9, 0, 0, TimeSpan.Zero);
        var context = CreateContext();
        context = context with
        {
            Agents = context.Agents.ToDictionary(
                agent => agent.Key,
                agent => agent.Value with { Ambiguous = [new(time.AddMinutes(-1), time.AddMinutes(1), 41, 57)] }
            ),
        };
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Time = "2026-11-23T09:00:00Z",
        };
        var status = RestoreRun.Decide(Restore(spec), context, World.Now).Status;
        Assert.NotEqual(StoreRestoreStatus.AwaitingConfirmation, status.Phase);
        Assert.Contains("from 41 to 57", status.Message, StringComparison.Ordinal);
    }

    /// <summary>Adds two isolated recovery points and a 12-hour recovery window to the agent reports.</summary>
    static RestoreContext WithOlderRecoveryPoints(RestoreContext context)
    {
        DateTimeOffset night = new(2026, 11, 19, 22, 0, 0, TimeSpan.Zero);
        List<RecoveryWindow> older =
        [
            new(night, night),
            new(night.AddDays(1), night.AddDays(1)),
            new(night.AddDays(1.5), night.AddDays(2)),
        ];
        return context with
        {
            Agents = context.Agents.ToDictionary(agent => agent.Key, agent => agent.Value with { Older = older }),
        };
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
    public void A_referenced_StoreBackup_provides_the_location_backup_set_ID_and_revision()
    {
        var source = new BackupSource
        {
            Target = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = "elsewhere" } },
            EncryptionKeySecret = new BackupKeyReference { Name = "key" },
        };
        var named = new StoreBackup
        {
            Spec = new StoreBackupSpec { ClusterRef = new() { Name = "gone" } },
            Status = new StoreBackupStatus
            {
                Phase = StoreBackupStatus.Succeeded,
                BackupSetId = "beef",
                Revision = 7,
                Source = source,
            },
        };
        var run = RestoreRun.Decide(
            Restore(
                new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = "orders" },
                    BackupRef = new() { Name = "monday" },
                }
            ),
            CreateContext() with
            {
                ReferencedBackup = named,
            },
            World.Now
        );
        Assert.Equal(
            (StoreRestoreStatus.AwaitingConfirmation, "beef", 7, "key"),
            (
                run.Status.Phase,
                run.Status.Source!.BackupSetId,
                run.Status.Source.Revision,
                run.Status.Source.EncryptionKeySecret!.Name
            )
        );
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

    static StoreRestore TakingSafetyBackup()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Confirm = Confirmation,
        };
        var confirmed = RestoreRun.Decide(Restore(spec), CreateContext(), World.Now).Status;
        return Restore(spec, RestoreRun.Decide(Restore(spec, confirmed), CreateContext(), World.Now).Status);
    }

    static StoreRestore Restore(StoreRestoreSpec spec, StoreRestoreStatus? status = null) =>
        new()
        {
            Metadata = new V1ObjectMeta
            {
                Name = "back",
                NamespaceProperty = World.Namespace,
                Uid = "restore-1",
            },
            Spec = spec,
            Status = status,
        };

    static StoreCluster RecreatedCluster()
    {
        var cluster = BackedUp();
        cluster.Metadata.Uid = "uid-2";
        return cluster;
    }

    [Fact]
    public void Backups_encrypted_with_a_public_key_are_restored_with_the_private_key_Secret()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            EncryptionKeySecret = new BackupKeyReference { Name = "private" },
        };
        var run = RestoreRun.Decide(
            Restore(spec),
            CreateContext() with
            {
                Cluster = ClusterWithPublicKey(),
            },
            World.Now
        );
        Assert.Equal(StoreRestoreStatus.AwaitingConfirmation, run.Status.Phase);
        Assert.Equal("private", run.Status.Source!.EncryptionKeySecret!.Name);
    }

    [Fact]
    public void The_plan_for_a_primary_names_its_standby_and_how_it_copies_the_primary_again()
    {
        var cluster = BackedUp();
        var context = CreateContext() with
        {
            Cluster = cluster with { Spec = cluster.Spec with { Replication = Site.Sites } },
        };
        var run = RestoreRun.Decide(Restore(new() { ClusterRef = new() { Name = "orders" } }), context, World.Now);
        Assert.Contains("site east", run.Status.Message, StringComparison.Ordinal);
        Assert.Contains("spec.replication.rejoin", run.Status.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2026-11-23T07:00:00Z", null, "shop/orders")]
    [InlineData("2026-11-23T09:00:00Z", "cafe", null)]
    public void A_time_before_the_last_restore_lets_the_store_select_the_backup_set(
        string time,
        string? set,
        string? name
    )
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Time = time,
        };
        var status = RestoreRun.Decide(Restore(spec), RestoredContext(), World.Now).Status;
        Assert.Equal(
            (StoreRestoreStatus.AwaitingConfirmation, set, name, time),
            (status.Phase, status.Source!.BackupSetId, status.Source.ClusterName, status.Source.Time)
        );
    }

    [Fact]
    public void A_serving_cluster_is_not_stopped_for_an_earlier_backup_set_without_the_source_check()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Time = "2026-11-23T07:00:00Z",
            SkipSourceCheck = true,
        };
        var status = RestoreRun.Decide(Restore(spec), RestoredContext(), World.Now).Status;
        Assert.Equal(StoreRestoreStatus.Pending, status.Phase);
    }

    /// <summary>Returns the context of a serving cluster that was restored two hours ago.</summary>
    static RestoreContext RestoredContext()
    {
        var (context, cluster) = (CreateContext(), BackedUp());
        var status = cluster.Status! with
        {
            BootstrappedAt = World.Now.AddHours(-2),
            InPlaceRestore = new()
            {
                Name = "first",
                Uid = "uid",
                FormerClusterId = "beef",
            },
            Conditions = [new() { Type = ConditionTypes.Available, Status = "True" }],
        };
        return context with
        {
            Cluster = cluster with { Status = status },
            Agents = context.Agents.ToDictionary(pair => pair.Key, pair => pair.Value with { Holds = [] }),
        };
    }

    /// <summary>Returns a cluster whose backup agents have only the public encryption key.</summary>
    static StoreCluster ClusterWithPublicKey()
    {
        var cluster = BackedUp();
        return cluster with
        {
            Spec = cluster.Spec with
            {
                Backup = cluster.Spec.Backup! with { EncryptionKeySecret = new BackupKeyReference { Name = "public" } },
            },
            Status = cluster.Status! with { Backup = new BackupStatus { PublicKey = "0123456789abcdef" } },
        };
    }

    static StoreCluster BackedUp() =>
        new World().Bootstrapped(3).Spec(spec => Scenario.BackedUp(spec, "backups")).Cluster();

    static RestoreContext CreateContext(string full = Old) =>
        new(
            BackedUp(),
            ReferencedBackup: null,
            OtherRestore: null,
            Enumerable
                .Range(1, 3)
                .ToDictionary(
                    number => new MemberName("orders", number),
                    number => new AgentReport
                    {
                        Location = "s3://backups/",
                        ClusterId = "cafe",
                        Active = number == 2,
                        RecoverableFrom = Now.AddHours(-2),
                        RecoverableTo = Now.AddSeconds(-5),
                        RecoverableRevision = 90,
                        LastFull = new AgentBackup(full, 80, full == Old ? Now.AddHours(-2) : Now, 1000, 300),
                    }
                )
        );
}
