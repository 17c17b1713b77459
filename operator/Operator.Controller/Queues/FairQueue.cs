namespace Operator.Controller;

/// <summary>Keys in the order in which they are taken: one of each namespace after the other. Who has a thousand
/// StoreClusters delays another's only one by no more than a pass.</summary>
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
