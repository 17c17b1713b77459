namespace Store.Raft;

/// <summary>
/// What can be said of a message by looking at it alone. Whoever takes messages from a network asks before the core
/// gets them: the core ends its process where something cannot be, and one lying peer could end all others so.
/// </summary>
public static class MessageCheck
{
    /// <summary>No log gets so long, and no cluster holds so many elections.</summary>
    const ulong NumberMax = 1UL << 56;

    /// <summary>Why no member would say this; null when one may.</summary>
    public static string? FlawOf(Message message)
    {
        if (message.From.IsNone || message.From == message.To)
            return "it comes from nobody";
        if (message.Term.Value > NumberMax)
            return $"there is no term {message.Term}";
        return message switch
        {
            Message.AppendEntries append => FlawOf(append),
            Message.Heartbeat heartbeat => FlawOfLeader(heartbeat) ?? FlawOf(heartbeat.Commit),
            Message.TimeoutNow => FlawOfLeader(message),
            Message.PreVote vote => FlawOfCandidate(vote.Term, vote.LastIndex, vote.LastTerm),
            Message.RequestVote vote => FlawOfCandidate(vote.Term, vote.LastIndex, vote.LastTerm),
            Message.AppendAccepted accepted => FlawOf(accepted.Match),
            Message.AppendRejected rejected => FlawOf(rejected.Rejected)
                ?? (rejected.HintIndex > rejected.Rejected ? "its hint lies behind what it rejects" : null),
            Message.ReadIndexReply reply => FlawOf(reply.Index),
            Message.RecoveryReply reply => FlawOf(reply.End.Index),
            Message.InstallSnapshot install => FlawOf(install),
            _ => null,
        };
    }

    static string? FlawOf(LogIndex index) => index.Value > NumberMax ? $"there is no entry {index}" : null;

    /// <summary>Term zero is before the first election.</summary>
    static string? FlawOfLeader(Message message) => message.Term == Term.Zero ? "nobody leads in term 0" : null;

    static string? FlawOfCandidate(Term term, LogIndex lastIndex, Term lastTerm) =>
        lastTerm >= term ? $"it stands for term {term} and has entries of term {lastTerm}" : FlawOf(lastIndex);

    static string? FlawOf(Message.AppendEntries append)
    {
        var flaw = FlawOfLeader(append) ?? FlawOf(append.PreviousIndex) ?? FlawOf(append.Commit);
        if (flaw is not null)
            return flaw;
        var (index, term) = (append.PreviousIndex, append.PreviousTerm);
        for (var i = 0; i < append.Entries.Count; i++)
        {
            var entry = append.Entries[i];
            if (entry.Index != index.Next || entry.Term < term)
                return "its entries are out of order";
            if (!IsReadable(entry.Kind, entry.Data))
                return $"nobody can read its entry {entry.Index}";
            (index, term) = (entry.Index, entry.Term);
        }
        return term > append.Term ? $"it is of term {append.Term} and has entries of term {term}" : null;
    }

    static string? FlawOf(Message.InstallSnapshot install)
    {
        var snapshot = install.Snapshot;
        if (snapshot.Index == LogIndex.Zero || snapshot.Config.Voters.IsEmpty)
            return "its snapshot holds no cluster";
        return snapshot.Term > install.Term
            ? $"it is of term {install.Term} and has a snapshot of term {snapshot.Term}"
            : FlawOf(snapshot.Index);
    }

    static bool IsReadable(EntryKind kind, ReadOnlyMemory<byte> data) =>
        kind == EntryKind.Normal || (kind == EntryKind.ConfigChange && ConfigChange.TryDecode(data) is not null);
}
