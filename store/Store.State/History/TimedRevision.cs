using System.Buffers.Binary;
using Store.Raft;

namespace Store.State;

/// <summary>By the leader's clock, this was the newest revision at that time.</summary>
/// <param name="TimeMs">Milliseconds since 1970.</param>
/// <param name="IsFirst">The first one of this history. Of the revisions up to it nobody knows when they were
/// made.</param>
public readonly record struct TimedRevision(Revision Revision, long TimeMs, bool IsFirst)
{
    const byte Format = 1;
    const int Bytes = 10;

    internal byte[] Encode()
    {
        var row = new byte[Bytes];
        row[0] = Format;
        row[1] = IsFirst ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(2), TimeMs);
        return row;
    }

    /// <summary>For untrusted rows: null if the row is malformed.</summary>
    internal static TimedRevision? TryDecode(Revision revision, ReadOnlySpan<byte> row) =>
        row is [Format, ..] && row.Length == Bytes ? Decode(revision, row) : null;

    internal static TimedRevision Decode(Revision revision, ReadOnlySpan<byte> row)
    {
        if (row.Length == 0 || row[0] != Format)
            throw new StateFormatException(row.Length == 0 ? (byte)0 : row[0], Format);
        Invariant.Require(row.Length == Bytes);
        return new(revision, BinaryPrimitives.ReadInt64BigEndian(row[2..]), row[1] == 1);
    }
}
