using Microsoft.Extensions.Logging;
using Store.Raft;
using Store.State;
using Store.Telemetry.Throttling;

namespace Store.Node.Peers;

/// <summary>
/// Decodes peer messages and rejects those that no correct member sends. The Raft core and the state trust their input,
/// so without this check a compromised member, or any client of an open peer port, could crash all members.
/// </summary>
sealed class PeerMessageValidator(TimeProvider time, ILogger logger)
{
    readonly TokenBucket lines = TokenBucket.ForLogLines(time);

    /// <summary>--max-txn-ops: what other members forward is held to the same rules as what clients ask for.</summary>
    public int TxnOperationsMax { get; init; } = 128;

    /// <summary>Counted, and logged as often as strangers may cause a line.</summary>
    public void Reject(NodeId from, string reason)
    {
        PeerMetrics.MessagesRejected.Add();
        if (lines.TryAcquire(out var suppressed))
            PeerLog.PeerMessageRejected(logger, from.ToString(), reason, suppressed);
    }

    /// <summary>Null for a frame that carries no Raft message.</summary>
    /// <exception cref="InvalidDataException">No member would say this: the connection is to be closed.</exception>
    public Message? Read(FrameType type, ReadOnlyMemory<byte> payload, NodeId from, NodeId self)
    {
        var message = MessageCodec.Read(type, payload, from, self);
        if (message is not null && MessageCheck.FlawOf(message) is { } flaw)
            throw new InvalidDataException($"{type}: {flaw}");
        if (message is Message.AppendEntries append)
            RequireKnown(append);
        return message is Message.Propose propose ? WithoutFlawed(propose) : message;
    }

    static void RequireKnown(Message.AppendEntries append)
    {
        for (var i = 0; i < append.Entries.Count; i++)
        {
            var entry = append.Entries[i];
            if (entry.Kind == EntryKind.Normal && LoggedCommand.IsOfLaterVersion(entry.Data))
                throw new InvalidDataException(
                    $"{FrameType.AppendEntries}: entry {entry.Index} is a command of a later version; if there is one,"
                        + " start it here"
                );
        }
    }

    /// <summary>The connection stays: other proposals on it are of other clients.</summary>
    Message.Propose WithoutFlawed(Message.Propose propose)
    {
        List<ProposedEntry>? sound = null;
        for (var i = 0; i < propose.Entries.Count; i++)
        {
            var entry = propose.Entries[i];
            if (ProposalCheck.FlawOf(entry, TxnOperationsMax) is { } flaw)
            {
                sound ??= [.. propose.Entries.Take(i)];
                Reject(propose.From, $"{FrameType.Propose}: {flaw}");
            }
            else
            {
                sound?.Add(entry);
            }
        }
        return sound is null ? propose : propose with { Entries = sound };
    }
}
