using System.Buffers.Binary;
using Store.Protocol;
using Store.Raft;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>
/// The applied index, revisions, space usage and hash. They are stored in one row of <see cref="Table.Meta"/>, which is
/// written with every batch.
/// </summary>
/// <param name="Compacted">The lowest history floor, or -1 if no history has been trimmed.</param>
/// <param name="RejectedCost">
/// The size of the rejected write that raised the NOSPACE alarm. See <see cref="Quota"/>.
/// </param>
/// <param name="Hash">The running hash of all applied changes.</param>
readonly record struct StateMetadata(
    ulong Index,
    ulong Term,
    long Revision,
    long Compacted,
    SpaceUsage Space,
    long RejectedCost,
    ulong Hash
)
{
    const int Bytes = 1 + 9 * 8;

    public static readonly StateMetadata New = new(0, 0, 1, -1, default, 0, 0);

    /// <summary>The first byte of the row, so that any version can check it before it reads anything else.</summary>
    public uint FeatureLevel { get; init; } = FeatureLevels.Oldest;

    public byte[] Encode()
    {
        var bytes = new byte[Bytes];
        bytes[0] = (byte)FeatureLevel;
        Span<long> numbers =
        [
            (long)Index,
            (long)Term,
            Revision,
            Compacted,
            Space.PutBytes,
            Space.SupersededBytes,
            Space.CompactedBytes,
            RejectedCost,
            (long)Hash,
        ];
        for (var i = 0; i < numbers.Length; i++)
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1 + i * 8), numbers[i]);
        return bytes;
    }

    /// <summary>Decodes the metadata row.</summary>
    /// <param name="row">The row, or <c>null</c> if no entry has been applied to the engine.</param>
    public static StateMetadata FromRow(byte[]? row) => row is null ? New : Decode(row);

    public static StateMetadata Decode(byte[] bytes)
    {
        StateFormatException.ThrowIfUnsupported(bytes.FirstOrDefault());
        Invariant.Require(bytes.Length == Bytes);
        long Number(int i) => BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(1 + i * 8));
        return new(
            (ulong)Number(0),
            (ulong)Number(1),
            Number(2),
            Number(3),
            new(Number(4), Number(5), Number(6)),
            Number(7),
            (ulong)Number(8)
        )
        {
            FeatureLevel = bytes[0],
        };
    }
}
