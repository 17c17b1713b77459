namespace Store.Net.Connections;

/// <summary>
/// Groups connections by their source address or tenant, oldest first. Every operation takes constant time, including
/// finding the source with the most connections. This class is not thread-safe.
/// </summary>
sealed class ConnectionsBySource
{
    readonly Dictionary<object, LinkedListNode<LinkedList<ConnectionSlot>>> groups = [];
    readonly Dictionary<int, LinkedList<LinkedList<ConnectionSlot>>> groupsBySize = [];
    int largestSize;

    public int Count { get; private set; }

    /// <summary>The largest group of connections from one source, or <c>null</c> if the collection is empty.</summary>
    public LinkedList<ConnectionSlot>? Largest => groupsBySize.GetValueOrDefault(largestSize)?.First!.Value;

    public LinkedList<ConnectionSlot>? Find(object source) => groups.GetValueOrDefault(source)?.Value;

    public int CountOf(object source) => Find(source)?.Count ?? 0;

    /// <summary>Adds a connection and returns the handle to pass to <see cref="Remove"/>.</summary>
    public LinkedListNode<ConnectionSlot> Add(ConnectionSlot slot)
    {
        if (groups.TryGetValue(slot.Owner, out var group))
            Unrank(group);
        else
            groups[slot.Owner] = group = new([]);
        var handle = group.Value.AddLast(slot);
        Rank(group);
        largestSize = Math.Max(largestSize, group.Value.Count);
        Count++;
        return handle;
    }

    /// <summary>
    /// Removes a connection. Returns <c>false</c> if the handle is <c>null</c> or has already been removed.
    /// </summary>
    public bool Remove(LinkedListNode<ConnectionSlot>? handle)
    {
        if (handle?.List is null)
            return false;
        var group = groups[handle.Value.Owner];
        Unrank(group);
        group.Value.Remove(handle);
        if (group.Value.Count == 0)
            groups.Remove(handle.Value.Owner);
        else
            Rank(group);
        if (!groupsBySize.ContainsKey(largestSize))
            largestSize--;
        Count--;
        return true;
    }

    void Rank(LinkedListNode<LinkedList<ConnectionSlot>> group)
    {
        if (!groupsBySize.TryGetValue(group.Value.Count, out var sameSize))
            groupsBySize[group.Value.Count] = sameSize = [];
        sameSize.AddLast(group);
    }

    void Unrank(LinkedListNode<LinkedList<ConnectionSlot>> group)
    {
        var sameSize = group.List!;
        sameSize.Remove(group);
        if (sameSize.Count == 0)
            groupsBySize.Remove(group.Value.Count);
    }
}
