using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Simulation;

/// <summary>
/// Records the committed log as the members apply it. Every member must apply the same entry at a given index (State
/// Machine Safety, Raft §5.4.3). Client histories are checked against this log.
/// </summary>
sealed class CommittedLog
{
    readonly Dictionary<LogIndex, Entry> outOfOrder = [];
    readonly List<Entry> entries = [];
    readonly Dictionary<ulong, LogIndex> requests = [];

    /// <summary>The state of the reference model after applying the log.</summary>
    public ModelStore Model { get; } = new();

    /// <summary>The clock readings in the log, each with the revision that it timestamps.</summary>
    public List<(long Revision, ClockReading Clock)> ClockReadings { get; } = [];

    public LogIndex Last => new((ulong)entries.Count);

    public int Count => entries.Count;

    public bool Contains(ulong requestId) => requests.ContainsKey(requestId);

    public LogIndex? IndexOf(ulong requestId) => requests.TryGetValue(requestId, out var index) ? index : null;

    public void RecordApplied(NodeId member, Entry entry)
    {
        var known =
            entry.Index <= Last ? entries[(int)entry.Index.Value - 1] : outOfOrder.GetValueOrDefault(entry.Index);
        if (known is null)
        {
            outOfOrder[entry.Index] = entry;
            while (outOfOrder.Remove(Last.Next, out var next))
                Append(next);
        }
        else if (
            known.Term != entry.Term
            || known.Kind != entry.Kind
            || !known.Data.Span.SequenceEqual(entry.Data.Span)
        )
        {
            throw new SimulationFailureException(
                $"{member} applied entry {entry.Index} with term {entry.Term}, but other members applied a different"
                    + $" entry with term {known.Term}"
            );
        }
    }

    void Append(Entry entry)
    {
        entries.Add(entry);
        if (entry.Kind == EntryKind.ConfigChange)
        {
            Model.ApplyConfigChange(entry);
            return;
        }
        if (entry.Data.IsEmpty)
            return;
        var command = Command.Parser.ParseFrom(entry.Data.Span);
        if (command.RequestId != 0 && !requests.TryAdd(command.RequestId, entry.Index))
        {
            throw new SimulationFailureException(
                $"request {command.RequestId} appears in the log twice, at indexes {requests[command.RequestId]} and"
                    + $" {entry.Index}"
            );
        }
        Model.Apply(entry.Index, command);
        if (command.RevisionTime is { } clock)
            ClockReadings.Add((Model.Revision.Value, new(clock.WallMs, clock.MonotonicMs, clock.BootId)));
    }
}
