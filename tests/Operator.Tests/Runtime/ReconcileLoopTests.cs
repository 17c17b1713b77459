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

/// <summary>What is refused is logged, of whatever kind the entity is, and not at each of the tries that
/// follow.</summary>
public sealed class ReconcileLoopTests
{
    static readonly ObjectKey Key = new("shop", "now");

    [Fact]
    public async Task A_refusal_is_logged_once_until_it_is_another_or_was_over()
    {
        Result[] passes =
        [
            Result.Fail(new TestError("403 Forbidden: no")),
            Result.Fail(new TestError("403 Forbidden: no")),
            Result.Fail(new TestError("422 Invalid: no")),
            Result.Done,
            Result.Fail(new TestError("422 Invalid: no")),
            Result.Fail(new TestError("told already")) with
            {
                Logged = true,
            },
            Result.Done,
        ];
        Assert.Equal(
            [
                "StoreBackup shop/now: 403 Forbidden: no; it is tried again",
                "StoreBackup shop/now: 422 Invalid: no; it is tried again",
                "StoreBackup shop/now: 422 Invalid: no; it is tried again",
            ],
            await PlayAsync(passes)
        );
    }

    /// <summary>Somebody gave more volume claims the cluster's label than the operator reads, say. One request that
    /// hangs tells nothing yet.</summary>
    [Theory]
    [InlineData(1, 40, null)]
    [InlineData(2, 20, null)]
    [InlineData(2, 40, "the operator cannot look after this object, and tries again: 403 Forbidden")]
    public async Task What_the_API_server_refuses_for_half_a_minute_is_told_in_the_status(
        int failures,
        int seconds,
        string? told
    )
    {
        var (time, store) = (new FakeTimeProvider(), new ObjectCache<StoreBackup>(_ => null));
        var table = new ObjectTable(time);
        var api = new KubeApi(new HttpClient(new SimulatedApi(table, new WriteLog())), new Uri("http://server/"), null);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        using var fence = Fence.Open(time, CancellationToken.None);
        using var queue = new WorkQueue("test", time);
        store.Upsert(Backup);
        table.Create("storebackups", JsonNode.Parse(KubernetesJson.Serialize(Backup))!.AsObject());
        var passes = 0;
        var controller = new Failing(() =>
        {
            if (++passes > failures)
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
            new Lines(),
            new FailureStatusWriter(api, fence, time)
        ).RunAsync(controller, workers: 1, stop.Token);
        Assert.Equal(told, (string?)table.Get("storebackups", Key)!["status"]?["message"]);
    }

    static StoreBackup Backup =>
        new()
        {
            Metadata = new V1ObjectMeta { Name = Key.Name, NamespaceProperty = Key.Namespace },
            Spec = new StoreBackupSpec { ClusterRef = new() { Name = "orders" } },
        };

    sealed class Failing(Action pass) : IReconciler<StoreBackup>
    {
        public Task<Result> ReconcileAsync(StoreBackup entity, CancellationToken cancellation)
        {
            pass();
            return Task.FromResult(Result.Done);
        }

        public void Forget(ObjectKey key) { }
    }

    static async Task<IReadOnlyList<string>> PlayAsync(IReadOnlyList<Result> passes)
    {
        var (time, log, store) = (new FakeTimeProvider(), new Lines(), new ObjectCache<StoreBackup>(_ => null));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        using var queue = new WorkQueue("test", time);
        store.Upsert(Backup);
        var controller = new Scripted(passes, () => queue.Add(Key), stop);
        queue.Add(Key);
        await new ReconcileLoop<StoreBackup>(queue, store, time, log).RunAsync(controller, workers: 1, stop.Token);
        return log.Written;
    }

    /// <summary>Ends its passes as it is told to, each of which has the next come at once.</summary>
    sealed class Scripted(IReadOnlyList<Result> passes, Action again, CancellationTokenSource stop)
        : IReconciler<StoreBackup>
    {
        int done;

        public async Task<Result> ReconcileAsync(StoreBackup entity, CancellationToken cancellation)
        {
            if (done == passes.Count)
                await stop.CancelAsync();
            else
                again();
            return done < passes.Count ? passes[done++] : Result.Done;
        }

        public void Forget(ObjectKey key) { }
    }

    sealed class Lines : ILogger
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
        ) => Written.Add(formatter(state, exception));
    }
}
