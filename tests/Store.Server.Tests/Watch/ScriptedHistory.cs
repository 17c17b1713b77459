using Google.Protobuf;
using Store.Api.Watches;
using Store.Protocol.Mvccpb;
using Store.State.Mvcc;
using Store.State.Watch;

namespace Store.Server.Tests;

/// <summary>
/// Provides an event history and the feed that publishes it. Each revision contains a single put, which is encoded in
/// the real row format.
/// </summary>
sealed class ScriptedHistory : IEventHistory
{
    readonly List<RevisionEvents> all = [];
    readonly Lock gate = new();

    public ScriptedHistory() => Feed = new(() => (Revision, this));

    public WatchFeed Feed { get; }

    public Revision Revision { get; private set; } = Revision.Initial;

    public Revision Compacted { get; set; }

    public void Put(string key, byte[] value)
    {
        lock (gate)
        {
            var revision = Revision.Next;
            var row = new KeyValue
            {
                Key = ByteString.CopyFromUtf8(key),
                Value = UnsafeByteOperations.UnsafeWrap(value),
                CreateRevision = revision.Value,
                ModRevision = revision.Value,
                Version = 1,
            };
            all.Add(new(revision, [new(new(revision, 0), false, true, row.Key.Memory, row.ToByteArray(), RowId.None)]));
            Revision = revision;
        }
        Feed.Publish();
    }

    public IEnumerable<RevisionEvents>? Read(Revision from, Revision to)
    {
        lock (gate)
            return from < Compacted
                ? null
                : [.. all.Skip((int)(from.Value - 2)).Take((int)(to.Value - from.Value + 1))];
    }

    public bool IsInMemory { get; set; } = true;

    public bool InMemory(Revision from) => IsInMemory;

    public ReadOnlyMemory<byte>? Previous(StoredEvent storedEvent) => null;
}
