using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Store.State.Mvcc;

/// <summary>
/// A block of memory outside the garbage collector's heap. This is the only unsafe code of the key index. A block must
/// not be used after it has been freed, which <see cref="IndexMemory"/> ensures.
/// </summary>
[SuppressMessage("ApiDesign", "RS0030", Justification = "The total of all threads affects no decision of the core")]
readonly unsafe struct NativeBlock
{
    const byte Poison = 0xDD;

    static long processBytes;

    readonly nint address;

    NativeBlock(nint address) => this.address = address;

    /// <summary>The total <see cref="Footprint"/> of the blocks of this process.</summary>
    public static long ProcessBytes => Interlocked.Read(ref processBytes);

    /// <summary>Whether blocks are overwritten when they are freed, so that a test notices a later use.</summary>
    public static bool PoisonsFreed { get; set; }

    public bool IsNull => address == 0;

    public Span<byte> Bytes => new((Header*)address + 1, ((Header*)address)->Length);

    /// <summary>The write cycle in which the block was allocated.</summary>
    public long Cycle => ((Header*)address)->Cycle;

    /// <summary>The link of a list of blocks. Readers never access it.</summary>
    public ref NativeBlock Next => ref ((Header*)address)->Next;

    /// <summary>The memory that the block takes, including the allocator's header and alignment.</summary>
    public int Footprint => (sizeof(Header) + Bytes.Length + sizeof(nint) + 15) & ~15;

    /// <summary>Allocates uninitialized memory.</summary>
    public static NativeBlock Allocate(int length, long cycle)
    {
        var header = (Header*)NativeMemory.Alloc((nuint)(sizeof(Header) + length));
        *header = new Header { Cycle = cycle, Length = length };
        var block = new NativeBlock((nint)header);
        Interlocked.Add(ref processBytes, block.Footprint);
        return block;
    }

    public void Free()
    {
        Interlocked.Add(ref processBytes, -Footprint);
        if (PoisonsFreed)
            NativeMemory.Fill((void*)address, (nuint)(sizeof(Header) + Bytes.Length), Poison);
        NativeMemory.Free((void*)address);
    }

    [StructLayout(LayoutKind.Sequential)]
    struct Header
    {
        public NativeBlock Next;
        public long Cycle;
        public int Length;
    }
}

/// <summary>The memory of all key indexes of this process.</summary>
public static class ProcessIndexes
{
    /// <summary>The size of the indexes, including the old versions that have not been freed.</summary>
    public static long Bytes => NativeBlock.ProcessBytes;

    /// <summary>Makes a use of freed memory fail, or return nonsense that a test notices.</summary>
    public static void PoisonFreedMemory() => NativeBlock.PoisonsFreed = true;
}
