using System.Runtime.InteropServices;
using Google.Protobuf;

namespace Store.State;

/// <summary>
/// Hashes keys and IDs that clients choose. Their default hashes are predictable, so a client could put them all into
/// one bucket. The seed differs between processes, so nothing may depend on the order of the hashes.
/// </summary>
public sealed class SeededHash : IEqualityComparer<ByteString>, IEqualityComparer<long>, IEqualityComparer<ulong>
{
    public static SeededHash Comparer { get; } = new();

    /// <summary>
    /// Uses the hash of strings, which is the only one that .NET designs against deliberate collisions.
    /// </summary>
    public static int Of(ReadOnlySpan<byte> bytes) =>
        string.GetHashCode(MemoryMarshal.Cast<byte, char>(bytes), StringComparison.Ordinal)
        ^ (bytes.Length % 2 == 0 ? 0 : bytes[^1] + 1);

    public static int Of(long number) => Of(MemoryMarshal.AsBytes(new ReadOnlySpan<long>(in number)));

    public bool Equals(ByteString? x, ByteString? y) => x == y;

    public int GetHashCode(ByteString obj) => Of(obj.Span);

    public bool Equals(long x, long y) => x == y;

    public int GetHashCode(long obj) => Of(obj);

    public bool Equals(ulong x, ulong y) => x == y;

    public int GetHashCode(ulong obj) => Of((long)obj);
}
