using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Bootstrap;
using Operator.Core.Model;
using Operator.Core.Status;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests bootstrapping from a backup. Only the seed member restores the backup, and only once.</summary>
public sealed class RestoreTests
{
    static readonly MemberName Seed = new("orders", 1);

    [Fact]
    public void The_seed_restores_before_bootstrapping_with_IDs_derived_from_the_cluster_token()
    {
        var restore = Assert.Single(Pod(BootstrapMode.Seed(Seed, World.Namespace)).InitContainers);
        Assert.Equal(["/app/store", "snapshot", "restore"], restore.Command);
        Assert.Contains("--location=s3://backups", restore.Args);
        Assert.Contains("--initial-cluster-token=token", restore.Args);
        Assert.Contains("--data-dir=/data/orders-1", restore.Args);
        Assert.Contains("--once", restore.Args);
        Assert.Contains($"--quota-backend-bytes={2L << 30}", restore.Args);
        Assert.DoesNotContain(restore.Args, argument => argument.StartsWith("--to-", StringComparison.Ordinal));
    }

    [Fact]
    public void The_restore_container_is_removed_after_bootstrap_without_restarting_members()
    {
        var (seed, later) = (
            Set(BootstrapMode.Seed(Seed, World.Namespace)),
            Set(BootstrapMode.Existing(Seed, World.Namespace))
        );
        Assert.Null(later.Spec.Template.Spec.InitContainers);
        Assert.DoesNotContain(later.Spec.Template.Spec.Volumes, volume =>
            volume.Name.StartsWith("restore-", StringComparison.Ordinal)
        );
        Assert.Equal(
            seed.Spec.Template.Metadata.Annotations[Annotations.TemplateHash],
            later.Spec.Template.Metadata.Annotations[Annotations.TemplateHash]
        );
        Assert.Null(Pod(new BootstrapMode(BootstrapKind.Join, "orders-1=http://a,orders-2=http://b")).InitContainers);
    }

    [Theory]
    [InlineData("--at=2026-11-27T20:34:00Z")]
    [InlineData("--at=7")]
    [InlineData("--backup-set=000000000000cafe")]
    public void The_restore_source_is_passed_to_the_restore_container_as_flags(string argument)
    {
        var restore = argument[2..].Split('=') switch
        {
            ["at", var text] when long.TryParse(text, out var revision) => From() with { Revision = revision },
            ["at", var time] => From() with { Time = time },
            _ => From() with { BackupSetId = "cafe" },
        };
        Assert.Contains(
            argument,
            Set(BootstrapMode.Seed(Seed, World.Namespace), restore).Spec.Template.Spec.InitContainers[0].Args
        );
    }

    [Fact]
    public void A_time_with_nanoseconds_is_shortened_for_the_first_release_of_the_store()
    {
        var restore = From() with { Time = "2026-11-27T20:34:00.123456789-01:00" };
        Assert.Contains(
            "--at=2026-11-27T20:34:00.1234567-01:00",
            Set(BootstrapMode.Seed(Seed, World.Namespace), restore).Spec.Template.Spec.InitContainers[0].Args
        );
    }

    [Fact]
    public void The_bootstrap_source_is_recorded_with_the_token_and_cannot_be_changed()
    {
        var world = new World().Spec(spec => spec with { Bootstrap = new BootstrapSpec { Restore = From() } });
        var mint = Assert.IsType<MintToken>(world.Plan().Step);
        var status = new RecordToken("token", mint).Record(new StoreClusterStatus(), World.Now);
        Assert.Null(SpecValidation.Check(Planner.Features, world.Status(_ => status).Cluster()));
        foreach (
            var other in new[]
            {
                null,
                new BootstrapSpec(),
                new BootstrapSpec { Restore = From() with { Revision = 7 } },
            }
        )
        {
            var changed = world.Spec(spec => spec with { Bootstrap = other });
            Assert.StartsWith(
                "spec.bootstrap",
                SpecValidation.Check(Planner.Features, changed.Cluster()),
                StringComparison.Ordinal
            );
            Assert.Equal(RuleId.Validate, changed.Plan().Rule);
        }
    }

    /// <summary>
    /// The rest of the query string is part of the snapshot's identity. If it were ignored, a reapplied StoreCluster
    /// could resume with data from a different snapshot than the one that it specifies.
    /// </summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("https://a.example/get?file=a.db", "https://a.example/get?file=b.db", false)]
    [InlineData("https://a.example/a.db?versionId=1", "https://a.example/a.db?versionId=2", false)]
    [InlineData("https://a.example/a.db?versionId=1&X-Amz-Date=1", "https://a.example/a.db?versionId=1", true)]
    [InlineData("https://a.example/a.db?sv=2026-01-01&sig=a%3D", "https://a.example/a.db?sv=2026-01-01&sig=b", true)]
    public void A_snapshot_is_identified_by_its_URL_without_the_signature(string one, string other, bool isSame)
    {
        static string Of(string url) =>
            BootstrapSource.StateOf(new RestoreSpec { Snapshot = new SnapshotSpec { Url = url } });
        Assert.Equal(isSame, Of(one) == Of(other));
    }

    [Fact]
    public void Azure_containers_with_the_same_name_in_different_accounts_are_different_sources()
    {
        static string Of(string account) =>
            BootstrapSource.StateOf(
                new RestoreSpec
                {
                    From = new BackupTargetSpec
                    {
                        Azure = new AzureTargetSpec
                        {
                            Container = "backups",
                            Account = account,
                            CredentialsSecret = new LocalReference { Name = "azure" },
                        },
                    },
                }
            );
        Assert.NotEqual(Of("payments"), Of("orders"));
    }

    [Fact]
    public void A_restore_source_cannot_be_added_to_a_cluster_that_bootstrapped_empty() =>
        Assert.StartsWith(
            "spec.bootstrap",
            SpecValidation.Check(
                Planner.Features,
                new World()
                    .Bootstrapped(1)
                    .Spec(spec => spec with { Bootstrap = new BootstrapSpec { Restore = From() } })
                    .Cluster()
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_failed_restore_reports_the_error_and_advice_in_the_Ready_condition()
    {
        var status = Report(
            new V1ContainerState { Waiting = new V1ContainerStateWaiting { Reason = "CrashLoopBackOff" } },
            "store: s3://backups: object x is corrupt; the latest intact state is from 2026-11-23T04:00:00Z; restore it"
                + " with --at 80\n"
        );
        var restored = Of(status, "Ready");
        Assert.Equal(("False", "RestoreFailed"), (restored.Status, restored.Reason));
        Assert.Contains("restore it with --at 80", restored.Message, StringComparison.Ordinal);
        Assert.Contains("delete this StoreCluster", restored.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_invalid_restore_credentials_file_is_reported_as_its_Secret_and_key()
    {
        var status = Report(
            new V1ContainerState { Waiting = new V1ContainerStateWaiting { Reason = "CrashLoopBackOff" } },
            "store: /etc/store/restore/credentials/access-key-id is empty\n"
        );
        Assert.Contains(
            ": store: Secret s3, key access-key-id is empty",
            Of(status, "Ready").Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_Ready_condition_distinguishes_a_running_restore_from_a_retry_after_a_failure()
    {
        var running = new V1ContainerState { Running = new V1ContainerStateRunning() };
        Assert.Equal("Restoring", Of(Report(running, before: null), "Ready").Reason);
        Assert.Equal("RestoreFailed", Of(Report(running, "store: failed"), "Ready").Reason);
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_restored_seed_that_loses_its_disk_is_replaced_and_nothing_is_restored_again()
    {
        using var simulation = new Simulation();
        Scenario.Of("restored from a bucket that is missing first").Run(simulation);
        simulation.Apply(Scenario.Cluster, Scenario.Restored(Scenario.Spec(3), "backups"));
        simulation.RunUntilSettled(Scenario.Cluster);
        var seed = simulation.Cluster(Scenario.Cluster).Status!.Members![0];
        simulation.Delete("persistentvolumeclaims", $"data-{seed.Name}-0");
        simulation.Delete("pods", $"{seed.Name}-0");
        simulation.RunUntil(
            () => !simulation.HasMember(seed.Name) && simulation.IsSettled(Scenario.Cluster),
            TimeSpan.FromMinutes(10),
            () => simulation.Describe(Scenario.Cluster)
        );
        Assert.Equal([null, "s3://backups"], simulation.Store.Groups.Select(group => group.RestoredFrom));
    }

    /// <summary>
    /// Revisions are specific to one StoreCluster. A recreated cluster with the same name starts again at revision 1,
    /// so it can be restored to a revision number that the previous cluster also used.
    /// </summary>
    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_recreated_cluster_can_be_restored_even_if_its_predecessor_reached_a_higher_revision()
    {
        using var simulation = new Simulation();
        RestoreInPlace(simulation, "first");
        simulation.Run(TimeSpan.FromMinutes(30));
        simulation.Delete("storeclusters", Scenario.Cluster);
        simulation.Safety.RecordDeletion();
        simulation.Run(TimeSpan.FromSeconds(30));
        RestoreInPlace(simulation, "second");
        var (original, restoredGroup) = (simulation.Store.Groups[1], simulation.Store.Groups[3]);
        Assert.True(
            original.RevisionBump > 0 && original.Revision > restoredGroup.Revision,
            $"{original.Revision} and {restoredGroup.Revision}"
        );
    }

    static void RestoreInPlace(Simulation simulation, string name)
    {
        simulation.ApplyBackedUp(
            Scenario.Cluster,
            Scenario.Spec(1) with
            {
                Bootstrap = new() { ExistingBackups = BootstrapSpec.IgnoreBackups },
                Storage = new StorageSpec
                {
                    RetentionPolicy = new RetentionPolicySpec { WhenDeleted = RetentionPolicySpec.Delete },
                },
            }
        );
        simulation.Restore(
            name,
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = Scenario.Cluster },
                SafetyBackup = StoreRestoreSpec.None,
                Confirm = $"{Scenario.Cluster}@incarnation=1",
            }
        );
        simulation.RunUntilRestore(name, StoreRestoreStatus.Succeeded);
    }

    [Fact]
    public void A_restored_cluster_is_ready_once_it_has_bootstrapped() =>
        Assert.Equal(
            "True",
            Of(
                StatusReport.Build(
                    Planner.Diagnose(WithRecordedSource(new World().Bootstrapped(3)).View()),
                    new Plan(null, RuleId.Steady, []),
                    error: null
                ),
                "Ready"
            ).Status
        );

    static StoreClusterStatus Report(V1ContainerState now, string? before)
    {
        var view = WithRecordedSource(
                new World()
                    .TokenAssigned()
                    .Operation(Operations.Bootstrap, 1)
                    .Member(1, member =>
                    {
                        member.Starting();
                        (member.IsListed, member.BootstrapMode) = (false, BootstrapKind.Seed);
                    })
            )
            .View();
        view.Pods[0].Status.InitContainerStatuses =
        [
            new V1ContainerStatus
            {
                Name = "restore",
                State = now,
                LastState = before is null
                    ? null
                    : new V1ContainerState
                    {
                        Terminated = new V1ContainerStateTerminated { ExitCode = 1, Message = before },
                    },
            },
        ];
        view.Pods[0].Status.ContainerStatuses[0].State = new V1ContainerState
        {
            Waiting = new V1ContainerStateWaiting { Reason = "PodInitializing" },
        };
        var diagnosis = Planner.Diagnose(view);
        return StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
    }

    static World WithRecordedSource(World world) =>
        world
            .Spec(spec => spec with { Bootstrap = new BootstrapSpec { Restore = From() } })
            .Status(status =>
                status with
                {
                    Bootstrap = BootstrapSource.Identify(
                        new StoreClusterSpec { Bootstrap = new BootstrapSpec { Restore = From() } }
                    ),
                }
            );

    static RestoreSpec From() =>
        new()
        {
            From = new BackupTargetSpec
            {
                S3 = new S3TargetSpec
                {
                    Bucket = "backups",
                    CredentialsSecret = new LocalReference { Name = "s3" },
                },
            },
        };

    static V1PodSpec Pod(BootstrapMode mode) => Set(mode).Spec.Template.Spec;

    static V1StatefulSet Set(BootstrapMode mode, RestoreSpec? restore = null) =>
        MemberStatefulSet.Build(
            Planner.Features,
            new World()
                .Spec(spec => spec with { Bootstrap = new BootstrapSpec { Restore = restore ?? From() } })
                .Cluster(),
            Seed,
            mode,
            "token",
            World.Image
        );

    static V1Condition Of(StoreClusterStatus status, string type) =>
        status.Conditions!.Single(condition => condition.Type == type);
}
