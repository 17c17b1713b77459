namespace Store.State.Replicas;

/// <summary>Collects the items of one list in <see cref="Effects"/> until the host takes them.</summary>
sealed class EffectBuffer<T>
{
    List<T> items = [];

    public bool IsEmpty => items.Count == 0;

    public void Add(T item) => items.Add(item);

    /// <summary>Removes and returns all items. The caller owns the returned list.</summary>
    public IReadOnlyList<T> Take()
    {
        if (items.Count == 0)
            return Array.Empty<T>();
        var taken = items;
        items = [];
        return taken;
    }
}
