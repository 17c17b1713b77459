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

/// <summary>Verifies that a step affects only the object instance that it was planned for.</summary>
public sealed class ExecutorTests
{
    const string Claim = "data-orders-1-0";

    readonly FakeTimeProvider time = new(new DateTimeOffset(World.Now));
    readonly ObjectTable table;

    public ExecutorTests() => table = new ObjectTable(time);

    public static TheoryData<Step> Steps =>
        [
            new Step.SetClaimOwner(Claim, "claim-1", Owned: true),
            new Step.ResizeClaim(Claim, "claim-1", new Quantity("99Gi")),
            new Step.DeleteClaim(new MemberName("orders", 1), Claim, "claim-1"),
            new Step.PatchMetadata(
                "PersistentVolumeClaim",
                Claim,
                "claim-1",
                new Dictionary<string, string?> { ["team"] = "shop" },
                new Dictionary<string, string?>()
            ),
        ];

    [Theory]
    [MemberData(nameof(Steps), DisableDiscoveryEnumeration = true)]
    public async Task A_PVC_that_was_recreated_with_the_same_name_is_not_modified(Step step)
    {
        // Create the StoreCluster first, so that the table assigns it the same UID as the StoreCluster in the view.
        Create("storeclusters", "orders");
        var existing = Create("persistentvolumeclaims", Claim);
        Assert.Null(await ExecuteAsync(step));
        Assert.Same(existing, Assert.Single(table.List("persistentvolumeclaims")));
    }

    /// <summary>
    /// Kubernetes garbage collects an object whose owner no longer exists. Adding the owner reference would therefore
    /// delete data that should be retained.
    /// </summary>
    [Fact]
    public async Task A_PVC_does_not_get_an_owner_reference_to_a_deleted_StoreCluster()
    {
        var existing = Create("persistentvolumeclaims", Claim);
        Assert.NotNull(
            await ExecuteAsync(new Step.SetClaimOwner(Claim, (string)existing["metadata"]!["uid"]!, Owned: true))
        );
        Assert.Same(existing, Assert.Single(table.List("persistentvolumeclaims")));
    }

    /// <summary>
    /// This situation occurs after <c>kubectl delete --cascade=orphan</c>, which is meant to keep the members running.
    /// </summary>
    [Fact]
    public async Task A_StatefulSet_is_not_adopted_by_a_StoreCluster_that_has_since_been_deleted()
    {
        var existing = Create("statefulsets", "orders-1");
        var orphan = new V1StatefulSet
        {
            Metadata = new V1ObjectMeta { Name = "orders-1", Uid = (string)existing["metadata"]!["uid"]! },
        };
        Assert.NotNull(await ExecuteAsync(new Step.Adopt(orphan)));
        Assert.Same(existing, Assert.Single(table.List("statefulsets")));
    }

    JsonObject Create(string plural, string name) =>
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
        using var members = new MemberPool(time, MemberConnection.Open);
        using var guard = LeadershipGuard.Open(time, TestContext.Current.CancellationToken);
        var tokens = new LoginTokens(time);
        var executor = new Executor(
            api,
            new Caches(api, [], queues, time, NullLogger.Instance),
            members,
            new AuthObserver(api, members, tokens),
            tokens,
            new TenantHosts(members, tokens, _ => { }),
            new EventRecorder(api, "test", time, NullLogger.Instance),
            guard
        );
        var view = new World().Bootstrapped(1).View();
        return await executor.ExecuteAsync(view, step, TestContext.Current.CancellationToken);
    }
}
