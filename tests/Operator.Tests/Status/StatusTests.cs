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
    public void A_cluster_is_not_ready_while_its_new_image_has_not_reached_any_template()
    {
        var world = new World().Bootstrapped(3).Spec(spec => spec with { Version = "9.9.9" });
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.SetImage = World.Image);
        var ready = ConditionOf(Report(world), "Ready");
        Assert.Equal(("False", "Updating"), (ready.Status, ready.Reason));
    }

    [Fact]
    public void A_healthy_cluster_is_ready_and_available()
    {
        var status = Report(new World().Bootstrapped(3));
        Assert.Equal(
            ("True", "True", "Running"),
            (ConditionOf(status, "Ready").Status, ConditionOf(status, "Available").Status, status.Phase)
        );
        Assert.Equal(
            (3, 3, "orders-1", "3.6.0"),
            (status.ReadyReplicas, status.Replicas, status.Leader, status.Version)
        );
        Assert.Equal((4, 4), (status.ObservedGeneration, ConditionOf(status, "Ready").ObservedGeneration));
    }

    [Fact]
    public void The_image_pull_error_is_preserved_while_the_kubelet_backs_off()
    {
        var world = new World()
            .Bootstrapped(3)
            .Member(2, member => member.WaitingWithReason("ErrImagePull", "manifest unknown"));
        var first = Report(world);
        var second = Report(
            world
                .Status(_ => first)
                .Member(2, member => member.WaitingWithReason("ImagePullBackOff", "back-off pulling image"))
        );
        Assert.Contains(
            "manifest unknown",
            second.Members!.Single(member => member.Name == "orders-2").Message,
            StringComparison.Ordinal
        );
        var third = Report(
            world.Status(_ => second).Member(2, member => member.WaitingWithReason("ErrImagePull", "unauthorized"))
        );
        Assert.Contains(
            "unauthorized",
            third.Members!.Single(member => member.Name == "orders-2").Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Status_names_an_image_that_cannot_be_pulled()
    {
        var status = Report(
            new World().Bootstrapped(3).Member(2, member => member.WaitingWithReason("ImagePullBackOff", "not found"))
        );
        var ready = ConditionOf(status, "Ready");
        Assert.Equal(("False", "ImagePullFailed"), (ready.Status, ready.Reason));
        Assert.Contains("localhost/store:dev", ready.Message, StringComparison.Ordinal);
        Assert.Equal(Reason.ImagePullFailed, status.Members!.Single(member => member.Name == "orders-2").Reason);
    }

    /// <summary>A removed member exits with code 0, as in etcd.</summary>
    [Theory]
    [InlineData(13, "data directory is locked")]
    [InlineData(0, "the member has been permanently removed from the cluster")]
    public void A_crash_loop_reports_the_exit_code_and_termination_message(int exitCode, string terminationMessage)
    {
        var pod = new World()
            .Bootstrapped(1)
            .Member(1, member => member.WaitingWithReason("CrashLoopBackOff", "back-off"))
            .View()
            .Pods[0];
        pod.Status.ContainerStatuses[0].LastState = new V1ContainerState
        {
            Terminated = new V1ContainerStateTerminated { ExitCode = exitCode, Message = terminationMessage },
        };
        var health = PodHealth.Evaluate(pod, new MemberName("orders", 1));
        Assert.Equal((MemberState.Failed, Reason.CrashLooping), (health.State, health.Reason));
        Assert.Contains($"exited with code {exitCode}", health.Message, StringComparison.Ordinal);
        Assert.Contains(terminationMessage, health.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// The kubelet reports only OOMKilled, so the operator's message also names the spec field to increase.
    /// </summary>
    [Theory]
    [InlineData("store", "spec.resources.limits.memory")]
    [InlineData("backup-agent", "spec.backup.resources.limits.memory")]
    [InlineData("proxy", "resources.limits.memory")]
    public void An_OOMKilled_container_is_reported_with_the_field_to_increase(string container, string field)
    {
        var pod = new World()
            .Bootstrapped(1)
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
        var name = new MemberName("orders", 1);
        var member = new MemberHealth(name, PodHealth.Evaluate(pod, name)) { Pod = pod };
        Assert.Matches(
            $" {container} .*OOMKilled.* {field}",
            Sidecars.DescribeFailure(member) ?? member.Health.Message
        );
    }

    [Fact]
    public void A_lost_disk_is_distinguished_from_a_crash_loop()
    {
        var pod = new World()
            .Bootstrapped(1)
            .Member(1, member => member.WaitingWithReason("CrashLoopBackOff", "back-off"))
            .View()
            .Pods[0];
        pod.Status.ContainerStatuses[0].LastState = new V1ContainerState
        {
            Terminated = new V1ContainerStateTerminated { ExitCode = 10, Message = "any message" },
        };
        var health = PodHealth.Evaluate(pod, new MemberName("orders", 1));
        Assert.Equal((MemberState.Failed, Reason.DiskLost), (health.State, health.Reason));
        Assert.Contains("disk is empty", health.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_deleted_PVC_is_distinguished_from_a_failed_disk()
    {
        Health Lost(int minutesNewer) =>
            PodHealth.WithClaim(
                new Health(MemberState.Failed, Reason.DiskLost, "the disk is empty"),
                new V1StatefulSet { Metadata = new V1ObjectMeta { CreationTimestamp = World.Now } },
                new V1PersistentVolumeClaim
                {
                    Metadata = new V1ObjectMeta
                    {
                        Name = "data-orders-2-0",
                        CreationTimestamp = World.Now.AddMinutes(minutesNewer),
                    },
                }
            );
        Assert.Equal("the disk is empty", Lost(minutesNewer: 0).Message);
        Assert.Contains("data-orders-2-0 was deleted and recreated", Lost(minutesNewer: 10).Message);
    }

    [Fact]
    public void A_pending_pod_with_an_unbound_PVC_reports_the_scheduler_message()
    {
        var status = Report(
            new World()
                .Bootstrapped(3)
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
        Assert.EndsWith("anti-affinity rules", ConditionOf(status, "Ready").Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(nameof(Reason.NoSpace), "NoSpace")]
    [InlineData(nameof(Reason.Corrupt), "Corrupt")]
    public void An_alarm_is_reported_in_the_StorageHealthy_condition(string kind, string reason)
    {
        var view = new World().Bootstrapped(3).View();
        var raised = view.Reports.ToDictionary(
            pair => pair.Key,
            pair => pair.Value with { Alarms = [new(Reason.Named(kind), 1)] }
        );
        var diagnosis = Planner.Diagnose(view with { Reports = raised });
        var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
        var storage = ConditionOf(status, "StorageHealthy");
        Assert.Equal(("False", reason), (storage.Status, storage.Reason));
        Assert.Equal(
            reason == "NoSpace",
            ConditionOf(status, "Available").Message.Contains("writes are rejected", StringComparison.Ordinal)
        );
    }

    /// <summary>
    /// A member can store an acknowledged entry without knowing that the entry is committed. Surviving members are
    /// therefore ranked by their last log entry instead of their commit index.
    /// </summary>
    [Fact]
    public void Survivors_are_ranked_by_last_log_term_and_then_by_log_length()
    {
        var view = new World().Bootstrapped(3).View();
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
    public void Members_that_are_resyncing_are_not_survivors_and_corrupt_members_rank_last()
    {
        var status = WithReports(new World().Bootstrapped(5).View() with { Membership = null }, report =>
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
    public void One_lost_and_one_recovering_member_cause_a_quorum_loss_that_can_be_repaired()
    {
        var view = new World().Bootstrapped(3).View();
        var status = WithReports(
            view with
            {
                Membership = null,
                Claims = [.. view.Claims.Where(claim => claim.Metadata.Name != new MemberName("orders", 1).Claim)],
                Reports = view.Reports.Where(pair => pair.Key.Number != 1).ToDictionary(),
            },
            report => report with { Leader = 0, Recovering = report.MemberId == 2 }
        );
        Assert.Equal("QuorumLost", ConditionOf(status, "Available").Reason);
        Assert.Contains(
            "orders-2 has lost log entries",
            ConditionOf(status, "Available").Message,
            StringComparison.Ordinal
        );
        Assert.Equal("orders-3", Assert.Single(status.Survivors!).Name);
    }

    [Fact]
    public void A_full_memory_limit_is_reported_with_the_field_to_increase()
    {
        var status = WithReports(new World().Bootstrapped(3).View(), report =>
            report with
            {
                MemoryFull = report.MemberId == 2,
                NeededMemory = 640 << 20,
            }
        );
        var storage = ConditionOf(status, "StorageHealthy");
        Assert.Equal(("False", "MemoryFull"), (storage.Status, storage.Reason));
        Assert.Matches("orders-2.*limits.memory.*640Mi", storage.Message);
    }

    static StoreClusterStatus WithReports(ClusterView view, Func<MemberReport, MemberReport> change)
    {
        var reports = view.Reports.ToDictionary(pair => pair.Key, pair => change(pair.Value));
        var diagnosis = Planner.Diagnose(view with { Reports = reports });
        return StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null);
    }

    [Fact]
    public void An_unschedulable_pod_reports_the_cause()
    {
        var status = Report(
            new World()
                .Bootstrapped(3)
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
        Assert.Contains("0/3 nodes", ConditionOf(status, "Ready").Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_paused_cluster_is_ready_while_its_members_are_ready_despite_pending_changes()
    {
        var world = new World().Bootstrapped(3).Spec(spec => spec with { Paused = true });
        Assert.Equal("Paused", ConditionOf(Report(world), "Ready").Reason);
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.SetImage = "localhost/store:old");
        var status = Report(world.Spec(spec => spec with { Replicas = 5 }));
        Assert.Equal(
            ("True", "Paused"),
            (ConditionOf(status, "Ready").Status, ConditionOf(status, "UpdatePending").Reason)
        );
        Assert.EndsWith(
            "Pending: applying StatefulSet orders-3",
            ConditionOf(status, "Ready").Message,
            StringComparison.Ordinal
        );
        var unresponsive = ConditionOf(Report(world.Member(2, member => member.IsResponsive = false)), "Ready");
        Assert.Equal(("False", "MemberNotReady"), (unresponsive.Status, unresponsive.Reason));
    }

    [Fact]
    public void A_cluster_with_one_member_down_is_degraded_but_still_available()
    {
        var status = Report(new World().Bootstrapped(3).Member(2, member => member.Starting()));
        Assert.Equal(
            ("False", "True", "Degraded", 2),
            (
                ConditionOf(status, "Ready").Status,
                ConditionOf(status, "Available").Status,
                status.Phase,
                status.ReadyReplicas
            )
        );
    }

    [Fact]
    public void A_cluster_without_a_quorum_is_not_available()
    {
        var status = Report(
            new World()
                .Bootstrapped(3)
                .NoQuorum()
                .Member(1, member => member.Starting())
                .Member(2, member => member.Starting())
        );
        Assert.Equal(("False", "Unavailable"), (ConditionOf(status, "Available").Status, status.Phase));
    }

    [Fact]
    public void Availability_is_Unknown_when_no_member_responds_to_the_operator()
    {
        var world = new World().Bootstrapped(3).NoQuorum();
        for (var number = 1; number <= 3; number++)
            world.Member(number, member => member.IsResponsive = false);
        Assert.Equal("Unknown", ConditionOf(Report(world), "Available").Status);
        // No member is lost, so status must not suggest a repair.
        var ready = ConditionOf(Report(world), "Ready");
        Assert.Equal(("False", "Unreachable"), (ready.Status, ready.Reason));
    }

    [Fact]
    public void A_member_with_a_ready_pod_that_does_not_respond_is_not_ready()
    {
        var status = Report(new World().Bootstrapped(3).Member(2, member => member.IsResponsive = false));
        Assert.Equal(
            ("NotReady", Reason.Unreachable),
            status
                .Members!.Where(member => member.Name == "orders-2")
                .Select(member => (member.State, member.Reason))
                .Single()
        );
    }

    [Fact]
    public void Status_reports_the_endpoints_and_the_client_Secret()
    {
        var status = Report(new World().Bootstrapped(3).Spec(spec => spec.WithClientMode(ClientTlsSpec.Plaintext)));
        Assert.Equal(["http://orders.shop.svc:2379"], status.Endpoints);
        Assert.Null(status.ClientSecretName);
        var encrypted = Report(new World().Bootstrapped(3));
        Assert.Equal(["https://orders.shop.svc:2379"], encrypted.Endpoints);
        Assert.Equal("orders-client-tls", encrypted.ClientSecretName);
        Assert.Null(Report(new World()).Endpoints);
    }

    [Fact]
    public void An_invalid_spec_is_reported_with_the_field_path()
    {
        var status = Report(new World().Bootstrapped(3).Spec(InvalidSpecs.Of));
        Assert.Equal(
            ("True", "InvalidSpec", "Invalid"),
            (ConditionOf(status, "Stalled").Status, ConditionOf(status, "Ready").Reason, status.Phase)
        );
        Assert.Contains("spec.update.windows[0]", ConditionOf(status, "Stalled").Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_step_is_reported_in_the_Reconciling_condition() =>
        Assert.Equal(
            "ObjectRejected",
            StatusReport
                .Build(
                    Planner.Diagnose(new World().Bootstrapped(3).View()),
                    new Plan(null, RuleId.Steady, []),
                    "Services: 403 Forbidden"
                )
                .Conditions!.Single(condition => condition.Type == "Reconciling")
                .Reason
        );

    [Fact]
    public void The_transition_time_of_a_condition_changes_only_with_its_status()
    {
        var first = Report(new World().Bootstrapped(3));
        var view = new World().Bootstrapped(3).View() with { ObservedAt = World.Now.AddMinutes(5) };
        view = view with { Cluster = view.Cluster with { Status = first } };
        var second = StatusReport.Build(Planner.Diagnose(view), Planner.Decide(Planner.Diagnose(view)), null);
        Assert.Equal(KubernetesJson.Serialize(first), KubernetesJson.Serialize(second));
    }

    [Fact]
    public void The_cluster_identity_stays_in_status_without_a_quorum()
    {
        var status = Report(new World().Bootstrapped(3).NoQuorum());
        Assert.Equal(("token", "cafe", 3), (status.ClusterToken, status.ClusterId, status.MemberHighWater));
        Assert.NotNull(status.BootstrappedAt);
    }

    [Fact]
    public void The_cluster_version_is_the_lowest_member_version() =>
        Assert.Equal(
            "3.9.0",
            Report(
                new World()
                    .Bootstrapped(3)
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

    static V1Condition ConditionOf(StoreClusterStatus status, string type) =>
        status.Conditions!.Single(condition => condition.Type == type);
}
