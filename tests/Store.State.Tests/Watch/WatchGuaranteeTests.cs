using System.Text;
using Store.State.Mvcc;
using Store.State.Watch;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// Runs random writes and compactions with random watchers that read at different rates. Each watcher's responses are
/// checked against the nine watch guarantees, using the full history as the reference.
/// </summary>
[AlsoInSoak(Shard.Models)]
public sealed class WatchGuaranteeTests
{
    [Fact]
    public void The_nine_watch_guarantees_hold_in_random_histories()
    {
        var (events, compacted, progress) = (0, 0, 0);
        var seeds = Seeds.For(fixedCount: 40, newCount: 15, soakCount: 1_500);
        Seeds.Run(seeds, seed =>
        {
            var run = new RandomRun(seed);
            run.Run();
            Interlocked.Add(ref events, run.Checks.Sum(check => check.Events));
            Interlocked.Add(ref compacted, run.Checks.Count(check => check.WasCompacted));
            Interlocked.Add(ref progress, run.ProgressResponses);
        });
        // Verify that the random runs covered the relevant cases.
        Assert.True(
            Seeds.AreChosen || (events > 100 * seeds.Count && compacted > seeds.Count / 10 && progress > seeds.Count),
            $"{events} events, {compacted} compacted watchers, {progress} progress responses"
        );
    }

    sealed class RandomRun
    {
        readonly Random random;
        readonly ModelHistory history;
        readonly WatchHub hub;
        readonly List<WatchClient> clients;
        readonly int[] requested;
        readonly Dictionary<(int Client, long Id), WatchSpec> specs = [];
        readonly long[] nextId;
        readonly HashSet<(int Client, long Id)> canceled = [];

        public RandomRun(int seed)
        {
            random = new(seed);
            history = new(tailRevisions: random.Next(1, 40));
            hub = new(history.Revision);
            var limits = new WatchLimits
            {
                MaxBatchBytes = random.Next(1, 200),
                MaxBatchRevisions = random.Next(1, 20),
            };
            clients = [.. Enumerable.Range(0, 3).Select(_ => new WatchClient(hub, history, limits))];
            requested = new int[clients.Count];
            nextId = new long[clients.Count];
        }

        public List<WatchCheck> Checks { get; } = [];

        public int ProgressResponses { get; private set; }

        public void Run()
        {
            for (var step = 0; step < 400; step++)
                Step();
            // Flush all pending responses. First write until the store has passed the start revision of every watcher,
            // and then drain every client.
            for (var i = 0; i < 20; i++)
                Write();
            hub.Publish(history.Revision, history);
            foreach (var client in clients)
                client.Drain();
            for (var i = 0; i < clients.Count; i++)
                Check(i);
        }

        void Step()
        {
            var at = random.Next(clients.Count);
            switch (random.Next(12))
            {
                case < 4:
                    Write();
                    break;
                case 4:
                    if (random.Next(8) == 0)
                        history.Compact(
                            new(Math.Max(history.Compacted.Value, random.NextInt64(1, history.Revision.Value + 1)))
                        );
                    break;
                case 5:
                    hub.Publish(history.Revision, history);
                    break;
                case 6:
                    Create(at);
                    break;
                case 7:
                    if (random.Next(4) == 0 && nextId[at] > 0)
                        Cancel(at);
                    break;
                case 8:
                    RequestProgress(at);
                    break;
                case 9:
                    clients[at].TickProgress();
                    break;
                default:
                    clients[at].Poll();
                    break;
            }
        }

        void Write()
        {
            var keys = Enumerable
                .Range(0, 6)
                .OrderBy(_ => random.Next())
                .Take(random.Next(1, 4))
                .Select(i => ((char)('a' + i)).ToString());
            history.Write([.. keys.Select(key => (key, random.Next(4) == 0 ? null : $"{random.Next(100)}"))]);
        }

        void Create(int at)
        {
            // The watch ID is predictable, because each request is processed in the poll that submits it.
            var start = random.Next(4) switch
            {
                0 or 1 => 0,
                2 => random.NextInt64(1, history.Revision.Value + 1),
                _ => history.Revision.Value + random.Next(1, 8),
            };
            var spec = (
                random.Next(3) switch
                {
                    0 => WatchClient.Key(((char)('a' + random.Next(6))).ToString(), start),
                    1 => WatchClient.Range("b", "e", start),
                    _ => WatchClient.Range("", "\0", start),
                }
            ) with
            {
                Filter = (WatchFilter)random.Next(4),
                PrevKv = random.Next(2) == 0,
                ProgressNotify = random.Next(2) == 0,
            };
            specs.Add((at, nextId[at]++), spec);
            clients[at].Create(spec);
            clients[at].Poll();
        }

        void Cancel(int at)
        {
            var id = random.NextInt64(nextId[at]);
            canceled.Add((at, id));
            clients[at].Cancel(id);
        }

        void RequestProgress(int at)
        {
            clients[at].Poll();
            clients[at].RequestProgress();
            var endedIds = clients[at]
                .Received.Where(response => response.Kind is WatchReplyKind.Canceled or WatchReplyKind.Compacted)
                .Select(response => response.WatchId);
            if (nextId[at] > endedIds.Distinct().Count())
                requested[at]++;
            clients[at].Poll();
        }

        void Check(int at)
        {
            var received = clients[at].Received;
            var progress = received.Count(response =>
                response is { Kind: WatchReplyKind.Progress, WatchId: WatchReply.NoWatcher }
            );
            Assert.Equal(requested[at], progress);
            ProgressResponses += progress;
            for (long id = 0; id < nextId[at]; id++)
            {
                var check = new WatchCheck(specs[(at, id)], history, canceled.Contains((at, id)));
                foreach (var response in received)
                    if (
                        response.WatchId == id
                        || (response.Kind == WatchReplyKind.Progress && response.WatchId == WatchReply.NoWatcher)
                    )
                        check.Add(response);
                check.End();
                Checks.Add(check);
            }
        }
    }

    /// <summary>Checks one watcher's responses, in order, against the history.</summary>
    sealed class WatchCheck(WatchSpec spec, ModelHistory history, bool mayBeCanceled)
    {
        readonly List<WatchEvent> receivedEvents = [];
        long start = -1;
        long header;
        long bookmark;
        bool ended;

        public int Events => receivedEvents.Count;

        public bool WasCompacted { get; private set; }

        public void Add(WatchReply response)
        {
            if (start < 0)
            {
                if (response.Kind == WatchReplyKind.Progress)
                    return;
                Assert.Equal(WatchReplyKind.Created, response.Kind);
                start = spec.Start == 0 ? response.Revision.Value + 1 : spec.Start;
                header = response.Revision.Value;
                return;
            }
            if (response.WatchId == WatchReply.NoWatcher && ended)
                return;
            Assert.False(ended, "received a response after the watch ended");
            Assert.True(
                response.Revision.Value >= header,
                $"the header revision decreased to {response.Revision} from {header}"
            );
            header = response.Revision.Value;
            switch (response.Kind)
            {
                case WatchReplyKind.Events:
                    AddEvents(response);
                    break;
                case WatchReplyKind.Progress:
                    // Check the Bookmarkable guarantee. Also check the Reliable guarantee for all revisions up to the
                    // bookmark.
                    if (spec.Start > 0)
                        Assert.True(
                            response.Revision.Value >= spec.Start || spec.Start <= history.Compacted.Value,
                            "received a progress notification before the start revision"
                        );
                    bookmark = response.Revision.Value;
                    Assert.Equal(
                        Expected(bookmark).Select(change => change.Id),
                        receivedEvents.Select(change => change.Stored.Id)
                    );
                    break;
                case WatchReplyKind.Canceled:
                    Assert.True(mayBeCanceled);
                    ended = true;
                    break;
                case WatchReplyKind.Compacted:
                    WasCompacted = ended = true;
                    var missed = Expected(long.MaxValue).Skip(receivedEvents.Count).FirstOrDefault();
                    Assert.True(
                        missed is null || missed.Id.Main < response.CompactRevision || MayHaveMissedEvents(response),
                        "the watch was canceled although it missed no compacted event"
                    );
                    break;
            }
        }

        /// <summary>
        /// When a stream falls behind the compacted revision, it cannot determine which of its watchers missed events.
        /// The stream therefore cancels all watchers that started before the compacted revision.
        /// </summary>
        bool MayHaveMissedEvents(WatchReply response) => start < response.CompactRevision.Value;

        void AddEvents(WatchReply response)
        {
            Assert.NotEmpty(response.Events!);
            foreach (var change in response.Events!)
            {
                var id = change.Stored.Id;
                Assert.True(
                    receivedEvents.Count == 0 || id.CompareTo(receivedEvents[^1].Stored.Id) > 0,
                    "received an event out of order or twice"
                );
                Assert.True(id.Main.Value > bookmark, "received an event at or below the last bookmark");
                Assert.True(id.Main.Value <= header, "the header revision is lower than the revision of its event");
                Assert.True(
                    spec.Range.Contains(change.Stored.Key.Span) && id.Main.Value >= start,
                    "received an event outside the watched range or before the start revision"
                );
                CheckPrevious(change, response);
                receivedEvents.Add(change);
            }
            // Comparing whole records verifies that revisions are complete and have no gaps. This covers the Reliable,
            // Filter, IsCreate and Atomic guarantees.
            var last = response.Events[^1].Stored.Id.Main.Value;
            Assert.Equal(Expected(last), receivedEvents.Select(change => change.Stored));
        }

        void CheckPrevious(WatchEvent change, WatchReply response)
        {
            Assert.Equal(spec.PrevKv, response.WithPrevious);
            if (!spec.PrevKv || change.Previous is null)
            {
                if (spec.PrevKv)
                    Assert.True(
                        history.Replaced[change.Stored.Id] is null || change.Stored.Id.Main <= history.Compacted,
                        "prev_kv is missing"
                    );
                return;
            }
            Assert.Equal(
                Encoding.UTF8.GetString(history.Replaced[change.Stored.Id]!),
                Encoding.UTF8.GetString(change.Previous.Value.Span)
            );
        }

        public void End()
        {
            Assert.True(start >= 0, "the watch was never created");
            if (!ended)
                Assert.Equal(
                    Expected(long.MaxValue).Select(change => change.Id),
                    receivedEvents.Select(change => change.Stored.Id)
                );
        }

        IEnumerable<StoredEvent> Expected(long upTo) =>
            from change in history.All
            where change.Revision.Value >= start && change.Revision.Value <= upTo
            from stored in change.Events
            where spec.Range.Contains(stored.Key.Span)
            where !spec.Filter.HasFlag(stored.IsDelete ? WatchFilter.NoDelete : WatchFilter.NoPut)
            select stored;
    }
}
