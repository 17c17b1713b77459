using System.Net;

namespace Store.Net.Connections;

/// <summary>Connections grouped by source address, oldest first. Every operation takes constant time, including finding
/// the source that has the most. Not thread-safe.</summary>
sealed class ConnectionsBySource
{
    readonly Dictionary<IPAddress, LinkedListNode<LinkedList<ConnectionSlot>>> groups = [];
    readonly Dictionary<int, LinkedList<LinkedList<ConnectionSlot>>> groupsBySize = [];
    int largestSize;

    public int Count { get; private set; }

    /// <summary>The connections of the source that has the most, or null if there are none.</summary>
    public LinkedList<ConnectionSlot>? Largest => groupsBySize.GetValueOrDefault(largestSize)?.First!.Value;

    public LinkedList<ConnectionSlot>? Of(IPAddress source) => groups.GetValueOrDefault(source)?.Value;

    public int CountOf(IPAddress source) => Of(source)?.Count ?? 0;

    /// <returns>The handle for <see cref="Remove"/>.</returns>
    public LinkedListNode<ConnectionSlot> Add(ConnectionSlot slot)
    {
        if (groups.TryGetValue(slot.Source, out var group))
            Unrank(group);
        else
            groups[slot.Source] = group = new([]);
        var handle = group.Value.AddLast(slot);
        Rank(group);
        largestSize = Math.Max(largestSize, group.Value.Count);
        Count++;
        return handle;
    }

    /// <summary>False if the handle is null or was removed before.</summary>
    public bool Remove(LinkedListNode<ConnectionSlot>? handle)
    {
        if (handle?.List is null)
            return false;
        var group = groups[handle.Value.Source];
        Unrank(group);
        group.Value.Remove(handle);
        if (group.Value.Count == 0)
            groups.Remove(handle.Value.Source);
        else
            Rank(group);
        if (!groupsBySize.ContainsKey(largestSize))
            largestSize--;
        Count--;
        return true;
    }

    void Rank(LinkedListNode<LinkedList<ConnectionSlot>> group)
    {
        if (!groupsBySize.TryGetValue(group.Value.Count, out var equals))
            groupsBySize[group.Value.Count] = equals = [];
        equals.AddLast(group);
    }

    void Unrank(LinkedListNode<LinkedList<ConnectionSlot>> group)
    {
        var equals = group.List!;
        equals.Remove(group);
        if (equals.Count == 0)
            groupsBySize.Remove(group.Value.Count);
    }
}
