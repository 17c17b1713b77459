using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>Manual edits, webhooks and restart requests on a cluster that serves.</summary>
public sealed class DriftTests : IDisposable
{
    const string Orders = Scenario.Cluster;
    const string Missing = "localhost/store:missing";

    readonly Simulation simulation = new();

    public DriftTests()
    {
        simulation.Kubernetes.MissingImages.Add(Missing);
        simulation.Apply(Orders, Scenario.Spec(3));
        simulation.RunUntilSettled(Orders);
    }

    public void Dispose() => simulation.Dispose();

    [Fact]
    public void A_Service_that_selects_no_member_makes_the_cluster_unavailable_until_it_is_restored()
    {
        simulation.Table.Forbidden.Add("PATCH services");
        Edit("services", Orders, service => service["spec"]!["selector"]!["extra"] = "x");
        Until(() => simulation.Says(Orders, ConditionTypes.Available, "False"));
        simulation.Table.Forbidden.Clear();
        Until(() => simulation.Says(Orders, ConditionTypes.Available, "True"));
        simulation.SendEvents();
        Assert.Contains(simulation.Table.List("events"), item =>
            (string?)item["note"] == "Service orders: restored spec.selector.extra"
        );
    }

    [Fact]
    public void An_edited_template_is_restored_without_a_restart()
    {
        var pods = Pods();
        SetImage("orders-2", Missing);
        Until(() => Image("orders-2") == Simulation.Image);
        RequireRest();
        Assert.Equal(pods, Pods());
    }

    [Fact]
    public void A_template_that_a_failed_rollout_holds_back_is_restored_and_so_is_the_pod_created_from_the_edit()
    {
        simulation.Apply(Orders, Scenario.Spec(3) with { Image = Missing });
        simulation.Run(TimeSpan.FromSeconds(30));
        Assert.Equal([Simulation.Image, Missing], [Image("orders-2"), Image("orders-3")]);
        simulation.Kubernetes.MissingImages.Add("typo");
        RecreateFromEditedTemplate("orders-2", "typo");
        Until(() => simulation.Cluster(Orders).Status!.ReadyReplicas == 2 && PodImage("orders-2") == Simulation.Image);
        Assert.Equal(Simulation.Image, Image("orders-2"));
    }

    [Fact]
    public void A_serving_pod_from_an_edited_template_is_replaced_and_no_other()
    {
        var before = Pods();
        RecreateFromEditedTemplate("orders-2", "localhost/store:other");
        Until(() => PodImage("orders-2") == Simulation.Image && simulation.IsSettled(Orders));
        Assert.Equal(2, Pods().Intersect(before).Count());
    }

    [Fact]
    public void What_webhooks_and_other_controllers_add_or_rewrite_causes_no_writes_even_after_a_restart()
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
        RequireRest();
        var spec = simulation.Table.Get("services", Simulation.Key(Orders))!["spec"]!;
        Assert.Equal(("mirror/store:v2", "203.0.113.7"), (PodImage("orders-1"), (string?)spec["loadBalancerIP"]));
    }

    [Fact]
    public void A_controller_that_keeps_reverting_the_correction_is_reported_and_answered_with_backoff()
    {
        var writes = simulation.Writes.Writes.Count;
        for (var turn = 0; turn < 300; turn++)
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
    public void The_restart_annotation_restarts_every_member_once_and_its_removal_restarts_none()
    {
        var before = Pods();
        Annotate(new JsonObject { [Annotations.RestartedAt] = "noon" });
        Until(() => simulation.Cluster(Orders).Status!.RestartedAt == "noon");
        var after = Pods();
        Assert.Empty(after.Intersect(before));
        Annotate([]);
        RequireRest();
        Assert.Equal(after, Pods());
    }

    [Theory]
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
        RequireRest();
        Assert.Equal(members.Length, Pods().Except(before).Count());
    }

    [Fact]
    public void A_member_is_not_stopped_when_the_quota_has_no_room_for_its_successor()
    {
        StoreClusterSpec Limited(string memory) =>
            Scenario.Spec(3) with
            {
                Resources = new ResourcesSpec
                {
                    Limits = new Dictionary<string, Quantity> { ["memory"] = new(memory) },
                },
            };
        simulation.Apply(Orders, Limited("512Mi"));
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
        simulation.Apply(Orders, Limited("4Gi"));
        Assert.Contains(
            "ResourceQuota memory limits limits.memory to 1536Mi, of which 1536Mi is used and 512Mi would be freed,"
                + " but the new pod needs 4096Mi",
            UntilStalled(Reason.QuotaExceeded),
            StringComparison.Ordinal
        );
        Assert.Equal(before, Pods());

        simulation.Apply(Orders, Limited("512Mi") with { Image = "localhost/store:v2" });
        simulation.RunUntilSettled(Orders);
        Assert.Empty(Pods().Intersect(before));
    }

    [Fact]
    public void A_refusal_by_a_quota_for_one_member_is_not_tried_again_for_the_others()
    {
        var view = new World().Formed(3).View();
        var members = Planner.Diagnose(view).Members;
        var refusal = new Decision.Decline(Reason.QuotaExceeded, "no room");
        var trial = view.Observed<PodDryRun>()! with { Refusal = refusal, Replaces = members[0].Pod!.Metadata.Uid };
        Assert.All(members, member => Assert.Same(refusal, PodDryRun.Of(view.With(trial), member, member.Set!)));
    }

    [Fact]
    public void A_new_member_that_fits_on_no_node_stalls_a_StorageClass_change_until_it_is_reverted()
    {
        var (before, spec) = (Pods(), Scenario.Spec(3));
        simulation.Kubernetes.Closed.UnionWith(["node-1", "node-2", "node-3", "node-4"]);
        simulation.Kubernetes.WaitingClasses.Add("fast");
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
        Until(() => simulation.Says(Orders, ConditionTypes.Stalled, "True"));
        var stalled = simulation.Cluster(Orders).Status!.Conditions!.Single(one => one.Type == ConditionTypes.Stalled);
        Assert.Equal(reason, Reasons.Of(stalled));
        return stalled.Message;
    }

    /// <summary>The operator is away meanwhile.</summary>
    void RecreateFromEditedTemplate(string member, string image)
    {
        simulation.Conduct.Disturbed();
        simulation.Table.Failing.Add("PATCH statefulsets");
        SetImage(member, image);
        simulation.Delete("pods", $"{member}-0");
        Until(() => PodImage(member) == image);
        simulation.Table.Failing.Clear();
    }

    void RequireRest()
    {
        Assert.True(simulation.RunUntilQuiet(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(5)));
        var writes = simulation.Writes.Writes.Count;
        simulation.UpgradeOperators(simulation.DefaultImage);
        simulation.Run(TimeSpan.FromSeconds(30));
        Assert.Empty(simulation.Writes.Writes.Skip(writes));
    }

    void Until(Func<bool> holds) =>
        simulation.RunUntil(holds, TimeSpan.FromMinutes(5), () => simulation.Describe(Orders));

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
