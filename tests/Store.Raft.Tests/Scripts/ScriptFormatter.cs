using System.Text;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.Raft.Tests;

/// <summary>Formats messages and Ready contents for the scripts. An entry is written as index@term.</summary>
static class ScriptFormatter
{
    public static string Format(Message message) =>
        $"{message.From}->{message.To} t{message.Term} "
        + message switch
        {
            Message.PreVote m => $"pre-vote request, log {m.LastIndex}@{m.LastTerm}",
            Message.PreVoteReply m => m.Granted ? "pre-vote granted" : "pre-vote rejected",
            Message.RequestVote m => $"vote request, log {m.LastIndex}@{m.LastTerm}{(m.Transfer ? " (transfer)" : "")}",
            Message.VoteReply m => m.Granted ? "vote granted" : "vote rejected",
            Message.AppendEntries m =>
                $"append after {m.PreviousIndex}@{m.PreviousTerm} commit {m.Commit}{Format(m.Entries)}",
            Message.AppendAccepted m => $"accepted through {m.Match}",
            Message.AppendRejected m => $"rejected after {m.Rejected}, hint {m.HintIndex}@{m.HintTerm}",
            Message.Heartbeat m => $"heartbeat commit {m.Commit}{(m.ReadContext > 0 ? $" round {m.ReadContext}" : "")}",
            Message.HeartbeatReply m => $"heartbeat response{(m.ReadContext > 0 ? $" round {m.ReadContext}" : "")}",
            Message.InstallSnapshot m => $"snapshot {m.Snapshot.Index}@{m.Snapshot.Term}, {m.Snapshot.Config}",
            Message.TimeoutNow => "timeout now",
            Message.Propose m => $"propose {string.Join(", ", m.Entries.Select(Format))}",
            Message.ReadIndexRequest m => $"read index request #{m.Context}",
            Message.ReadIndexReply m => $"read index #{m.Context} is {m.Index}",
            Message.TransferLeader m => $"transfer leadership to {m.Target}",
            _ => throw new ArgumentException($"unsupported message: {message}", nameof(message)),
        };

    public static IEnumerable<string> Format(NodeId id, Ready ready)
    {
        if (ready.Persist is { } write)
        {
            var state = write.HardState is { } h ? $" term {h.Term} vote {h.VotedFor} commit {h.Commit}" : "";
            var snapshot = write.Snapshot is { } s ? $" after snapshot {s.Index}@{s.Term}" : "";
            yield return $"{id} writes #{write.Sequence}{state}{snapshot}{Format(write.Entries)}";
        }
        if (ready.Restore is { } restore)
            yield return $"{id} restores {restore.Index}@{restore.Term}, {restore.Config}";
        foreach (var entry in ready.Committed)
            yield return $"{id} applies {Format(entry)}";
        foreach (var read in ready.Reads)
            yield return $"{id} can serve read #{read.Context} at {read.Index}";
        foreach (var member in ready.SnapshotsNeeded)
            yield return $"{id} needs to send a snapshot to {member}";
    }

    public static string Format(Entry entry) =>
        $"{entry.Index}@{entry.Term} {Format(new ProposedEntry(entry.Kind, entry.Data))}";

    static string Format(IReadOnlyList<Entry> entries) =>
        entries.Count == 0 ? "" : ": " + string.Join(", ", entries.Select(Format));

    static string Format(ProposedEntry entry)
    {
        if (entry.Kind == EntryKind.ConfigChange)
            return $"{ConfigChange.Decode(entry.Data).Kind} {ConfigChange.Decode(entry.Data).Node}";
        return entry.Data.IsEmpty ? "(no-op)" : Encoding.UTF8.GetString(entry.Data.Span);
    }
}
