using Google.Protobuf;
using Store.Raft;

namespace Store.State;

/// <summary>
/// Rebuilds the newest possible state from a damaged engine and a damaged log. It starts from the least damaged
/// checkpoint that the log continues, and applies every intact entry after it, including those after a gap. Like a
/// forced new cluster, it keeps entries that are not known to be committed, because they may have been acknowledged.
/// </summary>
public sealed class StateSalvage
{
    readonly ISalvagedTables tables;
    readonly SalvagedLog log;
    readonly SalvageCheckpoint newest;
    readonly LostRowScan survey;
    readonly SalvagedRows rows;
    readonly SalvageReplay replay;
    readonly List<LostEntries> lostEntries = [];
    readonly List<LostRevisions> lostRevisions;
    readonly HashSet<ByteString> lostKeys;

    /// <param name="scratch">An empty engine. It must stay open until the result has been read.</param>
    /// <exception cref="StateFormatException">A newer version wrote the state.</exception>
    public StateSalvage(ISalvagedTables tables, SalvagedLog log, IKeyValueEngine scratch)
    {
        this.tables = tables;
        var checkpoints = SalvageCheckpoint.AllOf(tables);
        newest = checkpoints.FirstOrDefault() ?? SalvageCheckpoint.Unnumbered(tables);
        // A snapshot has replaced the history of such a log.
        var isObsolete = log.Entries.Any(entry =>
            entry.Index == newest.Index && entry.Term.Value != newest.Numbers.Term
        );
        this.log = isObsolete ? SalvagedLog.Lost : log;
        survey = Choose(checkpoints);
        lostRevisions = [.. survey.Lost];
        rows = new(scratch);
        replay = new(rows.Load(survey), survey);
        (Index, Term) = (survey.Checkpoint.Index, new(survey.Checkpoint.Numbers.Term));
        Replay();
        lostKeys = [.. survey.LostChanges.Keys.Where(HasLostValue)];
        Losses = new(
            lostEntries,
            lostRevisions,
            [.. lostKeys.Order(SalvageReplay.KeyOrder)],
            [.. replay.Unverified.Where(key => !lostKeys.Contains(key))],
            survey.Metadata
        );
    }

    /// <summary>The last log entry that was recovered.</summary>
    public LogIndex Index { get; private set; }

    public Term Term { get; private set; }

    /// <summary>The recovered state. It still contains <see cref="SalvageLosses.LostKeys"/>.</summary>
    public StateView View => replay.State.View;

    public SalvageLosses Losses { get; }

    /// <summary>The recovered state without the lost keys, as <see cref="StateRestore"/> reads it.</summary>
    /// <param name="pinned">A pin of <see cref="View"/>.</param>
    public IEnumerable<BackendPair> Read(PinnedView pinned, string bucket)
    {
        var pairs = EtcdBackend.Of(pinned).FirstOrDefault(each => each.Name == bucket)?.Pairs ?? [];
        return bucket == BackendKeys.Key && survey.LostChanges.Count > 0 ? pairs.Where(IsRecovered) : pairs;
    }

    bool IsRecovered(BackendPair pair)
    {
        var fields = KeyValueCodec.Read(pair.Value.Span);
        return !LostValue.Is(fields.Value) && !lostKeys.Contains(ByteString.CopyFrom(fields.Key));
    }

    bool HasLostValue(ByteString key) =>
        View.Range(new() { Key = key }).KeyValues is [var found] && LostValue.Is(KeyValueCodec.Read(found.Span).Value);

    LostRowScan Choose(List<SalvageCheckpoint> checkpoints)
    {
        if (checkpoints.Count == 0)
            return new(log.HasAll(LogIndex.Zero, new(1)) ? SalvageCheckpoint.Empty(tables) : newest);
        var usable = checkpoints
            .Append(SalvageCheckpoint.Empty(tables))
            .Where(each => log.HasAll(each.Index, newest.Index));
        List<LostRowScan> damaged = [];
        // Without a list of files, the oldest checkpoint depends on the fewest files that could be missing unnoticed.
        foreach (
            var candidate in (tables.HasFileList ? usable : usable.Reverse()).Select(each => new LostRowScan(each))
        )
        {
            if (candidate.IsIntact)
                return candidate;
            damaged.Add(candidate);
        }
        return damaged.MinBy(each =>
            (
                each.Metadata != LostMetadata.None,
                !each.IsExact,
                each.Lost.Sum(lost => lost.Last.Value - lost.First.Value + 1)
            )
        )!;
    }

    void Replay()
    {
        foreach (var entry in log.Entries.Where(entry => entry.Index > survey.Checkpoint.Index))
        {
            var hasOtherVoters = replay.State.Config.Voters.Count > 1;
            if (hasOtherVoters && entry.Index > newest.Index && log.PossiblyOverwritten.Contains(entry.Index))
                continue;
            if (entry.Index > Index.Next)
                Lose(entry.Index - 1);
            replay.Apply(entry);
            (Index, Term) = (entry.Index, entry.Term);
        }
        if (!log.IsEndKnown || log.Last < Index)
            Lose(last: null);
        else if (log.Last > Index)
            Lose(log.Last);
        else if (lostEntries.Count == 0 && NewerRows().Any())
            Lose(last: null);
    }

    /// <summary>The entries after <see cref="Index"/> are missing, up to <paramref name="last"/>.</summary>
    void Lose(LogIndex? last)
    {
        foreach (var damaged in log.Unverified.Where(entry => entry.Index > Index && !(entry.Index > last)))
            replay.Skip(damaged);
        if (lostEntries.Count == 0 && NewerRows().Any())
            AppendNewerRows();
        replay.IsExact = false;
        lostEntries.Add(new(Index.Next, last, View.Revision));
    }

    /// <summary>Rows of flushes whose checkpoint is lost.</summary>
    IEnumerable<(RowId Id, byte[] Row)> NewerRows()
    {
        var known = Math.Max(newest.Numbers.Revision, View.Revision.Value);
        return SalvageCheckpoint.RowsUpTo(tables, long.MaxValue).Rows().Where(row => row.Id.Main.Value > known);
    }

    void AppendNewerRows()
    {
        var before = View;
        replay.State = rows.Append(NewerRows());
        var all = new LostRowScan(SalvageCheckpoint.RowsUpTo(tables, View.Revision.Value));
        lostRevisions.AddRange(all.Lost.Where(lost => lost.Last > before.Revision));
        replay.Unverified.UnionWith(all.Unverified.Concat(all.LostChanges.Keys).Concat(all.Resurrected));
        // A key without any row was deleted and compacted in the meantime, unless its rows are lost.
        var stored = all.Checkpoint.Rows().Select(row => ByteString.CopyFrom(Row.Fields(row.Row).Key)).ToHashSet();
        var everyKey = ByteString.CopyFrom(0);
        replay.Unverified.UnionWith(
            SalvageReplay.KeysIn(before, everyKey, everyKey).Where(key => !stored.Contains(key))
        );
    }
}
