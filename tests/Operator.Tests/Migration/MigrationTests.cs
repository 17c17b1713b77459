using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Bootstrap;
using Operator.Core.Migration;
using Operator.Core.Model;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>A cluster that begins as a copy of a running etcd.</summary>
public sealed class MigrationTests
{
    const string Etcd = "http://etcd:2379";
    const string Orders = Scenario.Cluster;

    static readonly MemberName Seed = new(Orders, 1);

    [Fact]
    public void Nobody_is_served_while_it_follows_and_one_field_has_it_take_etcds_place()
    {
        using var simulation = Following();
        simulation.Run(TimeSpan.FromHours(1));
        Assert.Equal("Following", simulation.Cluster(Orders).Status!.Phase);
        Assert.Empty(simulation.Store.Groups);
        var copied = simulation.Cluster(Orders).Status!.Etcd!;
        Assert.Equal((12, 12, 0), (copied.Revision, copied.CopiedRevision, copied.LagRevisions));
        simulation.Apply(Orders, Scenario.Following(Scenario.Spec(1), Etcd, switchOver: true));
        simulation.RunUntil(
            () => simulation.Store.Groups.Count == 1,
            TimeSpan.FromSeconds(5),
            () => simulation.Describe(Orders)
        );
        simulation.RunUntilSettled(Orders);
        Assert.True(simulation.Says(Orders, ConditionTypes.Available, "True"));
        // What it began with is of no more use.
        simulation.Apply(Orders, Scenario.Spec(1));
        simulation.RunUntilSettled(Orders);
        Assert.Single(simulation.Store.Groups);
    }

    [Fact]
    public void The_copy_is_made_before_the_store_starts_and_by_the_seed_alone()
    {
        var pod = Pod(BootstrapMode.Form(Seed, World.Namespace));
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
    [InlineData("CertificateRefused", "ca.crt", nameof(MigrationReasons.EtcdCredentialsRejected))]
    [InlineData(
        "LoginRefused",
        "etcd-root-password in Secret etcd-client",
        nameof(MigrationReasons.EtcdCredentialsRejected)
    )]
    [InlineData("CredentialsInvalid", "Secret etcd-client", nameof(MigrationReasons.EtcdCredentialsRejected))]
    [InlineData("TooOld", "update it", nameof(MigrationReasons.EtcdCopyFailed))]
    [InlineData("Copying", "update it", nameof(MigrationReasons.CopyingEtcd))]
    public void What_is_wrong_is_a_condition_that_says_what_to_do(string reason, string advice, string reported)
    {
        var copied = Judge(
            new MigrationProgress
            {
                Stage = "Copying",
                Reason = reason == "Copying" ? null : reason,
                Message = "update it",
            }
        );
        Assert.Equal(("False", Reason.Named(reported)), (copied.Status, copied.Reason));
        Assert.Contains(advice, copied.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Copying", null, "False", "CopyingEtcd")]
    [InlineData("Following", 2L, "True", "FollowingEtcd")]
    [InlineData("Following", 31L, "False", "EtcdCopyBehind")]
    [InlineData("Following", null, "False", "EtcdCopyBehind")]
    [InlineData("SwitchingOver", 1L, "False", "SwitchingOver")]
    public void It_is_copied_while_it_keeps_up(string stage, long? lag, string status, string reason)
    {
        var copied = Judge(new MigrationProgress { Stage = stage, LagSeconds = lag });
        Assert.Equal((status, reason), (copied.Status, copied.Reason.ToString()));
    }

    [Fact]
    public void What_a_pod_says_can_stand_in_a_status()
    {
        var said = new MigrationProgress
        {
            Stage = "x",
            ClusterId = "<b>",
            Message = "a\n" + new string('b', 9000),
        }.Bounded();
        Assert.Equal(("Copying", null), (said.Stage, said.ClusterId));
        Assert.StartsWith("a b", said.Message, StringComparison.Ordinal);
        Assert.Equal(1024, said.Message!.Length);
    }

    /// <summary>After a trial etcd went on, and the volumes of the trial did not.</summary>
    [Fact]
    public void Volumes_that_took_etcds_place_before_are_neither_served_nor_forgotten_without_a_word()
    {
        using var simulation = Following();
        var trial = Scenario.Following(Scenario.Spec(1), Etcd, switchOver: true);
        simulation.Apply(Orders, trial);
        simulation.RunUntilSettled(Orders);
        var id = simulation.Cluster(Orders).Status!.ClusterId!;
        simulation.Delete("storeclusters", Orders);
        simulation.Run(TimeSpan.FromMinutes(1));

        var anew = Scenario.Following(Scenario.Spec(1), Etcd);
        simulation.Apply(Orders, anew);
        simulation.RunUntil(
            () =>
                simulation.Cluster(Orders).Status?.Blocked is [var only] && only.Reason == BootstrapReasons.VolumesKept,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        simulation.Apply(Orders, anew with { Bootstrap = anew.Bootstrap! with { IgnoreVolumesOf = [id] } });
        simulation.RunUntil(
            () => simulation.ReasonOf(Orders) == Reason.FollowingEtcd,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        Assert.Single(simulation.Store.Groups);
        Assert.Equal(id, Assert.Single(simulation.Cluster(Orders).Status!.KeptVolumes!).ClusterId);
    }

    [Fact]
    public void Applied_again_after_the_switch_it_goes_on_with_its_volumes()
    {
        using var simulation = Following();
        var spec = Scenario.Following(Scenario.Spec(1), Etcd, switchOver: true);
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
    public void Given_up_while_it_follows_the_name_is_free_for_an_empty_cluster()
    {
        using var simulation = Following();
        // Without its beginning it would be an empty one beside etcd.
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
    public void Its_numbers_alone_are_written_now_and_then()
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
        var first = MigrationReport.Numbers(view)!;
        EtcdStatus? After(int seconds, long revision) =>
            MigrationReport.Numbers(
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
        Assert.Same(first, After(seconds: 20, revision: 8));
        Assert.Equal(8, After(seconds: 40, revision: 8)!.Revision);
        Assert.Same(first, After(seconds: 400, revision: 7));
    }

    static Simulation Following()
    {
        var simulation = new Simulation();
        simulation.Store.Etcd.Running.Add(Etcd);
        simulation.Apply(Orders, Scenario.Following(Scenario.Spec(1), Etcd));
        simulation.RunUntil(
            () => simulation.ReasonOf(Orders) == Reason.FollowingEtcd,
            TimeSpan.FromMinutes(1),
            () => simulation.Describe(Orders)
        );
        return simulation;
    }

    static ConditionValue Judge(MigrationProgress said) => MigrationReport.Judge(View(said))!.Value;

    static ClusterView View(MigrationProgress said) => Wanted().View().With(said);

    static World Wanted() =>
        new World()
            .Named()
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

    static V1PodSpec Pod(BootstrapMode ticket) =>
        MemberStatefulSet
            .Build(Planner.Features, Wanted().Cluster(), Seed, ticket, "token", World.Image)
            .Spec.Template.Spec;
}
