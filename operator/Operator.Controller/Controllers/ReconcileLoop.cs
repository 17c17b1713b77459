using System.Collections.Concurrent;
using System.Text.Json;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Controller.Informers;
using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Queues;

namespace Operator.Controller.Controllers;

/// <summary>Workers that take keys from a queue, reconcile their objects, and requeue them.</summary>
/// <param name="notice">Writes into the status of an entity what no controller can; nobody does when it is
/// null.</param>
sealed partial class ReconcileLoop<T>(
    WorkQueue queue,
    ObjectCache<T> store,
    TimeProvider time,
    ILogger log,
    FailureStatusWriter? notice = null
)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    static readonly TimeSpan ReconcileTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Until there may be room for one more pass that takes long.</summary>
    static readonly TimeSpan Later = TimeSpan.FromSeconds(2);

    /// <summary>An API server that restarts is not told in the status of each object. What lasts longer is.</summary>
    static readonly TimeSpan Lasts = TimeSpan.FromSeconds(30);

    readonly ConcurrentDictionary<ObjectKey, ReconcileError> refusals = new();

    /// <summary>When the first pass ended of those that have failed in a row, as a timestamp. How long it hung does not
    /// count.</summary>
    readonly ConcurrentDictionary<ObjectKey, long> failing = new();
    readonly SlowReconciles slow = new(time);

    public async Task RunAsync(IReconciler<T> controller, int workers, CancellationToken cancellation)
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, workers)
                .Select(_ => Task.Run(() => WorkAsync(controller, cancellation), CancellationToken.None))
        );
        await slow.AllAsync();
    }

    async Task WorkAsync(IReconciler<T> controller, CancellationToken cancellation)
    {
        while (true)
        {
            ObjectKey key;
            try
            {
                key = await queue.TakeAsync(cancellation);
            }
            catch (OperationCanceledException)
            {
                return;
            }

            if (slow.HasToWait(key))
            {
                queue.Done(key);
                queue.AddAfter(key, Later);
                continue;
            }

            if (!await slow.RunAsync(key, ending => TakeAsync(controller, key, ending), cancellation))
                queue.AddAfter(key, Later);
        }
    }

    async Task TakeAsync(IReconciler<T> controller, ObjectKey key, CancellationToken cancellation)
    {
        try
        {
            await ReconcileAsync(controller, key, cancellation);
        }
        finally
        {
            queue.Done(key);
        }
    }

    async Task ReconcileAsync(IReconciler<T> controller, ObjectKey key, CancellationToken cancellation)
    {
        if (store.UnreadableAt(key) is { } flaw)
        {
            await NoteAsync(key, Reason.ObjectUnreadable, flaw.Why, cancellation);
            return;
        }

        if (store.Get(key) is not { } entity)
        {
            queue.Forget(key);
            refusals.TryRemove(key, out _);
            failing.TryRemove(key, out _);
            controller.Forget(key);
            return;
        }

        var started = time.GetTimestamp();
        OperatorMetrics.ReconcileStarted();
        try
        {
            using var limit = new CancellationTokenSource(ReconcileTimeout, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
            var result = await controller.ReconcileAsync(entity, either.Token);
            OperatorMetrics.ReconcileFinished(
                result switch
                {
                    { Error: not null } => "error",
                    { Again: not null } => "requeue_after",
                    _ => "success",
                },
                time.GetElapsedTime(started)
            );
            failing.TryRemove(key, out _);
            LogRefusal(key, result);
            Schedule(key, result);
        }
        catch (Exception) when (cancellation.IsCancellationRequested)
        {
            // Not always an OperationCanceledException: gRPC has its own.
            OperatorMetrics.ReconcileFinished("requeue", time.GetElapsedTime(started));
        }
        catch (Exception failure)
        {
            // One object's bad luck must not take the others' worker with it.
            LogReconcileFailed(failure, key);
            if (failure is OperationCanceledException)
                OperatorMetrics.Timeouts.Increment(OperatorMetrics.ControllerName);
            var unexpected = failure is not (HttpRequestException or IOException or OperationCanceledException);
            OperatorMetrics.ReconcileFinished("error", time.GetElapsedTime(started));
            if (unexpected)
                OperatorMetrics.Panics.Increment(OperatorMetrics.ControllerName);
            queue.AddRateLimited(key);
            if (unexpected || time.GetElapsedTime(failing.GetOrAdd(key, time.GetTimestamp())) >= Lasts)
                await NoteAsync(key, Reason.ReconcileFailed, Describe(failure, unexpected), cancellation);
        }
    }

    static string Describe(Exception failure, bool unexpected)
    {
        if (unexpected)
            return $"the operator fails on what this object says, and tries again ({failure.GetType().Name}:"
                + $" {failure.Message}); its log says where";
        var timeout = $"a pass took longer than {ReconcileTimeout.TotalSeconds:0} s";
        var cause = failure is OperationCanceledException ? timeout : failure.Message;
        return $"the operator cannot look after this object, and tries again: {cause}";
    }

    /// <summary>A refusal is tried again: nothing else tells the object's owner.</summary>
    async Task NoteAsync(ObjectKey key, Reason reason, string why, CancellationToken cancellation)
    {
        try
        {
            if (notice is null || await notice.WriteAsync<T>(key, reason, why, cancellation) is not { } refused)
                return;
            LogRefused(typeof(T).Name, key, refused.Message);
        }
        catch (Exception failure)
            when (failure is HttpRequestException or IOException or JsonException or OperationCanceledException)
        {
            LogRefused(typeof(T).Name, key, failure.Message);
        }

        queue.AddRateLimited(key);
    }

    /// <summary>Once, and again only when it is another, or after a pass that went well: it is tried for as long as it
    /// takes.</summary>
    void LogRefusal(ObjectKey key, Result result)
    {
        if (result is not { Error: { } error, Logged: false })
            refusals.TryRemove(key, out _);
        else if (refusals.GetValueOrDefault(key) != error)
            LogRefused(typeof(T).Name, key, (refusals[key] = error).Message);
    }

    void Schedule(ObjectKey key, Result result)
    {
        if (result.Error is null)
            queue.Forget(key);
        else
            queue.AddRateLimited(key);
        if (result.Again is { } delay)
            queue.AddAfter(key, delay);
    }

    [LoggerMessage(LogLevel.Error, "{Cluster}: the pass failed unexpectedly")]
    partial void LogReconcileFailed(Exception failure, ObjectKey cluster);

    [LoggerMessage(LogLevel.Warning, "{Kind} {Entity}: {Error}; it is tried again")]
    partial void LogRefused(string kind, ObjectKey entity, string error);
}
