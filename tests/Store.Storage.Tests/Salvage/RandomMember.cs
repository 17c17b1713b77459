using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.State.Views;
using Store.Storage.Data;
using Store.Storage.Wal;

namespace Store.Storage.Tests;

/// <summary>
/// Writes a random history to both a real data directory and an in-memory model that is never damaged.
/// </summary>
sealed class RandomMember(Random random)
{
    public static readonly DataOwner Identity = new(7, new(1));

    readonly int keyCount = random.Next(20, 400);

    public StateMachine Model { get; } = StateMachine.Open(new MemoryEngine(), new());

    /// <summary>
    /// The log index and revision of the last change to each key, and whether that change was a lease revocation.
    /// </summary>
    public Dictionary<string, (LogIndex Index, Revision Revision, bool IsRevoke)> LastChanges { get; } =
        new(StringComparer.Ordinal);

    /// <summary>The keys and values of all puts, including those that were rejected or not executed.</summary>
    public HashSet<(string Key, ByteString Value)> ProposedPuts { get; } = [];

    public static PersistRequest BootstrapRequest()
    {
        var context = new MemberChange
        {
            Member = new() { ID = 1, PeerURLs = { "http://one:2380" } },
        };
        var change = new ConfigChange(ConfigChangeKind.AddVoter, Identity.Member, context.ToByteArray());
        return new(
            0,
            new HardState(new(1), NodeId.None, new(1)),
            [new(new(1), new(1), EntryKind.ConfigChange, change.Encode())],
            null
        );
    }

    public static Dictionary<string, KeyValue> KeysOf(StateView view) =>
        view.Range(new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) })
            .KeyValues.Select(encoded => KeyValue.Parser.ParseFrom(encoded.Span))
            .ToDictionary(found => found.Key.ToStringUtf8(), StringComparer.Ordinal);

    /// <summary>Writes a random history to the data directory at <paramref name="path"/>.</summary>
    /// <param name="compactsLog">Whether to remove WAL segments after their entries are flushed to the state.</param>
    /// <param name="savesIndex">Whether to save the index after the last flush.</param>
    /// <param name="unflushed">
    /// The number of entries that are written only to the log, as after SIGKILL, or <c>null</c> for a random number.
    /// </param>
    public void Write(string path, bool compactsLog, bool savesIndex, int? unflushed = null)
    {
        using var data = DataDirectory.Open(path);
        var storage = data.OpenStorage(Identity, new() { SegmentBytes = 64 << 10, Sync = false }, new());
        using var log = storage.Log;
        using var engine = storage.Engine;
        var state = StateMachine.Open(engine, new());
        log.Persist([BootstrapRequest()]);
        data.Initialize(Identity);
        Model.Apply(BootstrapRequest().Entries);
        state.Apply(BootstrapRequest().Entries);
        var flushes = random.Next(1, 6);
        for (var flush = 0; flush < flushes; flush++)
        {
            state.Apply(Append(log, random.Next(20, 250)));
            while (state.CompactBatch(50) && random.Next(8) > 0) { }
            engine.Flush();
            if (random.Next(4) == 0)
                engine.Compact();
            if (savesIndex && flush == flushes - 1)
                engine.Save(state.View.SerializeIndex());
            if (compactsLog)
                log.Compact(state.Applied - (ulong)random.Next((int)Math.Min(state.Applied.Value, 300)));
        }
        Append(log, unflushed ?? random.Next(60));
    }

    List<Entry> Append(WriteAheadLog log, int count)
    {
        List<Entry> entries = [];
        for (var written = 0; entries.Count < count; )
        {
            var (command, before) = (NextCommand(), Model.View.Revision);
            entries.Add(new(new(1), Model.Applied.Next, EntryKind.Normal, command.ToByteArray()));
            Model.Apply([entries[^1]]);
            foreach (
                var change in Model.View.Events.Read(before.Next, Model.View.Revision)?.SelectMany(each => each.Events)
                    ?? []
            )
                LastChanges[KeyValue.Parser.ParseFrom(change.KeyValue.Span).Key.ToStringUtf8()] = (
                    Model.Applied,
                    Model.View.Revision,
                    command.LeaseRevoke is not null
                );
            if (entries.Count < count && random.Next(3) == 0)
                continue;
            log.Persist([new(0, null, entries[written..], null)]);
            written = entries.Count;
        }
        return entries;
    }

    Command NextCommand() =>
        random.Next(100) switch
        {
            < 50 => new() { Put = Put() },
            < 80 => new() { Txn = CompareAndSwap() },
            < 90 => new() { DeleteRange = new() { Key = Key() } },
            < 91 when Key() is var key => new()
            {
                DeleteRange = new() { Key = key, RangeEnd = ByteString.CopyFrom([.. key.Span[..^1], (byte)'9']) },
            },
            < 95 => new()
            {
                LeaseGrant = new() { ID = random.Next(1, 6), TTL = 100 },
            },
            < 97 => new() { LeaseRevoke = new() { ID = random.Next(1, 6) } },
            < 99 => new()
            {
                UserAdd = new() { Name = $"user{random.Next(5)}", NoPassword = true },
            },
            _ => new() { Compaction = new() { Revision = Model.View.Revision.Value - random.Next(30) } },
        };

    TxnRequest CompareAndSwap()
    {
        var key = Key();
        var current = Model.View.Range(new() { Key = key }).KeyValues is [var found]
            ? KeyValue.Parser.ParseFrom(found.Span)
            : new();
        var compare =
            random.Next(4) == 0
                ? new Compare
                {
                    Key = key,
                    Target = Compare.Types.CompareTarget.Value,
                    Value = current.Value,
                }
                : new()
                {
                    Key = key,
                    Target = Compare.Types.CompareTarget.Mod,
                    ModRevision = current.ModRevision + random.Next(5) / 4,
                };
        return new()
        {
            Compare = { compare },
            Success =
            {
                new RequestOp { RequestPut = Put(key) },
                new RequestOp { RequestPut = Put(ByteString.CopyFromUtf8($"other{random.Next(30)}")) },
            },
        };
    }

    ByteString Key() => ByteString.CopyFromUtf8($"key{random.Next(keyCount):d3}");

    /// <summary>
    /// Creates a put. Values have only a few sizes, so that a size does not identify a value, and some are
    /// compressible.
    /// </summary>
    PutRequest Put(ByteString? key = null)
    {
        var value = new byte[300 * random.Next(1, 3)];
        random.NextBytes(value.AsSpan(0, keyCount % 2 == 0 ? value.Length : 100));
        var put = new PutRequest
        {
            Key = key ?? Key(),
            Value = ByteString.CopyFrom(value),
            Lease = random.Next(10) == 0 ? random.Next(1, 6) : 0,
        };
        ProposedPuts.Add((put.Key.ToStringUtf8(), put.Value));
        return put;
    }
}
