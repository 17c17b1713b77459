using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Store.State;

/// <summary>
/// Where a row of the <see cref="ValueCache"/> stands: a number, so that the garbage collector has nothing to follow.
/// Zero is nowhere.
/// </summary>
/// <remarks>
/// bits 0-15   the offset in the slab, in words of 8 bytes
/// bits 16-39  the slab's slot in the cache
/// bits 40-63  how many slabs there were before. A reader that comes late does not take the next slab in the slot for
///             this one: there the offset may be in the middle of a client's value.
/// </remarks>
readonly record struct RowPlace(nint Bits)
{
    const int OffsetBits = 16;
    const int SlotBits = 24;

    public int Slot => (int)(Bits >> OffsetBits) & ((1 << SlotBits) - 1);

    public int Offset => ((int)Bits & ((1 << OffsetBits) - 1)) * sizeof(long);

    /// <summary>The first place of the same slab.</summary>
    public RowPlace Start => new(Bits >> OffsetBits << OffsetBits);

    /// <param name="slot">Above zero.</param>
    public static RowPlace StartOf(int slot, long serial) =>
        new((nint)(((serial << SlotBits) | (uint)slot) << OffsetBits));

    public RowPlace At(int offset) => new(Start.Bits + offset / sizeof(long));
}

/// <summary>A place that the writer changes while readers follow it.</summary>
struct RowLink
{
    volatile nint bits;

    public RowPlace Place
    {
        readonly get => new(bits);
        set => bits = value.Bits;
    }
}

/// <summary>What stands before each row in its slab.</summary>
struct RowHeader
{
    public RowLink Next;
    public long Main;
    public int Sub;
    public int Length;

    /// <summary>Read since the cache's hand last passed. Racy on purpose: a lost mark costs one read of the
    /// engine.</summary>
    public bool Referenced;

    public bool Superseded;

    public readonly RowId Id => new(new(Main), Sub);
}

/// <summary>A piece of memory full of rows, each behind its <see cref="RowHeader"/>.</summary>
sealed class RowSlab(int capacity, RowPlace start)
{
    readonly byte[] bytes = GC.AllocateUninitializedArray<byte>(capacity);

    public RowPlace Start => start;

    public int Capacity => bytes.Length;

    public int Used { get; private set; }

    /// <summary>Bytes of the rows that were not superseded.</summary>
    public long Live { get; set; }

    public double LiveShare => (double)Live / Capacity;

    static int HeaderBytes => Unsafe.SizeOf<RowHeader>();

    /// <summary>With its header. Headers begin at whole words, so that a link is read and written in one
    /// piece.</summary>
    public static int SpaceFor(int rowBytes) => HeaderBytes + ((rowBytes + sizeof(long) - 1) & -sizeof(long));

    public ref RowHeader HeaderAt(int offset) => ref MemoryMarshal.AsRef<RowHeader>(bytes.AsSpan(offset));

    public Memory<byte> RowAt(int offset) => bytes.AsMemory(offset + HeaderBytes, HeaderAt(offset).Length);

    /// <returns>The offset of the row, whose bytes are still to be written.</returns>
    public int Take(RowId id, int length)
    {
        var offset = Used;
        Used += SpaceFor(length);
        HeaderAt(offset) = new()
        {
            Main = id.Main.Value,
            Sub = id.Sub,
            Length = length,
        };
        return offset;
    }
}
