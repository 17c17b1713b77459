using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Storage.Wal;
using Xunit;
using static Store.Storage.Tests.WalTestHelpers;

namespace Store.Storage.Tests;

public sealed class WriteAheadLogTests : IDisposable
{
    readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public void A_new_log_is_empty_and_remains_empty_after_reopening()
    {
        Assert.Equal(default, Read(directory.Path).HardState);
        var reopened = Read(directory.Path);
        Assert.Empty(reopened.Entries);
        Assert.Equal(LogIndex.Zero, reopened.Start.Index);
        Assert.Null(reopened.Notice);
    }

    [Fact]
    public void Persisted_entries_and_hard_state_survive_reopening()
    {
        using (var log = WriteAheadLog.Open(directory.Path, SmallSegments).Log)
        {
            log.Save(CreateHardState(3, 7, 0));
            log.Append(Entry(1, 1, "a"), Entry(2, 3, ""));
            log.Persist([
                new(0, CreateHardState(3, 7, 1), [Entry(3, 3, "c")], null),
                new(1, CreateHardState(3, 7, 2), [], null),
            ]);
        }
        var content = Read(directory.Path);
        Assert.Equal(CreateHardState(3, 7, 2), content.HardState);
        Assert.Equal("1/1/Normal:61 2/3/Normal: 3/3/Normal:63", content.Describe().Split(": ", 2)[1]);
        Assert.Null(content.Notice);
    }

    [Fact]
    public void The_kind_of_an_entry_is_preserved()
    {
        using (var log = WriteAheadLog.Open(directory.Path, SmallSegments).Log)
            log.Append(new Entry(new(1), new(1), EntryKind.ConfigChange, new byte[] { 1, 2 }));
        Assert.Equal(EntryKind.ConfigChange, Assert.Single(Read(directory.Path).Entries).Kind);
    }

    [Fact]
    public void Entries_with_existing_indexes_replace_the_tail_of_the_log()
    {
        using (var log = WriteAheadLog.Open(directory.Path, SmallSegments).Log)
        {
            log.Append(Entry(1, 1, "a"), Entry(2, 1, "b"), Entry(3, 1, "c"));
            log.Append(Entry(2, 2, "B"));
        }
        Assert.Equal("1/1/Normal:61 2/2/Normal:42", Read(directory.Path).Describe().Split(": ", 2)[1]);
    }

    [Fact]
    public void A_snapshot_restarts_the_log_after_the_snapshot_index()
    {
        using (var log = WriteAheadLog.Open(directory.Path, SmallSegments).Log)
        {
            log.Append(Entry(1, 1, "a"), Entry(2, 1, "b"));
            log.Restart(100, 5, 1, 2, 3);
            log.Append(Entry(101, 5, "x"));
        }
        var content = Read(directory.Path);
        Assert.Equal(new LogIndex(100), content.Start.Index);
        Assert.Equal(new Term(5), content.Start.Term);
        Assert.Equal(MembershipConfig.Of(new NodeId(1), new NodeId(2), new NodeId(3)), content.Start.Config);
        Assert.Equal(new LogIndex(101), Assert.Single(content.Entries).Index);
    }

    [Fact]
    public void A_log_spans_many_segments_and_is_compacted_in_whole_segments()
    {
        const int Count = 400;
        using (var log = WriteAheadLog.Open(directory.Path, SmallSegments).Log)
        {
            log.Save(CreateHardState(2, 1, 0));
            for (ulong i = 1; i <= Count; i++)
                log.Append(Entry(i, 2, new byte[500]));
            Assert.True(Directory.GetFiles(directory.Path, "*.wal").Length > 10);
        }
        Assert.Equal(Count, Read(directory.Path).Entries.Count);

        using (var log = WriteAheadLog.Open(directory.Path, SmallSegments).Log)
            log.Compact(new(300));
        var content = Read(directory.Path);
        Assert.InRange(content.Start.Index.Value, 280UL, 300UL);
        Assert.Equal(new Term(2), content.Start.Term);
        Assert.Equal(CreateHardState(2, 1, 0), content.HardState);
        Assert.Equal(content.Start.Index.Next, content.Entries[0].Index);
        Assert.Equal(new LogIndex(Count), content.Entries[^1].Index);
    }

    [Fact]
    public void An_entry_larger_than_a_segment_is_written_to_a_larger_segment()
    {
        var large = new byte[100_000];
        Random.Shared.NextBytes(large);
        using (var log = WriteAheadLog.Open(directory.Path, SmallSegments).Log)
            log.Append(Entry(1, 1, "a"), Entry(2, 1, large), Entry(3, 1, "c"));
        var content = Read(directory.Path);
        Assert.Equal(3, content.Entries.Count);
        Assert.Equal(large, content.Entries[1].Data.ToArray());
    }

    [Fact]
    public void A_write_that_exceeds_the_maximum_record_size_is_split_and_read_back_completely()
    {
        var options = new WalOptions { SegmentBytes = 12 << 20 };
        var entries = Enumerable.Range(1, 40).Select(i => Entry((ulong)i, 1, new byte[512 << 10])).ToArray();
        using (var log = WriteAheadLog.Open(directory.Path, options).Log)
            log.Persist([new(0, CreateHardState(1, 1, 40), entries, null)]);
        var content = Read(directory.Path, options);
        Assert.Equal(40, content.Entries.Count);
        Assert.Equal(CreateHardState(1, 1, 40), content.HardState);
    }

    [Fact]
    public void Compaction_never_leaves_a_first_segment_that_starts_after_an_overwritten_entry()
    {
        using (var log = WriteAheadLog.Open(directory.Path, SmallSegments).Log)
        {
            for (ulong i = 1; i <= 60; i++)
                log.Append(Entry(i, 1, new byte[500]));
            for (ulong i = 11; i <= 90; i++)
                log.Append(Entry(i, 2, new byte[500]));
            log.Compact(new(70));
        }
        var content = Read(directory.Path);
        Assert.Equal(content.Start.Index <= new LogIndex(10) ? 1UL : 2UL, content.Start.Term.Value);
        Assert.All(content.Entries, entry => Assert.Equal(entry.Index.Value <= 10 ? 1UL : 2UL, entry.Term.Value));
        Assert.Equal(new LogIndex(90), content.Entries[^1].Index);
    }

    /// <summary>Administrators compare the last write times of data directories to find the most recent one.</summary>
    [Fact]
    public void Opening_a_log_does_not_count_as_its_last_write()
    {
        using (var log = WriteAheadLog.Open(directory.Path, SmallSegments).Log)
            log.Append(Entry(1, 1, "a"));
        var written = new DateTime(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc);
        File.SetLastWriteTimeUtc(Directory.GetFiles(directory.Path, "*.wal").Single(), written);
        Assert.Single(Read(directory.Path).Entries);
        Assert.Equal(written, WriteAheadLog.LastWriteIn(directory.Path));
    }

    [Fact]
    public void The_log_of_another_member_is_rejected()
    {
        Read(directory.Path, SmallSegments with { Identity = new(0xabc, 1) });
        var rejection = Assert.Throws<StorageException>(() =>
            Read(directory.Path, SmallSegments with { Identity = new(0xabc, 2) })
        );
        Assert.Contains("member 1 of cluster abc", rejection.Message, StringComparison.Ordinal);
    }
}
