using Microsoft.Extensions.Logging;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Messages;
using Store.State.Commands;
using Store.Telemetry.Throttling;

namespace Store.Node.Peers;

/// <summary>
/// Decodes peer messages and rejects those that a correct member never sends. The Raft core and the state machine trust
/// their input. Without this check, a compromised member or any client of an unauthenticated peer port could crash all
/// members.
/// </summary>
sealed class PeerMessageValidator(TimeProvider time, ILogger logger)
{
    readonly TokenBucket logLimiter = TokenBucket.ForLogLines(time);

    /// <summary>
    /// The value of --max-txn-ops. Proposals forwarded by other members are subject to the same limit as client
    /// requests.
    /// </summary>
    public int MaxTxnOperations { get; init; } = 128;

    /// <summary>
    /// Counts a rejected message and logs it. Logging is rate-limited because untrusted callers can trigger it.
    /// </summary>
    public void Reject(NodeId from, string reason)
    {
        PeerMetrics.MessagesRejected.Add();
        if (logLimiter.TryAcquire(out var suppressed))
            PeerLog.PeerMessageRejected(logger, from.ToString(), reason, suppressed);
    }

    /// <summary>Decodes and validates a Raft message. Returns <c>null</c> if the frame is not a Raft message.</summary>
    /// <exception cref="InvalidDataException">The message is invalid, and the connection must be closed.</exception>
    public Message? Read(FrameType type, ReadOnlyMemory<byte> payload, NodeId from, NodeId self)
    {
        var message = MessageCodec.Read(type, payload, from, self);
        if (message is not null && MessageValidator.Validate(message) is { } error)
            throw new InvalidDataException($"{type}: {error}");
        if (message is Message.AppendEntries append)
            RequireKnownCommands(append);
        return message is Message.Propose propose ? RemoveInvalidEntries(propose) : message;
    }

    static void RequireKnownCommands(Message.AppendEntries append)
    {
        for (var i = 0; i < append.Entries.Count; i++)
        {
            var entry = append.Entries[i];
            if (entry.Kind == EntryKind.Normal && LoggedCommand.IsFromLaterVersion(entry.Data))
                throw new InvalidDataException(
                    $"{FrameType.AppendEntries}: entry {entry.Index} contains a command from a newer version; if other"
                        + $" members run a newer version, upgrade this member"
                );
        }
    }

    /// <summary>
    /// Removes invalid entries from a proposal. The connection stays open because it also carries the proposals of
    /// other clients.
    /// </summary>
    Message.Propose RemoveInvalidEntries(Message.Propose propose)
    {
        List<ProposedEntry>? valid = null;
        for (var i = 0; i < propose.Entries.Count; i++)
        {
            var entry = propose.Entries[i];
            if (ProposalCheck.Validate(entry, MaxTxnOperations) is { } error)
            {
                valid ??= [.. propose.Entries.Take(i)];
                Reject(propose.From, $"{FrameType.Propose}: {error}");
            }
            else
            {
                valid?.Add(entry);
            }
        }
        return valid is null ? propose : propose with { Entries = valid };
    }
}
