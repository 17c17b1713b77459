using System.Buffers.Binary;

namespace Store.State;

/// <summary>Encodes numbers in eight big-endian bytes, for rows that are rarely written.</summary>
static class BigEndian
{
    public static byte[] Of(long number) => Of((ulong)number);

    public static byte[] Of(ulong number)
    {
        var bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number);
        return bytes;
    }
}
