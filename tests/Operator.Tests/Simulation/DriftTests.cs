using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests manual edits, webhooks and restart requests on a running cluster.</summary>
public sealed class DriftTests : IDisposable
{
    const string Orders = Scenario.Cluster;
    const string MissingImage = "localhost/store:missing";

    readonly Simulation simulation = new();

    public DriftTests()
    {
        simulation.Kubernetes.MissingImages.Add(MissingImage);
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntilSettled(Orders);
    }

    public void Dispose() => simulation.Dispose();

    [Fact]
    public void A_Service_that_selects_no_member_makes_the_cluster_unavailable_until_it_is_restored()
    {
        simulation.Table.Forbidden.Add("PATCH services");
        Edit("services", Orders, service => service["spec"]!["selector"]!["extra"] = "x");
        Until(() => simulation.HasCondition(Orders, ConditionTypes.Available, "False"));
        simulation.Table.Forbidden.Clear();
        Until(() => simulation.HasCondition(Orders, ConditionTypes.Available, "True"));
        simulation.SendEvents();
        Assert.Contains(simulation.Table.List("events"), item =>
            (string?)item["note"] == "Service orders: restored spec.selector.extra"
        );
    }

    [Fact]
    public void An_edited_template_is_restored_without_a_restart()
    {
        var pods = Pods();
        SetImage("orders-2", MissingImage);
        Until(() => Image("orders-2") == Simulation.Image);
        AssertIdle();
        Assert.Equal(pods, Pods());
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void An_edited_template_and_its_pod_are_restored_while_a_failed_rollout_is_on_hold()
    {
        simulation.Apply(Orders, Scenario.Spec(3) with { Image = MissingImage });
        simulation.Run(TimeSpan.FromSeconds(30));
        Assert.Equal([Simulation.Image, MissingImage], [Image("orders-2"), Image("orders-3")]);
        simulation.Kubernetes.MissingImages.Add("typo");
        RecreateFromEditedTemplate("orders-2", "typo");
        Until(() => simulation.Cluster(Orders).Status!.ReadyReplicas == 2 && PodImage("orders-2") == Simulation.Image);
        Assert.Equal(Simulation.Image, Image("orders-2"));
    }

    [Fact]
    public void Only_the_pod_that_was_created_from_an_edited_template_is_replaced()
    {
        var before = Pods();
        RecreateFromEditedTemplate("orders-2", "localhost/store:other");
        Until(() => PodImage("orders-2") == Simulation.Image && simulation.IsSettled(Orders));
        Assert.Equal(2, Pods().Intersect(before).Count());
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void Changes_by_webhooks_and_other_controllers_cause_no_writes_even_after_a_restart()
    {
        simulation.Table.Webhook = (plural, item) =>
        {
            if (plural != "statefulsets")
                return;
            Container(item)["image"] = "mirror/store:v2";
            item["spec"]!["template"]!["spec"]!["priorityClassName"] = "injected";
        };
        simulation.Apply(Orders, Scenario.Spec(3) with { Image = "localhost/store:v2" });
        simulation.RunUntilSettled(Orders);
        Edit("services", Orders, service => service["metadata"]!["annotations"]!["example.com/pool"] = "a");
        Edit("services", Orders, service => service["spec"]!["loadBalancerIP"] = "203.0.113.7");
        AssertIdle();
        var spec = simulation.Table.Get("services", Simulation.Key(Orders))!["spec"]!;
        Assert.Equal(("mirror/store:v2", "203.0.113.7"), (PodImage("orders-1"), (string?)spec["loadBalancerIP"]));
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void The_operator_backs_off_when_another_controller_keeps_reverting_its_correction()
    {
        var writes = simulation.Writes.Writes.Count;
        for (var iteration = 0; iteration < 300; iteration++)
        {
            Edit("poddisruptionbudgets", Orders, budget => budget["spec"]!["minAvailable"] = 0);
            simulation.Run(TimeSpan.FromMilliseconds(400));
        }

        Assert.InRange(
            simulation
                .Writes.Writes.Skip(writes)
                .Count(write => write.Contains("poddisruption", StringComparison.Ordinal)),
            2,
            20
        );
    }

    [Fact]
    [Tier2]
    public void The_restart_annotation_restarts_every_member_once_and_its_removal_restarts_none()
    {
        var before = Pods();
        Annotate(new JsonObject { [Annotations.RestartedAt] = "noon" });
        Until(() => simulation.Cluster(Orders).Status!.RestartedAt == "noon");
        var after = Pods();
        Assert.Empty(after.Intersect(before));
        Annotate([]);
        AssertIdle();
        Assert.Equal(after, Pods());
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("orders-2")]
    [InlineData("orders-1", "orders-2", "orders-3")]
    public void Kubectl_rollout_restart_restarts_those_members_one_at_a_time(params string[] members)
    {
        var before = Pods();
        foreach (var member in members)
            Edit("statefulsets", member, set =>
                set["spec"]!["template"]!["metadata"]!["annotations"]![Annotations.RestartedAt] = "noon"
            );
        Until(() => Pods().Except(before).Count() == members.Length && simulation.IsSettled(Orders));
        AssertIdle();
        Assert.Equal(members.Length, Pods().Except(before).Count());
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void A_member_is_not_stopped_if_its_new_pod_would_exceed_the_ResourceQuota()
    {
        StoreClusterSpec SpecWithMemoryLimit(string memory) =>
            Scenario.Spec(3) with
            {
                Resources = new ResourcesSpec
                {
                    Limits = new Dictionary<string, Quantity> { ["memory"] = new(memory) },
                },
            };
        simulation.Apply(Orders, SpecWithMemoryLimit("512Mi"));
        simulation.RunUntilSettled(Orders);
        simulation.Table.Create(
            "resourcequotas",
            Yaml.Read<JsonObject>(
                $$"""
                metadata: {name: memory, namespace: {{Simulation.Namespace}} }
                spec: {hard: {limits.memory: 1536Mi} }
                status: {used: {limits.memory: 1536Mi} }
                """
            )
        );
        var before = Pods();
        simulation.Apply(Orders, SpecWithMemoryLimit("4Gi"));
        Assert.Matches(
            "ResourceQuota memory .*limits.memory.* 1536Mi.* 1536Mi.* 512Mi.* 4096Mi",
            UntilStalled(Reason.QuotaExceeded)
        );
        Assert.Equal(before, Pods());

        simulation.Apply(Orders, SpecWithMemoryLimit("512Mi") with { Image = "localhost/store:v2" });
        simulation.RunUntilSettled(Orders);
        Assert.Empty(Pods().Intersect(before));
    }

    [Fact]
    public void A_quota_rejection_for_one_member_is_reused_for_the_others()
    {
        var view = new World().Bootstrapped(3).View();
        var members = Planner.Diagnose(view).Members;
        var rejection = new Decision.Decline(Reason.QuotaExceeded, "quota exceeded");
        var dryRun = view.DryRun! with { Rejection = rejection, ReplacedPodUid = members[0].Pod!.Metadata.Uid };
        Assert.All(members, member =>
            Assert.Same(rejection, PodDryRun.Check(view.With(dryRun), member, member.StatefulSet!))
        );
    }

    [Fact]
    [Soak(Shard.OperatorScenarios)]
    public void An_unschedulable_new_member_stalls_a_StorageClass_change_until_it_is_reverted()
    {
        var (before, spec) = (Pods(), Scenario.Spec(3));
        simulation.Kubernetes.UnschedulableNodes.UnionWith(["node-1", "node-2", "node-3", "node-4"]);
        simulation.Kubernetes.WaitForFirstConsumerClasses.Add("fast");
        simulation.Apply(Orders, spec with { Storage = spec.Storage with { StorageClassName = "fast" } });
        var message = UntilStalled(Reason.Unschedulable);
        Assert.Contains("0/4 nodes are available", message, StringComparison.Ordinal);
        Assert.DoesNotContain("StorageClass", message, StringComparison.Ordinal);

        simulation.Apply(Orders, spec);
        simulation.RunUntilSettled(Orders);
        Assert.Equal(before, Pods());
    }

    string UntilStalled(Reason reason)
    {
        Until(() => simulation.HasCondition(Orders, ConditionTypes.Stalled, "True"));
        var stalled = simulation.Cluster(Orders).Status!.Conditions!.Single(one => one.Type == ConditionTypes.Stalled);
        Assert.Equal(reason, Reasons.FromCondition(stalled));
        return stalled.Message;
    }

    /// <summary>
    /// Recreates a member's pod from an edited template while the operator is unable to revert the edit.
    /// </summary>
    void RecreateFromEditedTemplate(string member, string image)
    {
        simulation.Safety.RecordDisruption();
        simulation.Table.Failing.Add("PATCH statefulsets");
        SetImage(member, image);
        simulation.Delete("pods", $"{member}-0");
        Until(() => PodImage(member) == image);
        simulation.Table.Failing.Clear();
    }

    void AssertIdle()
    {
        Assert.True(simulation.RunUntilIdle(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(5)));
        var writes = simulation.Writes.Writes.Count;
        simulation.UpgradeOperators(simulation.DefaultImage);
        simulation.Run(TimeSpan.FromSeconds(30));
        Assert.Empty(simulation.Writes.Writes.Skip(writes));
    }

    void Until(Func<bool> condition) =>
        simulation.RunUntil(condition, TimeSpan.FromMinutes(5), () => simulation.Describe(Orders));

    void Annotate(JsonObject annotations) =>
        Edit("storeclusters", Orders, cluster => cluster["metadata"]!["annotations"] = annotations);

    void SetImage(string member, string image) => Edit("statefulsets", member, set => Container(set)["image"] = image);

    void Edit(string plural, string name, Action<JsonObject> change)
    {
        var item = (JsonObject)simulation.Table.Get(plural, Simulation.Key(name))!.DeepClone();
        change(item);
        simulation.Table.Put(plural, item);
    }

    static JsonNode Container(JsonObject set) => set["spec"]!["template"]!["spec"]!["containers"]![0]!;

    string Image(string member) =>
        (string)Container(simulation.Table.Get("statefulsets", Simulation.Key(member))!)["image"]!;

    string? PodImage(string member) =>
        (string?)simulation.Table.Get("pods", Simulation.Key($"{member}-0"))?["spec"]!["containers"]![0]!["image"];

    List<string> Pods() => [.. simulation.Table.List("pods").Select(pod => (string)pod["metadata"]!["uid"]!)];
}
