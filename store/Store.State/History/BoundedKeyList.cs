namespace Store.State;

/// <summary>The first of the keys that a restore leaves as they are, so many that one message can tell them.</summary>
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
