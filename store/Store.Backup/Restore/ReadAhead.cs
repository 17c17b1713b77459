namespace Store.Backup.Restore;

/// <summary>Runs the tasks for the items after the one that a single reader has reached.</summary>
/// <param name="cost">Returns an item's share of the <paramref name="budget"/> for started items.</param>
sealed class ReadAhead<T>(int count, Func<int, Task<T>> start, Func<int, long> cost, long budget)
{
    readonly Queue<Task<T>> started = [];

    /// <summary>The index of the first task in <see cref="started"/>.</summary>
    int first;
    long used;

    /// <summary>Returns an item, and forgets those before it. An earlier item starts over.</summary>
    public Task<T> Get(int index)
    {
        if (index < first || index >= first + started.Count)
        {
            started.Clear();
            (first, used) = (index, 0);
        }
        for (; first < index; first++)
        {
            _ = started.Dequeue();
            used -= cost(first);
        }
        for (var next = first + started.Count; next < count && (next == index || used + cost(next) <= budget); next++)
        {
            started.Enqueue(start(next));
            used += cost(next);
        }
        return started.Peek();
    }

    /// <summary>Like <see cref="Get"/>, but the caller owns the result, so the item is never returned again.</summary>
    public Task<T> Take(int index)
    {
        var task = Get(index);
        _ = started.Dequeue();
        used -= cost(first++);
        return task;
    }

    /// <summary>Waits for the started tasks, whatever their results.</summary>
    public Task DrainAsync() =>
        Task.WhenAll(started).ContinueWith(static all => _ = all.Exception, TaskScheduler.Default);
}
