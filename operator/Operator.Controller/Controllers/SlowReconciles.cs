using Operator.Controller.KubernetesApi;

namespace Operator.Controller.Controllers;

/// <summary>
/// Moves slow reconciles from the workers to the background, so that unresponsive members delay only their own
/// StoreCluster.
/// </summary>
/// <remarks>
/// 1. After 250 ms, a reconcile continues in the background, and its worker takes the next key.
/// 2. If the previous reconcile of an object was slow, the next reconcile starts in the background.
/// 3. The number of background reconciles is limited in total and per namespace. A reconcile that gets no slot is
///    canceled and requeued.
/// 4. The first background reconcile in each namespace may use a reserved slot, so that a tenant with a few namespaces
///    cannot starve other tenants.
/// </remarks>
sealed class SlowReconciles(TimeProvider time)
{
    const int MaxRunning = 64,
        MaxPerNamespace = 16,
        MaxWithReserve = 128;

    static readonly TimeSpan SlowThreshold = TimeSpan.FromMilliseconds(250);

    readonly Lock gate = new();
    readonly Dictionary<ObjectKey, Task> running = [];
    readonly HashSet<ObjectKey> slowKeys = [];

    /// <summary>
    /// Returns whether the last reconcile of <paramref name="key"/> was slow and no background slot is available for
    /// it.
    /// </summary>
    public bool MustWait(ObjectKey key)
    {
        lock (gate)
            return slowKeys.Contains(key) && !HasCapacity(key);
    }

    /// <summary>Starts a reconcile, and returns once it has finished or has moved to the background.</summary>
    /// <param name="begin">Starts the reconcile, which must stop promptly when it is canceled.</param>
    /// <returns><c>false</c> if the reconcile was canceled and must be requeued.</returns>
    public async Task<bool> RunAsync(ObjectKey key, Func<CancellationToken, Task> begin, CancellationToken cancellation)
    {
        var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var reconcile = begin(end.Token);
        bool slow;
        lock (gate)
            slow = slowKeys.Contains(key);
        if (!slow)
        {
            await reconcile
                .WaitAsync(SlowThreshold, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (reconcile.IsCompleted)
            {
                end.Dispose();
                return true;
            }
        }

        lock (gate)
        {
            slowKeys.Add(key);
            if (HasCapacity(key))
            {
                running[key] = CompleteInBackgroundAsync(key, reconcile, end);
                return true;
            }
        }

        await end.CancelAsync();
        await reconcile.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        end.Dispose();
        return false;
    }

    /// <summary>Waits for all background reconciles to finish.</summary>
    public Task DrainAsync()
    {
        lock (gate)
            return Task.WhenAll([.. running.Values]);
    }

    bool HasCapacity(ObjectKey key)
    {
        var namespaceCount = running.Keys.Count(other => other.Namespace == key.Namespace);
        return namespaceCount < MaxPerNamespace && running.Count < (namespaceCount == 0 ? MaxWithReserve : MaxRunning);
    }

    async Task CompleteInBackgroundAsync(ObjectKey key, Task reconcile, CancellationTokenSource end)
    {
        var started = time.GetTimestamp();
        // Yield so that the rest of this method does not run under the caller's lock.
        await Task.Yield();
        await reconcile.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        end.Dispose();
        lock (gate)
        {
            running.Remove(key);
            if (time.GetElapsedTime(started) < SlowThreshold)
                slowKeys.Remove(key);
        }
    }
}
