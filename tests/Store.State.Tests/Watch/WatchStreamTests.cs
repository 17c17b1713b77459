using System.Globalization;
using System.Text;
using Store.State.Watch;
using Xunit;

namespace Store.State.Tests;

[Collection<MemoryMeasurements>]
public sealed class WatchStreamTests
{
    readonly ModelHistory history = new(tailRevisions: 100);
    readonly WatchHub hub;
    readonly WatchClient client;

    public WatchStreamTests()
    {
        hub = new(history.Revision);
        client = new(hub, history);
    }

    void Write(params (string Key, string? Value)[] changes)
    {
        history.Write(changes);
        hub.Publish(history.Revision, history);
    }

    string Drain() => WatchClient.Format(client.Drain());

    [Fact]
    public void A_watcher_receives_the_created_response_first_and_then_later_events()
    {
        Write(("a", "1"));
        client.Create(WatchClient.Key("a"));
        Assert.Equal("0 created@2", Drain());
        Write(("a", "2"), ("b", "2"));
        Write(("a", null));
        Assert.Equal("0 events@4 a=2@3,a=-@4", Drain());
    }

    [Fact]
    public void Watchers_with_filters_and_start_revisions_share_their_events()
    {
        const int Count = 1_000;
        for (var i = 0; i < Count; i++)
            client.Create(new(WatchRange.Create("k"u8, "l"u8), Start: 2 + i % 2, 0) { Filter = WatchFilter.NoDelete });
        client.Drain();
        Write(("k", "first"));
        Write([.. Enumerable.Range(0, Count).Select(key => ($"k{key}", (string?)""))]);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var replies = client.Poll();

        // A list for each watcher would take a reference for each of its events.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Count * Count * IntPtr.Size / 2);
        Assert.Equal(Count * Count + Count / 2, replies.Sum(reply => reply.Events!.Count));
    }

    [Fact]
    public void A_watcher_that_starts_in_the_past_catches_up_with_the_current_revision_in_the_header()
    {
        Write(("a", "1"));
        Write(("b", "1"));
        Write(("a", "2"));
        Write(("b", "2"));
        client.Create(WatchClient.Key("a", start: 2));
        Assert.Equal("0 created@5; 0 events@5 a=1@2,a=2@4", Drain());
        Write(("a", "3"));
        Assert.Equal("0 events@6 a=3@6", Drain());
    }

    [Fact]
    public void A_watcher_that_starts_at_a_future_revision_receives_no_earlier_events()
    {
        client.Create(WatchClient.Key("a", start: 4));
        Write(("a", "2"));
        Write(("a", "3"));
        Write(("a", "4"));
        Assert.Equal("0 created@4; 0 events@4 a=4@4", Drain());
    }

    [Fact]
    public void Watch_IDs_are_assigned_or_chosen_by_the_client_and_must_be_unique()
    {
        client.Create(WatchClient.Key("a"));
        client.Create(WatchClient.Key("a", id: 1));
        client.Create(WatchClient.Key("a"));
        client.Create(WatchClient.Key("a", id: 1));
        Assert.Equal("0 created@1; 1 created@1; 2 created@1; -1 rejected@1 DuplicateId", Drain());
    }

    [Theory]
    [InlineData("b", "b", 0, "EmptyRange")]
    [InlineData("b", "a", 0, "EmptyRange")]
    [InlineData("a", "b", -1, "NegativeStart")]
    public void An_invalid_watch_is_rejected_with_watch_ID_minus_one(
        string from,
        string end,
        long start,
        string rejection
    )
    {
        client.Create(WatchClient.Range(from, end, start));
        Assert.Equal($"-1 rejected@1 {rejection}", Drain());
    }

    [Fact]
    public void No_events_follow_a_cancel_response_and_canceling_an_unknown_ID_is_ignored()
    {
        client.Create(WatchClient.Key("a"));
        client.Drain();
        Write(("a", "1"));
        client.Cancel(0);
        client.Cancel(7);
        Write(("a", "2"));
        Assert.Equal("0 canceled@3", Drain());
        Write(("a", "3"));
        Assert.False(client.HasWork);
        Assert.Equal(0, hub.WatcherCount);
    }

    [Fact]
    public void Filters_PrevKv_and_open_ended_ranges_select_the_expected_events()
    {
        client.Create(WatchClient.Range("b", "\0") with { Filter = WatchFilter.NoPut, PrevKv = true });
        client.Create(WatchClient.Range("b", "\0") with { Filter = WatchFilter.NoDelete });
        client.Create(WatchClient.Key("c") with { PrevKv = true });
        client.Drain();
        Write(("a", "1"), ("b", "1"), ("c", "1"));
        Assert.Equal(
            "2 events@2 c=1@2; 1 events@2 b=1@2,c=1@2",
            WatchClient.Format(client.Drain().OrderByDescending(response => response.WatchId))
        );
        Write(("c", null), ("a", null));
        Assert.Equal(
            "2 events@3 c=-@3<c=1@2; 0 events@3 c=-@3<c=1@2",
            WatchClient.Format(client.Drain().OrderByDescending(response => response.WatchId))
        );
    }

    [Fact]
    public void A_watch_before_the_compacted_revision_is_canceled_and_one_at_it_has_no_PrevKv()
    {
        for (var i = 0; i < 200; i++)
            Write(("a", $"{i}"));
        history.Compact(new(50));
        client.Create(WatchClient.Key("a", start: 49));
        client.Create(WatchClient.Key("a", start: 50) with { PrevKv = true });
        var responses = client.Drain();
        Assert.Equal("0 created@201; 1 created@201; 0 compacted@201 50", WatchClient.Format(responses.Take(3)));
        var events = responses.Skip(3).SelectMany(response => response.Events!).ToList();
        Assert.Equal(152, events.Count);
        Assert.Null(events[0].Previous);
        Assert.NotNull(events[1].Previous);
    }

    [Fact]
    public void A_compaction_right_after_a_write_does_not_cancel_a_synced_watcher()
    {
        client.Create(WatchClient.Key("a"));
        client.Drain();
        history.Write(("a", "1"));
        history.Write(("a", "2"));
        history.Compact(new(3));
        hub.Publish(history.Revision, history);
        Assert.Equal("0 events@3 a=1@2,a=2@3", Drain());
    }

    [Fact]
    public void A_slow_stream_that_compaction_overtakes_receives_a_compacted_response()
    {
        client.Create(WatchClient.Key("a"));
        client.Drain();
        for (var i = 0; i < 200; i++)
            Write(("a", $"{i}"));
        history.Compact(new(90));
        client.Create(WatchClient.Key("a"));
        Assert.Equal("1 created@201; 0 compacted@201 90", Drain());
        Write(("a", "last"));
        Assert.Equal("1 events@202 a=last@202", Drain());
    }

    [Fact]
    public void A_stream_reads_from_disk_after_a_revision_jump_that_exceeds_the_in_memory_tail()
    {
        client.Create(WatchClient.Key("a"));
        client.Drain();
        history.Write(("a", "1"));
        for (var i = 0; i < 150; i++)
            history.Write(("b", $"{i}"));
        hub.Publish(history.Revision, history);
        Assert.Equal("0 events@2 a=1@2", Drain());
        Assert.True(history.DiskReads > 0);
    }

    [Fact]
    public void A_member_whose_state_was_replaced_by_an_older_one_delivers_all_later_writes()
    {
        for (var i = 0; i < 5; i++)
            Write(("a", $"wrong {i}"));
        var replacement = new ModelHistory();
        replacement.Write(("a", "1"));
        var late = new WatchClient(hub, replacement);
        late.Create(WatchClient.Key("a"));
        hub.Publish(replacement.Revision, replacement);
        Assert.Equal("0 created@2; 0 compacted@2 7", WatchClient.Format(late.Drain()));
        late.Create(WatchClient.Key("a"));
        Assert.Equal("1 created@2", WatchClient.Format(late.Drain()));
        replacement.Write(("a", "2"));
        hub.Publish(replacement.Revision, replacement);
        Assert.Equal("1 events@3 a=2@3", WatchClient.Format(late.Drain()));
    }

    [Fact]
    public void A_small_event_with_a_large_previous_value_waits_for_memory()
    {
        Write(("a", new string('x', 500_000)));
        var stream = new WatchStream(hub, WatchLimits.Default, () => { });
        stream.Create(WatchClient.Key("a") with { PrevKv = true });
        Write(("a", null));
        stream.Advance();

        List<WatchReply> responses = [];
        Assert.True(stream.Pull(history, responses, maxBytes: 100_000));
        Assert.Equal("0 created@2", WatchClient.Format(responses));
        Assert.InRange(stream.PostponedBytes, 500_000, 501_000);

        Assert.False(stream.Pull(history, responses));
        Assert.InRange(responses[^1].Events![0].ReadPrevious().Length, 500_000, stream.PulledBytes);
    }

    [Theory]
    [InlineData(1, false, false)]
    [InlineData(1, true, true)]
    [InlineData(3_000, false, true)]
    public void A_quick_pull_leaves_old_values_and_many_matches_to_a_scan(int ranges, bool withPrevious, bool isScan)
    {
        Write(("a", "1"));
        var stream = new WatchStream(hub, WatchLimits.Default, () => { });
        for (var i = 0; i < ranges; i++)
            stream.Create(new(WatchRange.Create("a"u8, Machine.Text($"b{i}").Span), 0, 0) { PrevKv = withPrevious });
        stream.PullControlReplies([]);
        Write(("a", null));
        stream.Advance();
        List<WatchReply> responses = [];

        Assert.Equal(isScan, stream.Pull(history, responses, isQuick: true));
        Assert.Equal((isScan, isScan), (stream.NeedsScan, responses.Count == 0));

        Assert.False(stream.Pull(history, responses));
        Assert.Equal((false, ranges), (stream.NeedsScan, responses.Count));
    }

    [Fact]
    public void A_progress_response_is_sent_after_all_earlier_events()
    {
        client.RequestProgress();
        Assert.Equal("", Drain());
        client.Create(WatchClient.Key("a"));
        client.Drain();
        Write(("a", "1"));
        Write(("b", "1"));
        client.RequestProgress();
        client.RequestProgress();
        Assert.Equal("0 events@2 a=1@2; -1 progress@3; -1 progress@3", Drain());
    }

    [Fact]
    public void A_progress_request_waits_for_unsynced_watchers_and_future_start_revisions()
    {
        for (var i = 0; i < 3000; i++)
            Write(("b", $"{i}"));
        client.Create(WatchClient.Key("a", start: 2));
        client.Create(WatchClient.Key("b", start: 3004));
        client.RequestProgress();
        Assert.Equal("0 created@3001; 1 created@3001", Drain());
        Write(("c", "1"));
        Write(("c", "2"));
        Assert.False(client.HasWork);
        Write(("c", "3"));
        Assert.Equal("-1 progress@3004", Drain());
    }

    [Fact]
    public void Progress_notifications_are_sent_to_idle_synced_watchers()
    {
        client.Create(WatchClient.Key("a") with { ProgressNotify = true });
        client.Create(WatchClient.Key("b") with { ProgressNotify = true });
        client.Create(WatchClient.Key("c"));
        client.Create(WatchClient.Key("d", start: 9) with { ProgressNotify = true });
        client.Drain();
        Write(("a", "1"));
        client.Drain();
        client.TickProgress();
        Assert.Equal("1 progress@2", Drain());
        client.TickProgress();
        Assert.Equal("0 progress@2; 1 progress@2", Drain());
    }

    [Fact]
    public void A_long_catch_up_does_not_delay_synced_watchers()
    {
        for (var i = 0; i < 5000; i++)
            Write(("old", $"{i}"));
        client.Create(WatchClient.Key("new"));
        client.Create(WatchClient.Key("old", start: 2));
        client.Poll();
        Write(("new", "1"));
        var responses = client.Poll();
        Assert.Equal("0 events@5002 new=1@5002", WatchClient.Format(responses[0]));
        Assert.Equal(
            5000,
            client
                .Drain()
                .Concat(client.Received)
                .Where(response => response.WatchId == 1)
                .SelectMany(response => response.Events ?? [])
                .Select(change => change.Stored.Id)
                .Distinct()
                .Count()
        );
    }

    [Fact]
    public void A_write_to_an_unwatched_key_wakes_no_stream()
    {
        client.Create(WatchClient.Range("a", "b"));
        client.Create(WatchClient.Key("k"));
        client.Drain();
        var before = client.Wakes;
        for (var i = 0; i < 100; i++)
            Write(("b", "x"), ("j", "x"), ("kk", "x"));
        Assert.Equal(before, client.Wakes);
        Write(("aa", "x"));
        Write(("k", "x"));
        Assert.Equal(before + 1, client.Wakes);
    }

    [Fact]
    public void A_batch_ends_at_its_size_limit_but_never_within_a_revision()
    {
        for (var i = 0; i < 10; i++)
            Write(("a", new string('x', 400)), ("b", new string('y', 400)));
        var small = new WatchClient(hub, history, new() { MaxBatchBytes = 1000 });
        small.Create(WatchClient.Range("a", "c", start: 2));
        var batches = small.Drain().Where(response => response.Kind == WatchReplyKind.Events).ToList();
        Assert.Equal(5, batches.Count);
        Assert.All(batches, batch => Assert.Equal(4, batch.Events!.Count));
    }

    /// <summary>
    /// Without this limit, the stream would occupy a thread for as long as it takes to read a large history.
    /// </summary>
    [Fact]
    public void A_batch_also_ends_after_scanning_many_changes_that_match_no_watcher()
    {
        for (var i = 0; i < 10; i++)
            Write(("a", "x"), ("b", "y"));
        Write(("c", "z"));
        var client = new WatchClient(hub, history, new() { MaxBatchChanges = 4 });
        client.Create(WatchClient.Key("c", start: 2));
        for (var turn = 0; turn < 5; turn++)
            Assert.DoesNotContain(client.Poll(), response => response.Kind == WatchReplyKind.Events);
        Assert.Single(client.Drain(), response => response.Kind == WatchReplyKind.Events);
    }

    [Fact]
    public void Idle_watchers_have_no_buffers_of_their_own_and_are_not_woken_by_unrelated_writes()
    {
        const int SmallBufferBytes = 4096;
        var clients = Enumerable.Range(0, 100).Select(_ => new WatchClient(hub, history)).ToList();
        var before = GC.GetTotalMemory(forceFullCollection: true);
        for (var i = 0; i < 10_000; i++)
        {
            var prefix = $"/registry/things/namespace-{i / 10}/name-{i}";
            clients[i % 100].Create(i % 2 == 0 ? WatchClient.Key(prefix) : WatchClient.Range(prefix, prefix + "0"));
        }
        foreach (var watchClient in clients)
        {
            watchClient.Drain();
            watchClient.Received.Clear();
            watchClient.Received.TrimExcess();
        }
        var cost = GC.GetTotalMemory(forceFullCollection: true) - before;
        Assert.Equal(10_000, hub.WatcherCount);
        Assert.InRange(cost / hub.WatcherCount, long.MinValue, SmallBufferBytes - 1);

        var wakes = clients.Sum(watchClient => watchClient.Wakes);
        for (var i = 0; i < 1000; i++)
            Write(("/registry/things/namespace-", "x"));
        Assert.Equal(wakes, clients.Sum(watchClient => watchClient.Wakes));
        Write(("/registry/things/namespace-77/name-771", "x"));
        Assert.Equal(wakes + 1, clients.Sum(watchClient => watchClient.Wakes));
        foreach (var watchClient in clients)
            watchClient.Close();
        Assert.Equal((0, 0), (hub.WatcherCount, hub.StreamCount - 1));
    }

    [Fact]
    [Tier2]
    public void Many_watchers_with_future_start_revisions_do_not_slow_down_the_stream()
    {
        const int Watchers = 300_000;
        const int Polls = 3_000;
        const int Parts = 100;
        client.Close();
        var inParts = TimeSpan.Zero;
        for (var part = 0; part < Parts; part++)
            inParts += CostOf(Watchers / Parts, Polls / Parts);

        // Scanning all watchers in every poll, or for every removal, would cost a hundred times as much at once.
        Assert.InRange(CostOf(Watchers, Polls), TimeSpan.Zero, inParts * 10);

        TimeSpan CostOf(int watchers, int polls)
        {
            var started = ThreadTime();
            var waiting = new WatchClient(hub, history);
            for (var i = 0; i < watchers; i++)
                waiting.Create(WatchClient.Key("a", start: 1_000_000 + i));
            waiting.Drain();
            for (var i = 0; i < polls; i++)
            {
                Write(("b", "1"));
                waiting.RequestProgress();
                Assert.Empty(waiting.Poll());
            }
            waiting.Cancel(watchers / 2);
            waiting.Drain();
            waiting.Close();
            Assert.Equal((0, 0), (hub.WatcherCount, hub.StreamCount));
            return ThreadTime() - started;
        }

        // Measure the thread's CPU time, because other test suites run concurrently.
        static TimeSpan ThreadTime() =>
            TimeSpan.FromMicroseconds(
                long.Parse(File.ReadAllText("/proc/thread-self/schedstat").Split(' ')[0], CultureInfo.InvariantCulture)
                    / 1000
            );
    }

    [Fact]
    public void A_thousand_watchers_of_one_key_share_one_event_list()
    {
        for (var i = 0; i < 1000; i++)
            client.Create(WatchClient.Key("a"));
        client.Drain();
        Write(("a", "1"));
        var responses = client.Drain();
        Assert.Equal(1000, responses.Count);
        Assert.Single(responses.Select(response => response.Events).Distinct());
        Assert.Equal("999 events@2 a=1@2", WatchClient.Format(responses[^1]));
    }

    [Fact]
    public void An_empty_key_is_the_lowest_key_and_keys_are_compared_as_bytes()
    {
        var everything = WatchRange.Create([], [0]);
        Assert.True(everything.Contains([0]) && everything.Contains([0xff, 0xff]));
        Assert.True(WatchRange.Create("a"u8, []).Equals(WatchRange.Create(Encoding.UTF8.GetBytes("a"), [])));
        Assert.False(WatchRange.Create("a"u8, "b"u8).Contains("b"u8));
        Assert.True(WatchRange.Create("a"u8, "b"u8).Contains([(byte)'a', 0xff]));
    }
}
