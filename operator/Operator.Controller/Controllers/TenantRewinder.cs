using System.Collections.Concurrent;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Operator.Controller.Members;
using Operator.Controller.Observers;
using Operator.Core.Restore;
using Operator.Core.Tenants;

namespace Operator.Controller.Controllers;

/// <summary>Observes the tenant of a StoreRestore, and sends the request that the restore needs next.</summary>
sealed class TenantRewinder(
    StoreTenantObserver observer,
    TenantHosts hosts,
    Caches caches,
    LeadershipGuard guard,
    TimeProvider time
)
{
    sealed record StartCall(string Uid, CancellationTokenSource Cancellation, Task<TenantRewindResponse> Response);

    /// <summary>
    /// The outstanding start requests, by StoreRestore. A request can take minutes, so it outlives the reconcile that
    /// sent it. Otherwise, one tenant could delay the restore of a whole cluster. A tenant has at most one request.
    /// </summary>
    readonly ConcurrentDictionary<ObjectKey, StartCall> starts = new();

    /// <summary>Advances the restore, and returns its new status.</summary>
    /// <param name="otherRestore">The name of another StoreRestore of this tenant that is in progress, if any.</param>
    public async Task<StoreRestoreStatus> AdvanceAsync(
        StoreRestore restore,
        string? otherRestore,
        CancellationToken cancellation
    )
    {
        var view = caches.TenantOf(restore) is { } tenant ? await observer.LocateAsync(tenant, cancellation) : null;
        var run = TenantRewindRun.Decide(
            restore,
            new TenantRewindContext(view, otherRestore),
            time.GetUtcNow().UtcDateTime
        );
        var key = ObjectKey.Of(restore);
        if (run.Status.IsFinished || (starts.TryGetValue(key, out var call) && call.Uid != restore.Metadata.Uid))
            Forget(key);
        var response = run.Request switch
        {
            TenantRewindCall.DryRun => await SendAsync(restore, view!, TenantRewindCall.DryRun, cancellation),
            TenantRewindCall.Start => await PollStartAsync(restore, view!),
            _ => null,
        };
        return response is null ? run.Status : run.Complete(restore, response, time.GetUtcNow().UtcDateTime);
    }

    /// <summary>Cancels the outstanding start request of a StoreRestore, if it has one.</summary>
    public void Forget(ObjectKey key)
    {
        if (!starts.TryRemove(key, out var call))
            return;
        call.Cancellation.Cancel();
        call.Cancellation.Dispose();
    }

    /// <summary>Sends the start request unless it is outstanding. Returns <c>null</c> until it completes.</summary>
    async Task<TenantRewindResponse?> PollStartAsync(StoreRestore restore, TenantView view)
    {
        var key = ObjectKey.Of(restore);
        if (!starts.TryGetValue(key, out var call))
        {
            guard.Require();
            var cancellation = CancellationTokenSource.CreateLinkedTokenSource(guard.Lost);
            var response = SendAsync(restore, view, TenantRewindCall.Start, cancellation.Token);
            call = new StartCall(restore.Metadata.Uid, cancellation, response);
            starts[key] = call;
        }

        if (!call.Response.IsCompleted)
            return null;
        Forget(key);
        return await call.Response;
    }

    async Task<TenantRewindResponse> SendAsync(
        StoreRestore restore,
        TenantView view,
        TenantRewindCall kind,
        CancellationToken cancellation
    ) =>
        hosts.Connect(view.Cluster!, cancellation) is { } client
            ? await client.RestoreAsync(view.Tenant.StoreName, restore, kind)
            : new TenantRewindResponse.Unknown("no member is available");
}
