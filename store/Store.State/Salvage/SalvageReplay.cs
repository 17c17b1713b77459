using Google.Protobuf;
using Store.Raft.Log;
using Store.State.Mvcc;
using Store.State.Requests;
using Store.State.StateMachines;
using Store.State.Views;

namespace Store.State.Salvage;

/// <summary>
/// Applies log entries to a state that may be incomplete, and tracks which keys cannot be trusted. Once the state is
/// inexact, a command that is conditional or that fails during the replay may originally have had a different outcome.
/// The keys of such a command are marked as unverified. An unconditional write marks its keys as verified again.
/// </summary>
sealed class SalvageReplay(StateMachine state)
{
    public StateMachine State { get; set; } = state;

    /// <summary>Whether the state is the one to which the next entry was originally applied.</summary>
    public bool IsExact { get; set; } = true;

    public SortedSet<ByteString> Unverified { get; } = new(KeySpan.KeyOrder);

    /// <param name="isRepeated">
    /// Whether the request occurs again later in the log, which shows that this entry found its keys locked.
    /// </param>
    public void Apply(Entry entry, bool isRepeated)
    {
        if (isRepeated && !IsExact)
            entry = entry with { Data = default };
        // The entry that used a ticket may be lost, and the ticket would then hold back all large commands.
        if (!IsExact && !State.IsSlicing)
            State.FinishSlices();
        // Renumber the entry, because the state machine requires consecutive indexes.
        Entry[] renumbered = [entry with { Index = State.Applied.Next }];
        var before = State.View;
        var error = State.Apply(renumbered, static _ => false)[0].Error;
        if (IsExact)
            return;
        var footprint = State.FootprintOf(entry);
        if (footprint.Writes.Count == 0)
            return;
        // An inexact state might originally have locked other keys, so the command is not left incomplete.
        State.FinishSlices();
        if (error == StoreError.None && !footprint.IsConditional)
            foreach (var written in footprint.Writes)
                Verify(written);
        else
            Unverified.UnionWith(KeysOf(footprint, before).Concat(KeysOf(footprint, State.View)));
    }

    /// <summary>Skips an entry that is too damaged to apply, and marks its keys as unverified.</summary>
    public void Skip(Entry damaged) => Unverified.UnionWith(KeysOf(State.FootprintOf(damaged), State.View));

    void Verify(KeyOrRange range)
    {
        if (range.End.IsEmpty)
            Unverified.Remove(range.Key);
        else
            Unverified.RemoveWhere(key => range.Range.Contains(key.Span));
    }

    static IEnumerable<ByteString> KeysOf(Footprint footprint, StateView view) =>
        footprint.Writes.SelectMany(range => range.End.IsEmpty ? [range.Key] : KeysIn(view, range.Key, range.End));

    static IEnumerable<ByteString> KeysIn(StateView view, ByteString key, ByteString end) =>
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
