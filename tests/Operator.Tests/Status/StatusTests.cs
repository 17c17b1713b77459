using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

public sealed class StatusTests
{
    [Fact]
    public void A_cluster_whose_new_image_is_in_no_template_yet_is_not_ready()
    {
        var world = new World().Formed(3).Spec(spec => spec with { Version = "9.9.9" });
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.SetImage = World.Image);
        var ready = Of(Report(world), "Ready");
        Assert.Equal(("False", "Updating"), (ready.Status, ready.Reason));
    }

    [Fact]
    public void A_cluster_that_serves_is_ready_and_available()
    {
        var status = Report(new World().Formed(3));
        Assert.Equal(
            ("True", "True", "Running"),
            (Of(status, "Ready").Status, Of(status, "Available").Status, status.Phase)
        );
        Assert.Equal(
            (3, 3, "orders-1", "3.6.0"),
            (status.ReadyReplicas, status.Replicas, status.Leader, status.Version)
        );
        Assert.Equal((4, 4), (status.ObservedGeneration, Of(status, "Ready").ObservedGeneration));
    }

    [Fact]
    public void Why_an_image_cannot_be_pulled_is_kept_while_the_kubelet_only_waits()
    {
        var world = new World().Formed(3).Member(2, member => member.WaitsWith("ErrImagePull", "manifest unknown"));
        var first = Report(world);
        var second = Report(
            world.Status(_ => first).Member(2, member => member.WaitsWith("ImagePullBackOff", "back-off pulling image"))
        );
        Assert.Contains(
            "manifest unknown",
            second.Members!.Single(member => member.Name == "orders-2").Message,
            StringComparison.Ordinal
        );
        var third = Report(
            world.Status(_ => second).Member(2, member => member.WaitsWith("ErrImagePull", "unauthorized"))
        );
        Assert.Contains(
            "unauthorized",
            third.Members!.Single(member => member.Name == "orders-2").Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_image_that_cannot_be_pulled_is_named()
    {
        var status = Report(
            new World().Formed(3).Member(2, member => member.WaitsWith("ImagePullBackOff", "not found"))
        );
        var ready = Of(status, "Ready");
        Assert.Equal(("False", "ImagePullFailed"), (ready.Status, ready.Reason));
        Assert.Contains("localhost/store:dev", ready.Message, StringComparison.Ordinal);
        Assert.Equal(Reason.ImagePullFailed, status.Members!.Single(member => member.Name == "orders-2").Reason);
    }

    /// <summary>One that was removed ends with 0, as etcd does.</summary>
    [Theory]
    [InlineData(13, "data directory is locked")]
    [InlineData(0, "the member has been permanently removed from the cluster")]
    public void A_crash_loop_says_how_the_store_ended(int exitCode, string lastWords)
    {
        var pod = new World()
            .Formed(1)
            .Member(1, member => member.WaitsWith("CrashLoopBackOff", "back-off"))
            .View()
            .Pods[0];
        pod.Status.ContainerStatuses[0].LastState = new V1ContainerState
        {
            Terminated = new V1ContainerStateTerminated { ExitCode = exitCode, Message = lastWords },
        };
        var health = PodHealth.Of(pod, new MemberName("orders", 1));
        Assert.Equal((MemberState.Failed, Reason.CrashLooping), (health.State, health.Reason));
        Assert.Contains($"exited with code {exitCode}", health.Message, StringComparison.Ordinal);
        Assert.Contains(lastWords, health.Message, StringComparison.Ordinal);
    }

    /// <summary>The kubelet says no more than that.</summary>
    [Theory]
    [InlineData("store", "the store was ended for lack of memory (OOMKilled); raise spec.resources.limits.memory")]
    [InlineData(
        "backup-agent",
        "container backup-agent beside it is not ready: it was ended for lack of memory (OOMKilled); raise"
            + " spec.backup.resources.limits.memory"
    )]
    [InlineData(
        "proxy",
        "container proxy beside it is not ready: it was ended for lack of memory (OOMKilled); raise its"
            + " resources.limits.memory"
    )]
    public void Who_needs_more_memory_is_said_with_the_field(string container, string words)
    {
        var pod = new World()
            .Formed(1)
            .Member(1, member => (member.PodReady, member.Started, member.ContainerReady) = (false, true, true))
            .View()
            .Pods[0];
        var killed = new V1ContainerStatus
        {
            Name = container,
            State = new V1ContainerState { Waiting = new V1ContainerStateWaiting { Reason = "CrashLoopBackOff" } },
            LastState = new V1ContainerState
            {
                Terminated = new V1ContainerStateTerminated { ExitCode = 137, Reason = "OOMKilled" },
            },
        };
        pod.Status.ContainerStatuses =
        [
            .. pod.Status.ContainerStatuses.Where(status => status.Name != container),
            killed,
        ];
        Assert.Contains(words, PodHealth.Of(pod, new MemberName("orders", 1)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_lost_its_disk_is_told_apart_from_one_that_crashes()
    {
        var pod = new World()
            .Formed(1)
            .Member(1, member => member.WaitsWith("CrashLoopBackOff", "back-off"))
            .View()
            .Pods[0];
        pod.Status.ContainerStatuses[0].LastState = new V1ContainerState
        {
            Terminated = new V1ContainerStateTerminated { ExitCode = 10, Message = "any message" },
        };
        var health = PodHealth.Of(pod, new MemberName("orders", 1));
        Assert.Equal((MemberState.Failed, Reason.DiskLost), (health.State, health.Reason));
        Assert.Contains("its disk is empty", health.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_volume_claim_that_somebody_deleted_is_told_from_a_disk_that_failed()
    {
        Health Lost(int minutesYounger) =>
            PodHealth.WithClaim(
                new Health(MemberState.Failed, Reason.DiskLost, "its disk is empty"),
                new V1StatefulSet { Metadata = new V1ObjectMeta { CreationTimestamp = World.Now } },
                new V1PersistentVolumeClaim
                {
                    Metadata = new V1ObjectMeta
                    {
                        Name = "data-orders-2-0",
                        CreationTimestamp = World.Now.AddMinutes(minutesYounger),
                    },
                }
            );
        Assert.Equal("its disk is empty", Lost(minutesYounger: 0).Message);
        Assert.Contains("data-orders-2-0 was deleted, and made anew at", Lost(minutesYounger: 10).Message);
    }

    [Fact]
    public void The_scheduler_explains_a_pending_pod_whose_PVC_is_unbound()
    {
        var status = Report(
            new World()
                .Formed(3)
                .Member(3, member =>
                {
                    member.Starting();
                    member.ClaimPhase = "Pending";
                    member.Scheduled = new V1PodCondition
                    {
                        Type = "PodScheduled",
                        Status = "False",
                        Message = "3 node(s) didn't match pod anti-affinity rules",
                    };
                })
        );
        Assert.Equal(Reason.Unschedulable, status.Members!.Single(member => member.Name == "orders-3").Reason);
        Assert.EndsWith("anti-affinity rules", Of(status, "Ready").Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(nameof(Reason.NoSpace), "NoSpace")]
    [InlineData(nameof(Reason.Corrupt), "Corrupt")]
    public void An_alarm_is_said(string kind, string reason)
    {
        var view = new World().Formed(3).View();
        var raised = view.Reports.ToDictionary(
            pair => pair.Key,
            pair => pair.Value with { Alarms = [new(Reason.Named(kind), 1)] }
        );
        var diagnosis = Planner.Diagnose(view with { Reports = raised });
        var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
        var storage = Of(status, "StorageHealthy");
        Assert.Equal(("False", reason), (storage.Status, storage.Reason));
        Assert.Equal(
            reason == "NoSpace",
            Of(status, "Available").Message.Contains("writes are refused", StringComparison.Ordinal)
        );
    }

    /// <summary>An entry that was acknowledged may be behind the commit index of those that have it.</summary>
    [Fact]
    public void The_best_survivor_has_the_later_term_and_then_the_longer_log()
    {
        var view = new World().Formed(3).View();
        (ulong Term, ulong Index)[] logs = [(4, 90), (5, 80), (5, 81)];
        var reports = view.Reports.ToDictionary(
            pair => pair.Key,
            pair =>
                pair.Value with
                {
                    Leader = 0,
                    LastLogTerm = logs[pair.Key.Number - 1].Term,
                    LastLogIndex = logs[pair.Key.Number - 1].Index,
                }
        );
        var diagnosis = Planner.Diagnose(view with { Membership = null, Reports = reports });
        var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
        Assert.Equal(["orders-3", "orders-2", "orders-1"], status.Survivors!.Select(survivor => survivor.Name));
    }

    [Fact]
    public void Members_that_wait_for_data_are_no_survivors_and_corrupt_ones_come_last()
    {
        var status = WithReports(new World().Formed(5).View() with { Membership = null }, report =>
            report with
            {
                Leader = 0,
                LastLogIndex = 100 - report.MemberId,
                Recovering = report.MemberId == 1,
                Rebuilding = report.MemberId == 2,
                Alarms = [new(Reason.Corrupt, 3)],
            }
        );
        Assert.Equal(["orders-4", "orders-5", "orders-3"], status.Survivors!.Select(survivor => survivor.Name));
    }

    [Fact]
    public void A_lost_member_and_a_recovering_one_are_a_lost_quorum_that_can_be_repaired()
    {
        var view = new World().Formed(3).View();
        var status = WithReports(
            view with
            {
                Membership = null,
                Claims = [.. view.Claims.Where(claim => claim.Metadata.Name != new MemberName("orders", 1).Claim)],
                Reports = view.Reports.Where(pair => pair.Key.Number != 1).ToDictionary(),
            },
            report => report with { Leader = 0, Recovering = report.MemberId == 2 }
        );
        Assert.Equal("QuorumLost", Of(status, "Available").Reason);
        Assert.Contains("orders-2 has lost log entries", Of(status, "Available").Message, StringComparison.Ordinal);
        Assert.Equal("orders-3", Assert.Single(status.Survivors!).Name);
    }

    [Fact]
    public void Full_memory_is_reported_with_the_field_to_raise()
    {
        var status = WithReports(new World().Formed(3).View(), report =>
            report with
            {
                MemoryFull = report.MemberId == 2,
            }
        );
        var storage = Of(status, "StorageHealthy");
        Assert.Equal(("False", "MemoryFull"), (storage.Status, storage.Reason));
        Assert.Matches("orders-2.*limits.memory", storage.Message);
    }

    static StoreClusterStatus WithReports(ClusterView view, Func<MemberReport, MemberReport> change)
    {
        var reports = view.Reports.ToDictionary(pair => pair.Key, pair => change(pair.Value));
        var diagnosis = Planner.Diagnose(view with { Reports = reports });
        return StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
    }

    [Fact]
    public void A_pod_without_a_node_says_why()
    {
        var status = Report(
            new World()
                .Formed(3)
                .Member(3, member =>
                {
                    member.Starting();
                    member.Scheduled = new V1PodCondition
                    {
                        Type = "PodScheduled",
                        Status = "False",
                        Message = "0/3 nodes are available",
                    };
                })
        );
        Assert.Equal(
            ("Starting", Reason.Unschedulable),
            status
                .Members!.Where(member => member.Name == "orders-3")
                .Select(member => (member.State, member.Reason))
                .Single()
        );
        Assert.Contains("0/3 nodes", Of(status, "Ready").Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Paused_a_cluster_is_ready_while_its_members_serve_whatever_is_wanted()
    {
        var world = new World().Formed(3).Spec(spec => spec with { Paused = true });
        Assert.Equal("Paused", Of(Report(world), "Ready").Reason);
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.SetImage = "localhost/store:old");
        var status = Report(world.Spec(spec => spec with { Replicas = 5 }));
        Assert.Equal(("True", "Paused"), (Of(status, "Ready").Status, Of(status, "UpdatePending").Reason));
        Assert.EndsWith(
            "Pending: applying StatefulSet orders-3",
            Of(status, "Ready").Message,
            StringComparison.Ordinal
        );
        var silent = Of(Report(world.Member(2, member => member.Answers = false)), "Ready");
        Assert.Equal(("False", "MemberNotReady"), (silent.Status, silent.Reason));
    }

    [Fact]
    public void One_member_down_is_degraded_and_still_available()
    {
        var status = Report(new World().Formed(3).Member(2, member => member.Starting()));
        Assert.Equal(
            ("False", "True", "Degraded", 2),
            (Of(status, "Ready").Status, Of(status, "Available").Status, status.Phase, status.ReadyReplicas)
        );
    }

    [Fact]
    public void A_lost_quorum_is_not_available()
    {
        var status = Report(
            new World()
                .Formed(3)
                .NoQuorum()
                .Member(1, member => member.Starting())
                .Member(2, member => member.Starting())
        );
        Assert.Equal(("False", "Unavailable"), (Of(status, "Available").Status, status.Phase));
    }

    [Fact]
    public void Members_that_nobody_can_ask_are_unknown_and_not_well()
    {
        var world = new World().Formed(3).NoQuorum();
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.Answers = false);
        Assert.Equal("Unknown", Of(Report(world), "Available").Status);
        // Nobody is lost, and nobody is to be led to a repair.
        var ready = Of(Report(world), "Ready");
        Assert.Equal(("False", "Unreachable"), (ready.Status, ready.Reason));
    }

    [Fact]
    public void A_pod_that_the_kubelet_calls_ready_but_that_is_silent_is_not_ready()
    {
        var status = Report(new World().Formed(3).Member(2, member => member.Answers = false));
        Assert.Equal(
            ("NotReady", Reason.Unreachable),
            status
                .Members!.Where(member => member.Name == "orders-2")
                .Select(member => (member.State, member.Reason))
                .Single()
        );
    }

    [Fact]
    public void It_says_how_to_connect()
    {
        var status = Report(new World().Formed(3).Spec(spec => spec.WithClientMode(ClientTlsSpec.Plaintext)));
        Assert.Equal(["http://orders.shop.svc:2379"], status.Endpoints);
        Assert.Null(status.ClientSecretName);
        var encrypted = Report(new World().Formed(3));
        Assert.Equal(["https://orders.shop.svc:2379"], encrypted.Endpoints);
        Assert.Equal("orders-client-tls", encrypted.ClientSecretName);
        Assert.Null(Report(new World()).Endpoints);
    }

    [Fact]
    public void An_invalid_spec_is_said_with_its_field()
    {
        var status = Report(new World().Formed(3).Spec(InvalidSpecs.Of));
        Assert.Equal(
            ("True", "InvalidSpec", "Invalid"),
            (Of(status, "Stalled").Status, Of(status, "Ready").Reason, status.Phase)
        );
        Assert.Contains("spec.update.windows[0]", Of(status, "Stalled").Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_step_that_failed_is_said() =>
        Assert.Equal(
            "ObjectRejected",
            StatusReport
                .Build(
                    Planner.Diagnose(new World().Formed(3).View()),
                    new Plan(null, RuleId.Steady, []),
                    "Services: 403 Forbidden"
                )
                .Conditions!.Single(condition => condition.Type == "Reconciling")
                .Reason
        );

    [Fact]
    public void The_time_of_a_condition_moves_only_with_its_status()
    {
        var first = Report(new World().Formed(3));
        var view = new World().Formed(3).View() with { ObservedAt = World.Now.AddMinutes(5) };
        view = view with { Cluster = view.Cluster with { Status = first } };
        var second = StatusReport.Build(Planner.Diagnose(view), Planner.Decide(Planner.Diagnose(view)), null);
        Assert.Equal(KubernetesJson.Serialize(first), KubernetesJson.Serialize(second));
    }

    [Fact]
    public void What_was_latched_is_never_forgotten()
    {
        var status = Report(new World().Formed(3).NoQuorum());
        Assert.Equal(("token", "cafe", 3), (status.ClusterToken, status.ClusterId, status.MemberHighWater));
        Assert.NotNull(status.FormedAt);
    }

    [Fact]
    public void The_lowest_version_is_the_clusters() =>
        Assert.Equal(
            "3.9.0",
            Report(
                new World()
                    .Formed(3)
                    .Member(1, member => member.Version = "3.10.0")
                    .Member(2, member => member.Version = "3.9.0")
                    .Member(3, member => member.Version = "3.10.1")
            ).Version
        );

    static StoreClusterStatus Report(World world)
    {
        var diagnosis = Planner.Diagnose(world.View());
        return StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
    }

    static V1Condition Of(StoreClusterStatus status, string type) =>
        status.Conditions!.Single(condition => condition.Type == type);
}
