using System.Buffers.Binary;
using System.Text;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Engine;
using Store.Storage.Data;
using Store.Storage.Engine;
using static Store.Storage.Tests.WalTestHelpers;

namespace Store.Storage.Tests;

/// <summary>
/// Opens a member's storage as the server does. The state machine stores only the applied index and term.
/// </summary>
sealed class StoredMember : IDisposable
{
    internal static readonly DataOwner One = new(0xc1, new(0xa1));
    internal static readonly MembershipConfig Config = MembershipConfig.Of(new NodeId(0xa1), new NodeId(0xa2));

    internal DataDirectory Data { get; }
    internal OpenedStorage Storage { get; }
    internal RocksEngine Engine { get; set; }
    internal BootDecision Boot { get; }

    internal StoredMember(string path, DataOwner identity)
    {
        Data = DataDirectory.Open(path);
        try
        {
            Storage = Data.OpenStorage(identity, SmallSegments, new(), Describe);
        }
        catch
        {
            Data.Dispose();
            throw;
        }
        Engine = Storage.Engine;
        try
        {
            if (Data.Identity is null)
            {
                Storage.Log.Persist([new(0, null, [], new(LogIndex.Zero, Term.Zero, Config))]);
                Data.Initialize(identity);
            }
            var (applied, term) = Applied(Engine);
            Boot = BootRule.Decide(Storage.Content, applied, term, Config, Storage.Installed);
            if (Boot.Repair is { } repair)
                Storage.Log.Persist([repair]);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    internal void Append(ulong from, ulong to, ulong term)
    {
        for (var i = from; i <= to; i++)
            Storage.Log.Append(Entry(i, term, $"entry {i}"));
    }

    internal void Apply(ulong index, ulong term)
    {
        var batch = new EngineBatch();
        var row = new byte[16];
        BinaryPrimitives.WriteUInt64BigEndian(row, index);
        BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(8), term);
        batch.Put(Table.Meta, "applied"u8.ToArray(), row);
        batch.Put(Table.Revisions, Encoding.UTF8.GetBytes($"{index:d8}"), new byte[5000]);
        Engine.Write(batch);
    }

    internal static (LogIndex Index, Term Term) Applied(IKeyValueEngine engine) =>
        engine.Get(Table.Meta, "applied"u8) is { } row
            ? (new(BinaryPrimitives.ReadUInt64BigEndian(row)), new(BinaryPrimitives.ReadUInt64BigEndian(row.AsSpan(8))))
            : default;

    internal static SnapshotMetadata Describe(IKeyValueEngine engine)
    {
        var (index, term) = Applied(engine);
        return new(index, term, Config);
    }

    public void Dispose()
    {
        Engine.Dispose();
        Storage.Log.Dispose();
        Data.Dispose();
    }
}
