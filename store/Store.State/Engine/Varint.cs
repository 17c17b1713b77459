using System.Runtime.CompilerServices;

namespace Store.State.Engine;

/// <summary>Reads and writes protobuf varints.</summary>
public static class Varint
{
    /// <summary>Returns the encoded size of a number, from 1 to 10 bytes.</summary>
    public static int Size(ulong number) => (63 - System.Numerics.BitOperations.LeadingZeroCount(number | 1)) / 7 + 1;

    /// <summary>Writes a number and returns the number of bytes written.</summary>
    public static int Write(Span<byte> buffer, ulong number)
    {
        var at = 0;
        for (; number >= 0x80; number >>= 7)
            buffer[at++] = (byte)(number | 0x80);
        buffer[at++] = (byte)number;
        return at;
    }

    /// <summary>Writes a number and advances the buffer past it.</summary>
    public static void Write(scoped ref Span<byte> buffer, ulong number) => buffer = buffer[Write(buffer, number)..];

    /// <summary>Reads a number that this program has written, and advances the offset past it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static long ReadTrusted(ReadOnlySpan<byte> bytes, scoped ref int offset)
    {
        long part = bytes[offset++];
        var number = part & 0x7f;
        for (var shift = 7; part >= 0x80; shift += 7)
        {
            part = bytes[offset++];
            number |= (part & 0x7f) << shift;
        }
        return number;
    }

    /// <summary>
    /// Tries to read a number. Returns <c>false</c> if the input is truncated or the number exceeds 64 bits.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead(scoped ref ReadOnlySpan<byte> bytes, out ulong number)
    {
        number = 0;
        for (int at = 0, shift = 0; at < bytes.Length && shift < 64; at++, shift += 7)
        {
            number |= (ulong)(bytes[at] & 0x7f) << shift;
            if (bytes[at] >= 0x80)
                continue;
            bytes = bytes[(at + 1)..];
            return true;
        }
        return false;
    }
}
