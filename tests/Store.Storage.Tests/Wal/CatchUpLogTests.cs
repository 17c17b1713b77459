using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Storage.Wal;
using Xunit;
using static Store.Storage.Tests.WalTestHelpers;

namespace Store.Storage.Tests;

public sealed class CatchUpLogTests : IDisposable
{
    readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [AlsoInSoak(Shard.Models)]
    public void Reads_return_the_latest_version_after_overwrites_snapshots_compactions_and_restarts() =>
        Seeds.Run(Seeds.For(fixedCount: 5, newCount: 5, soakCount: 300), seed =>
        {
            using var walk = new Walk(seed);
            for (var step = 0; step < 200; step++)
                walk.Step();
        });

    [Fact]
    public void Segments_are_retained_until_all_members_have_their_entries()
    {
        using (var log = Fill(replicated: 30, maxBytes: long.MaxValue))
        {
            Assert.Empty(log.CatchUp.Read(new(20)));
            Assert.Equal(new(31), log.CatchUp.Read(new(31))[0].Index);

            log.CatchUp.Limit(() => new(100), long.MaxValue);

            Assert.Empty(log.CatchUp.Read(new(31)));
            Assert.Equal(0, log.CatchUp.RetainedBytes);
        }
        Assert.Empty(Retained());
    }

    [Fact]
    public void Segments_that_were_replicated_after_the_limits_were_set_are_not_retained()
    {
        using var log = WriteAheadLog.Open(directory.Path, SmallSegments with { Sync = false }).Log;
        var replicated = 0UL;
        log.CatchUp.Limit(() => new(replicated), long.MaxValue);
        while (replicated < 100)
            log.Append(Entry(++replicated, 1, new string('x', 2_400)));

        log.Compact(new(100));

        Assert.Equal(0, log.CatchUp.RetainedBytes);
    }

    [Fact]
    public void The_newest_segments_are_retained_up_to_the_limit()
    {
        using (var log = Fill(replicated: 0, maxBytes: 3 * SmallSegments.SegmentBytes))
        {
            Assert.Empty(log.CatchUp.Read(new(70)));
            Assert.NotEmpty(log.CatchUp.Read(new(85)));
        }
        Assert.Equal(3, Retained().Length);
    }

    [Fact]
    public void A_corrupt_retained_segment_is_reported_and_does_not_affect_the_next_start()
    {
        var log = Fill(replicated: 0, maxBytes: long.MaxValue);
        log.Dispose();
        using (var file = File.OpenHandle(Retained()[0], FileMode.Open, FileAccess.Write))
            RandomAccess.Write(file, "damage"u8, 2_000);

        Assert.Throws<StorageException>(() => log.CatchUp.Read(new(1)));

        Assert.Equal(new(100), Read(directory.Path).Entries[^1].Index);
        Assert.Empty(Retained());
    }

    string[] Retained() => [.. Directory.GetFiles(directory.Path, "*.retained").Order(StringComparer.Ordinal)];

    /// <summary>Writes and compacts 100 entries, of which each segment has five.</summary>
    WriteAheadLog Fill(ulong replicated, long maxBytes)
    {
        var log = WriteAheadLog.Open(directory.Path, SmallSegments with { Sync = false }).Log;
        log.CatchUp.Limit(() => new(replicated), maxBytes);
        for (var index = 1UL; index <= 100; index++)
            log.Append(Entry(index, 1, new string('x', 2_400)));
        log.Compact(new(100));
        return log;
    }

    /// <summary>Changes a WAL at random, and compares the reads with a list of its entries.</summary>
    sealed class Walk : IDisposable
    {
        readonly TemporaryDirectory directory = new();
        readonly Random random;
        readonly List<Entry> expected = [];
        WriteAheadLog log;
        (ulong Last, ulong Compacted, ulong Term) state = (0, 0, 1);

        public Walk(int seed) => (random, log) = (new(seed), Open());

        public void Step()
        {
            log.Persist([.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => NextRequest())]);
            if (random.Next(10) == 0)
                log.Compact(new(state.Compacted = Between(state.Compacted, state.Last)));
            if (random.Next(40) == 0)
            {
                log.Dispose();
                log = Open();
            }
            var first = new LogIndex(Between(1, state.Last + 1));
            var read = log.CatchUp.Read(first);
            var wanted = expected.FindAll(entry => entry.Index >= first);
            Assert.Equal(wanted is [var next, ..] && next.Index == first, read.Count > 0);
            Assert.Equal(wanted.Take(read.Count).Select(Describe), read.Select(Describe));
        }

        public void Dispose()
        {
            log.Dispose();
            directory.Dispose();
        }

        static string Describe(Entry entry) => $"{entry.Index}/{entry.Term}:{Convert.ToHexString(entry.Data.Span)}";

        WriteAheadLog Open()
        {
            var (opened, content) = WriteAheadLog.Open(directory.Path, SmallSegments with { Sync = false });
            opened.CatchUp.Limit(() => LogIndex.Zero, long.MaxValue);
            expected.RemoveAll(entry => entry.Index <= content.Start.Index);
            return opened;
        }

        PersistRequest NextRequest()
        {
            SnapshotMetadata? snapshot = null;
            if (random.Next(60) == 0)
            {
                state.Last = state.Compacted = Between(state.Compacted + 1, state.Last + 5);
                snapshot = new(new(state.Last), new(++state.Term), MembershipConfig.Empty);
                expected.Clear();
            }
            var count = random.Next(4);
            if (count > 0 && random.Next(8) == 0)
            {
                state.Last -= Between(0, Math.Min(20, state.Last - state.Compacted));
                state.Term++;
                expected.RemoveAll(entry => entry.Index.Value > state.Last);
            }
            var entries = Enumerable
                .Range(0, count)
                .Select(_ => Entry(++state.Last, state.Term, random.GetHexString(random.Next(600))))
                .ToList();
            expected.AddRange(entries);
            return new(0, CreateHardState(state.Term, 0, 0), entries, snapshot);
        }

        ulong Between(ulong low, ulong high) => (ulong)random.NextInt64((long)low, (long)high + 1);
    }
}
