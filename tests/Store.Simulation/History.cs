using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Simulation;

/// <summary>One client request, from invocation to response.</summary>
sealed record Operation(ulong Id, long StartedAt, Command? Command, RangeRequest? Range)
{
    /// <summary>The step at which the response arrived, or <c>null</c> while the outcome is unknown.</summary>
    public long? CompletedAt { get; set; }

    public Reply Reply { get; set; }

    public RangeResult? Read { get; set; }

    /// <summary>The applied index of the state that the read observed.</summary>
    public LogIndex ReadAt { get; set; }

    public Action? Finished { get; set; }
}

/// <summary>
/// Records client requests and responses, and checks that they are linearizable in the order of the committed log. Each
/// response must match the model at the request's log position. If one request completed before another started, the
/// first request must have the earlier position.
/// </summary>
sealed class History
{
    readonly List<Operation> operations = [];
    readonly Dictionary<ulong, Operation> open = [];
    ulong lastId;

    public int Acknowledged =>
        operations.Count(operation => operation.CompletedAt is not null && operation.Command is not null);

    public int Reads => operations.Count(operation => operation.Read is not null);

    public ulong NewRequestId() => ++lastId;

    public Operation Begin(long step, Command command)
    {
        command.RequestId = NewRequestId();
        return Open(new(command.RequestId, step, command, null));
    }

    public Operation Begin(long step, RangeRequest range) => Open(new(NewRequestId(), step, null, range));

    Operation Open(Operation operation)
    {
        operations.Add(operation);
        open.Add(operation.Id, operation);
        return operation;
    }

    /// <summary>Abandons the operation after a client timeout. A late response is ignored.</summary>
    public void Abandon(Operation operation) => open.Remove(operation.Id);

    public void RecordResponse(long step, SimMember member, Reply reply)
    {
        if (!open.Remove(reply.RequestId, out var operation))
            return;
        operation.Reply = reply;
        // An error without a result leaves the outcome of the request unknown.
        if (reply.Result is not null)
            operation.CompletedAt = step;
        operation.Finished?.Invoke();
    }

    /// <summary>Returns whether the client still waits for a read whose keys are locked on the member.</summary>
    public bool IsLocked(SimMember member, ReadReply read) =>
        read.Error == StoreError.None
        && open.GetValueOrDefault(read.ReadId)?.Range is { } range
        && member.Replica.State.View.IsLocked(range);

    public void ReadReady(long step, SimMember member, ReadReply read)
    {
        if (!open.Remove(read.ReadId, out var operation))
            return;
        if (read.Error == StoreError.None)
            Read(step, member, operation);
        operation.Finished?.Invoke();
    }

    /// <summary>Serves the read from the member's current state.</summary>
    public void Read(long step, SimMember member, Operation operation)
    {
        open.Remove(operation.Id);
        var view = member.Replica.State.View;
        try
        {
            (operation.CompletedAt, operation.Read, operation.ReadAt) = (
                step,
                view.Range(operation.Range!),
                view.Applied
            );
        }
        catch (EngineException)
        {
            // The client gets an error instead of corrupt data.
        }
    }

    public void Check(CommittedLog log)
    {
        foreach (var operation in operations)
        {
            if (operation.Command is not null)
                CheckWrite(operation, log);
            else if (operation.Read is not null)
                CheckRead(operation, log.Model);
        }
        CheckOrder(log);
    }

    static void CheckWrite(Operation operation, CommittedLog log)
    {
        if (operation.CompletedAt is null)
            return;
        var expected = log.Model.Result(operation.Id)
            ?? throw new SimulationFailureException(
                $"request {operation.Id} was acknowledged but is not in the log: {operation.Command}"
            );
        var result = operation.Reply.Result!;
        if (result.Error == StoreError.ResponseCorrupt && expected.Error == StoreError.None)
            return;
        if (
            result.Error != expected.Error
            || (
                expected.Error == StoreError.None
                && (result.Revision.Value != expected.Revision || !Equals(expected.Response, result.Response))
            )
        )
        {
            throw new SimulationFailureException(
                $"request {operation.Id} {operation.Command} returned {result.Error} {result.Revision}"
                    + $" {result.Response}; the model expects {expected.Error} {expected.Revision} {expected.Response}"
            );
        }
    }

    static void CheckRead(Operation operation, ModelStore model)
    {
        var (range, read) = (operation.Range!, operation.Read!);
        var expected = model
            .At(read.Revision.Value)
            .Where(pair => ModelStore.InRange(pair.Key, range.Key, range.RangeEnd))
            .Select(pair => pair.Value)
            .ToList();
        var seen = read.KeyValues.Select(row => KeyValue.Parser.ParseFrom(row.Span)).ToList();
        if (!seen.SequenceEqual(expected))
            throw new SimulationFailureException(
                $"the read {range} at revision {read.Revision} returned [{string.Join(' ', seen)}]; the model expects"
                    + $" [{string.Join(' ', expected)}]"
            );
    }

    /// <summary>
    /// Checks real-time order: a request must take effect after every request that completed before it started.
    /// </summary>
    void CheckOrder(CommittedLog log)
    {
        var times = new List<(long Step, bool Ends, Operation Operation)>();
        foreach (var operation in operations)
        {
            times.Add((operation.StartedAt, false, operation));
            if (operation.CompletedAt is { } responded)
                times.Add((responded, true, operation));
        }
        times.Sort((a, b) => a.Step != b.Step ? a.Step.CompareTo(b.Step) : a.Ends.CompareTo(b.Ends));
        var newest = LogIndex.Zero;
        foreach (var (_, ends, operation) in times)
        {
            var position = operation.Command is null ? operation.ReadAt : log.IndexOf(operation.Id) ?? LogIndex.Zero;
            if (ends)
                newest = LogIndex.Max(newest, position);
            else if (position != LogIndex.Zero && (operation.Command is null ? position < newest : position <= newest))
            {
                throw new SimulationFailureException(
                    $"request {operation.Id} {(object?)operation.Command ?? operation.Range} took effect at index"
                        + $" {position}, but a request at index {newest} completed before it started"
                );
            }
        }
    }
}
