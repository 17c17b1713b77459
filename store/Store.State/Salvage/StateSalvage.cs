using Google.Protobuf;
using Store.Raft;
using Store.Raft.Log;
using Store.State.Commands;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.State.Salvage;

/// <summary>
/// Rebuilds the most recent recoverable state from a damaged storage engine and a damaged Raft log. The salvage starts
/// from the least damaged checkpoint from which the log can be replayed. It then applies every later entry that is
/// intact, including entries after a gap. As with --force-new-cluster, entries that are not known to be committed are
/// kept, because they may have been acknowledged to clients.
/// </summary>
public sealed class StateSalvage
{
    readonly ISalvagedTables tables;
    readonly SalvagedLog log;
    readonly SalvageCheckpoint newest;
    readonly LostRowScan scan;
    readonly SalvagedRows rows;
    readonly SalvageReplay replay;
    readonly List<LostEntries> lostEntries = [];
    readonly List<LostRevisions> lostRevisions;
    readonly HashSet<ByteString> lostKeys;

    /// <summary>Performs the salvage.</summary>
    /// <param name="scratch">An empty engine, which must stay open until the result has been read.</param>
    /// <exception cref="StateFormatException">The state was written by a newer version.</exception>
    public StateSalvage(ISalvagedTables tables, SalvagedLog log, IKeyValueEngine scratch)
    {
        this.tables = tables;
        var checkpoints = SalvageCheckpoint.FindAll(tables);
        newest = checkpoints.FirstOrDefault() ?? SalvageCheckpoint.WithoutMetadata(tables);
        // If the log entry at the checkpoint's index has a different term than the checkpoint, a snapshot has replaced
        // the log.
        var isObsolete = log.Entries.Any(entry =>
            entry.Index == newest.Index && entry.Term.Value != newest.Metadata.Term
        );
        this.log = isObsolete ? SalvagedLog.Lost : log;
        scan = ChooseCheckpoint(checkpoints);
        // Without the file list, nothing proves that all files between an older checkpoint and this one exist.
        if (!tables.HasFileList && checkpoints.Exists(older => older.Index < scan.Checkpoint.Index))
            scan = new(scan.Checkpoint with { MayLackFile = true });
        lostRevisions = [.. scan.Lost];
        rows = new(scratch);
        replay = new(rows.Load(scan), scan);
        (Index, Term) = (scan.Checkpoint.Index, new(scan.Checkpoint.Metadata.Term));
        replay.AbandonDamagedRestore();
        Replay();
        replay.State.FinishSlices();
        lostKeys = [.. scan.LostChanges.Keys.Where(HasLostValue)];
        Losses = new(
            lostEntries,
            lostRevisions,
            [.. lostKeys.Order(KeySpan.KeyOrder)],
            [.. replay.Unverified.Where(key => !lostKeys.Contains(key))],
            scan.Metadata
        );
    }

    /// <summary>The index of the last recovered log entry.</summary>
    public LogIndex Index { get; private set; }

    public Term Term { get; private set; }

    /// <summary>The recovered state, which still contains the <see cref="SalvageLosses.LostKeys"/>.</summary>
    public StateView View => replay.State.View;

    public SalvageLosses Losses { get; }

    /// <summary>
    /// Returns one bucket of the recovered state, without the lost keys, in the form that <see cref="StateRestore"/>
    /// expects.
    /// </summary>
    /// <param name="pinned">A pinned <see cref="View"/>.</param>
    public IEnumerable<BackendPair> Read(PinnedView pinned, string bucket)
    {
        var pairs = EtcdBackend.Buckets(pinned).FirstOrDefault(each => each.Name == bucket)?.Pairs ?? [];
        return bucket == BackendKeys.Key && scan.LostChanges.Count > 0 ? pairs.Where(IsRecovered) : pairs;
    }

    bool IsRecovered(BackendPair pair)
    {
        var fields = KeyValueCodec.Read(pair.Value.Span);
        return !LostValue.Is(fields.Value) && !lostKeys.Contains(ByteString.CopyFrom(fields.Key));
    }

    bool HasLostValue(ByteString key) =>
        View.Range(new() { Key = key }).KeyValues is [var found] && LostValue.Is(KeyValueCodec.Read(found.Span).Value);

    LostRowScan ChooseCheckpoint(List<SalvageCheckpoint> checkpoints)
    {
        if (checkpoints.Count == 0)
            return new(log.HasAll(LogIndex.Zero, new(1)) ? SalvageCheckpoint.Empty(tables) : newest);
        var usable = checkpoints
            .Append(SalvageCheckpoint.Empty(tables))
            .Where(each => log.HasAll(each.Index, newest.Index));
        List<LostRowScan> damaged = [];
        // Without the file list, a missing file cannot be detected. Prefer the oldest checkpoint in that case, because
        // it depends on the fewest files.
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
        var entries = log.Entries.Where(entry => entry.Index > scan.Checkpoint.Index).ToList();
        var repeated = RepeatedRequests(entries.Where(entry => !log.PossiblyOverwritten.Contains(entry.Index)));
        foreach (var entry in entries)
        {
            var hasOtherVoters = replay.State.Config.Voters.Count > 1;
            if (hasOtherVoters && entry.Index > newest.Index && log.PossiblyOverwritten.Contains(entry.Index))
                continue;
            if (entry.Index > Index.Next)
                RecordLostEntries(entry.Index - 1);
            replay.Apply(entry, repeated.Contains(entry.Index));
            (Index, Term) = (entry.Index, entry.Term);
        }
        if (!log.IsEndKnown || log.Last < Index)
            RecordLostEntries(last: null);
        else if (log.Last > Index)
            RecordLostEntries(log.Last);
        else if (lostEntries.Count == 0 && NewerRows().Any())
            RecordLostEntries(last: null);
    }

    /// <summary>Returns the entries whose command is proposed again by a later entry.</summary>
    static HashSet<LogIndex> RepeatedRequests(IEnumerable<Entry> entries) =>
        [
            .. entries
                .Where(entry => entry.Kind == EntryKind.Normal)
                .GroupBy(entry => LoggedCommand.TryRead(entry.Data)?.RequestId ?? 0)
                .Where(request => request.Key != 0)
                .SelectMany(request => request.SkipLast(1).Where(each => IsSame(each, request.Last())))
                .Select(entry => entry.Index),
        ];

    static bool IsSame(Entry a, Entry b) => a.Data.Span.SequenceEqual(b.Data.Span);

    /// <summary>
    /// Records that the entries after <see cref="Index"/>, up to <paramref name="last"/>, are missing.
    /// </summary>
    void RecordLostEntries(LogIndex? last)
    {
        foreach (var damaged in log.Unverified.Where(entry => entry.Index > Index && !(entry.Index > last)))
            replay.Skip(damaged);
        if (lostEntries.Count == 0 && NewerRows().Any())
            AppendNewerRows();
        replay.IsExact = false;
        lostEntries.Add(new(Index.Next, last, View.Revision));
    }

    /// <summary>Returns the rows from later flushes whose checkpoint metadata is lost.</summary>
    IEnumerable<(RowId Id, byte[] Row)> NewerRows()
    {
        var known = Math.Max(newest.Metadata.Revision, View.Revision.Value);
        return SalvageCheckpoint.RowsUpTo(tables, long.MaxValue).Rows().Where(row => row.Id.Main.Value > known);
    }

    void AppendNewerRows()
    {
        replay.State.FinishSlices();
        var before = View;
        replay.State = rows.Append(NewerRows());
        var all = new LostRowScan(SalvageCheckpoint.RowsUpTo(tables, View.Revision.Value));
        lostRevisions.AddRange(all.Lost.Where(lost => lost.Last > before.Revision));
        replay.Unverified.UnionWith(all.Unverified.Concat(all.LostChanges.Keys).Concat(all.Resurrected));
        // A key that no longer has any rows is unverified. It may have been deleted and compacted, or its rows may be
        // lost.
        var stored = all.Checkpoint.Rows().Select(row => ByteString.CopyFrom(Row.Fields(row.Row).Key)).ToHashSet();
        var everyKey = ByteString.CopyFrom(0);
        replay.Unverified.UnionWith(
            SalvageReplay.KeysIn(before, everyKey, everyKey).Where(key => !stored.Contains(key))
        );
    }
}
