using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Store.State.Mvcc;

/// <summary>
/// The separator keys of an inner node. Each separator is less than or equal to the first key of its child and greater
/// than all keys of the previous child. The first separator is never compared. Instances are immutable and shared by
/// all copies of a node.
/// </summary>
/// <remarks>
/// Each key is a separate array. In measurements, dereferencing five of these arrays took longer than all other work in
/// a put. The first eight bytes after the common prefix of each key are therefore stored inline as an integer. The full
/// key is read only if that integer matches.
/// </remarks>
sealed class Separators
{
    public static readonly Separators None = new([]);

    readonly byte[][] keys;
    readonly int commonBytes;
    readonly AbbreviatedKeys abbreviatedKeys;

    public Separators(byte[][] keys)
    {
        this.keys = keys;
        if (keys.Length < 2)
            return;
        commonBytes = keys[1].AsSpan().CommonPrefixLength(keys[^1]);
        for (var slot = 1; slot < keys.Length; slot++)
            abbreviatedKeys[slot] = Abbreviate(keys[slot].AsSpan(commonBytes));
    }

    public ReadOnlySpan<byte[]> Keys => keys;

    /// <summary>Returns the slot of the child that would contain the key.</summary>
    public int SlotOf(ReadOnlySpan<byte> key)
    {
        if (keys.Length < 2)
            return 0;
        var common = keys[1].AsSpan(0, commonBytes);
        if (!key.StartsWith(common))
            return key.SequenceCompareTo(common) < 0 ? 0 : keys.Length - 1;
        var abbreviated = Abbreviate(key[commonBytes..]);
        int low = 1,
            high = keys.Length;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (
                abbreviatedKeys[middle] < abbreviated
                || (abbreviatedKeys[middle] == abbreviated && keys[middle].AsSpan().SequenceCompareTo(key) <= 0)
            )
                low = middle + 1;
            else
                high = middle;
        }
        return low - 1;
    }

    /// <summary>
    /// Returns the first eight bytes as a zero-padded big-endian integer. A smaller integer implies a smaller key.
    /// </summary>
    static ulong Abbreviate(ReadOnlySpan<byte> rest)
    {
        if (rest.Length >= sizeof(ulong))
            return BinaryPrimitives.ReadUInt64BigEndian(rest);
        ulong abbreviated = 0;
        for (var at = 0; at < rest.Length; at++)
            abbreviated |= (ulong)rest[at] << (56 - 8 * at);
        return abbreviated;
    }

    [InlineArray(InnerNode.Capacity)]
    struct AbbreviatedKeys
    {
        ulong first;
    }
}
