using System.Diagnostics;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Messages;

namespace Store.Node.Peers;

/// <summary>
/// Encodes and decodes Raft messages. The codec is handwritten because these messages are on the hot path between
/// members. The sender and receiver are implied by the connection. Log entries are encoded without padding, and their
/// indexes are omitted because they are consecutive. Decoded entries reference the frame's memory instead of copying
/// it.
/// </summary>
static class MessageCodec
{
    public static void Write(FrameBuffer frames, Message message)
    {
        switch (message)
        {
            case Message.AppendEntries m:
                WriteAppend(frames, m);
                break;
            case Message.Propose m:
                WritePropose(frames, m);
                break;
            case Message.RecoveryReply m:
                WriteRecoveryReply(frames, m);
                break;
            case Message.AppendAccepted m:
                Begin(frames, FrameType.AppendAccepted, m, m.Match.Value);
                break;
            case Message.AppendRejected m:
                Begin(frames, FrameType.AppendRejected, m, m.Rejected.Value, m.HintIndex.Value, m.HintTerm.Value);
                break;
            case Message.Heartbeat m:
                Begin(frames, FrameType.Heartbeat, m, m.Commit.Value, m.ReadContext, m.Replicated.Value);
                break;
            case Message.HeartbeatReply m:
                Begin(frames, FrameType.HeartbeatReply, m, m.ReadContext);
                break;
            case Message.PreVote m:
                Begin(frames, FrameType.PreVote, m, m.LastIndex.Value, m.LastTerm.Value);
                break;
            case Message.PreVoteReply m:
                Begin(frames, FrameType.PreVoteReply, m, m.Committed.Term.Value, m.Committed.Index.Value);
                frames.WriteBool(m.Granted);
                break;
            case Message.RequestVote m:
                Begin(frames, FrameType.RequestVote, m, m.LastIndex.Value, m.LastTerm.Value);
                frames.WriteBool(m.Transfer);
                break;
            case Message.VoteReply m:
                Begin(frames, FrameType.VoteReply, m);
                frames.WriteBool(m.Granted);
                break;
            case Message.RecoveryRequest m:
                Begin(frames, FrameType.RecoveryRequest, m, m.Nonce);
                break;
            case Message.TimeoutNow m:
                Begin(frames, FrameType.TimeoutNow, m);
                break;
            case Message.ReadIndexRequest m:
                Begin(frames, FrameType.ReadIndexRequest, m, m.Context);
                break;
            case Message.ReadIndexReply m:
                Begin(frames, FrameType.ReadIndexReply, m, m.Context, m.Index.Value);
                break;
            case Message.TransferLeader m:
                Begin(frames, FrameType.TransferLeader, m, m.Target.Value);
                break;
            case Message.HashRequest m:
                Begin(frames, FrameType.HashRequest, m, m.Index.Value);
                break;
            case Message.HashReply m:
                Begin(frames, FrameType.HashReply, m, m.Index.Value, m.Hash);
                break;
            case Message.StateRequest m:
                Begin(frames, FrameType.StateRequest, m, m.Applied.Value);
                break;
            case Message.ApplyReport m:
                Begin(frames, FrameType.ApplyReport, m, m.Applied.Value);
                break;
            case Message.CorruptionReport m:
                Begin(frames, FrameType.CorruptionReport, m, m.Member.Value);
                frames.WriteByte((byte)m.Kind);
                break;
            // InstallSnapshot is never sent on the wire. The receiver creates it after the snapshot files have arrived.
            default:
                throw new UnreachableException();
        }
        frames.EndFrame();
    }

    /// <summary>
    /// Decodes a Raft message, or returns <c>null</c> if the frame does not contain one. The message keeps a reference
    /// to <paramref name="payload"/>.
    /// </summary>
    public static Message? Read(FrameType type, ReadOnlyMemory<byte> payload, NodeId from, NodeId to)
    {
        if (type is < FrameType.PreVote or > FrameType.ApplyReport)
            return null;
        var reader = new PayloadReader(payload);
        var term = new Term(reader.ReadUInt64());
        return type switch
        {
            FrameType.AppendEntries => ReadAppend(ref reader, from, to, term),
            FrameType.AppendAccepted => new Message.AppendAccepted(from, to, term, new(reader.ReadUInt64())),
            FrameType.AppendRejected => new Message.AppendRejected(
                from,
                to,
                term,
                new(reader.ReadUInt64()),
                new(reader.ReadUInt64()),
                new(reader.ReadUInt64())
            ),
            FrameType.Heartbeat => new Message.Heartbeat(from, to, term, new(reader.ReadUInt64()), reader.ReadUInt64())
            {
                Replicated = new(reader.ReadUInt64()),
            },
            FrameType.HeartbeatReply => new Message.HeartbeatReply(from, to, term, reader.ReadUInt64()),
            FrameType.PreVote => new Message.PreVote(
                from,
                to,
                term,
                new(reader.ReadUInt64()),
                new(reader.ReadUInt64())
            ),
            FrameType.PreVoteReply => new Message.PreVoteReply(
                from,
                to,
                term,
                Committed: new(new(reader.ReadUInt64()), new(reader.ReadUInt64())),
                Granted: reader.ReadBool()
            ),
            FrameType.RequestVote => new Message.RequestVote(
                from,
                to,
                term,
                new(reader.ReadUInt64()),
                new(reader.ReadUInt64()),
                reader.ReadBool()
            ),
            FrameType.VoteReply => new Message.VoteReply(from, to, term, reader.ReadBool()),
            FrameType.RecoveryRequest => new Message.RecoveryRequest(from, to, term, reader.ReadUInt64()),
            FrameType.RecoveryReply => ReadRecoveryReply(ref reader, from, to, term),
            FrameType.TimeoutNow => new Message.TimeoutNow(from, to, term),
            FrameType.Propose => ReadPropose(ref reader, from, to, term),
            FrameType.ReadIndexRequest => new Message.ReadIndexRequest(from, to, term, reader.ReadUInt64()),
            FrameType.ReadIndexReply => new Message.ReadIndexReply(
                from,
                to,
                term,
                reader.ReadUInt64(),
                new(reader.ReadUInt64())
            ),
            FrameType.TransferLeader => new Message.TransferLeader(from, to, term, new(reader.ReadUInt64())),
            FrameType.HashRequest => new Message.HashRequest(from, to, term, new(reader.ReadUInt64())),
            FrameType.HashReply => new Message.HashReply(from, to, term, new(reader.ReadUInt64()), reader.ReadUInt64()),
            FrameType.StateRequest => new Message.StateRequest(from, to, term, new(reader.ReadUInt64())),
            FrameType.ApplyReport => new Message.ApplyReport(from, to, term, new(reader.ReadUInt64())),
            FrameType.CorruptionReport => new Message.CorruptionReport(
                from,
                to,
                term,
                new(reader.ReadUInt64()),
                (CorruptionKind)reader.ReadByte()
            ),
            _ => throw new InvalidDataException($"frame of unknown type {(byte)type}"),
        };
    }

    static void Begin(FrameBuffer frames, FrameType type, Message message, params ReadOnlySpan<ulong> fields)
    {
        frames.BeginFrame(type);
        frames.WriteUInt64(message.Term.Value);
        foreach (var field in fields)
            frames.WriteUInt64(field);
    }

    static void WriteAppend(FrameBuffer frames, Message.AppendEntries message)
    {
        Begin(
            frames,
            FrameType.AppendEntries,
            message,
            message.PreviousIndex.Value,
            message.PreviousTerm.Value,
            message.Commit.Value
        );
        frames.WriteInt32(message.Entries.Count);
        for (var i = 0; i < message.Entries.Count; i++)
        {
            var entry = message.Entries[i];
            frames.WriteUInt64(entry.Term.Value);
            frames.WriteByte((byte)entry.Kind);
            frames.WriteBytes(entry.Data.Span);
        }
    }

    static Message.AppendEntries ReadAppend(ref PayloadReader reader, NodeId from, NodeId to, Term term)
    {
        var previous = new LogIndex(reader.ReadUInt64());
        var previousTerm = new Term(reader.ReadUInt64());
        var commit = new LogIndex(reader.ReadUInt64());
        var count = reader.ReadCount(13);
        var entries = count == 0 ? [] : new Entry[count];
        for (var i = 0; i < count; i++)
        {
            var entryTerm = new Term(reader.ReadUInt64());
            entries[i] = new(entryTerm, previous + (ulong)i + 1, (EntryKind)reader.ReadByte(), reader.ReadBytes());
        }
        return new(from, to, term, previous, previousTerm, commit, entries);
    }

    static void WriteRecoveryReply(FrameBuffer frames, Message.RecoveryReply message)
    {
        Begin(frames, FrameType.RecoveryReply, message, message.Nonce, message.End.Term.Value, message.End.Index.Value);
        frames.WriteInt32(message.Voters.Count);
        foreach (var voter in message.Voters)
            frames.WriteUInt64(voter.Value);
    }

    static Message.RecoveryReply ReadRecoveryReply(ref PayloadReader reader, NodeId from, NodeId to, Term term)
    {
        var nonce = reader.ReadUInt64();
        var end = new LogEnd(new(reader.ReadUInt64()), new(reader.ReadUInt64()));
        var voters = new NodeId[reader.ReadCount(8)];
        for (var i = 0; i < voters.Length; i++)
            voters[i] = new(reader.ReadUInt64());
        return new(from, to, term, nonce, end, [.. voters]);
    }

    static void WritePropose(FrameBuffer frames, Message.Propose message)
    {
        Begin(frames, FrameType.Propose, message);
        frames.WriteInt32(message.Entries.Count);
        for (var i = 0; i < message.Entries.Count; i++)
        {
            frames.WriteByte((byte)message.Entries[i].Kind);
            frames.WriteBytes(message.Entries[i].Data.Span);
        }
    }

    static Message.Propose ReadPropose(ref PayloadReader reader, NodeId from, NodeId to, Term term)
    {
        var entries = new ProposedEntry[reader.ReadCount(5)];
        for (var i = 0; i < entries.Length; i++)
            entries[i] = new((EntryKind)reader.ReadByte(), reader.ReadBytes());
        return new(from, to, term, entries);
    }
}
