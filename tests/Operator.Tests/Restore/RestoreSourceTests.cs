using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Backup;
using Operator.Core.Bootstrap;
using Operator.Core.Model;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests bootstrapping from a StoreBackup. The reference is resolved once, before any object is created.
/// </summary>
public sealed class RestoreSourceTests
{
    static readonly RestoreSpec NamedBackupSpec = new() { BackupRef = new() { Name = "nightly" } };

    static readonly BackupSource Source = new()
    {
        Target = new BackupTargetSpec
        {
            S3 = new S3TargetSpec
            {
                Bucket = "backups",
                CredentialsSecret = new LocalReference { Name = "s3" },
            },
        },
        EncryptionKeySecret = new BackupKeyReference { Name = "key" },
    };

    static readonly StoreBackupStatus Succeeded = new()
    {
        Phase = StoreBackupStatus.Succeeded,
        Cluster = "gone",
        BackupSetId = "beef",
        Source = Source,
        Id = "full-7",
        Revision = 88,
    };

    public static TheoryData<string, StoreBackupStatus?, string, string> Unfinished =>
        new()
        {
            { "exists", null, "BackupRunning", "not been reconciled" },
            {
                "exists",
                new StoreBackupStatus { Phase = StoreBackupStatus.Pending, Message = "no backup agent is responding" },
                "BackupRunning",
                "no backup agent is responding"
            },
            {
                "exists",
                new StoreBackupStatus { Phase = StoreBackupStatus.Running, Message = "the backup is in progress" },
                "BackupRunning",
                "the backup is in progress"
            },
            {
                "exists",
                new StoreBackupStatus { Phase = StoreBackupStatus.Failed, Message = "the bucket is full" },
                "BackupFailed",
                "the bucket is full"
            },
            { "exists", Succeeded with { Source = null }, "BackupFailed", "does not contain its location" },
            { "missing", null, "BackupMissing", "StoreBackup nightly does not exist" },
        };

    [Theory]
    [MemberData(nameof(Unfinished))]
    public void An_unusable_StoreBackup_is_reported_in_conditions_and_nothing_is_created(
        string presence,
        StoreBackupStatus? status,
        string reason,
        string expected
    )
    {
        var world = RestoringWorld(NamedBackupSpec).RestoreBackup(presence == "exists" ? Backup(status) : null);
        Assert.Null(world.Plan().Step);
        var report = StatusReport.Build(Planner.Diagnose(world.View()), world.Plan(), error: null);

        var condition = report.Conditions!.Single(condition => condition.Type == ConditionTypes.Ready);
        Assert.Equal(("False", reason), (condition.Status, condition.Reason));
        Assert.Contains(expected, condition.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_successful_StoreBackup_provides_everything_that_a_restore_needs()
    {
        var found = Assert.IsType<RestoreSource.Resolved>(RestoreSource.Resolve(NamedBackupSpec, Backup(Succeeded)));
        Assert.Equal(
            new RestoreSpec
            {
                From = Source.Target,
                EncryptionKeySecret = Source.EncryptionKeySecret,
                BackupSetId = "beef",
                Revision = 88,
            },
            found.Restore
        );
    }

    [Fact]
    public void A_time_or_revision_overrides_the_revision_of_the_StoreBackup()
    {
        var earlier = Assert
            .IsType<RestoreSource.Resolved>(
                RestoreSource.Resolve(NamedBackupSpec with { Revision = 70 }, Backup(Succeeded))
            )
            .Restore;
        Assert.Equal((70, null, "beef"), (earlier.Revision, earlier.Time, earlier.BackupSetId));
        var time = Assert
            .IsType<RestoreSource.Resolved>(
                RestoreSource.Resolve(NamedBackupSpec with { Time = "2026-11-27T20:34:00Z" }, Backup(Succeeded))
            )
            .Restore;
        Assert.Equal((null, "2026-11-27T20:34:00Z"), (time.Revision, time.Time));
    }

    [Fact]
    public void A_StoreBackup_is_restored_with_its_own_users_and_leases()
    {
        var taken = Succeeded with { Time = new DateTime(2026, 11, 27, 20, 34, 5, DateTimeKind.Utc) };
        var source = Assert.IsType<RestoreSource.Resolved>(RestoreSource.Resolve(NamedBackupSpec, Backup(taken)));

        Assert.Equal("2026-11-27T20:34:05.999Z", source.Restore.AsOf);
    }

    [Fact]
    public void An_explicit_backup_target_resolves_to_itself() =>
        Assert.Equal(
            new RestoreSource.Resolved(new RestoreSpec { From = Source.Target }),
            RestoreSource.Resolve(new RestoreSpec { From = Source.Target }, named: null)
        );

    [Fact]
    public void The_resolved_source_is_recorded_with_the_token_so_the_StoreBackup_can_be_deleted()
    {
        var world = RestoringWorld(NamedBackupSpec).RestoreBackup(Backup(Succeeded));
        var mint = Assert.IsType<MintToken>(world.Plan().Step);
        var status = new RecordToken("token", mint).Record(new StoreClusterStatus(), World.Now);
        Assert.Equal(88, status.Restore!.Revision);
        var later = world
            .Status(_ =>
                status with
                {
                    MemberHighWater = 1,
                    Operation = Operations.Start(Operations.Bootstrap, new MemberName("orders", 1), World.Now),
                }
            )
            .RestoreBackup(null);
        var seed = Assert.IsType<V1StatefulSet>(Assert.IsType<Step.Apply>(later.Plan().Step).Object);
        var restore = Assert.Single(seed.Spec.Template.Spec.InitContainers).Args;
        Assert.Contains("--location=s3://backups", restore);
        Assert.Contains("--at=88", restore);
        Assert.Contains("--backup-set=000000000000beef", restore);
        Assert.Contains("--encryption-key-file=/etc/store/restore/key/key", restore);
        Assert.Contains(seed.Spec.Template.Spec.Volumes, volume => volume.Secret?.SecretName == "s3");
    }

    [Fact]
    public void A_cluster_that_lost_its_status_does_not_bootstrap_again_while_its_StoreBackup_is_missing()
    {
        var lost = Seed(BootstrapKind.Seed);
        Assert.Equal((null, RuleId.Token), (lost.Step, lost.Rule));
        Assert.Equal(Reason.BackupMissing, Assert.Single(lost.Blocked).Reason);
    }

    [Fact]
    public void A_bootstrapped_cluster_that_lost_its_status_no_longer_needs_its_StoreBackup() =>
        Assert.IsType<MintToken>(Seed(BootstrapKind.Existing).Step);

    /// <summary>
    /// Returns the plan for a cluster that has one unresponsive member, no status and no StoreBackup.
    /// </summary>
    static Plan Seed(BootstrapKind mode)
    {
        var view = RestoringWorld(NamedBackupSpec)
            .Status(status => status with { Restore = new RestoreSpec { From = Source.Target } })
            .NoQuorum()
            .Member(1, member =>
            {
                member.Starting();
                (member.IsListed, member.BootstrapMode) = (false, mode);
            })
            .View();
        return Planner.Decide(
            Planner.Diagnose(
                (view with { Cluster = view.Cluster with { Status = null } }).With(
                    new BootstrapObservation { SourceBackup = null }
                )
            )
        );
    }

    [Fact]
    public void A_backup_records_its_cluster_and_target_before_it_starts_and_fails_if_they_change()
    {
        var cluster = Cluster("backups");
        var agents = new Dictionary<MemberName, AgentReport>
        {
            [new MemberName("orders", 1)] = new() { Location = "s3://backups/", ClusterId = "cafe" },
        };
        var running = BackupRun.Decide(Backup(null), cluster, agents, World.Now).Status;
        Assert.Equal(cluster.Spec.Backup!.Target, running.Source!.Target);
        var full = agents.ToDictionary(
            pair => pair.Key,
            pair => pair.Value with { LastFull = new AgentBackup("a", 9, new DateTimeOffset(World.Now), 7, 3) }
        );
        Assert.Equal(running.Source, BackupRun.Decide(Backup(running), cluster, full, World.Now).Status.Source);
        Assert.Equal(
            StoreBackupStatus.Succeeded,
            BackupRun.Decide(Backup(running), cluster: null, full, World.Now).Status.Phase
        );
        // The check is skipped if the source of the backup was not recorded when the backup started.
        Assert.Equal(
            StoreBackupStatus.Succeeded,
            BackupRun.Decide(Backup(running with { Source = null }), cluster, full, World.Now).Status.Phase
        );
        foreach (
            var (changed, expected) in new[]
            {
                (Cluster("elsewhere"), "backup target"),
                (cluster with { Status = cluster.Status! with { ClusterId = "another" } }, "was recreated"),
            }
        )
        {
            var failed = BackupRun.Decide(Backup(running), changed, full, World.Now).Status;
            Assert.Equal(StoreBackupStatus.Failed, failed.Phase);
            Assert.Contains(expected, failed.Message, StringComparison.Ordinal);
        }
    }

    static StoreCluster Cluster(string bucket) =>
        new World().Bootstrapped(1).Spec(spec => Scenario.BackedUp(spec, bucket)).Cluster();

    static World RestoringWorld(RestoreSpec restore) =>
        new World().Spec(spec =>
            spec with
            {
                Replicas = 1,
                Bootstrap = new BootstrapSpec { Restore = restore },
            }
        );

    static StoreBackup Backup(StoreBackupStatus? status) =>
        new()
        {
            Metadata = new V1ObjectMeta { Name = "nightly", NamespaceProperty = World.Namespace },
            Spec = new StoreBackupSpec { ClusterRef = new() { Name = "orders" } },
            Status = status,
        };

    [Fact]
    public void An_explicit_key_Secret_overrides_the_one_that_the_backup_was_encrypted_with()
    {
        var named = new StoreBackup
        {
            Spec = new StoreBackupSpec { ClusterRef = new() { Name = "gone" } },
            Status = Succeeded,
        };
        string SecretOf(RestoreSpec restore) =>
            Assert
                .IsType<RestoreSource.Resolved>(RestoreSource.Resolve(restore, named))
                .Restore.EncryptionKeySecret!.Name;
        Assert.Equal("key", SecretOf(NamedBackupSpec));
        Assert.Equal(
            "private",
            SecretOf(NamedBackupSpec with { EncryptionKeySecret = new BackupKeyReference { Name = "private" } })
        );
    }
}
