using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Raft;

namespace Store.State;

/// <summary>
/// Applies log entries to a state that may be incomplete, and tracks which keys cannot be trusted. Once something
/// unknown is missing, a conditional or failing command may have had another outcome originally, so its keys become
/// unverified. An unconditional write verifies its keys again, unless lost metadata may have rejected it originally.
/// </summary>
sealed class SalvageReplay(StateMachine state, LostRowScan survey)
{
    internal static readonly Comparer<ByteString> KeyOrder = Comparer<ByteString>.Create(
        static (a, b) => a.Span.SequenceCompareTo(b.Span)
    );

    public StateMachine State { get; set; } = state;

    public bool IsExact { get; set; } = survey.IsExact;

    public SortedSet<ByteString> Unverified { get; } = new(survey.Unverified, KeyOrder);

    public void Apply(Entry entry)
    {
        // The state machine accepts no gap in the indexes.
        Entry[] renumbered = [entry with { Index = State.Applied.Next }];
        var before = State.View;
        var error = State.Apply(renumbered, static _ => false)[0].Error;
        if (IsExact && survey.IsIntact)
            return;
        var writes = WritesOf(entry);
        if (writes.Ranges.Count == 0)
            return;
        // The history before lost rows counts as compacted here, although it originally was not.
        IsExact &= error != StoreError.Compacted && !writes.Compares.Exists(ReadsLostValue);
        if (error == StoreError.None && !writes.IsConditional && survey.Metadata == LostMetadata.None)
            writes.Ranges.ForEach(Verify);
        else if (!IsExact)
            Unverified.UnionWith(KeysOf(writes, before).Concat(KeysOf(writes, State.View)));
    }

    /// <summary>Marks the keys of an entry that is too damaged to be applied.</summary>
    public void Skip(Entry damaged) => Unverified.UnionWith(KeysOf(WritesOf(damaged), State.View));

    static CommandWrites WritesOf(Entry entry) =>
        new(entry.Kind == EntryKind.Normal ? LoggedCommand.TryRead(entry.Data) : null);

    bool ReadsLostValue(Compare compare) =>
        compare.Target == Compare.Types.CompareTarget.Value
        && survey.LostChanges.Count > 0
        && (!compare.RangeEnd.IsEmpty || survey.LostChanges.ContainsKey(compare.Key));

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
