using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Operator.Api;
using Operator.Controller.Controllers;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Queues;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that unresponsive members and tenants with many StoreClusters do not delay other tenants.
/// </summary>
public sealed class UnresponsiveMemberTests
{
    [Fact]
    public async Task A_tenant_with_a_thousand_StoreClusters_delays_another_tenant_by_one_reconcile()
    {
        using var queue = new WorkQueue("test", TimeProvider.System);
        for (var number = 0; number < 1000; number++)
            queue.Add(new ObjectKey("many", $"a{number}"));
        queue.Add(new ObjectKey("one", "orders"));
        await queue.TakeAsync(TestContext.Current.CancellationToken);
        Assert.Equal(new ObjectKey("one", "orders"), await queue.TakeAsync(TestContext.Current.CancellationToken));
    }

    /// <summary>
    /// There are more unresponsive clusters than workers and slots for slow reconciles. Every reconcile of an
    /// unresponsive cluster blocks until the test finishes.
    /// </summary>
    [Theory]
    [Soak(Shard.OperatorScenarios)]
    [InlineData("shop")]
    [InlineData("elsewhere")]
    public async Task Unresponsive_members_do_not_starve_other_clusters_of_workers(string @namespace)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        using var queue = new WorkQueue("test", TimeProvider.System);
        var store = new ObjectCache<StoreCluster>(_ => null);
        var controller = new BlockingReconciler();
        void Add(string space, string name)
        {
            store.Upsert(
                new StoreCluster
                {
                    Metadata = new V1ObjectMeta { Name = name, NamespaceProperty = space },
                }
            );
            queue.Add(new ObjectKey(space, name));
        }

        for (var number = 0; number < 20; number++)
            Add("shop", $"silent{number}");
        var running = new ReconcileLoop<StoreCluster>(queue, store, TimeProvider.System, NullLogger.Instance).RunAsync(
            controller,
            workers: 2,
            stop.Token
        );
        Add(@namespace, "orders");
        await Wait.UntilAsync(() => controller.Done);
        await stop.CancelAsync();
        await running;
    }

    [Fact]
    public async Task Unresponsive_members_in_many_namespaces_leave_capacity_for_other_slow_reconciles()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var slow = new SlowReconciles(TimeProvider.System);
        Task<bool> RunAsync(string space, string name) =>
            slow.RunAsync(
                new ObjectKey(space, name),
                cancellation => Task.Delay(Timeout.InfiniteTimeSpan, cancellation),
                stop.Token
            );

        var silent = await Task.WhenAll(
            Enumerable.Range(0, 64).Select(number => RunAsync($"shop{number % 8}", $"silent{number}"))
        );
        Assert.DoesNotContain(false, silent);
        Assert.False(await RunAsync("shop0", "one-more"));
        Assert.True(await RunAsync("elsewhere", "orders"));
        await stop.CancelAsync();
        await slow.DrainAsync();
    }

    sealed class BlockingReconciler : IReconciler<StoreCluster>
    {
        public volatile bool Done;

        public async Task<Result> ReconcileAsync(StoreCluster entity, CancellationToken cancellation)
        {
            if (entity.Metadata.Name.StartsWith("silent", StringComparison.Ordinal))
                await Task.Delay(Timeout.Infinite, cancellation);
            Done = true;
            return Result.Done;
        }

        public void Forget(ObjectKey key) { }
    }
}
