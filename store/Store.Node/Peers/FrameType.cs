namespace Store.Node.Peers;

/// <summary>
/// The type of a peer protocol frame. The values are part of the wire format and must not change within a protocol
/// version.
/// </summary>
public enum FrameType : byte
{
    PreVote = 1,
    PreVoteReply = 2,
    RequestVote = 3,
    VoteReply = 4,
    AppendEntries = 5,
    AppendAccepted = 6,
    AppendRejected = 7,
    Heartbeat = 8,
    HeartbeatReply = 9,
    TimeoutNow = 11,
    Propose = 12,
    ReadIndexRequest = 13,
    ReadIndexReply = 14,
    TransferLeader = 15,
    HashRequest = 16,
    HashReply = 17,
    StateRequest = 18,
    CorruptionReport = 19,
    RecoveryRequest = 20,
    RecoveryReply = 21,
    ApplyReport = 22,

    Ping = 32,
    Pong = 33,

    /// <summary>
    /// A dial-back request with a nonce (8 bytes) and a channel (1 byte). See <see cref="DialBackCoordinator"/>.
    /// </summary>
    DialBack = 34,

    Request = 40,
    Response = 41,

    /// <summary>The first frame of a snapshot transfer, which contains the sender's term (8 bytes).</summary>
    SnapshotBegin = 50,

    /// <summary>One snapshot chunk, as produced by the storage layer.</summary>
    SnapshotChunk = 51,

    /// <summary>An empty frame that follows the last snapshot chunk.</summary>
    SnapshotEnd = 52,

    /// <summary>
    /// An empty frame that acknowledges a snapshot. The receiver sends it after the snapshot is durable and has been
    /// passed to the Raft core.
    /// </summary>
    SnapshotAck = 53,
}
