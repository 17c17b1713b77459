using Operator.Controller.KubernetesApi;

namespace Operator.Controller.Queues;

/// <summary>A queue that serves namespaces round-robin. A tenant with many StoreClusters delays another tenant by at
/// most one reconcile.</summary>
sealed class FairQueue
{
    readonly Dictionary<string, Queue<ObjectKey>> waiting = new(StringComparer.Ordinal);

    /// <summary>The round-robin order of the namespaces that have queued keys. Each namespace appears once.</summary>
    readonly Queue<string> namespaces = new();

    public void Add(ObjectKey key)
    {
        if (!waiting.TryGetValue(key.Namespace, out var keys))
        {
            waiting[key.Namespace] = keys = new Queue<ObjectKey>();
            namespaces.Enqueue(key.Namespace);
        }

        keys.Enqueue(key);
    }

    /// <summary>Removes and returns the next key. The queue must not be empty.</summary>
    public ObjectKey Take()
    {
        var next = namespaces.Dequeue();
        var key = waiting[next].Dequeue();
        if (waiting[next].Count > 0)
            namespaces.Enqueue(next);
        else
            waiting.Remove(next);
        return key;
    }
}
