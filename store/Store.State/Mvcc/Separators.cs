using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Store.State;

/// <summary>
/// The keys between the children of an inner node: all keys of a child are at or above its separator, and all of the
/// child before are below. The first is never compared. They never change, so all copies of a node share them.
/// </summary>
/// <remarks>
/// Each key is an array somewhere in memory, and to fetch five of them took longer than the rest of a put. So the eight
/// bytes behind what all keys begin with stand here as numbers. Only a key with the same number is fetched.
/// </remarks>
sealed class Separators
{
    public static readonly Separators None = new([]);

    readonly byte[][] keys;
    readonly int commonBytes;
    readonly Heads heads;

    public Separators(byte[][] keys)
    {
        this.keys = keys;
        if (keys.Length < 2)
            return;
        commonBytes = keys[1].AsSpan().CommonPrefixLength(keys[^1]);
        for (var slot = 1; slot < keys.Length; slot++)
            heads[slot] = HeadOf(keys[slot].AsSpan(commonBytes));
    }

    public ReadOnlySpan<byte[]> Keys => keys;

    /// <summary>The slot of the child that holds the key if any does.</summary>
    public int SlotOf(ReadOnlySpan<byte> key)
    {
        if (keys.Length < 2)
            return 0;
        var common = keys[1].AsSpan(0, commonBytes);
        if (!key.StartsWith(common))
            return key.SequenceCompareTo(common) < 0 ? 0 : keys.Length - 1;
        var head = HeadOf(key[commonBytes..]);
        int low = 1,
            high = keys.Length;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (heads[middle] < head || (heads[middle] == head && keys[middle].AsSpan().SequenceCompareTo(key) <= 0))
                low = middle + 1;
            else
                high = middle;
        }
        return low - 1;
    }

    /// <summary>The first eight bytes, with zeros behind fewer. A smaller number means a smaller key.</summary>
    static ulong HeadOf(ReadOnlySpan<byte> rest)
    {
        if (rest.Length >= sizeof(ulong))
            return BinaryPrimitives.ReadUInt64BigEndian(rest);
        ulong head = 0;
        for (var at = 0; at < rest.Length; at++)
            head |= (ulong)rest[at] << (56 - 8 * at);
        return head;
    }

    [InlineArray(InnerNode.Capacity)]
    struct Heads
    {
        ulong first;
    }
}
