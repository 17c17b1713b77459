using k8s;
using k8s.Models;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;

namespace Operator.Controller.Controllers;

/// <summary>Reconciles objects of one kind, without knowledge of queues and watches.</summary>
interface IReconciler<T>
    where T : IKubernetesObject<V1ObjectMeta>
{
    Task<Result> ReconcileAsync(T entity, CancellationToken cancellation);

    /// <summary>Discards any state that is kept for an object after the object has been deleted.</summary>
    void Forget(ObjectKey key);
}

/// <summary>The outcome of a reconcile, and the delay until the next one.</summary>
readonly record struct Result(TimeSpan? RequeueAfter, ReconcileError? Error)
{
    /// <summary>Whether the reconciler has already logged the error.</summary>
    public bool Logged { get; init; }

    /// <summary>A result that does not requeue the object. The object is reconciled again when it changes.</summary>
    public static readonly Result Done = new(null, null);

    /// <summary>
    /// A result that requeues the object almost immediately. The short delay lets other objects be reconciled in
    /// between.
    /// </summary>
    public static readonly Result Soon = After(TimeSpan.FromMilliseconds(20));

    public static Result After(TimeSpan delay) => new(delay, null);

    /// <summary>
    /// Returns a result that requeues the object with backoff. If <see cref="RequeueAfter"/> is also set, it caps the
    /// delay.
    /// </summary>
    public static Result Fail(ReconcileError error) => new(null, error);
}
