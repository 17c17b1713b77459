using Operator.Controller.KubernetesApi;

namespace Operator.Controller.Controllers;

/// <summary>Moves slow reconciles off the workers, so that unresponsive members delay only their own
/// StoreCluster.</summary>
/// <remarks>
/// 1. After 250 ms, a reconcile continues in the background, and its worker takes the next key.
/// 2. A key that was slow starts in the background, until it is fast again.
/// 3. Background reconciles are limited in total and per namespace. One that finds no slot is canceled and requeued.
/// 4. The first of each namespace may use reserved slots, so that a tenant with a few namespaces cannot starve others.
/// </remarks>
sealed class SlowReconciles(TimeProvider time)
{
    const int MaxRunning = 64,
        MaxPerNamespace = 16,
        MaxWithReserve = 128;

    static readonly TimeSpan Quick = TimeSpan.FromMilliseconds(250);

    readonly Lock gate = new();
    readonly Dictionary<ObjectKey, Task> running = [];
    readonly HashSet<ObjectKey> known = [];

    /// <summary>Whether the last pass over it took long, and there is no room for another like it.</summary>
    public bool HasToWait(ObjectKey key)
    {
        lock (gate)
            return known.Contains(key) && !HasCapacity(key);
    }

    /// <summary>Returns when the worker may go on: the pass has ended, or goes on by itself.</summary>
    /// <param name="begin">The pass, which ends soon after it is cancelled.</param>
    /// <returns>False when it was broken off, and has to come again later.</returns>
    public async Task<bool> RunAsync(ObjectKey key, Func<CancellationToken, Task> begin, CancellationToken cancellation)
    {
        var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var reconcile = begin(end.Token);
        bool slow;
        lock (gate)
            slow = known.Contains(key);
        if (!slow)
        {
            await reconcile.WaitAsync(Quick, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (reconcile.IsCompleted)
            {
                end.Dispose();
                return true;
            }
        }

        lock (gate)
        {
            known.Add(key);
            if (HasCapacity(key))
            {
                running[key] = EndAsync(key, reconcile, end);
                return true;
            }
        }

        await end.CancelAsync();
        await reconcile.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        end.Dispose();
        return false;
    }

    /// <summary>Those that went on by themselves.</summary>
    public Task AllAsync()
    {
        lock (gate)
            return Task.WhenAll([.. running.Values]);
    }

    bool HasCapacity(ObjectKey key)
    {
        var ofNamespace = running.Keys.Count(other => other.Namespace == key.Namespace);
        return ofNamespace < MaxPerNamespace && running.Count < (ofNamespace == 0 ? MaxWithReserve : MaxRunning);
    }

    async Task EndAsync(ObjectKey key, Task reconcile, CancellationTokenSource end)
    {
        var started = time.GetTimestamp();
        // Not within the lock that the caller holds.
        await Task.Yield();
        await reconcile.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        end.Dispose();
        lock (gate)
        {
            running.Remove(key);
            if (time.GetElapsedTime(started) < Quick)
                known.Remove(key);
        }
    }
}
