namespace Store.State;

/// <summary>A lease as the log tells of it; when it runs out is the leader's affair.</summary>
public sealed class LeaseInfo(LeaseId id, long grantedSeconds, long remainingSeconds)
{
    static readonly Comparer<byte[]> KeyOrder = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    SortedSet<byte[]>? keys;

    public LeaseId Id => id;

    public long GrantedSeconds => grantedSeconds;

    /// <summary>What a leader has last checkpointed as left; zero when none has, or since the lease was renewed: count
    /// from the full time then.</summary>
    public long RemainingSeconds { get; internal set; } = remainingSeconds;

    public int KeyCount => keys?.Count ?? 0;

    /// <summary>Of all attached keys together.</summary>
    public long KeyBytes { get; private set; }

    /// <summary>The first attached keys behind this one.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> KeysBehind(ReadOnlySpan<byte> key, int countMax) =>
        From([.. key, 0]) is { } rest ? [.. rest.Take(countMax)] : [];

    /// <summary>The first attached key that is not before this one.</summary>
    internal byte[]? FirstFrom(byte[] key) => From(key)?.Min;

    /// <summary>Attached keys, sorted. There may be millions: nothing is copied, so walk them before the next
    /// apply.</summary>
    internal IReadOnlyCollection<byte[]> AttachedKeys => keys is null ? [] : keys;

    SortedSet<byte[]>? From(byte[] key) =>
        keys?.Max is { } last && KeyOrder.Compare(key, last) <= 0 ? keys.GetViewBetween(key, last) : null;

    internal void Attach(byte[] key)
    {
        if ((keys ??= new(KeyOrder)).Add(key))
            KeyBytes += key.Length;
    }

    internal void Detach(byte[] key)
    {
        if (keys?.Remove(key) == true)
            KeyBytes -= key.Length;
    }
}
