using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;

namespace Store.Simulation;

/// <summary>
/// A simulated client that sends one request at a time to a random member and abandons it after a timeout.
/// </summary>
sealed class SimClient(World world, int number)
{
    static readonly string[] Keys = ["a", "b", "c", "d"];

    readonly Dictionary<string, long> lastSeen = new(StringComparer.Ordinal);
    readonly List<long> leases = [];
    bool stopped;
    int requestCount;

    /// <summary>The prefix of the keys in the current request.</summary>
    ByteString prefix = ByteString.Empty;

    /// <summary>The user, which is empty for root and without authentication.</summary>
    public string User { get; init; } = "";

    /// <summary>Generates the client's writes, if they are not the ordinary ones.</summary>
    public Func<Command>? Commands { get; init; }

    /// <summary>A follower must be able to keep up, or it would do nothing but copy.</summary>
    int CompactionDistance => world.Pair is null ? 30 : 100;

    public void Start() => world.Schedule.After(world.Random.Next(500_000), SendRequest);

    public void Stop() => stopped = true;

    void SendRequest()
    {
        if (stopped)
            return;
        var up = world.UpMembers;
        if (up.Count == 0)
        {
            world.Schedule.After(100_000, SendRequest);
            return;
        }
        requestCount++;
        var member = up[world.Random.Next(up.Count)];
        prefix = TenantWorkload.PrefixOf(User, member.Replica.State.View.Auth);
        var operation = world.Random.Next(3) == 0 ? Read(member) : Write(member);
        if (operation.CompletedAt is not null)
            ScheduleNextRequest();
    }

    Operation Read(SimMember member)
    {
        var end = world.Options.Slices && world.Random.Next(2) == 0 ? Key("z") : ByteString.Empty;
        var operation = world.History.Begin(
            world.Schedule.Step,
            world.Committed,
            User,
            new RangeRequest { Key = Key(), RangeEnd = end }
        );
        if (world.Options.Bug == Bug.ReadWithoutQuorum && member.Replica.IsLeader)
        {
            world.History.Read(world.Schedule.Step, member, operation);
            return operation;
        }
        Wait(operation);
        if (world.Options.Bug != Bug.CheckRoleBeforeReadIndex || History.Serves(member, User))
            member.Process(() => member.Replica.Read(operation.Id));
        return operation;
    }

    Operation Write(SimMember member)
    {
        var command = Commands?.Invoke() ?? NextCommand();
        command.Username = User;
        var operation = world.History.Begin(world.Schedule.Step, world.Committed, command);
        Wait(operation);
        member.Propose(operation.Command!);
        return operation;
    }

    void Wait(Operation operation)
    {
        var isFinished = false;
        void Finish()
        {
            if (isFinished)
                return;
            isFinished = true;
            world.History.Abandon(operation);
            RecordResult(operation);
            // Continue in a separate event, because the member is still processing its responses.
            world.Schedule.After(0, ScheduleNextRequest);
        }
        operation.Finished = Finish;
        // Clients time out sooner in runs that need many commands: tenants must pass through all their stages, and
        // other commands must arrive between slices.
        var divisor = world.Options.Tenants || world.Options.Slices || world.Pair is not null ? 8 : 1;
        world.Schedule.After(world.Random.Next(1_000_000, 8_000_000) / divisor, Finish);
    }

    void ScheduleNextRequest() =>
        world.Schedule.After(world.Random.Next(world.Random.Next(4) == 0 ? 300_000 : 20_000), SendRequest);

    void RecordResult(Operation operation)
    {
        if (operation.Reply.Result is not { Response: { } response } || operation.Command is null)
            return;
        switch (response)
        {
            case PutResponse put:
                lastSeen[operation.Command.Put.Key.ToStringUtf8()] = put.Header.Revision;
                break;
            case TxnResponse { Succeeded: true } txn:
                lastSeen[operation.Command.Txn.Compare[0].Key.ToStringUtf8()] = txn.Header.Revision;
                break;
            case TxnResponse { Responses: [{ ResponseRange.Kvs: [var found] }] }:
                lastSeen[found.Key.ToStringUtf8()] = found.ModRevision;
                break;
            case LeaseGrantResponse granted:
                leases.Add(granted.ID);
                break;
        }
    }

    Command NextCommand() =>
        MemoryCheck.IsLowMemory(world.Options) && world.Random.Next(3) == 0 ? LargePut()
        : world.Options.Slices && world.Random.Next(3) > 0
            ? new SliceWorkload(world, User, prefix, leases, () => Value()).NextCommand()
        : OrdinaryCommand();

    /// <summary>
    /// Creates a large put. Half of these puts reference a nonexistent lease, so they fill the log without changing the
    /// state.
    /// </summary>
    Command LargePut() =>
        new()
        {
            Put = new()
            {
                Key = Key(),
                Value = Value(maxPadding: MemoryCheck.MaxValueBytes),
                Lease = world.Random.Next(2) * -1,
            },
        };

    Command OrdinaryCommand() =>
        world.Random.Next(20) switch
        {
            < 8 => new()
            {
                Put = new()
                {
                    Key = Key(),
                    Value = Value(),
                    PrevKv = world.Random.Next(3) == 0,
                    Lease = world.Random.Next(5) == 0 ? Lease() : 0,
                },
            },
            < 14 => new() { Txn = CompareAndSwap() },
            < 16 => new()
            {
                DeleteRange = new()
                {
                    Key = Key(),
                    RangeEnd = world.Random.Next(3) == 0 ? Key("z") : ByteString.Empty,
                    PrevKv = true,
                },
            },
            16 => new()
            {
                Compaction = new()
                {
                    Revision = Math.Max(
                        1,
                        world.Committed.Model.Revision.Value - world.Random.Next(-3, CompactionDistance)
                    ),
                },
            },
            17 or 18 => new()
            {
                LeaseGrant = new() { ID = number * 1000 + requestCount + 1, TTL = world.Random.Next(1, 8) },
            },
            _ => new() { LeaseRevoke = new() { ID = Lease() } },
        };

    TxnRequest CompareAndSwap()
    {
        var key = Key();
        var put = new PutRequest { Key = key, Value = Value() };
        return new()
        {
            Compare =
            {
                new Compare
                {
                    Key = key,
                    Target = Compare.Types.CompareTarget.Mod,
                    ModRevision = lastSeen.GetValueOrDefault(key.ToStringUtf8()),
                },
            },
            Success =
            {
                world.Random.Next(4) == 0
                    ? new RequestOp { RequestDeleteRange = new() { Key = key } }
                    : new RequestOp { RequestPut = put },
            },
            Failure = { new RequestOp { RequestRange = new() { Key = key } } },
        };
    }

    long Lease() => leases.Count == 0 ? 1_000_000 : leases[world.Random.Next(leases.Count)];

    ByteString Key() => Key(Keys[world.Random.Next(Keys.Length)]);

    ByteString Key(string name) => TenantWorkload.Key(prefix, name);

    ByteString Value(int maxPadding = 40) =>
        ByteString.CopyFromUtf8($"{number}-{requestCount}-{new string('x', world.Random.Next(maxPadding))}");
}
