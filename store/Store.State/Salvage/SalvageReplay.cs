using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Raft.Log;
using Store.State.Commands;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.State.Views;

namespace Store.State.Salvage;

/// <summary>
/// Applies log entries to a state that may be incomplete, and tracks which keys cannot be trusted. If the extent of the
/// data loss is unknown, a command that is conditional or that fails during the replay may originally have had a
/// different outcome. The keys of such a command are marked as unverified. An unconditional write marks its keys as
/// verified again. The exception is a state with lost metadata, because the write might originally have been rejected.
/// </summary>
sealed class SalvageReplay(StateMachine state, LostRowScan scan)
{
    public StateMachine State { get; set; } = state;

    public bool IsExact { get; set; } = scan.IsExact;

    public SortedSet<ByteString> Unverified { get; } = new(scan.Unverified, KeySpan.KeyOrder);

    /// <summary>
    /// Ends a restore that was running at the checkpoint if the history that it reads is damaged. It may have written
    /// only some of its keys, so all of them are unverified.
    /// </summary>
    public void AbandonDamagedRestore()
    {
        if (scan.Sliced?.Command.Restore is not { } restore || restore.ToRevision >= State.View.Compacted.Value)
            return;
        State.FinishSlices();
        IsExact = false;
        Unverified.UnionWith(KeysIn(State.View, restore.Key, restore.RangeEnd));
    }

    /// <param name="isRepeated">
    /// Whether the request occurs again later in the log, which shows that this entry found its keys locked.
    /// </param>
    public void Apply(Entry entry, bool isRepeated)
    {
        if (isRepeated)
            entry = entry with { Data = default };
        // Renumber the entry, because the state machine requires consecutive indexes.
        Entry[] renumbered = [entry with { Index = State.Applied.Next }];
        var before = State.View;
        var error = State.Apply(renumbered, static _ => false)[0].Error;
        if (IsExact && scan.IsIntact)
            return;
        var writes = WritesOf(entry);
        if (writes.Ranges.Count == 0 || (IsExact && error == StoreError.KeysLocked))
            return;
        // An inexact state might originally have locked other keys, so the command is not left incomplete.
        if (!IsExact)
            State.FinishSlices();
        // The replay treats the history before any lost rows as compacted. A command that fails with Compacted may
        // therefore have succeeded originally.
        IsExact &= error != StoreError.Compacted && !writes.Compares.Exists(ReadsLostValue);
        if (error == StoreError.None && !writes.IsConditional && scan.Metadata == LostMetadata.None)
            writes.Ranges.ForEach(Verify);
        else if (!IsExact)
            Unverified.UnionWith(KeysOf(writes, before).Concat(KeysOf(writes, State.View)));
    }

    /// <summary>Skips an entry that is too damaged to apply, and marks its keys as unverified.</summary>
    public void Skip(Entry damaged) => Unverified.UnionWith(KeysOf(WritesOf(damaged), State.View));

    CommandWrites WritesOf(Entry entry) =>
        new(entry.Kind == EntryKind.Normal ? LoggedCommand.TryRead(entry.Data) : null, State.View.Auth.Tenants);

    bool ReadsLostValue(Compare compare) =>
        compare.Target == Compare.Types.CompareTarget.Value
        && scan.LostChanges.Count > 0
        && (!compare.RangeEnd.IsEmpty || scan.LostChanges.ContainsKey(compare.Key));

    void Verify((ByteString Key, ByteString End) range)
    {
        if (range.End.IsEmpty)
            Unverified.Remove(range.Key);
        else
            Unverified.RemoveWhere(key => new KeyRange(range.Key.Span, range.End.Span).Contains(key.Span));
    }

    static IEnumerable<ByteString> KeysOf(CommandWrites writes, StateView view) =>
        writes.Ranges.SelectMany(range => range.End.IsEmpty ? [range.Key] : KeysIn(view, range.Key, range.End));

    internal static IEnumerable<ByteString> KeysIn(StateView view, ByteString key, ByteString end) =>
        view.Range(
                new()
                {
                    Key = key,
                    RangeEnd = end,
                    KeysOnly = true,
                }
            )
            .KeyValues.Select(found => ByteString.CopyFrom(KeyValueCodec.Read(found.Span).Key));
}
