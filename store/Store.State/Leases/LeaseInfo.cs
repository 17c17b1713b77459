using Google.Protobuf;
using Store.State.Mvcc;

namespace Store.State.Leases;

/// <summary>The replicated state of a lease. Only the leader tracks its expiration time.</summary>
public sealed class LeaseInfo(LeaseId id, long grantedSeconds, long remainingSeconds)
{
    const int KeysPerPage = 256;

    /// <summary>The number of the lease's set in <see cref="Keys"/>, or zero until a key is attached.</summary>
    long set;

    public LeaseId Id => id;

    public long GrantedSeconds => grantedSeconds;

    /// <summary>The ID of the tenant whose user granted the lease, or 0.</summary>
    public uint Tenant { get; init; }

    /// <summary>
    /// The remaining TTL at the leader's last checkpoint. It is zero if there has been no checkpoint since the lease
    /// was granted or renewed, in which case the full TTL applies.
    /// </summary>
    public long RemainingSeconds { get; internal set; } = remainingSeconds;

    public int KeyCount { get; private set; }

    /// <summary>The total size of all attached keys, in bytes.</summary>
    public long KeyBytes { get; private set; }

    /// <summary>Returns up to <paramref name="maxCount"/> attached keys that sort after the given key.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> KeysAfter(ReadOnlySpan<byte> key, int maxCount) =>
        [.. KeysFrom([.. key, 0], maxCount)];

    /// <summary>Stores the attached keys. It is shared by the leases of a table.</summary>
    internal LeaseKeys? Keys { get; set; }

    /// <summary>The smallest span that contains all attached keys, of which there must be at least one.</summary>
    internal KeySpan Span =>
        new(
            ByteString.CopyFrom(FirstFrom([])),
            ByteString.CopyFrom([.. Keys!.Page(set, from: [], maxCount: 1, descending: true)[0], 0])
        );

    /// <summary>The attached keys in sorted order. They may be detached during the enumeration.</summary>
    internal IEnumerable<byte[]> AttachedKeys
    {
        get
        {
            for (
                var page = KeysFrom([], KeysPerPage);
                page is [.., var last];
                page = KeysFrom([.. last, 0], KeysPerPage)
            )
                foreach (var key in page)
                    yield return key;
        }
    }

    internal List<byte[]> KeysFrom(byte[] key, int maxCount) => KeyCount == 0 ? [] : Keys!.Page(set, key, maxCount);

    /// <summary>Returns the first attached key that is greater than or equal to the given key.</summary>
    internal byte[]? FirstFrom(byte[] key) => KeysFrom(key, maxCount: 1).FirstOrDefault();

    internal void Attach(ReadOnlySpan<byte> key)
    {
        Keys ??= new LeaseKeys();
        if (set == 0)
            set = Keys.NewSet();
        if (Keys.Add(set, key))
            (KeyCount, KeyBytes) = (KeyCount + 1, KeyBytes + key.Length);
    }

    internal void Detach(ReadOnlySpan<byte> key)
    {
        if (KeyCount > 0 && Keys!.Remove(set, key))
            (KeyCount, KeyBytes) = (KeyCount - 1, KeyBytes - key.Length);
    }
}
