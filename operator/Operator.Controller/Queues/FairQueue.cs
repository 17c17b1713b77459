using Operator.Controller.KubernetesApi;

namespace Operator.Controller.Queues;

/// <summary>A queue that serves namespaces round-robin. A tenant with many StoreClusters delays another tenant by at
/// most one reconcile.</summary>
sealed class FairQueue
{
    readonly Dictionary<string, Queue<ObjectKey>> waiting = new(StringComparer.Ordinal);

    /// <summary>Namespaces that have keys here, each once.</summary>
    readonly Queue<string> turns = new();

    public void Add(ObjectKey key)
    {
        if (!waiting.TryGetValue(key.Namespace, out var keys))
        {
            waiting[key.Namespace] = keys = new Queue<ObjectKey>();
            turns.Enqueue(key.Namespace);
        }

        keys.Enqueue(key);
    }

    /// <summary>There has to be one.</summary>
    public ObjectKey Take()
    {
        var turn = turns.Dequeue();
        var key = waiting[turn].Dequeue();
        if (waiting[turn].Count > 0)
            turns.Enqueue(turn);
        else
            waiting.Remove(turn);
        return key;
    }
}
