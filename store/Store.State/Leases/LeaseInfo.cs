using Google.Protobuf;
using Store.State.Mvcc;

namespace Store.State.Leases;

/// <summary>The replicated state of a lease. Only the leader tracks its expiration time.</summary>
public sealed class LeaseInfo(LeaseId id, long grantedSeconds, long remainingSeconds)
{
    static readonly Comparer<byte[]> KeyOrder = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    SortedSet<byte[]>? keys;

    public LeaseId Id => id;

    public long GrantedSeconds => grantedSeconds;

    /// <summary>The ID of the tenant whose user granted the lease, or 0.</summary>
    public uint Tenant { get; init; }

    /// <summary>
    /// The remaining TTL at the leader's last checkpoint. It is zero if there has been no checkpoint since the lease
    /// was granted or renewed, in which case the full TTL applies.
    /// </summary>
    public long RemainingSeconds { get; internal set; } = remainingSeconds;

    public int KeyCount => keys?.Count ?? 0;

    /// <summary>The total size of all attached keys, in bytes.</summary>
    public long KeyBytes { get; private set; }

    /// <summary>Returns up to <paramref name="maxCount"/> attached keys that sort after the given key.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> KeysAfter(ReadOnlySpan<byte> key, int maxCount) =>
        [.. KeysFrom([.. key, 0], maxCount)];

    /// <summary>The smallest span that contains all attached keys, of which there must be at least one.</summary>
    internal KeySpan Span => new(ByteString.CopyFrom(keys!.Min), ByteString.CopyFrom([.. keys.Max!, 0]));

    internal List<byte[]> KeysFrom(byte[] key, int maxCount) => From(key) is { } rest ? [.. rest.Take(maxCount)] : [];

    /// <summary>Returns the first attached key that is greater than or equal to the given key.</summary>
    internal byte[]? FirstFrom(byte[] key) => From(key)?.Min;

    /// <summary>
    /// The attached keys in sorted order. The collection is not copied, because it can contain millions of keys. The
    /// caller must finish enumerating it before the next entry is applied.
    /// </summary>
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
