using System.Globalization;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Storage.Wal;
using Xunit;
using static Store.Storage.Tests.WalTestHelpers;

namespace Store.Storage.Tests;

/// <summary>
/// Simulates crashes during segment rotation and compaction, and compares random histories with torn writes against a
/// model.
/// </summary>
[Tier2]
public sealed class WalCrashTests : IDisposable
{
    readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    string[] Segments => [.. Directory.GetFiles(directory.Path, "*.wal").Order(StringComparer.Ordinal)];

    void Fill(ulong entries)
    {
        using var log = WriteAheadLog.Open(directory.Path, SmallSegments).Log;
        log.Save(CreateHardState(1, 2, 0));
        for (ulong i = 1; i <= entries; i++)
            log.Append(Entry(i, 1, new byte[700]));
    }

    string AssertRejected() => Assert.Throws<StorageException>(() => Read(directory.Path)).Message;

    [Fact]
    public void A_partially_prepared_segment_is_discarded_after_a_crash()
    {
        Fill(5);
        File.WriteAllBytes(directory["next.tmp"], new byte[1000]);
        Assert.Equal(5, Read(directory.Path).Entries.Count);
        Assert.False(File.Exists(directory["next.tmp"]));
    }

    [Fact]
    public void A_crash_before_the_previous_segment_is_sealed_loses_no_entries()
    {
        Fill(30);
        var old = Segments[^2];
        var bytes = File.ReadAllBytes(old);
        bytes.AsSpan(bytes.Length - Frame.Sector).Clear();
        File.WriteAllBytes(old, bytes);
        Assert.Equal(30, Read(directory.Path).Entries.Count);
    }

    [Fact]
    public void A_missing_last_segment_is_reported_by_name()
    {
        Fill(30);
        var newest = Segments[^1];
        File.Delete(newest);
        Assert.Contains(newest, AssertRejected(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_segment_in_the_middle_is_reported_by_name()
    {
        Fill(60);
        var middle = Segments[2];
        File.Delete(middle);
        Assert.Contains(middle, AssertRejected(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_segment_that_ends_early_is_rejected_if_a_later_segment_exists()
    {
        Fill(30);
        var old = Segments[^2];
        var bytes = File.ReadAllBytes(old);
        var end = Frame.RoundUp(bytes.AsSpan(0, bytes.Length - Frame.Sector).LastIndexOfAnyExcept((byte)0) + 1);
        bytes.AsSpan(end - Frame.Sector, Frame.Sector).Clear();
        File.WriteAllBytes(old, bytes);
        Assert.Contains(old, AssertRejected(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_crash_while_old_segments_are_deleted_leaves_a_valid_log_that_starts_later()
    {
        Fill(100);
        var all = Segments;
        for (var deleted = 0; deleted < all.Length - 1; deleted++)
        {
            var content = Read(directory.Path);
            Assert.Equal(new LogIndex(100), content.Entries[^1].Index);
            Assert.Equal(content.Start.Index.Next, content.Entries[0].Index);
            Assert.Equal(CreateHardState(1, 2, 0), content.HardState);
            File.Delete(all[deleted]);
        }
    }

    /// <summary>
    /// After log entries are overwritten, the entries that precede some of the old segments no longer exist.
    /// </summary>
    [Fact]
    public void A_crash_while_overwritten_segments_are_deleted_leaves_a_valid_log_that_starts_later()
    {
        Dictionary<string, byte[]> all;
        using (var log = WriteAheadLog.Open(directory.Path, SmallSegments).Log)
        {
            for (ulong i = 1; i <= 60; i++)
                log.Append(Entry(i, 1, new byte[500]));
            for (ulong i = 11; i <= 90; i++)
                log.Append(Entry(i, 2, new byte[500]));
            all = Segments.ToDictionary(path => path, File.ReadAllBytes, StringComparer.Ordinal);
            log.Compact(new(70));
        }
        var deleted = all.Keys.Except(Segments).Order(StringComparer.Ordinal).ToList();
        Assert.True(deleted.Count > 5);
        foreach (var path in deleted)
            File.WriteAllBytes(path, all[path]);

        foreach (var path in deleted)
        {
            File.Delete(path);
            var content = Read(directory.Path);
            Assert.InRange(content.Start.Index.Value, 1UL, 70UL);
            Assert.Equal(content.Start.Index.Value <= 10 ? 1UL : 2UL, content.Start.Term.Value);
            Assert.Equal(content.Start.Index.Next, content.Entries[0].Index);
            Assert.All(content.Entries, entry => Assert.Equal(entry.Index.Value <= 10 ? 1UL : 2UL, entry.Term.Value));
            Assert.Equal(new LogIndex(90), content.Entries[^1].Index);
        }
    }

    [Fact]
    public void An_unrelated_file_with_the_segment_extension_is_reported_by_name()
    {
        Fill(3);
        File.WriteAllText(directory["backup.wal"], "");
        Assert.Contains("backup.wal", AssertRejected(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void A_random_history_with_torn_writes_matches_the_model(int seed)
    {
        var random = new Random(seed);
        var model = new Model();
        var log = WriteAheadLog.Open(directory.Path, SmallSegments).Log;
        for (var step = 0; step < 300; step++)
        {
            switch (random.Next(12))
            {
                case 0:
                    log.Dispose();
                    (log, var reopened) = WriteAheadLog.Open(directory.Path, SmallSegments);
                    AssertMatchesModel(model, reopened, seed, step);
                    Assert.Null(reopened.Notice);
                    break;
                case 1:
                    log.Dispose();
                    (log, var content) = WriteAheadLog.Open(directory.Path, SmallSegments);
                    var request = model.NextRequest(random);
                    log.Persist([request]);
                    log.Dispose();
                    var torn = Tear(random);
                    (log, content) = WriteAheadLog.Open(directory.Path, SmallSegments);
                    if (!torn)
                        model.Apply(request);
                    AssertMatchesModel(model, content, seed, step);
                    break;
                case 2:
                    var upTo = model.Start + (ulong)random.Next((int)(model.Last - model.Start) + 1);
                    log.Compact(new(upTo));
                    model.MaxCompacted = Math.Max(model.MaxCompacted, upTo);
                    break;
                default:
                    var requests = new List<PersistRequest>();
                    for (var i = random.Next(3); i >= 0; i--)
                    {
                        requests.Add(model.NextRequest(random));
                        model.Apply(requests[^1]);
                    }
                    log.Persist(requests);
                    break;
            }
        }
        log.Dispose();
        AssertMatchesModel(model, Read(directory.Path), seed, -1);
    }

    /// <summary>
    /// Zeroes random sectors of the last record, as a power loss before the sync would. Returns <c>false</c> if the
    /// record is still intact.
    /// </summary>
    bool Tear(Random random)
    {
        var path = Segments[^1];
        var bytes = File.ReadAllBytes(path);
        var header = SegmentHeader.Read(bytes.AsSpan(0, Frame.Sector), path);
        var (start, end, sequence) = (0, Frame.Sector, header.FirstSequence);
        while (Frame.Read(bytes.AsSpan(end), sequence, header.Salt) is { State: FrameState.Intact } frame)
            (start, end, sequence) = (end, end + frame.Size, sequence + 1);
        var torn = false;
        for (var at = start; at < end; at += Frame.Sector)
        {
            if (random.Next(2) == 0 || Frame.IsBlank(bytes.AsSpan(at, Frame.Sector)))
                continue;
            bytes.AsSpan(at, Frame.Sector).Clear();
            torn = true;
        }
        File.WriteAllBytes(path, bytes);
        return torn;
    }

    static void AssertMatchesModel(Model model, WalContent content, int seed, int step)
    {
        var where = string.Create(CultureInfo.InvariantCulture, $"seed {seed}, step {step}");
        Assert.True(model.HardState with { Commit = content.HardState.Commit } == content.HardState, where);
        Assert.True(
            content.Start.Index.Value >= model.Start
                && content.Start.Index.Value <= Math.Max(model.Start, model.MaxCompacted),
            where
        );
        Assert.True(model.TermAt(content.Start.Index.Value) == content.Start.Term.Value, where);
        var expected = model
            .Entries.Where(entry => entry.Index > content.Start.Index)
            .Select(entry => $"{entry.Index}/{entry.Term}/{entry.Data.Length}");
        Assert.Equal(
            string.Join(' ', expected),
            string.Join(' ', content.Entries.Select(entry => $"{entry.Index}/{entry.Term}/{entry.Data.Length}"))
        );
    }

    /// <summary>
    /// Models the log as a list. It never overwrites compacted entries, because those were committed.
    /// </summary>
    sealed class Model
    {
        ulong term = 1;

        internal ulong Start { get; private set; }
        internal ulong StartTerm { get; private set; }
        internal ulong MaxCompacted { get; set; }
        internal List<Entry> Entries { get; } = [];
        internal HardState HardState { get; private set; }

        internal ulong Last => Entries is [.., var last] ? last.Index.Value : Start;

        internal ulong TermAt(ulong index) => index == Start ? StartTerm : Entries[(int)(index - Start - 1)].Term.Value;

        internal PersistRequest NextRequest(Random random)
        {
            var kind = random.Next(20);
            if (kind == 0)
            {
                var index = MaxCompacted + (ulong)random.Next(1, 200);
                return new(
                    0,
                    CreateHardState(++term, 1, index),
                    [],
                    new(new(index), new(term), MembershipConfig.Of(new NodeId(1)))
                );
            }
            if (kind == 1)
                return new(0, CreateHardState(++term, (ulong)random.Next(4), 0), [], null);
            var first = Last + 1;
            if (kind < 5)
            {
                var lowest = Math.Max(Start, MaxCompacted) + 1;
                first = lowest + (ulong)random.Next((int)(Last + 1 - lowest) + 1);
                term++;
            }
            return new(
                0,
                null,
                [
                    .. Enumerable
                        .Range(0, random.Next(1, 5))
                        .Select(i => Entry(first + (ulong)i, term, new byte[random.Next(3000)])),
                ],
                null
            );
        }

        internal void Apply(PersistRequest request)
        {
            if (request.Snapshot is { } snapshot)
            {
                Entries.Clear();
                (Start, StartTerm, MaxCompacted) = (snapshot.Index.Value, snapshot.Term.Value, snapshot.Index.Value);
            }
            if (request.HardState is { } state)
                HardState = state;
            if (request.Entries is not [var first, ..])
                return;
            Entries.RemoveAll(entry => entry.Index >= first.Index);
            Entries.AddRange(request.Entries);
        }
    }
}
