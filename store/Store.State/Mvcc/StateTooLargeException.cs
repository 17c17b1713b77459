namespace Store.State.Mvcc;

/// <summary>The stored state was not loaded, because it would exhaust the memory.</summary>
public sealed class StateTooLargeException() : Exception("the state does not fit into memory")
{
    internal static void ThrowIfAbove(long bytes, long ceiling)
    {
        if (bytes > ceiling)
            throw new StateTooLargeException();
    }
}
