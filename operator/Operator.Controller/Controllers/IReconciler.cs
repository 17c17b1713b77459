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

    /// <summary>The object is gone: forget what was remembered about it.</summary>
    void Forget(ObjectKey key);
}

/// <summary>How a pass ended, and when the next one is due.</summary>
readonly record struct Result(TimeSpan? Again, ReconcileError? Error)
{
    /// <summary>The controller has logged the error, in words of its own.</summary>
    public bool Logged { get; init; }

    /// <summary>Nothing until something changes.</summary>
    public static readonly Result Done = new(null, null);

    /// <summary>The delay is not zero, so that other objects are reconciled in between.</summary>
    public static readonly Result Soon = After(TimeSpan.FromMilliseconds(20));

    public static Result After(TimeSpan delay) => new(delay, null);

    /// <summary>Comes again with back-off, and with <see cref="Again"/> no later than that.</summary>
    public static Result Fail(ReconcileError error) => new(null, error);
}
