using Google.Protobuf;
using Store.Protocol.Mvccpb;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.State.Views;
using Xunit;

namespace Store.State.Tests;

/// <summary>Tests the single pass of a restore, and the key index that it saves.</summary>
public sealed class RestoredIndexTests
{
    const int Changes = 2_000;

    [Theory]
    [InlineData(-1, 0, false)]
    [InlineData(1_000, 0, false)]
    [InlineData(1_001, 5, false)]
    [InlineData(1_000, 0, true)]
    [InlineData(-1, 1_000_000, true)]
    public void The_saved_index_equals_the_one_that_the_rows_give(long compacted, long bump, bool markCompacted)
    {
        var engine = Restore(RandomRows(), new(bump, markCompacted), compacted);
        var saved = new Machine(engine: engine.Fork()).View;
        engine.Save([]);
        var scanned = new Machine(engine: engine).View;

        Assert.Equal((saved.Revision, 0), (saved.SavedIndexRevision, saved.RowsIndexed));
        Assert.Equal(Changes, scanned.RowsIndexed);
        Assert.Equal(Entries(scanned), Entries(saved));
        Assert.Equal((scanned.ResidentBytes, scanned.HistoryBytes), (saved.ResidentBytes, saved.HistoryBytes));
    }

    [Fact]
    public void The_rows_are_read_once_and_not_retained()
    {
        var passes = 0;
        IEnumerable<BackendPair> Transient()
        {
            passes++;
            foreach (var (key, value) in RandomRows())
            {
                var buffer = value.ToArray();
                yield return new(key, buffer);
                Array.Clear(buffer);
            }
        }
        var options = new RestoreOptions(0, MarkCompacted: false) { FormerLeases = [], RequireRoom = _ => { } };

        var view = new Machine(engine: Restore(Transient(), options)).View;

        var expected = new Machine(engine: Restore(RandomRows(), options)).View;
        Assert.Equal(1, passes);
        Assert.Equal(Entries(expected), Entries(view));
        Assert.Equal(expected.HashKv(default), view.HashKv(default));
    }

    [Fact]
    public void An_index_above_the_limit_stops_the_restore_even_if_its_keys_are_deleted_later()
    {
        BackendPair[] rows = [Put(2, "a"), Put(3, "b"), Delete(4, "a"), Delete(5, "b")];
        var peak = StateSize.Of(name => name == "key" ? rows[..2] : [], markCompacted: true).MemoryBytes;
        var reported = default(StateSize);
        var options = RestoreOptions.Default with { MaxIndexBytes = peak - 1, RequireRoom = size => reported = size };

        Assert.Throws<StateTooLargeException>(() => Restore(rows, options));
        Assert.Equal(peak, reported.MemoryBytes);
    }

    [Fact]
    public void A_partial_backend_may_lack_revisions_and_states_the_last_one()
    {
        var options = new RestoreOptions(0, MarkCompacted: false) { IsPartial = true, PartialRevision = 20 };
        var machine = new Machine(engine: Restore([Put(5, "a"), Delete(9, "a")], options));

        Assert.Equal(new Revision(20), machine.View.Revision);
        Assert.Equal((1, 0), (machine.Range("a", revision: 8).Count, machine.Range("a", revision: 9).Count));
    }

    [Fact]
    public void A_new_key_takes_the_rank_of_the_last_deleted_key()
    {
        var ranks = new KeyRanks();
        foreach (var (key, isDelete) in new[] { ("a", false), ("b", false), ("a", true), ("c", false), ("d", false) })
            ranks.OnChanged(Machine.Text(key).Span, wasLive: isDelete, isLive: !isDelete);

        Assert.Equal((1, 0, 2), (ranks["b"u8], ranks["c"u8], ranks["d"u8]));
    }

    [Theory]
    [InlineData(1_000, 16)]
    [InlineData(1_001, 16)]
    [InlineData(1_500, 100_000)]
    public void The_surviving_rows_are_the_same_for_any_window(long compacted, int minWindow)
    {
        var rows = BackendRows.Changes(RandomRows()).ToList();
        var current = rows.Where(row => row.Id.Main.Value <= compacted)
            .GroupBy(row => KeyValue.Parser.ParseFrom(row.Value.Span).Key, (_, changes) => changes.Last())
            .Where(row => !row.Tombstone || row.Id.Main.Value == compacted);
        var expected = current.Concat(rows.Where(row => row.Id.Main.Value > compacted)).Select(row => row.Id).Order();
        using var view = new Machine(engine: Restore(RandomRows(), new(0, MarkCompacted: false))).View.Pin();

        using var surviving = new SurvivingRows(view.Reader.Root, compacted, minWindow);

        Assert.Equal(expected.ToList(), rows.Select(row => row.Id).Where(surviving.Contains).ToList());
    }

    /// <summary>
    /// Returns changes to keys with long histories, keys that differ only in trailing zeros, and keys that exceed a
    /// leaf or a chunk. Revision 1,001 and the last revision are deletions.
    /// </summary>
    static IEnumerable<BackendPair> RandomRows()
    {
        var random = new Random(1);
        for (var revision = 2; revision < Changes + 2; revision++)
        {
            var key = random.Next(100) switch
            {
                < 4 => new string('l', 20_000 << random.Next(5)) + random.Next(2),
                < 20 => "hot" + random.Next(5),
                < 40 => "zeros" + new string('\0', random.Next(20)),
                _ => $"/registry/pods/{random.Next(20)}/{random.Next(30)}",
            };
            var isDelete = random.Next(3) == 0 || revision % 1_000 == 1;
            yield return isDelete ? Delete(revision, key) : Put(revision, key, lease: random.Next(3));
        }
    }

    static BackendPair Put(long revision, string key, long lease = 0) =>
        new(
            BackendKeys.Revision(RowId.FirstOf(revision)),
            new KeyValue
            {
                Key = Machine.Text(key),
                CreateRevision = revision / 2,
                ModRevision = revision,
                Version = revision % 7,
                Value = Machine.Text($"{revision}"),
                Lease = lease,
            }.ToByteArray()
        );

    static BackendPair Delete(long revision, string key) =>
        new(
            BackendKeys.Revision(RowId.FirstOf(revision), tombstone: true),
            new KeyValue { Key = Machine.Text(key) }.ToByteArray()
        );

    static MemoryEngine Restore(IEnumerable<BackendPair> rows, RestoreOptions options, long compacted = -1)
    {
        BackendPair[] meta =
            compacted < 0
                ? []
                : [new(BackendKeys.FinishedCompact.ToArray(), BackendKeys.Revision(RowId.FirstOf(compacted)))];
        var buckets = new Dictionary<string, IEnumerable<BackendPair>>(StringComparer.Ordinal)
        {
            [BackendKeys.Key] = rows,
            [BackendKeys.Meta] = meta,
        };
        var engine = new MemoryEngine();
        StateRestore.Run(name => buckets.GetValueOrDefault(name) ?? [], options, engine);
        return engine;
    }

    static List<(string Key, KeyChange Change, string Older)> Entries(StateView view)
    {
        using var pinned = view.Pin();
        return
        [
            .. IndexReader
                .Leaves(pinned.Reader.Root)
                .SelectMany(leaf => leaf)
                .Select(entry =>
                    (Convert.ToHexString(entry.Key), entry.Change, Convert.ToHexString(entry.Older.Bytes))
                ),
        ];
    }
}
