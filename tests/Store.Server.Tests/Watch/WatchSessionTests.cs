using System.IO.Pipelines;
using Microsoft.Extensions.Time.Testing;
using Store.Api.Watches;
using Store.Node.Memory;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.FlowControl;
using Xunit;

namespace Store.Server.Tests;

public sealed class WatchSessionTests
{
    readonly ScriptedHistory history = new();

    [Fact]
    public async Task Watch_responses_match_those_of_etcd()
    {
        await using var session = new RunningSession(history.Feed);
        await session.CreateAsync("a");
        var created = await session.NextAsync();
        Assert.Equal(new WatchResponse { Header = Header(1), Created = true }, created);

        history.Put("a", [1, 2, 3]);
        var response = await session.NextAsync();
        Assert.Equal(Header(2), response.Header);
        Assert.Equal(
            ("a", 2L, 1L),
            (response.Events[0].Kv.Key.ToStringUtf8(), response.Events[0].Kv.ModRevision, response.Events[0].Kv.Version)
        );

        await session.CreateAsync("b", "b");
        Assert.Equal(
            new WatchResponse
            {
                Header = Header(2),
                WatchId = -1,
                Created = true,
                Canceled = true,
                CancelReason = "mvcc: watcher range is empty",
            },
            await session.NextAsync()
        );
        await session.CreateAsync("b", start: -1);
        Assert.Equal(
            "etcdserver: mvcc: required revision has been compacted",
            (await session.NextAsync()).CancelReason
        );
        await session.CreateAsync("b", id: 300);
        Assert.Equal(
            new WatchResponse
            {
                Header = Header(2),
                WatchId = 300,
                Created = true,
            },
            await session.NextAsync()
        );
        await session.CreateAsync("b", id: 300);
        Assert.Equal("mvcc: duplicate watch ID provided on the WatchStream", (await session.NextAsync()).CancelReason);

        history.Compacted = new(2);
        await session.CreateAsync("a", start: 1);
        Assert.Equal(
            new WatchResponse
            {
                Header = Header(2),
                WatchId = 1,
                Created = true,
            },
            await session.NextAsync()
        );
        Assert.Equal(
            new WatchResponse
            {
                Header = Header(2),
                WatchId = 1,
                Canceled = true,
                CompactRevision = 2,
            },
            await session.NextAsync()
        );

        await session.RequestProgressAsync();
        Assert.Equal(new WatchResponse { Header = Header(2), WatchId = -1 }, await session.NextAsync());
    }

    [Fact]
    [Tier2]
    public async Task A_slow_client_buffers_only_its_window_plus_one_batch_and_later_receives_all_events()
    {
        await using var session = new RunningSession(history.Feed);
        await session.CreateAsync("a");
        await session.NextAsync();
        for (var i = 0; i < 20_000; i++)
            history.Put("a", new byte[1000]);

        // Although 20 MB were written, the data buffered for the client levels off at the pipe's capacity plus one
        // batch.
        var buffered = await WaitUntilBufferStableAsync(session.Reader);
        Assert.InRange(buffered, RunningSession.WindowBytes, RunningSession.WindowBytes + (160 << 10));

        var expected = 2L;
        while (expected < history.Revision.Value)
        {
            foreach (var change in (await session.NextAsync()).Events)
                Assert.Equal(expected++, change.Kv.ModRevision);
        }
    }

    [Theory]
    [InlineData(0, 512)]
    [InlineData(25, 64)]
    public async Task The_batches_of_a_stream_that_is_behind_grow_only_while_memory_is_spare(int usedMiB, int batchKiB)
    {
        var client = new Rpc.FlowControl.Client("one");
        using var account = new ConnectionMemory(new(100 << 20), () => client, _ => { });
        account.Add(usedMiB << 20);
        for (var i = 0; i < 500; i++)
            history.Put("a", new byte[10_000]);
        await using var session = new RunningSession(history.Feed, account: account);
        await session.CreateAsync("a", start: 2);

        List<WatchResponse> responses = [];
        while (responses.Sum(response => response.Events.Count) < 500)
            responses.Add(await session.NextAsync());

        Assert.InRange(responses.Max(response => response.CalculateSize()) >> 10, batchKiB, batchKiB + 11);
        Assert.Equal(
            Enumerable.Range(2, 500),
            responses.SelectMany(response => response.Events).Select(change => (int)change.Kv.ModRevision)
        );
    }

    /// <summary>Without memory accounting, each stream could queue 64 of these large requests.</summary>
    [Fact]
    public async Task Large_queued_requests_from_a_slow_client_count_toward_its_watcher_memory_limit()
    {
        const int KeyBytes = 1 << 20;
        var client = new Rpc.FlowControl.Client("one");
        // Watchers may use 7/16 of the connection's memory limit (half of seven eighths).
        using var account = new ConnectionMemory(new(19 * KeyBytes), () => client, _ => { });
        await using (var session = new RunningSession(history.Feed, account: account))
        {
            await session.CreateAsync("a");
            await session.NextAsync();
            for (var i = 0; i < 200; i++)
                history.Put("a", new byte[1000]);
            await WaitUntilBufferStableAsync(session.Reader);
            for (var i = 0; i < 20; i++)
                await session.CreateAsync(new string('b', KeyBytes));
            Assert.InRange(account.Bytes, 8 * KeyBytes, 10 * KeyBytes);
        }
        Assert.Equal(0, account.Bytes);
    }

    /// <summary>Without this limit, thousands of streams could each buffer the same 1 MiB event.</summary>
    [Fact]
    public async Task A_stream_stalled_on_a_large_event_is_closed_when_other_streams_need_the_memory()
    {
        var memory = new FlowController(new(), MemoryBudget.Default, 3 << 20, TimeProvider.System).Bytes.Events;
        var client = new ClientLimiter(memory, new("test"));
        var sendTimeout = new SendTimeout(TimeSpan.FromMilliseconds(50), TimeProvider.System).WhileContended(memory);
        var paused = new RunningSession(history.Feed, memory: client, sendTimeout: sendTimeout);
        await paused.CreateAsync("a");
        await paused.NextAsync();
        history.Put("a", new byte[1 << 20]);
        await Wait.UntilAsync(() => client.Client!.ShareOf(memory).InUse > 0);

        await using var other = new RunningSession(history.Feed, memory: client, sendTimeout: sendTimeout);
        await other.CreateAsync("a", start: 2);
        Assert.True((await other.NextAsync()).Created);
        await Assert.ThrowsAsync<SendTimeoutException>(() => paused.Running);
        await paused.DisposeAsync();
        Assert.Single((await other.NextAsync()).Events);
    }

    /// <summary>Each stream has its own copy of the events that it reads from disk.</summary>
    [Fact]
    public async Task Events_are_read_from_disk_only_when_memory_is_available_for_the_client()
    {
        var memory = new FlowController(new(), MemoryBudget.Default, 1 << 20, TimeProvider.System).Bytes.Events;
        var client = new ClientLimiter(memory, new("test"));
        Assert.True(memory.TryAcquire(client.Client!, 1 << 20, out var all));
        history.IsInMemory = false;
        history.Put("a", [1]);
        await using var session = new RunningSession(history.Feed, memory: client);
        await session.CreateAsync("a", start: 2);
        await Wait.UntilAsync(() => memory.Waiting == 1);
        all.Dispose();
        Assert.True((await session.NextAsync()).Created);
        Assert.Single((await session.NextAsync()).Events);
    }

    static async Task<long> WaitUntilBufferStableAsync(PipeReader reader)
    {
        var (last, same) = (-1L, 0);
        while (same < 20)
        {
            await Task.Delay(5, TestContext.Current.CancellationToken);
            var now = reader.TryRead(out var read) ? read.Buffer.Length : 0;
            if (now > 0)
                reader.AdvanceTo(read.Buffer.Start);
            same = now == last && now >= RunningSession.WindowBytes ? same + 1 : 0;
            last = now;
        }
        return last;
    }

    [Fact]
    public async Task A_progress_notification_is_sent_after_each_idle_interval()
    {
        var time = new FakeTimeProvider();
        await using var session = new RunningSession(history.Feed, time, TimeSpan.FromSeconds(10));
        await session.CreateAsync("a", progressNotify: true);
        await session.NextAsync();
        history.Put("b", []);
        time.Advance(TimeSpan.FromSeconds(11));
        Assert.Equal(new WatchResponse { Header = Header(2) }, await session.NextAsync());
    }

    [Fact]
    public async Task A_new_watcher_starts_after_a_write_that_the_hub_has_not_processed_yet()
    {
        await using var session = new RunningSession(history.Feed);
        history.Put("a", [1]);
        await session.CreateAsync("a");
        Assert.Equal(2, (await session.NextAsync()).Header.Revision);
    }

    [Fact]
    public async Task An_oversized_response_is_fragmented_if_the_watcher_enables_fragmentation()
    {
        for (var i = 0; i < 4; i++)
            history.Put("a", new byte[3 << 20]);
        await using var session = new RunningSession(history.Feed);
        await session.CreateAsync("a", start: 2, fragment: true);
        await session.NextAsync();
        for (var i = 0; i < 4; i++)
        {
            var response = await session.NextAsync();
            Assert.Single(response.Events);
            Assert.Equal(i + 2, response.Events[0].Kv.ModRevision);
        }
    }

    [Theory]
    [InlineData(100, new long[] { 10, 10 }, "0+2")]
    [InlineData(50, new long[] { 45 }, "0+1")]
    [InlineData(50, new long[] { 45, 45, 45 }, "0+1… 1+1… 2+1")]
    [InlineData(50, new long[] { 10, 10, 10, 10, 10 }, "0+3… 3+2")]
    [InlineData(30, new long[] { 5, 5 }, "0+2")]
    [InlineData(20, new long[] { 5, 5 }, "0+1… 1+1")]
    public void Fragments_stay_below_the_size_limit_when_possible(long limit, long[] sizes, string expected)
    {
        var fragments = WatchFragments.Split(10, sizes, limit);
        Assert.Equal(
            expected,
            string.Join(
                ' ',
                fragments.Select(fragment => $"{fragment.First}+{fragment.Count}{(fragment.More ? "…" : "")}")
            )
        );
    }

    static ResponseHeader Header(long revision) =>
        new()
        {
            ClusterId = 0xcdf818194e3a8c32,
            MemberId = 0x8e9e05c52164694d,
            Revision = revision,
            RaftTerm = 2,
        };
}
