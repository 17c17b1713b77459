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

/// <summary>O1: whatever one object holds, it affects itself alone.</summary>
public sealed class UnreadableObjectTests
{
    public static TheoryData<int> All => [.. Enumerable.Range(0, HostileObjects.Specs.Count)];

    [Theory]
    [MemberData(nameof(All))]
    public void A_tenant_writes_a_spec_that_cannot_be_read_and_all_others_form(int which)
    {
        var (spec, words) = HostileObjects.Specs[which];
        using var simulation = new Simulation();
        simulation.Apply("hostile", HostileObjects.Spec(spec));
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.RunUntilSettled("orders");
        var ready = ConditionOf(simulation, "storeclusters", "hostile", ConditionTypes.Ready);
        Assert.Equal("False", (string?)ready["status"]);
        Assert.Contains(words, (string?)ready["message"], StringComparison.Ordinal);
        Assert.Equal("True", (string?)ConditionOf(simulation, "storeclusters", "hostile", "Stalled")["status"]);
    }

    [Fact]
    public void A_tenant_spoils_a_cluster_that_serves_and_it_goes_on_once_that_is_put_right()
    {
        using var simulation = new Simulation();
        simulation.Apply("orders", Scenario.Spec(1));
        simulation.RunUntilSettled("orders");
        simulation.Apply("orders", HostileObjects.Spec("""{"storage":7}"""));
        simulation.Run(TimeSpan.FromSeconds(5));
        Assert.True(simulation.Has("orders-1"));
        Assert.Equal(
            "ObjectUnreadable",
            (string?)ConditionOf(simulation, "storeclusters", "orders", "Ready")["reason"]
        );
        simulation.Apply("orders", Scenario.Spec(3));
        simulation.RunUntilSettled("orders");
    }

    [Fact]
    public void An_object_that_server_side_apply_has_emptied_into_null_is_read_as_absent()
    {
        var spec = JsonSerializer.Deserialize<StoreClusterSpec>(
            """{"storage":null,"resources":null,"services":{"client":null}}""",
            GuardedJson.Options
        );
        Assert.Equal(new StoreClusterSpec(), spec);
    }

    [Theory]
    [InlineData(
        "storebackups",
        "StoreBackup",
        """{"clusterRef":{"name":"orders"},"timeoutSeconds":1e99}""",
        "spec.timeoutSeconds"
    )]
    [InlineData("storebackups", "StoreBackup", """{"clusterRef":7}""", "spec.clusterRef is 7; write fields")]
    [InlineData(
        "storebackupschedules",
        "StoreBackupSchedule",
        """{"clusterRef":{"name":"orders"}}""",
        "spec.schedule is missing"
    )]
    [InlineData("storerestores", "StoreRestore", """{"clusterRef":{"name":"orders"},"from":[]}""", "spec.from is []")]
    public void A_tenant_writes_another_kind_that_cannot_be_read(string plural, string kind, string spec, string words)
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
        var said = ConditionOf(simulation, plural, "hostile", ConditionTypes.Stalled);
        Assert.Equal(("True", "ObjectUnreadable"), ((string?)said["status"], (string?)said["reason"]));
        Assert.Contains(words, (string?)said["message"], StringComparison.Ordinal);
    }

    /// <summary>Kubernetes writes null where there is nothing, and so does YAML with an empty field.</summary>
    [Fact]
    public void What_is_null_where_it_may_be_is_as_good_as_left_out()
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
        Assert.Null(ObjectReader.Read<V1StatefulSet>(set.RootElement).Flaw);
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
        Assert.Null(ObjectReader.Read<StoreCluster>(cluster.RootElement).Object!.Flaw);
    }

    [Theory]
    [InlineData("annotations", """{"a":"LONG"}""")]
    [InlineData("labels", """{"a":"LONG"}""")]
    [InlineData("finalizers", """["LONG"]""")]
    [InlineData("managedFields", """[{"manager":"LONG"}]""")]
    [InlineData("ownerReferences", """[{"uid":"1","controller":true,"name":"LONG"},{"uid":"LONG"}]""")]
    [InlineData("generateName", "\"LONG\"")]
    public async Task A_tenant_writes_a_megabyte_of_metadata_into_each_object_and_it_is_not_kept(
        string field,
        string value
    )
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
    [InlineData("""{"journal":{"acceptedRevision":"LONG"}}""", "status has 300 KiB; make it smaller than 256 KiB")]
    [InlineData("""{"journal":{"a":DEEP}}""", "is nested deeper than 32 levels")]
    public void A_tenant_writes_a_status_that_is_too_large_and_all_others_form(string status, string words)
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
        Assert.Contains(words, (string?)ready["message"], StringComparison.Ordinal);
    }

    /// <summary>With its path put together for each value it was a gigabyte, at each change of the object.</summary>
    [Fact]
    public void A_long_name_with_thousands_of_values_costs_little()
    {
        var (name, values) = (new string('a', 42_600), string.Join(',', Enumerable.Repeat(0, 11_400)));
        using var item = JsonDocument.Parse($$$"""{"metadata":{"name":"a"},"spec":{"{{{name}}}":[{{{values}}}] } }""");
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.NotNull(ObjectReader.Read<StoreCluster>(item.RootElement).Object);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 64 << 20);
    }

    /// <summary>As an API server writes it: what need not be escaped is not.</summary>
    static readonly JsonSerializerOptions AsStored = new(GuardedJson.Options)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        RespectNullableAnnotations = false,
    };

    [Theory]
    [InlineData("a member says its version")]
    [InlineData("an event says why there is no pod")]
    [InlineData("a webhook refuses the pod of a member")]
    public void Whatever_is_said_to_the_operator_it_can_read_the_status_that_it_writes(string what)
    {
        var (world, text) = (new World().Formed(3), new string('9', 300_000));
        if (what == "a member says its version")
            world.Member(2, member => member.Version = text);
        else if (what == "an event says why there is no pod")
            world.Member(2, member => member.HasPod = false).WarningEvent("set-2", "FailedCreate", text);
        var diagnosis = Planner.Diagnose(world.View());
        var error = what == "a webhook refuses the pod of a member" ? text : null;
        var status = StatusReport.Build(diagnosis, Planner.Decide(diagnosis), error);
        using var item = JsonDocument.Parse(
            JsonSerializer.Serialize(world.Cluster() with { Status = status }, AsStored)
        );
        Assert.Null(ObjectReader.Read<StoreCluster>(item.RootElement).Flaw);
    }

    [Fact]
    public void A_tenant_writes_two_thousand_members_into_a_status_and_a_few_are_read()
    {
        var members = Enumerable.Range(1, 2000).Select(number => $$"""{"state":"Ready","name":"a-{{number}}"}""");
        using var item = JsonDocument.Parse(
            $$"""{"metadata":{"name":"a"},"spec":{},"status":{"members":[{{string.Join(',', members)}}] } }"""
        );
        Assert.Equal(20, ObjectReader.Read<StoreCluster>(item.RootElement).Object!.Status!.Members!.Count);
    }

    [Fact]
    public async Task A_watch_that_ends_by_itself_ends_all_with_what_was_wrong()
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
    public async Task A_pod_that_cannot_be_read_halts_its_own_cluster()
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
        var view = new World().Formed(3).View() with
        {
            Unreadable = [.. store.UnreadableOf(orders).Select(flaw => $"{flaw.Kind} {flaw.Key.Name}: {flaw.Why}")],
        };
        var plan = Planner.Decide(Planner.Diagnose(view));
        Assert.Equal((null, Reason.ObjectUnreadable), (plan.Step, plan.Blocked[^1].Reason));
    }

    /// <summary>Pods that never run, each with the operator's label and a megabyte in an argument.</summary>
    [Fact]
    public async Task A_pod_of_a_megabyte_is_not_kept()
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
        var answer = await server.Api.ListAsync<V1Pod>("shop", null, null, TestContext.Current.CancellationToken);
        Assert.Empty(answer.Value!.Items);
        Assert.Contains("1024 KiB", Assert.Single(answer.Value.Unreadable).Why, StringComparison.Ordinal);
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
        await Eventually.True(done);
        await stop.CancelAsync();
        await running;
    }

    static JsonNode ConditionOf(Simulation simulation, string plural, string name, string type) =>
        simulation.Table.Get(plural, Simulation.Key(name))!["status"]!["conditions"]!
            .AsArray()
            .Single(condition => (string?)condition!["type"] == type)!;
}
