using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Log;
using Store.State.Commands;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Views;

namespace Store.State.Salvage;

/// <summary>
/// Rebuilds the most recent recoverable state from a database and a damaged Raft log. The salvage applies every intact
/// entry that follows the database's state, including entries after a gap. As with --force-new-cluster, entries that
/// are not known to be committed are kept, because they may have been acknowledged to clients.
/// </summary>
public sealed class StateSalvage
{
    readonly SalvagedDatabase database;
    readonly SalvagedLog log;
    readonly SalvagedRows rows;
    readonly SalvageReplay replay;
    readonly List<LostEntries> lostEntries = [];
    bool usesRepairedRows;

    /// <summary>Performs the salvage.</summary>
    /// <param name="database">The database, which can be closed as soon as the constructor returns.</param>
    /// <param name="scratch">An empty engine, which must stay open until the result has been read.</param>
    /// <exception cref="StateFormatException">The state was written by a newer version.</exception>
    public StateSalvage(SalvagedDatabase database, SalvagedLog log, IKeyValueEngine scratch)
    {
        this.database = database;
        this.log = IsReplacedBySnapshot(log, database) ? SalvagedLog.Lost : log;
        rows = new SalvagedRows(scratch);
        usesRepairedRows = database.IsRepaired && !CanRebuildFromLog();
        var start = database.IsRepaired && !usesRepairedRows ? rows.LoadEmpty() : rows.Load(database);
        replay = new SalvageReplay(start) { IsExact = !usesRepairedRows };
        Index = start.Applied;
        Term = start.AppliedTerm;
        Replay();
        replay.State.FinishSlices();
        FinishCopy();
        Losses = new SalvageLosses(lostEntries, UnverifiedKeys: usesRepairedRows ? null : [.. replay.Unverified]);
    }

    /// <summary>The index of the last recovered log entry.</summary>
    public LogIndex Index { get; private set; }

    public Term Term { get; private set; }

    public StateView View => replay.State.View;

    public SalvageLosses Losses { get; }

    /// <summary>Returns one bucket of a state in the form that <see cref="StateRestore"/> expects.</summary>
    /// <param name="pinned">A pinned <see cref="View"/>.</param>
    public static IEnumerable<BackendPair> Read(PinnedView pinned, string bucket) =>
        EtcdBackend.Buckets(pinned).FirstOrDefault(each => each.Name == bucket)?.Pairs ?? [];

    /// <summary>Returns whether the log and the database disagree about the term of the last applied entry.</summary>
    static bool IsReplacedBySnapshot(SalvagedLog log, SalvagedDatabase database) =>
        log.Entries.Any(entry => entry.Index == database.Index && entry.Term.Value != database.Metadata.Term);

    /// <summary>Returns whether the log starts at the first entry and has all that the database has applied.</summary>
    bool CanRebuildFromLog() => log.HasAll(LogIndex.Zero, new LogIndex(Math.Max(1, database.Index.Value)));

    void Replay()
    {
        var entries = log.Entries.Where(entry => entry.Index > Index).ToList();
        var repeated = RepeatedRequests(entries.Where(entry => !log.PossiblyOverwritten.Contains(entry.Index)));
        foreach (var entry in entries)
        {
            var hasOtherVoters = replay.State.Config.Voters.Count > 1;
            if (hasOtherVoters && entry.Index > database.Index && log.PossiblyOverwritten.Contains(entry.Index))
                continue;
            if (entry.Index > Index.Next)
                RecordLostEntries(entry.Index - 1);
            replay.Apply(entry, repeated.Contains(entry.Index));
            Index = entry.Index;
            Term = entry.Term;
        }
        if (!log.IsEndKnown || log.Last < Index)
            RecordLostEntries(last: null);
        else if (log.Last > Index)
            RecordLostEntries(log.Last);
        else if (lostEntries.Count == 0 && NewerRows().Any())
            RecordLostEntries(last: null);
    }

    /// <summary>
    /// Loads the rest of a standby's staged copy. Any other unfinished copy lacks an unknown number of keys.
    /// </summary>
    void FinishCopy()
    {
        var state = replay.State;
        var error = StoreError.None;
        while (error == StoreError.None && View.Replication.Cluster is { IsInstalling: true } link)
        {
            var step = new LinkStep
            {
                Link = link.Link.Id,
                Sequence = link.Sequence + 1,
                Install = true,
            };
            var command = new Command { Replication = new() { Step = step } }.ToByteArray();
            error = state.Apply([new Entry(state.AppliedTerm, state.Applied.Next, EntryKind.Normal, command)])[0].Error;
        }
        if (View.Replication.IsCopying)
            lostEntries.Add(new LostEntries(Index.Next, null, View.Revision));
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
        lostEntries.Add(new LostEntries(Index.Next, last, View.Revision));
    }

    /// <summary>Returns the rows of later flushes whose applied index the repair has lost.</summary>
    IEnumerable<EngineRow> NewerRows() => database.RowsAfter(Math.Max(database.Metadata.Revision, View.Revision.Value));

    void AppendNewerRows()
    {
        replay.State.FinishSlices();
        replay.State = rows.Append(NewerRows());
        usesRepairedRows = true;
    }
}
