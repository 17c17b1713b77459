namespace Store.State;

/// <summary>The first keys that a restore leaves unchanged, as many as fit into one response.</summary>
public sealed class BoundedKeyList<T>
{
    const int Max = 1_000,
        NamesBytesMax = 256 << 10;

    readonly List<T> first = [];
    long namesBytes;

    public IReadOnlyList<T> First => first;

    public void Add(T key, int nameBytes)
    {
        namesBytes += nameBytes;
        if (first.Count < Max && namesBytes <= NamesBytesMax)
            first.Add(key);
    }
}
