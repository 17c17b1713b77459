using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State;
using Store.State.Commands;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.State.Views;

namespace Testing.State;

/// <summary>A state machine on an in-memory engine that applies one command at a time.</summary>
public sealed class Machine
{
    /// <summary>
    /// A small cache size. Random tests create many machines, and the default cache allocates megabytes up front.
    /// </summary>
    const int CacheBytes = 512 << 10;

    readonly StateOptions options;

    public Machine(StateOptions? options = null, MemoryEngine? engine = null)
    {
        this.options = options ?? new() { ValueCacheBytes = CacheBytes };
        Engine = engine ?? new();
        State = StateMachine.Open(Engine, this.options);
    }

    public MemoryEngine Engine { get; }

    public StateMachine State { get; private set; }

    public StateView View => State.View;

    public static Entry Entry(ulong index, Command command) =>
        new(new(1), new(index), EntryKind.Normal, command.ToByteArray());

    public static Entry Entry(ulong index, ConfigChangeKind kind, ulong node, params string[] peerUrls)
    {
        var member = new Member { ID = node };
        member.PeerURLs.AddRange(peerUrls);
        var context = new MemberChange { RequestId = 70, Member = member }.ToByteArray();
        return new(new(1), new(index), EntryKind.ConfigChange, new ConfigChange(kind, new(node), context).Encode());
    }

    public ApplyResult Run(Command command) => State.Apply([Entry(State.Applied.Value + 1, command)])[0];

    public ApplyResult Change(ConfigChangeKind kind, ulong node, params string[] peerUrls) =>
        State.Apply([Entry(State.Applied.Value + 1, kind, node, peerUrls)])[0];

    public ApplyResult Put(string key, string value = "v", long lease = 0) =>
        Run(
            new()
            {
                Put = new()
                {
                    Key = Text(key),
                    Value = Text(value),
                    Lease = lease,
                },
            }
        );

    public ApplyResult Delete(string key, string end = "") =>
        Run(
            new()
            {
                DeleteRange = new() { Key = Text(key), RangeEnd = Text(end) },
            }
        );

    public ApplyResult Compact(long revision) => Run(new() { Compaction = new() { Revision = revision } });

    public ApplyResult Grant(long id, long ttl = 60) =>
        Run(
            new()
            {
                LeaseGrant = new() { ID = id, TTL = ttl },
            }
        );

    public ApplyResult Revoke(long id) => Run(new() { LeaseRevoke = new() { ID = id } });

    public void CompactAll(int maxRows = 3)
    {
        while (State.CompactBatch(maxRows)) { }
    }

    public void Reopen() => State = StateMachine.Open(Engine, options);

    public RangeResult Range(string key, string end = "", long revision = 0, long limit = 0) =>
        View.Range(
            new()
            {
                Key = Text(key),
                RangeEnd = Text(end),
                Revision = revision,
                Limit = limit,
            }
        );

    /// <summary>Returns all keys at the revision as space-separated "key=value" pairs.</summary>
    public string Dump(long revision = 0)
    {
        var result = Range("\0", "\0", revision);
        return result.Error != StoreError.None
            ? result.Error.ToString()
            : string.Join(' ', Decoded(result).Select(kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}"));
    }

    /// <summary>
    /// Returns the events in [from, to] as "revision:key=value", or "revision:key!" for deletions. Returns "Compacted"
    /// if the range has been compacted.
    /// </summary>
    public string Events(long from, long to = long.MaxValue)
    {
        if (View.Events.Read(new(from), new(to)) is not { } revisions)
            return "Compacted";
        return string.Join(
            ' ',
            revisions.SelectMany(revision => revision.Events, (revision, change) => FormatEvent(revision, change))
        );
    }

    public static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    public static List<KeyValue> Decoded(RangeResult result) =>
        [.. result.KeyValues.Select(encoded => KeyValue.Parser.ParseFrom(encoded.Span))];

    static string FormatEvent(RevisionEvents revision, StoredEvent change)
    {
        var kv = KeyValue.Parser.ParseFrom(change.KeyValue.Span);
        return $"{revision.Revision}:{kv.Key.ToStringUtf8()}{(change.IsDelete ? "!" : "=" + kv.Value.ToStringUtf8())}";
    }
}
