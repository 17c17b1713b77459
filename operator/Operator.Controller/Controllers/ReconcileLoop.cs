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

/// <summary>
/// Runs workers that take keys from a queue, reconcile the corresponding objects, and requeue the keys.
/// </summary>
/// <param name="failureWriter">
/// Writes a failure to the object's status when the reconciler cannot do so itself. If <c>null</c>, such failures do
/// not appear in the status.
/// </param>
sealed partial class ReconcileLoop<T>(
    WorkQueue queue,
    ObjectCache<T> store,
    TimeProvider time,
    ILogger log,
    FailureStatusWriter? failureWriter = null
)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    static readonly TimeSpan ReconcileTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The requeue delay for a slow reconcile when no background slot is available.</summary>
    static readonly TimeSpan SlotRetryDelay = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a transient failure must persist before it is reported in the status. This keeps an API server restart
    /// from changing the status of every object.
    /// </summary>
    static readonly TimeSpan ReportFailureAfter = TimeSpan.FromSeconds(30);

    readonly ConcurrentDictionary<ObjectKey, ReconcileError> loggedErrors = new();

    /// <summary>
    /// The timestamp since which each object's reconciles have been failing. It is taken when the first failed
    /// reconcile ends, so any time that this reconcile spent hanging is not counted.
    /// </summary>
    readonly ConcurrentDictionary<ObjectKey, long> failingSince = new();
    readonly SlowReconciles slow = new(time);

    public async Task RunAsync(IReconciler<T> controller, int workers, CancellationToken cancellation)
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, workers)
                .Select(_ => Task.Run(() => WorkAsync(controller, cancellation), CancellationToken.None))
        );
        await slow.DrainAsync();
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

            if (slow.MustWait(key))
            {
                queue.Done(key);
                queue.AddAfter(key, SlotRetryDelay);
                continue;
            }

            if (!await slow.RunAsync(key, ending => ProcessAsync(controller, key, ending), cancellation))
                queue.AddAfter(key, SlotRetryDelay);
        }
    }

    async Task ProcessAsync(IReconciler<T> controller, ObjectKey key, CancellationToken cancellation)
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
        if (store.UnreadableAt(key) is { } unreadable)
        {
            await ReportFailureAsync(key, Reason.ObjectUnreadable, unreadable.Message, cancellation);
            return;
        }

        if (store.Get(key) is not { } entity)
        {
            queue.Forget(key);
            loggedErrors.TryRemove(key, out _);
            failingSince.TryRemove(key, out _);
            controller.Forget(key);
            return;
        }

        var started = time.GetTimestamp();
        OperatorMetrics.ReconcileStarted();
        try
        {
            using var limit = new CancellationTokenSource(ReconcileTimeout, time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
            var result = await controller.ReconcileAsync(entity, linked.Token);
            OperatorMetrics.ReconcileFinished(
                result switch
                {
                    { Error: not null } => "error",
                    { RequeueAfter: not null } => "requeue_after",
                    _ => "success",
                },
                time.GetElapsedTime(started)
            );
            failingSince.TryRemove(key, out _);
            LogErrorOnce(key, result);
            Schedule(key, result);
        }
        catch (Exception) when (cancellation.IsCancellationRequested)
        {
            // Cancellation does not always surface as OperationCanceledException, because gRPC throws its own type.
            OperatorMetrics.ReconcileFinished("requeue", time.GetElapsedTime(started));
        }
        catch (Exception failure)
        {
            // A failure for one object must not stop the worker, which other objects share.
            if (failure is OperationCanceledException)
                OperatorMetrics.Timeouts.Increment(OperatorMetrics.ControllerName);
            var unexpected = failure is not (HttpRequestException or IOException or OperationCanceledException);
            OperatorMetrics.ReconcileFinished("error", time.GetElapsedTime(started));
            if (unexpected)
            {
                LogReconcileFailed(failure, key);
                OperatorMetrics.Panics.Increment(OperatorMetrics.ControllerName);
            }
            else
                LogRetrying(typeof(T).Name, key, CauseOf(failure));
            queue.AddRateLimited(key);
            if (
                unexpected
                || time.GetElapsedTime(failingSince.GetOrAdd(key, time.GetTimestamp())) >= ReportFailureAfter
            )
                await ReportFailureAsync(key, Reason.ReconcileFailed, Describe(failure, unexpected), cancellation);
        }
    }

    static string Describe(Exception failure, bool unexpected)
    {
        if (unexpected)
            return $"reconcile failed with an unexpected error and will be retried ({failure.GetType().Name}:"
                + $" {failure.Message}); see the operator log for details";
        return $"reconcile failed and will be retried: {CauseOf(failure)}";
    }

    static string CauseOf(Exception failure) =>
        failure is OperationCanceledException
            ? $"timed out after {ReconcileTimeout.TotalSeconds:0} s"
            : failure.Message;

    /// <summary>
    /// Writes the failure to the object's status. A failed write is retried, because the status is the only place where
    /// the object's owner sees the failure.
    /// </summary>
    async Task ReportFailureAsync(ObjectKey key, Reason reason, string message, CancellationToken cancellation)
    {
        try
        {
            if (
                failureWriter is null
                || await failureWriter.WriteAsync<T>(key, reason, message, cancellation) is not { } rejected
            )
                return;
            LogRetrying(typeof(T).Name, key, rejected.Message);
        }
        catch (Exception failure)
            when (failure is HttpRequestException or IOException or JsonException or OperationCanceledException)
        {
            LogRetrying(typeof(T).Name, key, failure.Message);
        }

        queue.AddRateLimited(key);
    }

    /// <summary>
    /// Logs a reconcile error, unless the previous reconcile failed with the same error. Failed reconciles are retried
    /// indefinitely and would otherwise flood the log.
    /// </summary>
    void LogErrorOnce(ObjectKey key, Result result)
    {
        if (result is not { Error: { } error, Logged: false })
            loggedErrors.TryRemove(key, out _);
        else if (loggedErrors.GetValueOrDefault(key) != error)
            LogRetrying(typeof(T).Name, key, (loggedErrors[key] = error).Message);
    }

    void Schedule(ObjectKey key, Result result)
    {
        if (result.Error is null)
            queue.Forget(key);
        else
            queue.AddRateLimited(key);
        if (result.RequeueAfter is { } delay)
            queue.AddAfter(key, delay);
    }

    [LoggerMessage(LogLevel.Error, "{Cluster}: reconcile failed unexpectedly")]
    partial void LogReconcileFailed(Exception failure, ObjectKey cluster);

    [LoggerMessage(LogLevel.Warning, "{Kind} {Entity}: {Error}; retrying")]
    partial void LogRetrying(string kind, ObjectKey entity, string error);
}
