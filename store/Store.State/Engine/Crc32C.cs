using System.Numerics;
using System.Runtime.InteropServices;

namespace Store.State.Engine;

/// <summary>Computes CRC-32C (Castagnoli) checksums, using the CPU's CRC instruction if available.</summary>
public static class Crc32C
{
    /// <summary>The initial value to pass to <see cref="Add"/>.</summary>
    public const uint Start = uint.MaxValue;

    /// <summary>Computes the checksum of a single buffer.</summary>
    public static uint Compute(ReadOnlySpan<byte> data) => Finish(Add(Start, data));

    /// <summary>Computes the checksum of an 8-byte salt followed by the data.</summary>
    public static uint Compute(ulong salt, ReadOnlySpan<byte> data) =>
        Finish(Add(BitOperations.Crc32C(Start, salt), data));

    /// <summary>Adds data to a running checksum. Call <see cref="Finish"/> to get the final value.</summary>
    public static uint Add(uint crc, ReadOnlySpan<byte> data)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(data);
        foreach (var word in words)
            crc = BitOperations.Crc32C(crc, word);
        foreach (var b in data[(words.Length * sizeof(ulong))..])
            crc = BitOperations.Crc32C(crc, b);
        return crc;
    }

    public static uint Finish(uint crc) => ~crc;
}
