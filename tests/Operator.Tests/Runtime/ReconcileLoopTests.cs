using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Operator.Api;
using Operator.Controller.Controllers;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Controller.Queues;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that reconcile errors are reported for every resource kind, and that an error is not reported again on each
/// retry.
/// </summary>
public sealed class ReconcileLoopTests
{
    static readonly ObjectKey Key = new("shop", "now");

    [Fact]
    public async Task An_error_is_logged_again_only_after_it_has_changed_or_a_reconcile_has_succeeded()
    {
        Result[] reconciles =
        [
            Result.Fail(new TestError("403 Forbidden: no")),
            Result.Fail(new TestError("403 Forbidden: no")),
            Result.Fail(new TestError("422 Invalid: no")),
            Result.Done,
            Result.Fail(new TestError("422 Invalid: no")),
            Result.Fail(new TestError("already logged")) with
            {
                Logged = true,
            },
            Result.Done,
        ];
        Assert.Equal(
            [
                "StoreBackup shop/now: 403 Forbidden: no",
                "StoreBackup shop/now: 422 Invalid: no",
                "StoreBackup shop/now: 422 Invalid: no",
            ],
            (await RunScriptAsync(reconciles)).Select(line => line.Split(';')[0])
        );
    }

    [Theory]
    [InlineData(typeof(TaskCanceledException), false)]
    [InlineData(typeof(HttpRequestException), false)]
    [InlineData(typeof(InvalidOperationException), true)]
    public async Task Only_a_bug_is_logged_with_a_stack_trace(Type failure, bool hasTrace)
    {
        var (time, log) = (new FakeTimeProvider(), new RecordingLogger());
        var store = new ObjectCache<StoreBackup>(_ => null);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        using var queue = new WorkQueue("test", time);
        store.Upsert(Backup);
        queue.Add(Key);
        var controller = new CallbackReconciler(() => throw (Exception)Activator.CreateInstance(failure, "failed")!);

        var running = new ReconcileLoop<StoreBackup>(queue, store, time, log).RunAsync(controller, 1, stop.Token);
        await Wait.ForAsync(() => Task.FromResult(log.Written.Count), count => count > 0);
        await stop.CancelAsync();
        await running;

        Assert.Equal(hasTrace, log.Written[0].Contains(failure.Name, StringComparison.Ordinal));
    }

    /// <summary>
    /// An API error persists if, for example, a user adds the cluster's label to more PVCs than the operator's list
    /// limit allows. A single slow request is not enough to report the error.
    /// </summary>
    [Theory]
    [InlineData(1, 40, false)]
    [InlineData(2, 20, false)]
    [InlineData(2, 40, true)]
    public async Task An_API_error_that_persists_for_30_seconds_is_reported_in_the_status(
        int failures,
        int seconds,
        bool isReported
    )
    {
        var (time, store) = (new FakeTimeProvider(), new ObjectCache<StoreBackup>(_ => null));
        var table = new ObjectTable(time);
        var api = new KubeApi(new HttpClient(new SimulatedApi(table, new WriteLog())), new Uri("http://server/"), null);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        using var guard = LeadershipGuard.Open(time, CancellationToken.None);
        using var queue = new WorkQueue("test", time);
        store.Upsert(Backup);
        table.Create("storebackups", JsonNode.Parse(KubernetesJson.Serialize(Backup))!.AsObject());
        var reconciles = 0;
        var controller = new CallbackReconciler(() =>
        {
            if (++reconciles > failures)
                stop.Cancel();
            queue.Add(Key);
            time.Advance(TimeSpan.FromSeconds(seconds));
            throw new HttpRequestException("403 Forbidden");
        });
        queue.Add(Key);
        await new ReconcileLoop<StoreBackup>(
            queue,
            store,
            time,
            new RecordingLogger(),
            new FailureStatusWriter(api, guard, time)
        ).RunAsync(controller, workers: 1, stop.Token);
        var message = (string?)table.Get("storebackups", Key)!["status"]?["message"];
        if (isReported)
            Assert.EndsWith(": 403 Forbidden", message, StringComparison.Ordinal);
        else
            Assert.Null(message);
    }

    static StoreBackup Backup =>
        new()
        {
            Metadata = new V1ObjectMeta { Name = Key.Name, NamespaceProperty = Key.Namespace },
            Spec = new StoreBackupSpec { ClusterRef = new() { Name = "orders" } },
        };

    sealed class CallbackReconciler(Action onReconcile) : IReconciler<StoreBackup>
    {
        public Task<Result> ReconcileAsync(StoreBackup entity, CancellationToken cancellation)
        {
            onReconcile();
            return Task.FromResult(Result.Done);
        }

        public void Forget(ObjectKey key) { }
    }

    static async Task<IReadOnlyList<string>> RunScriptAsync(IReadOnlyList<Result> reconciles)
    {
        var (time, log, store) = (
            new FakeTimeProvider(),
            new RecordingLogger(),
            new ObjectCache<StoreBackup>(_ => null)
        );
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        using var queue = new WorkQueue("test", time);
        store.Upsert(Backup);
        var controller = new ScriptedReconciler(reconciles, () => queue.Add(Key), stop);
        queue.Add(Key);
        await new ReconcileLoop<StoreBackup>(queue, store, time, log).RunAsync(controller, workers: 1, stop.Token);
        return log.Written;
    }

    /// <summary>Returns the given results in order, and requeues the key immediately after each reconcile.</summary>
    sealed class ScriptedReconciler(IReadOnlyList<Result> reconciles, Action requeue, CancellationTokenSource stop)
        : IReconciler<StoreBackup>
    {
        int done;

        public async Task<Result> ReconcileAsync(StoreBackup entity, CancellationToken cancellation)
        {
            if (done == reconciles.Count)
                await stop.CancelAsync();
            else
                requeue();
            return done < reconciles.Count ? reconciles[done++] : Result.Done;
        }

        public void Forget(ObjectKey key) { }
    }

    sealed class RecordingLogger : ILogger
    {
        public List<string> Written { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Written.Add($"{formatter(state, exception)}{exception}");
    }
}
