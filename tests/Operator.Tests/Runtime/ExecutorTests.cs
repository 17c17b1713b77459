using System.Text.Json.Nodes;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Executors;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Controller.Members;
using Operator.Controller.Observers;
using Operator.Controller.Queues;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>A step is about the object that it was decided from.</summary>
public sealed class ExecutorTests
{
    const string Claim = "data-orders-1-0";

    readonly FakeTimeProvider time = new(new DateTimeOffset(World.Now));
    readonly ObjectTable table;

    public ExecutorTests() => table = new ObjectTable(time);

    public static TheoryData<Step> Steps =>
        [
            new Step.OwnClaim(Claim, "claim-1", Owned: true),
            new Step.ResizeClaim(Claim, "claim-1", new Quantity("99Gi")),
            new Step.DeleteClaim(new MemberName("orders", 1), Claim, "claim-1"),
            new Step.Inherit(
                "PersistentVolumeClaim",
                Claim,
                "claim-1",
                new Dictionary<string, string?> { ["team"] = "shop" },
                new Dictionary<string, string?>()
            ),
        ];

    [Theory]
    [MemberData(nameof(Steps), DisableDiscoveryEnumeration = true)]
    public async Task A_volume_claim_that_was_made_anew_under_the_name_is_left_alone(Step step)
    {
        // Has the uid of the view's.
        Make("storeclusters", "orders");
        var there = Make("persistentvolumeclaims", Claim);
        Assert.Null(await ExecuteAsync(step));
        Assert.Same(there, Assert.Single(table.List("persistentvolumeclaims")));
    }

    /// <summary>Kubernetes deletes what has an owner that is gone: the data that was to stay.</summary>
    [Fact]
    public async Task A_volume_claim_gets_no_owner_that_was_deleted_meanwhile()
    {
        var there = Make("persistentvolumeclaims", Claim);
        Assert.NotNull(await ExecuteAsync(new Step.OwnClaim(Claim, (string)there["metadata"]!["uid"]!, Owned: true)));
        Assert.Same(there, Assert.Single(table.List("persistentvolumeclaims")));
    }

    /// <summary>As after kubectl delete --cascade=orphan, by which the members were to go on.</summary>
    [Fact]
    public async Task A_StatefulSet_is_not_taken_back_for_a_StoreCluster_that_was_deleted_meanwhile()
    {
        var there = Make("statefulsets", "orders-1");
        var orphan = new V1StatefulSet
        {
            Metadata = new V1ObjectMeta { Name = "orders-1", Uid = (string)there["metadata"]!["uid"]! },
        };
        Assert.NotNull(await ExecuteAsync(new Step.Adopt(orphan)));
        Assert.Same(there, Assert.Single(table.List("statefulsets")));
    }

    JsonObject Make(string plural, string name) =>
        table.Create(
            plural,
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = name, ["namespace"] = World.Namespace },
                ["spec"] = new JsonObject(),
            }
        );

    async Task<ReconcileError?> ExecuteAsync(Step step)
    {
        var api = new KubeApi(new HttpClient(new SimulatedApi(table, new WriteLog())), new Uri("http://server/"), null);
        using var queues = new WorkQueues(time);
        using var members = new MemberClient(time, MemberConnection.Open);
        using var fence = Fence.Open(time, TestContext.Current.CancellationToken);
        var tokens = new LoginTokens(time);
        var executor = new Executor(
            api,
            new Caches(api, [], queues, time, NullLogger.Instance),
            members,
            new AuthObserver(api, members, tokens),
            tokens,
            new EventRecorder(api, "test", time, NullLogger.Instance),
            fence
        );
        var view = new World().Formed(1).View();
        return await executor.ExecuteAsync(view, step, TestContext.Current.CancellationToken);
    }
}
