using System.Net;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Queues;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>Verifies that a malformed object does not affect the reconciliation of other objects.</summary>
public sealed class UnreadableObjectTests
{
    public static TheoryData<int> All => [.. Enumerable.Range(0, HostileObjects.Specs.Count)];

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [MemberData(nameof(All))]
    public void An_unreadable_spec_does_not_prevent_other_clusters_from_bootstrapping(int index)
    {
        var (spec, expected) = HostileObjects.Specs[index];
        using var simulation = new Simulation();
        simulation.Apply("hostile", HostileObjects.Spec(spec));
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.RunUntilSettled("orders");
        var ready = ConditionOf(simulation, "storeclusters", "hostile", ConditionTypes.Ready);
        Assert.Equal("False", (string?)ready["status"]);
        Assert.Contains(expected, (string?)ready["message"], StringComparison.Ordinal);
        Assert.Equal("True", (string?)ConditionOf(simulation, "storeclusters", "hostile", "Stalled")["status"]);
    }

    [Fact]
    [Tier2]
    public void A_cluster_keeps_running_with_an_unreadable_spec_and_resumes_once_it_is_fixed()
    {
        using var simulation = new Simulation();
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.RunUntilSettled("orders");
        simulation.Apply("orders", HostileObjects.Spec("""{"storage":7}"""));
        simulation.Run(TimeSpan.FromSeconds(5));
        Assert.True(simulation.HasMember("orders-1"));
        Assert.Equal(
            "ObjectUnreadable",
            (string?)ConditionOf(simulation, "storeclusters", "orders", "Ready")["reason"]
        );
        simulation.Apply("orders", Scenario.Spec(3));
        simulation.RunUntilSettled("orders");
    }

    [Fact]
    public void An_object_that_server_side_apply_has_set_to_null_is_treated_as_absent()
    {
        var spec = JsonSerializer.Deserialize<StoreClusterSpec>(
            """{"storage":null,"resources":null,"services":{"client":null}}""",
            GuardedJson.Options
        );
        Assert.Equal(new StoreClusterSpec(), spec);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData(
        "storebackups",
        "StoreBackup",
        """{"clusterRef":{"name":"orders"},"timeoutSeconds":1e99}""",
        "spec.timeoutSeconds"
    )]
    [InlineData("storebackups", "StoreBackup", """{"clusterRef":7}""", "spec.clusterRef is 7; expected an object")]
    [InlineData(
        "storebackupschedules",
        "StoreBackupSchedule",
        """{"clusterRef":{"name":"orders"}}""",
        "spec.schedule is missing"
    )]
    [InlineData("storerestores", "StoreRestore", """{"clusterRef":{"name":"orders"},"from":[]}""", "spec.from is []")]
    public void An_unreadable_object_of_another_custom_resource_kind_affects_only_itself(
        string plural,
        string kind,
        string spec,
        string expected
    )
    {
        using var simulation = new Simulation();
        simulation.Table.Create(
            plural,
            new JsonObject
            {
                ["apiVersion"] = StoreCluster.ApiVersionText,
                ["kind"] = kind,
                ["metadata"] = new JsonObject { ["name"] = "hostile", ["namespace"] = Simulation.Namespace },
                ["spec"] = HostileObjects.Spec(spec),
            }
        );
        simulation.Backup("now", "orders");
        simulation.ApplyBackedUp("orders", Scenario.Spec(1));
        simulation.RunUntil(
            () => simulation.Backup("now").Status?.Phase == StoreBackupStatus.Succeeded,
            TimeSpan.FromMinutes(5),
            () => $"{simulation.Backup("now").Status}"
        );
        var stalled = ConditionOf(simulation, plural, "hostile", ConditionTypes.Stalled);
        Assert.Equal(("True", "ObjectUnreadable"), ((string?)stalled["status"], (string?)stalled["reason"]));
        Assert.Contains(expected, (string?)stalled["message"], StringComparison.Ordinal);
    }

    /// <summary>Kubernetes serializes some absent values as null, and an empty YAML field is also null.</summary>
    [Fact]
    public void A_null_in_an_optional_field_is_treated_as_absent()
    {
        using var set = JsonDocument.Parse(
            """
            {
              "metadata":{"name":"a","labels":null},
              "spec":{
                "replicas":1,
                "selector":null,
                "template":{"metadata":{"creationTimestamp":null},"spec":{"containers":null,"volumes":null}}
              },
              "status":null
            }
            """
        );
        Assert.Null(ObjectReader.Read<V1StatefulSet>(set.RootElement).Error);
        using var cluster = JsonDocument.Parse(
            """
            {
              "metadata":{"name":"a"},
              "spec":{"podTemplate":{
                "metadata":{"labels":null},
                "spec":{
                  "containers":[{"name":"a","image":"a","env":null,"resources":null,"securityContext":null}],
                  "volumes":null
                }
              }}
            }
            """
        );
        Assert.Null(ObjectReader.Read<StoreCluster>(cluster.RootElement).Object!.SpecDecodeError);
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("annotations", """{"a":"LONG"}""")]
    [InlineData("labels", """{"a":"LONG"}""")]
    [InlineData("finalizers", """["LONG"]""")]
    [InlineData("managedFields", """[{"manager":"LONG"}]""")]
    [InlineData("ownerReferences", """[{"uid":"1","controller":true,"name":"LONG"},{"uid":"LONG"}]""")]
    [InlineData("generateName", "\"LONG\"")]
    public async Task Oversized_metadata_is_not_cached(string field, string value)
    {
        value = value.Replace("LONG", new string('a', 1 << 20), StringComparison.Ordinal);
        string Item(int number) =>
            $$$"""
                {
                  "metadata":{
                    "name":"a{{{number}}}",
                    "namespace":"shop",
                    "resourceVersion":"5",
                    "{{{field}}}":{{{value}}}
                  },
                  "spec":{"clusterRef":{"name":"a"}}
                }
                """;
        var server = new ScriptedServer().Then(
            HttpStatusCode.OK,
            $$$"""
            {
              "apiVersion":"v1",
              "items":[{{{string.Join(',', Enumerable.Range(0, 20).Select(Item))}}}],
              "metadata":{"resourceVersion":"10"}
            }
            """
        );
        var store = new ObjectCache<StoreBackup>(backup => ObjectKey.Of(backup));
        await RunUntilAsync(server, store, () => store.Count == 20);
        Assert.All(store.All, backup => Assert.InRange(KubernetesJson.Serialize(backup).Length, 1, 1000));
    }

    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("""{"journal":{"acceptedRevision":"LONG"}}""", "status.* 300 KiB.* 256 KiB")]
    [InlineData("""{"journal":{"a":DEEP}}""", "32 levels")]
    public void An_oversized_status_does_not_prevent_other_clusters_from_bootstrapping(string status, string expected)
    {
        using var simulation = new Simulation();
        var deep = string.Concat(Enumerable.Repeat("[", 100)) + new string(']', 100);
        simulation.Table.Create(
            "storeclusters",
            new JsonObject
            {
                ["apiVersion"] = StoreCluster.ApiVersionText,
                ["kind"] = StoreCluster.KindText,
                ["metadata"] = new JsonObject { ["name"] = "hostile", ["namespace"] = Simulation.Namespace },
                ["spec"] = new JsonObject(),
                ["status"] = HostileObjects.Spec(
                    status
                        .Replace("LONG", new string('a', 300 << 10), StringComparison.Ordinal)
                        .Replace("DEEP", deep, StringComparison.Ordinal)
                ),
            }
        );
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.RunUntilSettled("orders");
        var ready = ConditionOf(simulation, "storeclusters", "hostile", ConditionTypes.Ready);
        Assert.Equal("ObjectUnreadable", (string?)ready["reason"]);
        Assert.Matches(expected, (string?)ready["message"]);
    }

    /// <summary>
    /// Regression test: the decoder used to build the field path for every value, which allocated a gigabyte each time
    /// the object changed.
    /// </summary>
    [Fact]
    public void Decoding_a_long_field_name_with_thousands_of_values_allocates_little_memory()
    {
        const int Values = 11_400;
        var (name, values) = (new string('a', 42_600), string.Join(',', Enumerable.Repeat(0, Values)));
        using var item = JsonDocument.Parse($$$"""{"metadata":{"name":"a"},"spec":{"{{{name}}}":[{{{values}}}] } }""");
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.NotNull(ObjectReader.Read<StoreCluster>(item.RootElement).Object);
        var pathBytes = (long)Values * name.Length * sizeof(char);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, pathBytes / 10);
    }

    /// <summary>Serializes like the API server, which escapes characters only where necessary.</summary>
    static readonly JsonSerializerOptions AsStored = new(GuardedJson.Options)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        RespectNullableAnnotations = false,
    };

    [Theory]
    [InlineData("member version")]
    [InlineData("pod creation event")]
    [InlineData("webhook error")]
    public void The_operator_can_read_back_its_status_even_if_an_input_is_oversized(string source)
    {
        var (world, text) = (new World().Bootstrapped(3), new string('9', 300_000));
        if (source == "member version")
            world.Member(2, member => member.Version = text);
        else if (source == "pod creation event")
            world.Member(2, member => member.HasPod = false).WarningEvent("set-2", "FailedCreate", text);
        var diagnosis = Planner.Diagnose(world.View());
        var error = source == "webhook error" ? text : null;
        var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error);
        using var item = JsonDocument.Parse(
            JsonSerializer.Serialize(world.Cluster() with { Status = status }, AsStored)
        );
        Assert.Null(ObjectReader.Read<StoreCluster>(item.RootElement).Error);
    }

    [Fact]
    public void The_member_list_in_a_status_is_truncated_when_it_is_read()
    {
        var members = Enumerable.Range(1, 2000).Select(number => $$"""{"state":"Ready","name":"a-{{number}}"}""");
        using var item = JsonDocument.Parse(
            $$"""{"metadata":{"name":"a"},"spec":{},"status":{"members":[{{string.Join(',', members)}}] } }"""
        );
        Assert.Equal(20, ObjectReader.Read<StoreCluster>(item.RootElement).Object!.Status!.Members!.Count);
    }

    [Fact]
    public async Task An_unexpected_watch_failure_stops_all_caches_and_propagates_the_exception()
    {
        var server = new ScriptedServer().Then(
            HttpStatusCode.OK,
            """{"metadata":{"resourceVersion":"10"},"items":[{"metadata":{"name":"a","namespace":"shop"},"spec":{}}]}"""
        );
        var queues = new WorkQueues(new FakeTimeProvider());
        queues.Dispose();
        var caches = new Caches(server.Api, [], queues, new FakeTimeProvider(), NullLogger.Instance);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => caches.RunAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task An_unreadable_pod_halts_only_its_own_cluster()
    {
        const string Pod = """
            {
              "metadata":{
                "name":"orders-1-0",
                "namespace":"shop",
                "resourceVersion":"5",
                "labels":{"storecluster.io/cluster":"orders"}
              },
              "spec":7
            }
            """;
        var server = new ScriptedServer().Then(
            HttpStatusCode.OK,
            $$"""{"metadata":{"resourceVersion":"10"},"items":[{{Pod}}]}"""
        );
        var store = new ObjectCache<V1Pod>(_ => null);
        var orders = new ObjectKey("shop", "orders");
        await RunUntilAsync(server, store, () => store.UnreadableOf(orders).Any());
        var view = new World().Bootstrapped(3).View() with
        {
            Unreadable =
            [
                .. store.UnreadableOf(orders).Select(error => $"{error.Kind} {error.Key.Name}: {error.Message}"),
            ],
        };
        var plan = Planner.Decide(Planner.Diagnose(view));
        Assert.Equal((null, Reason.ObjectUnreadable), (plan.Step, plan.Blocked[^1].Reason));
    }

    /// <summary>
    /// A tenant could create pods that never run, each with the operator's label and a 1 MiB argument.
    /// </summary>
    [Fact]
    public async Task An_oversized_pod_is_not_cached()
    {
        var argument = new string('a', 1 << 20);
        var pod = $$$"""
            {
              "metadata":{"name":"large","namespace":"shop"},
              "spec":{"containers":[{"name":"a","args":["{{{argument}}}"]}]}
            }
            """;
        var server = new ScriptedServer().Then(
            HttpStatusCode.OK,
            $$"""{"metadata":{"resourceVersion":"10"},"items":[{{pod}}]}"""
        );
        var response = await server.Api.ListAsync<V1Pod>("shop", null, null, TestContext.Current.CancellationToken);
        Assert.Empty(response.Value!.Items);
        Assert.Contains("1024 KiB", Assert.Single(response.Value.Unreadable).Message, StringComparison.Ordinal);
    }

    static async Task RunUntilAsync<T>(ScriptedServer server, ObjectCache<T> store, Func<bool> done)
        where T : class, k8s.IKubernetesObject<V1ObjectMeta>
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var running = new Reflector<T>(
            server.Api,
            "shop",
            null,
            store,
            _ => { },
            new FakeTimeProvider(),
            NullLogger.Instance,
            new CacheQuota(1L << 30)
        ).RunAsync(stop.Token);
        await Wait.UntilAsync(done);
        await stop.CancelAsync();
        await running;
    }

    static JsonNode ConditionOf(Simulation simulation, string plural, string name, string type) =>
        simulation.Table.Get(plural, Simulation.Key(name))!["status"]!["conditions"]!
            .AsArray()
            .Single(condition => (string?)condition!["type"] == type)!;
}
