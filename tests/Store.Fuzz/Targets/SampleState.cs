using Google.Protobuf;
using Store.Cli.Output;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.History;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.State.Views;

namespace Store.Fuzz;

/// <summary>Creates small in-memory state machines and runs a workload that accesses all of their data.</summary>
static class SampleState
{
    static readonly ByteString Everything = ByteString.CopyFrom(0);

    /// <summary>
    /// The commands that create a lease, keys with history, a user, a role, revision times and a compaction.
    /// </summary>
    public static IReadOnlyList<Command> Commands { get; } =
    [
        new()
        {
            LeaseGrant = new() { ID = 2, TTL = 60 },
        },
        Put("a", lease: 0),
        Put("b", lease: 2),
        new() { RevisionTime = new() { WallMs = 1_700_000_000_000 } },
        new() { Incarnation = new() { Value = 7 } },
        Put("a", lease: 0),
        new() { DeleteRange = new() { Key = ByteString.CopyFromUtf8("a") } },
        new() { Compaction = new() { Revision = 2 } },
        new() { UserAdd = new() { Name = "root" } },
        new() { RoleAdd = new() { Name = "root" } },
        new()
        {
            UserGrantRole = new() { User = "root", Role = "root" },
        },
        new()
        {
            RoleGrantPermission = new()
            {
                Name = "root",
                Perm = new() { Key = ByteString.CopyFromUtf8("a") },
            },
        },
    ];

    public static StateMachine Open(IKeyValueEngine engine) =>
        StateMachine.Open(engine, new() { ValueCacheBytes = 64 << 10, EventTailBytes = 64 << 10 });

    public static StateMachine Create(IKeyValueEngine engine)
    {
        var state = Open(engine);
        foreach (var command in Commands)
            Apply(state, command.ToByteArray());
        return state;
    }

    public static void Apply(StateMachine state, byte[] command) =>
        _ = state.Apply([new(new(1), state.Applied.Next, EntryKind.Normal, command)]);

    /// <summary>Reads all data, and then writes and compacts, as a member running on this state would.</summary>
    public static void Exercise(StateMachine state)
    {
        const int MaxCompactions = 4;
        Read(state.View);
        Apply(state, Put("a", lease: 0).ToByteArray());
        foreach (var lease in state.Leases.ToList())
            Apply(state, new Command { LeaseRevoke = new() { ID = lease.Id.Value } }.ToByteArray());
        for (var i = 0; i <= MaxCompactions; i++)
        {
            var revision = i < MaxCompactions ? state.View.Compacted.Next : state.View.Revision;
            Apply(state, new Command { Compaction = new() { Revision = revision.Value } }.ToByteArray());
            while (state.CompactBatch(maxRows: 8)) { }
        }
        Read(state.View);
    }

    static void Read(StateView view)
    {
        _ = view.Range(new() { Key = Everything, RangeEnd = Everything });
        _ = view.HashKv(Revision.None);
        foreach (var change in (view.Events.Read(view.Compacted, view.Revision) ?? []).SelectMany(one => one.Events))
            _ = view.Events.Previous(change);
        using var pinned = view.Pin();
        var history = new HistoryReader(pinned, nowMs: 1_800_000_000_000);
        _ = history.Find(new() { AgeMs = 1 }, out _);
        var wanted = new ChangeQuery(Everything.Memory, Everything.Memory, default, RowId.None, 100, false, false);
        foreach (var change in history.Changes(wanted, out _, out _))
            _ = TimeFormat.Format(change.TimeMs);
        _ = history.Difference(Everything, Everything, new(history.Oldest.Revision), view.Revision, false).Count();
        _ = EtcdBackend.Buckets(pinned).Sum(bucket => bucket.Pairs.Count());
    }

    static Command Put(string key, long lease) =>
        new()
        {
            Put = new()
            {
                Key = ByteString.CopyFromUtf8(key),
                Value = ByteString.CopyFromUtf8("value"),
                Lease = lease,
            },
        };
}
