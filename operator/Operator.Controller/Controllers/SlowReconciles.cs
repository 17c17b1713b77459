namespace Operator.Controller;

/// <summary>Passes that take long go on beside the workers: members that accept connections and never answer cost their
/// own StoreCluster time, and nobody else.</summary>
/// <remarks>
/// 1. a pass has taken a quarter of a second; its worker leaves it to itself here and takes the next key;
/// 2. whoever was slow the last time is left to itself from the beginning, until it is quick again;
/// 3. there is room for so many, and for fewer of one namespace. A key that finds none comes again later, and no worker
/// waits for it: a pass that has already begun is broken off;
/// 4. the first of a namespace finds room also beside these. Otherwise a tenant with a few namespaces would have the
/// passes of others broken off again and again.
/// </remarks>
sealed class SlowReconciles(TimeProvider time)
{
    const int Most = 64,
        MostOfNamespace = 16,
        MostWithFirst = 128;

    static readonly TimeSpan Quick = TimeSpan.FromMilliseconds(250);

    readonly Lock gate = new();
    readonly Dictionary<ObjectKey, Task> running = [];
    readonly HashSet<ObjectKey> known = [];

    /// <summary>Whether the last pass over it took long, and there is no room for another like it.</summary>
    public bool HasToWait(ObjectKey key)
    {
        lock (gate)
            return known.Contains(key) && !HasRoom(key);
    }

    /// <summary>Returns when the worker may go on: the pass has ended, or goes on by itself.</summary>
    /// <param name="begin">The pass, which ends soon after it is cancelled.</param>
    /// <returns>False when it was broken off, and has to come again later.</returns>
    public async Task<bool> RunAsync(ObjectKey key, Func<CancellationToken, Task> begin, CancellationToken cancellation)
    {
        var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var pass = begin(end.Token);
        bool slow;
        lock (gate)
            slow = known.Contains(key);
        if (!slow)
        {
            await pass.WaitAsync(Quick, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (pass.IsCompleted)
            {
                end.Dispose();
                return true;
            }
        }

        lock (gate)
        {
            known.Add(key);
            if (HasRoom(key))
            {
                running[key] = EndAsync(key, pass, end);
                return true;
            }
        }

        await end.CancelAsync();
        await pass.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        end.Dispose();
        return false;
    }

    /// <summary>Those that went on by themselves.</summary>
    public Task AllAsync()
    {
        lock (gate)
            return Task.WhenAll([.. running.Values]);
    }

    bool HasRoom(ObjectKey key)
    {
        var ofNamespace = running.Keys.Count(other => other.Namespace == key.Namespace);
        return ofNamespace < MostOfNamespace && running.Count < (ofNamespace == 0 ? MostWithFirst : Most);
    }

    async Task EndAsync(ObjectKey key, Task pass, CancellationTokenSource end)
    {
        var started = time.GetTimestamp();
        // Not within the lock that the caller holds.
        await Task.Yield();
        await pass.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        end.Dispose();
        lock (gate)
        {
            running.Remove(key);
            if (time.GetElapsedTime(started) < Quick)
                known.Remove(key);
        }
    }
}
