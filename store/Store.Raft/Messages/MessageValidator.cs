using Store.Raft.Log;
using Store.Raft.Membership;

namespace Store.Raft.Messages;

/// <summary>
/// Performs stateless validation of peer messages. Messages received from the network must be validated before they
/// reach the Raft core. The core terminates the process when an invariant is violated, so one faulty peer could
/// otherwise crash every other member.
/// </summary>
public static class MessageValidator
{
    /// <summary>An upper bound that no real log index or term can reach.</summary>
    const ulong MaxTermOrIndex = 1UL << 56;

    /// <summary>Returns the reason why the message is invalid, or <c>null</c> if it is valid.</summary>
    public static string? Validate(Message message)
    {
        if (message.From.IsNone || message.From == message.To)
            return "the sender ID is invalid";
        if (message.Term.Value > MaxTermOrIndex)
            return $"term {message.Term} is out of range";
        return message switch
        {
            Message.AppendEntries append => Validate(append),
            Message.Heartbeat heartbeat => ValidateLeaderTerm(heartbeat) ?? Validate(heartbeat.Commit),
            Message.TimeoutNow => ValidateLeaderTerm(message),
            Message.PreVote vote => ValidateCandidate(vote.Term, vote.LastIndex, vote.LastTerm),
            Message.RequestVote vote => ValidateCandidate(vote.Term, vote.LastIndex, vote.LastTerm),
            Message.AppendAccepted accepted => Validate(accepted.Match),
            Message.AppendRejected rejected => Validate(rejected.Rejected)
                ?? (
                    rejected.HintIndex > rejected.Rejected ? "the hint index is greater than the rejected index" : null
                ),
            Message.ReadIndexReply reply => Validate(reply.Index),
            Message.RecoveryReply reply => Validate(reply.End.Index),
            Message.InstallSnapshot install => Validate(install),
            _ => null,
        };
    }

    static string? Validate(LogIndex index) => index.Value > MaxTermOrIndex ? $"index {index} is out of range" : null;

    /// <summary>Rejects leader messages in term 0, which precedes the first election.</summary>
    static string? ValidateLeaderTerm(Message message) =>
        message.Term == Term.Zero ? "term 0 cannot have a leader" : null;

    static string? ValidateCandidate(Term term, LogIndex lastIndex, Term lastTerm) =>
        lastTerm >= term
            ? $"a candidate for term {term} cannot have entries from term {lastTerm}"
            : Validate(lastIndex);

    static string? Validate(Message.AppendEntries append)
    {
        var error = ValidateLeaderTerm(append) ?? Validate(append.PreviousIndex) ?? Validate(append.Commit);
        if (error is not null)
            return error;
        var index = append.PreviousIndex;
        var term = append.PreviousTerm;
        for (var i = 0; i < append.Entries.Count; i++)
        {
            var entry = append.Entries[i];
            if (entry.Index != index.Next || entry.Term < term)
                return "the entries are out of order";
            if (!IsReadable(entry.Kind, entry.Data))
                return $"entry {entry.Index} cannot be decoded";
            index = entry.Index;
            term = entry.Term;
        }
        return term > append.Term ? $"a message from term {append.Term} cannot contain entries from term {term}" : null;
    }

    static string? Validate(Message.InstallSnapshot install)
    {
        var snapshot = install.Snapshot;
        if (snapshot.Index == LogIndex.Zero || snapshot.Config.Voters.IsEmpty)
            return "the snapshot has no index or no voters";
        return snapshot.Term > install.Term
            ? $"a message from term {install.Term} cannot contain a snapshot from term {snapshot.Term}"
            : Validate(snapshot.Index);
    }

    static bool IsReadable(EntryKind kind, ReadOnlyMemory<byte> data) =>
        kind == EntryKind.Normal || (kind == EntryKind.ConfigChange && ConfigChange.TryDecode(data) is not null);
}
