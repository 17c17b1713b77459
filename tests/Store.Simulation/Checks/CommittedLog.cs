using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.State.Time;

namespace Store.Simulation;

/// <summary>
/// Records the committed log as the members apply it. Every member must apply the same entry at a given index (State
/// Machine Safety, Raft §5.4.3). Client histories are checked against this log.
/// </summary>
/// <param name="slices">The tracker of sliced commands, or <c>null</c> for one cluster without slices.</param>
sealed class CommittedLog(SliceTracker? slices)
{
    readonly Dictionary<LogIndex, Entry> outOfOrder = [];
    readonly List<Entry> entries = [];
    readonly Dictionary<ulong, LogIndex> requests = [];
    readonly SortedSet<ulong> members = [];
    readonly List<LogPosition> positions = [];

    /// <summary>The state of the reference model after applying the log.</summary>
    public ClusterModel Model { get; set; } = new();

    /// <summary>The checks for a cluster that is one of a pair.</summary>
    public PairCheck? Pair { get; set; }

    /// <summary>A state machine that applies the log without faults.</summary>
    public StateMachine Reference => slices!.State;

    public IEnumerable<ulong> Members => members;

    /// <summary>The clock readings in the log, each with the revision that it timestamps.</summary>
    public List<(long Revision, ClockReading Clock)> ClockReadings { get; } = [];

    public LogIndex Last => new((ulong)entries.Count);

    public int Count => entries.Count;

    public bool IsSlicing => slices is { IsSlicing: true };

    public bool IsMember(NodeId id) => members.Contains(id.Value);

    /// <summary>Returns the position of an entry. One that has not been recorded yet gets the latest.</summary>
    public LogPosition PositionOf(LogIndex index) =>
        index == LogIndex.Zero ? new(0, positions.FirstOrDefault().Model ?? Model)
        : index > Last ? new(long.MaxValue, Model)
        : positions[(int)index.Value - 1];

    public bool Contains(ulong requestId) => requests.ContainsKey(requestId);

    /// <summary>Returns the index at which the request took effect, or <c>null</c> if it has not.</summary>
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
        var isChange = entry.Kind == EntryKind.ConfigChange;
        var command = isChange || entry.Data.IsEmpty ? null : Command.Parser.ParseFrom(entry.Data.Span);
        var before = slices?.State.View;
        var step = slices?.Apply(entry, command) ?? new(command);
        if (isChange)
            ApplyConfigChange(ConfigChange.Decode(entry.Data));
        // The model sees only the commands of the cluster that serves it.
        var serves = before is null || before.ClusterKeyspace.ServesWrites;
        if (serves && slices is not null)
            Model.Tenants.OldestSlot = slices.State.View.Replication.OldestSlot;
        if (serves && step.Effective is { } effective)
            Apply(entry, effective, step.LacksSpaceAt);
        if (serves && step.Finished is { } finished)
            Model.Finish(finished);
        positions.Add(Pair?.OnApplied(this, before!, command, step.Error) ?? new(entries.Count, Model));
        if (slices is { State.View.ClusterKeyspace.ServesWrites: true } && slices.Revision != Model.Revision)
            throw new SimulationFailureException(
                $"entry {entry.Index} {command} leads to revision {slices.Revision} instead of {Model.Revision}"
            );
    }

    void ApplyConfigChange(ConfigChange change)
    {
        if (change.Kind == ConfigChangeKind.Remove)
            members.Remove(change.Node.Value);
        else if (change.Kind != ConfigChangeKind.Update)
            members.Add(change.Node.Value);
    }

    void Apply(Entry entry, Command command, Revision? lacksSpaceAt)
    {
        if (command.RequestId != 0 && !requests.TryAdd(command.RequestId, entry.Index))
        {
            throw new SimulationFailureException(
                $"request {command.RequestId} takes effect twice, at indexes {requests[command.RequestId]} and"
                    + $" {entry.Index}"
            );
        }
        Model.Apply(entry.Index, command, lacksSpaceAt);
        if (command.RevisionTime is { } clock)
            ClockReadings.Add((Model.Revision.Value, new(clock.WallMs, clock.MonotonicMs, clock.BootId)));
    }
}

/// <summary>The position of a log entry in the order in which the entries of all clusters were committed.</summary>
/// <param name="Model">The model that describes the cluster's keys after the entry.</param>
readonly record struct LogPosition(long Order, ClusterModel Model);
