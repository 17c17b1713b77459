using System.Buffers;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.State.Commands;
using Store.State.EtcdFormat;
using Store.State.Keyspaces;
using Store.State.Requests;
using Store.State.StateMachines;
using Store.State.Views;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the state machine. Each record is an encoded command, as forwarded by a peer. Commands that pass validation
/// are applied. Afterward, the state must have the same content when it is reopened, and its snapshot must be
/// restorable.
/// </summary>
sealed class Commands : Parser
{
    const int MaxOperations = 128;

    public override long MaxAllocatedBytes(int inputBytes) => (8 << 20) + 16_384L * inputBytes;

    public override IEnumerable<byte[]> Seeds()
    {
        var enable = new Command { AuthEnable = new() }.ToByteArray();
        foreach (var field in Command.Descriptor.Oneofs[0].Fields)
        foreach (var operation in SampleMessages.Of(field.MessageType))
        {
            var command = new Command { RequestId = 1 };
            field.Accessor.SetValue(command, operation);
            yield return command.ToByteArray();
            (command.Username, command.AuthRevision, command.QuotaBytes) = ("root", 5, 1000);
            yield return Records.Join(enable, command.ToByteArray());
        }
        yield return Records.Join(SampleState.Commands.Select(command => command.ToByteArray()));
        foreach (var commands in SampleTenants.Sequences())
            yield return Records.Join(commands.Select(command => command.ToByteArray()));
    }

    public override void Run(byte[] input)
    {
        var engine = new MemoryEngine(forgets: false);
        var state = SampleState.Create(engine);
        foreach (var record in Records.Split(input))
        {
            CompareDecoders(record);
            if (ProposalCheck.Validate(new(EntryKind.Normal, record), MaxOperations) is not null)
                continue;
            var command = LoggedCommand.TryRead(record);
            Require(command is not null, "protobuf can parse every accepted command");
            _ = state.View.EstimateCost(
                command!.Txn ?? command.Put ?? (IMessage?)command.DeleteRange,
                maxCost: 1 << 20
            );
            if (command!.Txn is { } transaction)
                _ = state.View.Txn(transaction);
            SampleState.Apply(state, record);
            _ = state.CompactBatch(maxRows: 2);
        }
        Require(state.View.Auth.Tenants.All.All(tenant => HasExactUsage(state, tenant)), "usage equals a recount");
        var reopened = SampleState.Open(engine);
        Require(reopened.View.HashKv(default) == state.View.HashKv(default), "a restart preserves the content");
        RestoreSnapshot(state.View);
        SampleState.Exercise(reopened);
    }

    static bool HasExactUsage(StateMachine state, Tenant tenant)
    {
        var keys = state.View.Range(new() { Key = tenant.Keys.From, RangeEnd = tenant.Keys.RangeEnd }).Count;
        var usage = state.View.UsageOf(tenant.Id);
        return (usage.Keys, usage.Leases) == (keys, state.Leases.Count(lease => lease.Tenant == tenant.Id));
    }

    /// <summary>Verifies that the code that reads single fields agrees with protobuf.</summary>
    static void CompareDecoders(byte[] message)
    {
        _ = LoggedCommand.IsFromLaterVersion(message);
        _ = ElementCount.Count(TxnRequest.Descriptor, new ReadOnlySequence<byte>(message), limit: 8);
        if (LoggedCommand.TryRead(message) is { OperationCase: not Command.OperationOneofCase.None } command)
        {
            var entry = new Entry(default, default, EntryKind.Normal, command.ToByteArray());
            Require(LoggedCommand.RequestIdOf(entry) == command.RequestId, "both decoders return the same request ID");
        }
    }

    static void RestoreSnapshot(StateView view)
    {
        using var pinned = view.Pin();
        var buckets = EtcdBackend.Buckets(pinned).ToDictionary(bucket => bucket.Name, bucket => bucket.Pairs);
        _ = StateRestore.Run(
            name => buckets.GetValueOrDefault(name, []),
            new(0, MarkCompacted: false),
            new MemoryEngine(forgets: false)
        );
    }
}
