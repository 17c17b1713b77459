using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.Replicas;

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

    /// <summary>The cluster that the request was sent to.</summary>
    public required CommittedLog Log { get; init; }

    public required string User { get; init; }

    /// <summary>The position at which the request took effect, if it did.</summary>
    public LogPosition? Position =>
        Read is not null ? Log.PositionOf(ReadAt)
        : Log.IndexOf(Id) is { } index ? Log.PositionOf(index)
        : null;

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

    public Operation Begin(long step, CommittedLog log, Command command)
    {
        command.RequestId = NewRequestId();
        return Open(new(command.RequestId, step, command, null) { Log = log, User = command.Username });
    }

    public Operation Begin(long step, CommittedLog log, string user, RangeRequest range) =>
        Open(new(NewRequestId(), step, null, range) { Log = log, User = user });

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
        // An error without a result leaves the outcome of the request unknown. The model does not see the requests
        // that a cluster rejects because of its role.
        if (
            reply.Result?.Error
            is not (
                null
                or StoreError.NotPrimary
                or StoreError.StandbyCopying
                or StoreError.ClusterFenced
                or StoreError.ClusterWaiting
            )
        )
            operation.CompletedAt = step;
        operation.Finished?.Invoke();
    }

    /// <summary>Returns whether the client still waits for a read whose keys are locked on the member.</summary>
    public bool IsLocked(SimMember member, ReadReply read) =>
        read.Error == StoreError.None
        && open.GetValueOrDefault(read.ReadId)?.Range is { } range
        && member.Replica.State.View.IsLocked(range);

    /// <summary>Returns whether a member's cluster serves a user's keys, like <c>NodeCalls.CheckServes</c>.</summary>
    public static bool Serves(SimMember member, string user) =>
        member.Replica.State.View is { ClusterKeyspace.ServesWrites: true } view
        && (user != MoveAdministrator.Name || view.Auth.TenantOf(user) is { IsFenced: false });

    /// <param name="isRoleChecked">See <see cref="Bug.CheckRoleBeforeReadIndex"/>.</param>
    public void ReadReady(long step, SimMember member, ReadReply read, bool isRoleChecked)
    {
        if (!open.Remove(read.ReadId, out var operation))
            return;
        if (read.Error == StoreError.None && (isRoleChecked || Serves(member, operation.User)))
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

    public void Check()
    {
        foreach (var operation in operations)
        {
            if (operation.Command is not null)
                CheckWrite(operation);
            else if (operation.Read is not null)
                CheckRead(operation, operation.Position!.Value.Model);
        }
        // A failover loses writes by design, so each of the two histories is only linearizable separately.
        var effective = operations.FindAll(operation => operation.Position is not null);
        foreach (var history in effective.GroupBy(operation => operation.Position!.Value.Model))
            CheckOrder(history);
        CheckOrder(effective.Where(WasServedToMover));
    }

    static bool WasServedToMover(Operation operation) =>
        operation.User == MoveAdministrator.Name
        && (
            operation.Read is not null || operation.Position!.Value.Model.Result(operation.Id)?.Error == StoreError.None
        );

    static void CheckWrite(Operation operation)
    {
        // A standby trims its own history, which the model does not describe.
        if (operation is { CompletedAt: null } or { Command.Trim: not null, Position: null })
            return;
        var expected = operation.Position?.Model.Result(operation.Id)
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

    static void CheckRead(Operation operation, ClusterModel model)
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
    static void CheckOrder(IEnumerable<Operation> effective)
    {
        var times = new List<(long Step, bool Ends, Operation Operation)>();
        foreach (var operation in effective)
        {
            times.Add((operation.StartedAt, false, operation));
            if (operation.CompletedAt is { } responded)
                times.Add((responded, true, operation));
        }
        times.Sort((a, b) => a.Step != b.Step ? a.Step.CompareTo(b.Step) : a.Ends.CompareTo(b.Ends));
        var newest = 0L;
        foreach (var (_, ends, operation) in times)
        {
            var position = operation.Position!.Value.Order;
            if (ends)
                newest = Math.Max(newest, position);
            else if (operation.Command is null ? position < newest : position <= newest)
            {
                throw new SimulationFailureException(
                    $"request {operation.Id} {(object?)operation.Command ?? operation.Range} took effect at position"
                        + $" {position}, but a request at position {newest} completed before it started"
                );
            }
        }
    }
}
