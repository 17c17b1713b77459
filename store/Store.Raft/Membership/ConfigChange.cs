using System.Buffers.Binary;

namespace Store.Raft.Membership;

/// <summary>The operation that a single-server membership change performs (Raft dissertation §4.1).</summary>
public enum ConfigChangeKind : byte
{
    AddVoter = 0,
    AddLearner = 1,

    /// <summary>Promotes a learner to a voter.</summary>
    Promote = 2,
    Remove = 3,

    /// <summary>
    /// Replicates only the context, such as a member's addresses, without changing the voters or learners.
    /// </summary>
    Update = 4,
}

/// <summary>A membership change as stored in the log.</summary>
/// <param name="Context">The state machine's description of the member, which is opaque to the Raft core.</param>
public sealed record ConfigChange(ConfigChangeKind Kind, NodeId Node, ReadOnlyMemory<byte> Context)
{
    public bool ChangesMembership => Kind != ConfigChangeKind.Update;

    /// <summary>Encodes the change as the kind (1 byte), the node ID (8 bytes, big-endian) and the context.</summary>
    public byte[] Encode()
    {
        var bytes = new byte[9 + Context.Length];
        bytes[0] = (byte)Kind;
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(1), Node.Value);
        Context.Span.CopyTo(bytes.AsSpan(9));
        return bytes;
    }

    public static ConfigChange Decode(ReadOnlyMemory<byte> data)
    {
        var change = TryDecode(data);
        Invariant.Require(change is not null);
        return change;
    }

    /// <summary>Decodes the output of <see cref="Encode"/>. Returns <c>null</c> if the data is malformed.</summary>
    public static ConfigChange? TryDecode(ReadOnlyMemory<byte> data) =>
        data.Length >= 9 && data.Span[0] <= (byte)ConfigChangeKind.Update
            ? new((ConfigChangeKind)data.Span[0], new(BinaryPrimitives.ReadUInt64BigEndian(data.Span[1..])), data[9..])
            : null;
}
