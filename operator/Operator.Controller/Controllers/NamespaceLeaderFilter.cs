using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;

namespace Operator.Controller.Controllers;

/// <summary>Skips objects in namespaces that another installation manages, and records an event.</summary>
sealed class NamespaceLeaderFilter<T>(
    IReconciler<T> inner,
    NamespaceLeadership leadership,
    Caches caches,
    EventRecorder events
) : IReconciler<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    static readonly TimeSpan RecheckInterval = TimeSpan.FromSeconds(10);

    public async Task<Result> ReconcileAsync(T entity, CancellationToken cancellation)
    {
        // A StoreTenant and its restores belong to the installation that manages its cluster.
        var tenant = entity is StoreRestore restore ? caches.TenantOf(restore) : entity as StoreTenant;
        var @namespace = tenant?.HostCluster.Namespace ?? entity.Metadata.NamespaceProperty;
        if (await leadership.FindConflictAsync(@namespace, cancellation) is not { } conflict)
            return await inner.ReconcileAsync(entity, cancellation);
        events.Warning(entity, "ManagedByAnotherOperator", conflict);
        return Result.After(RecheckInterval);
    }

    public void Forget(ObjectKey key) => inner.Forget(key);
}
