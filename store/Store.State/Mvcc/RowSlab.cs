using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Store.State.Mvcc;

/// <summary>
/// The address of a row in the <see cref="ValueCache"/>. It is a plain integer so that the garbage collector has no
/// reference to trace. Zero is the null address.
/// </summary>
/// <remarks>
/// <code>
///   bits 0-15    offset within the slab, in 8-byte words
///   bits 16-39   slot of the slab in the cache
///   bits 40-63   serial number of the slab
/// </code>
/// The serial number keeps a stale reader from using a newer slab in the same slot, where the offset could point into a
/// client's value.
/// </remarks>
readonly record struct RowAddress(nint Bits)
{
    const int OffsetBits = 16;
    const int SlotBits = 24;

    public int Slot => (int)(Bits >> OffsetBits) & ((1 << SlotBits) - 1);

    public int Offset => ((int)Bits & ((1 << OffsetBits) - 1)) * sizeof(long);

    /// <summary>The address of the start of the same slab.</summary>
    public RowAddress Start => new(Bits >> OffsetBits << OffsetBits);

    /// <summary>Returns the start address of a slab.</summary>
    /// <param name="slot">The slab's slot, which must be greater than zero.</param>
    public static RowAddress StartOf(int slot, long serial) =>
        new((nint)(((serial << SlotBits) | (uint)slot) << OffsetBits));

    public RowAddress At(int offset) => new(Start.Bits + offset / sizeof(long));
}

/// <summary>A link to a row that the writer can update while readers follow it.</summary>
struct RowLink
{
    volatile nint bits;

    public RowAddress Address
    {
        readonly get => new(bits);
        set => bits = value.Bits;
    }
}

/// <summary>The header that precedes each row in a slab.</summary>
struct RowHeader
{
    public RowLink Next;
    public long Main;
    public int Sub;
    public int Length;

    /// <summary>
    /// Whether the row has been read since the last eviction sweep. Updates are intentionally unsynchronized, because a
    /// lost update costs only one engine read.
    /// </summary>
    public bool Referenced;

    public bool Superseded;

    public readonly RowId Id => new(new(Main), Sub);
}

/// <summary>A block of memory that contains rows, each preceded by its <see cref="RowHeader"/>.</summary>
sealed class RowSlab(int capacity, RowAddress start)
{
    readonly byte[] bytes = GC.AllocateUninitializedArray<byte>(capacity);

    public RowAddress Start => start;

    public int Capacity => bytes.Length;

    public int Used { get; private set; }

    /// <summary>The size of the rows that have not been superseded, in bytes.</summary>
    public long LiveBytes { get; set; }

    public double LiveRatio => (double)LiveBytes / Capacity;

    static int HeaderBytes => Unsafe.SizeOf<RowHeader>();

    /// <summary>
    /// Returns the space that a row needs, including its header. Headers are word-aligned so that links are read and
    /// written atomically.
    /// </summary>
    public static int SpaceFor(int rowBytes) => HeaderBytes + ((rowBytes + sizeof(long) - 1) & -sizeof(long));

    public ref RowHeader HeaderAt(int offset) => ref MemoryMarshal.AsRef<RowHeader>(bytes.AsSpan(offset));

    public Memory<byte> RowAt(int offset) => bytes.AsMemory(offset + HeaderBytes, HeaderAt(offset).Length);

    /// <summary>Allocates space for a row and returns its offset. The caller must write the row's bytes.</summary>
    public int Allocate(RowId id, int length)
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
