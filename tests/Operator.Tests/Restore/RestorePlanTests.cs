using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Restore;
using Xunit;
using static Operator.Tests.RestoreFixtures;

namespace Operator.Tests;

/// <summary>Tests how a StoreRestore resolves its source, and what keeps it from starting.</summary>
public sealed class RestorePlanTests
{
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
}
