using System.Collections;

namespace Store.State.Watch;

/// <summary>A list that is too large for memory. Each use, including <see cref="Count"/>, reads it again.</summary>
public class LazyList<T>(IEnumerable<T> items) : IReadOnlyList<T>
{
    public int Count => items.Count();

    public T this[int index] => items.ElementAt(index);

    public IEnumerator<T> GetEnumerator() => items.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
