using System.Buffers.Binary;
using Store.State;

namespace Store.Node.Peers;

/// <summary>The requests that members send to each other outside of Raft. The values are on the wire.</summary>
enum PeerRpcMethod : byte
{
    /// <summary>Argument: the lease ID. Result: the TTL.</summary>
    RenewLease = 1,

    /// <summary>Argument: the lease ID. Results: the granted and the remaining seconds.</summary>
    LeaseTimeToLive = 2,

    /// <summary>Argument: the kind of change. Body: the encoded MemberChange.</summary>
    ChangeMembership = 3,

    /// <summary>Argument: the revision. Results: the hash and the compacted revision.</summary>
    HashKv = 4,

    /// <summary>Has the leader compare the content of all members.</summary>
    CompareContent = 5,
}

/// <summary>On the wire: the call's number (8 bytes), the method (1), the argument (8) and the body.</summary>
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
        return (reader.Long(), new((PeerRpcMethod)reader.Byte(), (long)reader.Long(), payload[HeaderBytes..]));
    }
}

/// <summary>On the wire: the call's number and the results (8 bytes each), then the error's name. The numbers of
/// errors may differ between versions.</summary>
readonly record struct PeerRpcResponse(StoreError Error, long First = 0, long Second = 0)
{
    public void Write(FrameBuffer frame, ulong number)
    {
        frame.WriteLong(number);
        frame.WriteLong((ulong)First);
        frame.WriteLong((ulong)Second);
        frame.WriteText(Error.ToString());
    }

    /// <returns>No response if this version does not know the error.</returns>
    public static (ulong Number, PeerRpcResponse? Response) Decode(ReadOnlyMemory<byte> payload)
    {
        var reader = new PayloadReader(payload);
        var (number, first, second) = (reader.Long(), (long)reader.Long(), (long)reader.Long());
        return (
            number,
            PeerHeaders.ParseName<StoreError>(reader.Text()) is { } error ? new(error, first, second) : null
        );
    }
}
