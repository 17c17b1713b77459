using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Bootstrap;
using Operator.Core.Migration;
using Operator.Core.Model;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests clusters that bootstrap by migrating from a running etcd.</summary>
public sealed class MigrationTests
{
    const string Etcd = "http://etcd:2379";
    const string Orders = Scenario.Cluster;

    static readonly MemberName Seed = new(Orders, 1);

    [Fact]
    public void The_cluster_serves_no_clients_while_following_etcd_and_switches_over_when_requested()
    {
        using var simulation = StartMigration();
        simulation.Run(TimeSpan.FromHours(1));
        Assert.Equal("Following", simulation.Cluster(Orders).Status!.Phase);
        Assert.Empty(simulation.Store.Groups);
        var copied = simulation.Cluster(Orders).Status!.Etcd!;
        Assert.Equal((12, 12, 0), (copied.Revision, copied.CopiedRevision, copied.LagRevisions));
        simulation.Apply(Orders, Scenario.MigratingFrom(Scenario.Spec(1), Etcd, switchOver: true));
        simulation.RunUntil(
            () => simulation.Store.Groups.Count == 1,
            TimeSpan.FromSeconds(5),
            () => simulation.Describe(Orders)
        );
        simulation.RunUntilSettled(Orders);
        Assert.True(simulation.HasCondition(Orders, ConditionTypes.Available, "True"));
        // After the migration, spec.bootstrap can be removed.
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        Assert.Single(simulation.Store.Groups);
    }

    [Fact]
    public void Only_the_seed_member_copies_etcd_and_does_so_before_the_store_starts()
    {
        var pod = Pod(BootstrapMode.Seed(Seed, World.Namespace));
        var copy = Assert.Single(pod.InitContainers);
        Assert.Equal(["/app/store", "migrate"], copy.Command);
        Assert.Contains($"--from={Etcd}", copy.Args);
        Assert.Null(Pod(BootstrapMode.Existing(Seed, World.Namespace)).InitContainers);
        Assert.Null(Pod(new BootstrapMode(BootstrapKind.Join, "orders-1=http://a,orders-2=http://b")).InitContainers);
    }

    [Theory]
    [InlineData("Unreachable", "spec.bootstrap.etcd.endpoints", nameof(MigrationReasons.EtcdUnreachable))]
    [InlineData(
        "ConnectionClosed",
        "tls.crt and tls.key in Secret etcd-client",
        nameof(MigrationReasons.EtcdCredentialsRejected)
    )]
    [InlineData("CertificateRejected", "ca.crt", nameof(MigrationReasons.EtcdCredentialsRejected))]
    [InlineData(
        "LoginRejected",
        "etcd-root-password in Secret etcd-client",
        nameof(MigrationReasons.EtcdCredentialsRejected)
    )]
    [InlineData("CredentialsInvalid", "Secret etcd-client", nameof(MigrationReasons.EtcdCredentialsRejected))]
    [InlineData("TooOld", "upgrade etcd", nameof(MigrationReasons.MigrationFailed))]
    [InlineData("Copying", "upgrade etcd", nameof(MigrationReasons.CopyingEtcd))]
    public void A_migration_failure_is_reported_in_a_condition_with_advice(
        string reason,
        string advice,
        string reported
    )
    {
        var copied = Evaluate(
            new MigrationProgress
            {
                Stage = "Copying",
                Reason = reason == "Copying" ? null : reason,
                Message = "upgrade etcd",
            }
        );
        Assert.Equal(("False", Reason.Named(reported)), (copied.Status, copied.Reason));
        Assert.Contains(advice, copied.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Copying", null, "False", "CopyingEtcd")]
    [InlineData("Following", 2L, "True", "FollowingEtcd")]
    [InlineData("Following", 31L, "False", "MigrationLagging")]
    [InlineData("Following", null, "False", "MigrationLagging")]
    [InlineData("SwitchingOver", 1L, "False", "SwitchingOver")]
    public void The_migration_condition_is_True_only_while_the_copy_keeps_up_with_etcd(
        string stage,
        long? lag,
        string status,
        string reason
    )
    {
        var copied = Evaluate(new MigrationProgress { Stage = stage, LagSeconds = lag });
        Assert.Equal((status, reason), (copied.Status, copied.Reason.ToString()));
    }

    [Fact]
    public void Progress_reported_by_a_pod_is_sanitized_for_status()
    {
        var progress = new MigrationProgress
        {
            Stage = "x",
            ClusterId = "<b>",
            Message = "a\n" + new string('b', 9000),
        }.Sanitize();
        Assert.Equal(("Copying", null), (progress.Stage, progress.ClusterId));
        Assert.StartsWith("a b", progress.Message, StringComparison.Ordinal);
        Assert.Equal(1024, progress.Message!.Length);
    }

    /// <summary>After a trial migration, etcd kept accepting writes, so the volumes from the trial are stale.</summary>
    [Fact]
    public void Volumes_from_an_earlier_migration_block_a_new_one_until_they_are_explicitly_ignored()
    {
        using var simulation = StartMigration();
        var trial = Scenario.MigratingFrom(Scenario.Spec(1), Etcd, switchOver: true);
        simulation.Apply(Orders, trial);
        simulation.RunUntilSettled(Orders);
        var id = simulation.Cluster(Orders).Status!.ClusterId!;
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));

        var fresh = Scenario.MigratingFrom(Scenario.Spec(1), Etcd);
        simulation.Apply(Orders, fresh);
        simulation.RunUntil(
            () =>
                simulation.Cluster(Orders).Status?.Blocked is [var only]
                && only.Reason == BootstrapReasons.VolumesRetained,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        simulation.Apply(Orders, fresh with { Bootstrap = fresh.Bootstrap! with { IgnoreVolumesOf = [id] } });
        simulation.RunUntil(
            () => simulation.ReasonOf(Orders) == Reason.FollowingEtcd,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        Assert.Single(simulation.Store.Groups);
        Assert.Equal(id, Assert.Single(simulation.Cluster(Orders).Status!.RetainedVolumes!).ClusterId);
    }

    [Fact]
    public void A_StoreCluster_that_is_reapplied_after_the_switchover_resumes_from_its_volumes()
    {
        using var simulation = StartMigration();
        var spec = Scenario.MigratingFrom(Scenario.Spec(1), Etcd, switchOver: true);
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Store.Etcd.Running.Clear();
        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        Assert.Single(simulation.Store.Groups);
    }

    [Fact]
    public void After_an_abandoned_migration_the_name_can_be_reused_for_an_empty_cluster()
    {
        using var simulation = StartMigration();
        // Removing spec.bootstrap must not bootstrap an empty cluster while etcd is still in use.
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.Empty(simulation.Store.Groups);
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        Assert.Null(Assert.Single(simulation.Store.Groups).RestoredFrom);
    }

    [Fact]
    public void Status_updates_that_only_change_migration_progress_are_rate_limited()
    {
        var view = View(
            new MigrationProgress
            {
                Stage = "Following",
                ClusterId = "a",
                Revision = 7,
                CopiedRevision = 7,
                LagSeconds = 1,
            }
        );
        var first = MigrationReport.BuildStatus(view)!;
        EtcdStatus? StatusAfter(int seconds, long revision) =>
            MigrationReport.BuildStatus(
                (
                    view with
                    {
                        Cluster = view.Cluster with { Status = view.Status with { Etcd = first } },
                        ObservedAt = view.ObservedAt.AddSeconds(seconds),
                    }
                ).With(
                    view.Observed<MigrationProgress>()! with
                    {
                        Revision = revision,
                        CopiedRevision = revision,
                        LagSeconds = 2,
                    }
                )
            );
        Assert.Same(first, StatusAfter(seconds: 20, revision: 8));
        Assert.Equal(8, StatusAfter(seconds: 40, revision: 8)!.Revision);
        Assert.Same(first, StatusAfter(seconds: 400, revision: 7));
    }

    static Simulation StartMigration()
    {
        var simulation = new Simulation();
        simulation.Store.Etcd.Running.Add(Etcd);
        simulation.Apply(Orders, Scenario.MigratingFrom(Scenario.Spec(1), Etcd));
        simulation.RunUntil(
            () => simulation.ReasonOf(Orders) == Reason.FollowingEtcd,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        return simulation;
    }

    static ConditionValue Evaluate(MigrationProgress progress) => MigrationReport.Evaluate(View(progress))!.Value;

    static ClusterView View(MigrationProgress progress) => MigratingWorld().View().With(progress);

    static World MigratingWorld() =>
        new World()
            .TokenAssigned()
            .Spec(spec =>
                spec with
                {
                    Bootstrap = new BootstrapSpec
                    {
                        Etcd = new EtcdSourceSpec
                        {
                            Endpoints = [Etcd],
                            CredentialsSecret = new LocalReference { Name = "etcd-client" },
                        },
                    },
                }
            )
            .Status(status => status with { Bootstrap = "etcd" });

    static V1PodSpec Pod(BootstrapMode mode) =>
        MemberStatefulSet
            .Build(Planner.Features, MigratingWorld().Cluster(), Seed, mode, "token", World.Image)
            .Spec.Template.Spec;
}
