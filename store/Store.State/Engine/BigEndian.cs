using System.Buffers.Binary;

namespace Store.State.Engine;

/// <summary>Encodes numbers in eight big-endian bytes, for rows that are rarely written.</summary>
static class BigEndian
{
    public static byte[] GetBytes(long number) => GetBytes((ulong)number);

    public static byte[] GetBytes(ulong number)
    {
        var bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return bytes;
    }
}
