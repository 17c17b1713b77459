using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Crds;
using Operator.Core;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Rollout;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests health assessment by GitOps tools. Helm and Flux use the kstatus rules, and Argo CD uses the bundled Lua
/// script.
/// </summary>
[Tier2]
public sealed class HealthTests
{
    static readonly (string Argo, string Kstatus) Done = ("Healthy", "Current");
    static readonly (string Argo, string Kstatus) Waiting = ("Progressing", "InProgress");
    static readonly (string Argo, string Kstatus) Failed = ("Degraded", "Failed");

    /// <summary>The cluster states, each with its expected health initially and after ten minutes.</summary>
    static readonly Dictionary<
        string,
        (Func<ClusterView> View, (string, string) First, (string, string) Later)
    > States = new()
    {
        ["bootstrapping"] = (() => Seed(new World().TokenAssigned()).View(), Waiting, Waiting),
        ["serving"] = (() => ThreeMembers().View(), Done, Done),
        ["scaling"] = (() => ThreeMembers(spec => spec with { Replicas = 5 }).View(), Waiting, Waiting),
        ["a member is starting"] = (
            () => ThreeMembers().Member(2, member => member.Starting()).View(),
            Waiting,
            Waiting
        ),
        ["an image cannot be pulled"] = (
            () => ThreeMembers().Member(2, member => member.WaitingWithReason("ErrImagePull", "not found")).View(),
            Waiting,
            Failed
        ),
        ["a pod is unschedulable"] = (() => ThreeMembers().Member(2, Unschedulable).View(), Waiting, Failed),
        ["no quorum"] = (() => ThreeMembers().NoQuorum().View(), Waiting, Failed),
        ["quorum loss"] = (() => Stopped(ThreeMembers(), hasClaims: false).View(), Waiting, Failed),
        ["an invalid spec"] = (() => ThreeMembers(InvalidSpecs.Of).View(), Failed, Failed),
        ["suspending"] = (() => ThreeMembers(spec => spec with { Suspend = true }).View(), Waiting, Failed),
        ["suspended, PodDisruptionBudget not deleted yet"] = (() => Suspended(), Waiting, Failed),
        ["suspended"] = (() => Suspended() with { Budgets = [] }, Done, Done),
        ["paused"] = (() => ThreeMembers(spec => spec with { Paused = true, Replicas = 5 }).View(), Done, Done),
        ["created paused"] = (() => new World().Spec(spec => spec with { Paused = true }).View(), Done, Done),
        ["updating"] = (() => Outdated(ThreeMembers()).View(), Waiting, Waiting),
        ["outside the update window"] = (() => Outdated(ThreeMembers(WithUpdateWindow)).View(), Done, Done),
        ["throttled"] = (() => Throttled(), Done, Done),
    };

    public static TheoryData<string> StateNames => [.. States.Keys];

    [Theory]
    [MemberData(nameof(StateNames))]
    public void Each_StoreCluster_state_maps_to_the_expected_health(string state)
    {
        var view = States[state].View();
        var first = WithReportedStatus(view);
        Assert.Equal(States[state].First, HealthOf(first));
        var later = WithReportedStatus(view with { Cluster = first, ObservedAt = view.ObservedAt.AddMinutes(10) });
        Assert.Equal(States[state].Later, HealthOf(later));
        later.Metadata.Generation++;
        Assert.Equal(Waiting, HealthOf(later));
    }

    [Fact]
    public void A_cluster_that_follows_etcd_is_healthy_before_and_after_the_switchover()
    {
        using var simulation = new Simulation();
        const string Etcd = "http://etcd:2379";
        simulation.Store.Etcd.Running.Add(Etcd);
        foreach (var (switchOver, phase) in new[] { (false, "Shadow"), (true, "Running") })
        {
            simulation.Apply("orders", Scenario.ShadowOf(Scenario.Spec(3), Etcd, switchOver));
            simulation.RunUntil(
                () => simulation.IsReconciled("orders"),
                TimeSpan.FromMinutes(5),
                () => simulation.Describe("orders")
            );
            var cluster = simulation.Cluster("orders");
            Assert.Equal((Done, phase), (HealthOf(cluster), cluster.Status!.Phase));
        }
    }

    [Theory]
    [InlineData(typeof(StoreCluster))]
    [InlineData(typeof(StoreBackup))]
    [InlineData(typeof(StoreBackupSchedule))]
    [InlineData(typeof(StoreRestore))]
    [InlineData(typeof(StoreTenant))]
    public void An_object_that_has_not_been_reconciled_is_reported_as_in_progress(Type kind)
    {
        var schema = CrdBuilder.Build(kind)["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!;
        var created = new JsonObject
        {
            ["metadata"] = new JsonObject { ["generation"] = 1L },
            ["status"] = schema["properties"]!["status"]!["default"]?.DeepClone(),
        };
        Assert.Equal(Waiting, HealthOf(created));
    }

    [Theory]
    [InlineData(StoreBackupStatus.Pending, "Progressing", "InProgress")]
    [InlineData(StoreBackupStatus.Running, "Progressing", "InProgress")]
    [InlineData(StoreBackupStatus.Succeeded, "Healthy", "Current")]
    [InlineData(StoreBackupStatus.Failed, "Degraded", "Failed")]
    public void Each_StoreBackup_phase_maps_to_the_expected_health(string phase, string argo, string kstatus)
    {
        var backup = new StoreBackup
        {
            Metadata = new V1ObjectMeta { Generation = 1 },
            Spec = new StoreBackupSpec { ClusterRef = new() { Name = "orders" } },
        };
        var status = JobConditions.Report(backup, new StoreBackupStatus { Phase = phase }, World.Now);
        Assert.Equal((argo, kstatus), HealthOf(backup with { Status = status }));
    }

    [Theory]
    [InlineData(StoreRestoreStatus.Pending, null, "Degraded", "Failed")]
    [InlineData(StoreRestoreStatus.AwaitingConfirmation, null, "Suspended", "Failed")]
    [InlineData(StoreRestoreStatus.TakingSafetyBackup, null, "Progressing", "InProgress")]
    [InlineData(StoreRestoreStatus.Restoring, null, "Progressing", "InProgress")]
    [InlineData(StoreRestoreStatus.Restoring, -1, "Progressing", "InProgress")]
    [InlineData(StoreRestoreStatus.Restoring, 1, "Degraded", "Failed")]
    [InlineData(StoreRestoreStatus.Joining, null, "Progressing", "InProgress")]
    [InlineData(StoreRestoreStatus.Succeeded, null, "Healthy", "Current")]
    [InlineData(StoreRestoreStatus.Failed, null, "Degraded", "Failed")]
    [InlineData(StoreRestoreStatus.Canceling, 1, "Progressing", "InProgress")]
    [InlineData(StoreRestoreStatus.Canceled, null, "Healthy", "Current")]
    public void Each_StoreRestore_phase_maps_to_the_expected_health_after_the_grace_period(
        string phase,
        int? minutesUntilClusterStalled,
        string argo,
        string kstatus
    )
    {
        var restore = new StoreRestore
        {
            Metadata = new V1ObjectMeta { Generation = 1 },
            Spec = new StoreRestoreSpec { ClusterRef = new() { Name = "orders" } },
            Status = new StoreRestoreStatus { Phase = phase, StartedAt = World.Now },
        };
        var cluster = ThreeMembers().Cluster();
        if (minutesUntilClusterStalled is { } minutes)
        {
            var cause = new ConditionValue("True", Reason.RestoreFailed, "the key is wrong");
            var stalled = Conditions.Set(null, ConditionTypes.Stalled, cause, 1, World.Now.AddMinutes(minutes));
            cluster = cluster with { Status = cluster.Status! with { Conditions = [stalled] } };
        }

        foreach (var now in new[] { World.Now.AddMinutes(2), World.Now.AddMinutes(10) })
            restore = restore with { Status = JobConditions.Report(restore, restore.Status!, cluster, now) };
        Assert.Equal((argo, kstatus), HealthOf(restore));
    }

    [Theory]
    [InlineData("0 2 * * *", false, true, "Current", "Current")]
    [InlineData("0 2 * * *", true, true, "Current", "Current")]
    [InlineData("61 2 * * *", false, true, "Failed", "Failed")]
    [InlineData("0 2 * * *", false, false, "InProgress", "Failed")]
    public void Each_StoreBackupSchedule_state_maps_to_the_expected_health(
        string cron,
        bool suspend,
        bool hasCluster,
        string first,
        string later
    )
    {
        var schedule = ScheduleHarness.Nightly(cron);
        schedule.Metadata.Generation = 1;
        schedule = schedule with { Spec = schedule.Spec with { Suspend = suspend } };
        var cluster = hasCluster ? ScheduleHarness.BackedUp : null;
        foreach (var (now, expected) in new[] { (World.Now, first), (World.Now.AddMinutes(1), later) })
        {
            schedule = schedule with
            {
                Status = ScheduleRun.Decide(schedule, cluster, TimeZoneInfo.Utc, [], now).Status,
            };
            Assert.Equal(
                new[] { Done, Waiting, Failed }.Single(health => health.Kstatus == expected),
                HealthOf(schedule)
            );
        }
    }

    static World ThreeMembers(Func<StoreClusterSpec, StoreClusterSpec>? change = null) =>
        new World().Bootstrapped(3).Spec(change ?? (spec => spec));

    static World Seed(World world) =>
        world
            .Operation(Operations.Bootstrap, 1)
            .Member(1, member =>
            {
                member.Starting();
                (member.IsListed, member.BootstrapMode) = (false, BootstrapKind.Seed);
            });

    static World Outdated(World world) => world.Member(2, member => member.PodImage = "localhost/store:old");

    static World Stopped(World world, bool hasClaims)
    {
        for (var number = 1; number <= 3; number++)
            world.Member(number, member =>
                (member.HasPod, member.IsResponsive, member.HasClaim) = (false, false, hasClaims)
            );
        return world.NoQuorum();
    }

    static ClusterView Suspended()
    {
        var view = Stopped(ThreeMembers(spec => spec with { Suspend = true }), hasClaims: true).View();
        foreach (var set in view.StatefulSets)
            set.Spec.Replicas = 0;
        return view;
    }

    static ClusterView Throttled() =>
        ThreeMembers()
            .Status(status => status with { DefaultImage = World.Image })
            .View()
            .With(new RolloutObservation { IsAdmitted = false }) with
        {
            DefaultImage = "localhost/store:next",
        };

    static void Unschedulable(MemberBuilder member)
    {
        member.Starting();
        member.Scheduled = new V1PodCondition { Type = "PodScheduled", Status = "False" };
    }

    static StoreClusterSpec WithUpdateWindow(StoreClusterSpec spec) =>
        spec with
        {
            Update = new UpdateSpec
            {
                Windows = [new UpdateWindowSpec { Schedule = "0 2 * * 6", DurationSeconds = 60 }],
            },
        };

    static StoreCluster WithReportedStatus(ClusterView view)
    {
        var diagnosis = Planner.Diagnose(view);
        return view.Cluster with { Status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error: null) };
    }

    static JsonObject Json(object item) =>
        (JsonObject)JsonNode.Parse(item is JsonNode node ? node.ToJsonString() : KubernetesJson.Serialize(item))!;

    static (string Argo, string Kstatus) HealthOf(object item) => (Lua(Json(item)), Kstatus(Json(item)));

    /// <summary>Implements the rules of sigs.k8s.io/cli-utils/pkg/kstatus for a custom resource.</summary>
    static string Kstatus(JsonObject item)
    {
        if (
            item["status"]?["observedGeneration"] is { } observed
            && (long)observed != (long)item["metadata"]!["generation"]!
        )
            return "InProgress";
        var conditions = (item["status"]?["conditions"] as JsonArray ?? []).ToDictionary(
            condition => (string)condition!["type"]!,
            condition => (string)condition!["status"]! == "True"
        );
        return conditions.GetValueOrDefault("Reconciling") ? "InProgress"
            : conditions.GetValueOrDefault("Stalled") ? "Failed"
            : conditions.GetValueOrDefault("Ready", true) ? "Current"
            : "InProgress";
    }

    static string Lua(JsonObject item)
    {
        Prerequisite.RequireTier2("Lua");
        var script = File.ReadAllText(Repository.At("operator", "integrations", "argo-cd-health.lua"));
        using var process = Shell.Start(
            new ProcessStartInfo("lua5.4", "-") { RedirectStandardInput = true, RedirectStandardOutput = true }
        );
        process.StandardInput.Write(
            $"obj = {Literal(item)}\nlocal function health()\n{script}\nend\nlocal h ="
                + " health()\nassert(h.message)\nprint(h.status)"
        );
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return output.Trim();
    }

    static string Literal(JsonNode? node) =>
        node switch
        {
            null => "nil",
            JsonObject item =>
                $"{{{string.Join(',', item.Select(pair => $"[{Quoted(pair.Key)}]={Literal(pair.Value)}"))}}}",
            JsonArray list => $"{{{string.Join(',', list.Select(Literal))}}}",
            _ when node.GetValueKind() == System.Text.Json.JsonValueKind.String => Quoted((string)node!),
            _ => node.ToJsonString(),
        };

    static string Quoted(string text) => $"\"{string.Concat(Encoding.UTF8.GetBytes(text).Select(Escaped))}\"";

    static string Escaped(byte letter) => $"\\{letter.ToString("000", CultureInfo.InvariantCulture)}";
}
