using System.Buffers.Binary;
using Store.State;

namespace Store.Node.Peers;

/// <summary>
/// The requests that members send to each other outside of Raft. The values are part of the wire format.
/// </summary>
enum PeerRpcMethod : byte
{
    /// <summary>
    /// Renews a lease. The argument is the lease ID, and the result is the TTL. With lease 0 and a body, it queries
    /// whether the member is confirmed to serve for its site.
    /// </summary>
    RenewLease = 1,

    /// <summary>
    /// Queries a lease. The argument is the lease ID, and the results are the granted and remaining TTL in seconds.
    /// </summary>
    LeaseTimeToLive = 2,

    /// <summary>
    /// Changes the membership. The argument is the kind of change, and the body is the encoded MemberChange.
    /// </summary>
    ChangeMembership = 3,

    /// <summary>
    /// Hashes the key-value store. The argument is the revision, and the results are the hash and the compacted
    /// revision.
    /// </summary>
    HashKv = 4,

    /// <summary>Requests that the leader compare the data of all members.</summary>
    CompareContent = 5,
}

/// <summary>
/// A peer request. It is encoded as the call number (8 bytes), the method (1 byte), the argument (8 bytes) and the
/// body.
/// </summary>
readonly record struct PeerRpcRequest(PeerRpcMethod Method, long Argument = 0, ReadOnlyMemory<byte> Body = default)
{
    const int HeaderBytes = 17;

    public byte[] Encode(ulong number)
    {
        var payload = new byte[HeaderBytes + Body.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(payload, number);
        payload[8] = (byte)Method;
        BinaryPrimitives.WriteInt64LittleEndian(payload.AsSpan(9), Argument);
        Body.CopyTo(payload.AsMemory(HeaderBytes));
        return payload;
    }

    public static (ulong Number, PeerRpcRequest Request) Decode(ReadOnlyMemory<byte> payload)
    {
        var reader = new PayloadReader(payload);
        return (
            reader.ReadUInt64(),
            new((PeerRpcMethod)reader.ReadByte(), (long)reader.ReadUInt64(), payload[HeaderBytes..])
        );
    }
}

/// <summary>
/// A peer response. It is encoded as the call number and the results (8 bytes each), followed by the error name. The
/// name is used because numeric error values may differ between versions.
/// </summary>
readonly record struct PeerRpcResponse(StoreError Error, long First = 0, long Second = 0)
{
    public void Write(FrameBuffer frame, ulong number)
    {
        frame.WriteUInt64(number);
        frame.WriteUInt64((ulong)First);
        frame.WriteUInt64((ulong)Second);
        frame.WriteText(Error.ToString());
    }

    /// <summary>Decodes a response.</summary>
    /// <returns>
    /// The call number and the response. The response is <c>null</c> if it contains an error that this version does not
    /// recognize.
    /// </returns>
    public static (ulong Number, PeerRpcResponse? Response) Decode(ReadOnlyMemory<byte> payload)
    {
        var reader = new PayloadReader(payload);
        var number = reader.ReadUInt64();
        var first = (long)reader.ReadUInt64();
        var second = (long)reader.ReadUInt64();
        return (
            number,
            PeerHeaders.ParseName<StoreError>(reader.ReadText()) is { } error ? new(error, first, second) : null
        );
    }
}
