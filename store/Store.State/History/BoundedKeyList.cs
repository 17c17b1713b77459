namespace Store.State.History;

/// <summary>Collects the keys that a restore leaves unchanged, up to the number that fits in one response.</summary>
public sealed class BoundedKeyList<T>
{
    const int MaxKeys = 1_000,
        MaxNamesBytes = 256 << 10;

    readonly List<T> first = [];
    long namesBytes;

    public IReadOnlyList<T> First => first;

    public void Add(T key, int nameBytes)
    {
        namesBytes += nameBytes;
        if (first.Count < MaxKeys && namesBytes <= MaxNamesBytes)
            first.Add(key);
    }
}
