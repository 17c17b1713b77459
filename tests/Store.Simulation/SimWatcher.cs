using System.Text;
using Store.Protocol.Mvccpb;
using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.Watch;

namespace Store.Simulation;

/// <summary>
/// Simulates a client that watches one key range from the first revision. The client switches between members and
/// resumes after the last event that it received. At the end of the run, the received events must match the model,
/// including previous values, create events and filters. This verifies etcd's watch guarantees: Bookmarkable, Ordered,
/// Unique, Atomic, Reliable and Resumable.
/// </summary>
/// <param name="keys">The keys to watch, if they are not chosen by number.</param>
sealed class SimWatcher(World world, int number, KeySpan? keys = null)
{
    readonly World world = world;
    readonly WatchRange range =
        keys is { } span ? WatchRange.Create(span.From.Span, span.RangeEnd.Span)
        : number % 3 == 0 ? WatchRange.Create("a"u8, "z"u8)
        : WatchRange.Create(Encoding.UTF8.GetBytes(number % 3 == 1 ? "a" : "b"), default);
    readonly WatchFilter filter = number % 4 == 3 ? WatchFilter.NoDelete : WatchFilter.None;
    readonly List<(WatchEvent Event, long Header)> seen = [];
    readonly List<(long From, long To)> gaps = [];

    /// <summary>The history that the received events belong to. Only a failover starts another one.</summary>
    ClusterModel model = world.Committed.Model;

    /// <summary>The events that were received from earlier histories since the watch was last canceled.</summary>
    readonly List<WatchEvent> unlisted = [];
    long listedAt;
    bool mustList;
    long next = 1;
    long header;
    Connection? connection;

    public int EventCount => seen.Count;

    public void Start() => world.Schedule.After(world.Random.Next(1_000_000), Connect);

    public bool HasSeen(Revision revision) => next > revision.Value;

    /// <summary>
    /// Connects to a random running member and resumes the watch. Pending work of the previous connection is discarded.
    /// </summary>
    void Connect()
    {
        connection?.Close();
        connection = null;
        header = 0;
        var up = world.WatchableMembers.ToList();
        if (up.Count == 0)
        {
            world.Schedule.After(100_000, Connect);
            return;
        }
        var opened = new Connection(this, up[world.Random.Next(up.Count)]);
        connection = opened;
        Enter(opened.Model);
        opened.Open(
            new(range, next, 0)
            {
                Filter = filter,
                PrevKv = number % 2 == 0,
                ProgressNotify = true,
            }
        );
        // Switch members occasionally, as a client does when it loses its connection.
        world.Schedule.After(world.Random.Next(1_000_000, 10_000_000), () =>
        {
            if (connection == opened)
                Connect();
        });
    }

    /// <summary>
    /// Continues in the history of another member. If that history lacks events that were received, the watch must be
    /// canceled before it gets any other event.
    /// </summary>
    void Enter(ClusterModel entered)
    {
        if (entered == model)
            return;
        Check();
        unlisted.AddRange(seen.Where(each => each.Event.Stored.Id.Main.Value >= listedAt).Select(each => each.Event));
        seen.Clear();
        gaps.Add((0, next));
        model = entered;
        mustList = unlisted.Exists(received => !entered.Events.Any(change => Matches(received, change)));
    }

    sealed class Connection
    {
        readonly SimWatcher watcher;
        readonly SimMember member;
        readonly WatchHub hub;
        readonly WatchStream stream;
        readonly int generation;
        readonly int rollbacks;
        bool isScheduled;

        public Connection(SimWatcher watcher, SimMember member)
        {
            (this.watcher, this.member, hub, generation) = (watcher, member, member.Hub!, member.StreamGeneration);
            rollbacks = member.Rollbacks;
            stream = new(hub, new() { MaxBatchBytes = 200, MaxBatchRevisions = 5 }, Wake);
        }

        World World => watcher.world;

        public ClusterModel Model => member.Model;

        public bool WasRolledBack => member.Rollbacks != rollbacks;

        public void Open(WatchSpec spec)
        {
            stream.Create(spec);
            Wake();
        }

        public void Close()
        {
            if (member.Hub == hub)
                stream.Close();
        }

        void Wake()
        {
            if (isScheduled)
                return;
            isScheduled = true;
            World.Schedule.After(World.Random.Next(World.Random.Next(10) == 0 ? 500_000 : 5_000), () =>
            {
                isScheduled = false;
                if (watcher.connection == this)
                    Poll();
            });
        }

        void Poll()
        {
            if (member.Hub != hub || member.StreamGeneration != generation)
            {
                watcher.Connect();
                return;
            }
            // An idle cluster wakes a watcher rarely, and a pair must wait for twice as many of them to converge.
            if (World.Random.Next(4) == 0 || World is { Pair: not null, IsFaultyPeriod: false })
                stream.RequestProgress();
            if (World.Random.Next(4) == 0)
                stream.TickProgress();
            stream.Advance();
            var responses = new List<WatchReply>();
            bool more;
            try
            {
                IEventHistory events = member.Replica.State.View.Events;
                // Skipping is optional, and would hide most reads from disk.
                if (World.Options.Tenants && World.Random.Next(2) == 0)
                    stream.SkipUnchanged(events);
                var isFaulty = World.Options.Bug is Bug.WatchIgnoresTenantCompaction or Bug.WatchIgnoresSlices;
                stream.SkipUnchanged(events);
                more = stream.Pull(isFaulty ? new PlainHistory(events) : events, responses);
            }
            catch (EngineException)
            {
                // The stream fails, and the client resumes on another member.
                watcher.Connect();
                return;
            }
            foreach (var response in responses)
            {
                watcher.OnResponse(response);
                if (response.Kind != WatchReplyKind.Compacted)
                    continue;
                // The watch was canceled, so ignore any further responses on this stream and reconnect.
                watcher.Connect();
                return;
            }
            if (more)
                Wake();
        }
    }

    void OnResponse(WatchReply response)
    {
        if (response.Revision.Value < header)
            throw new SimulationFailureException(
                $"watcher {number} received revision {response.Revision} after revision {header}"
            );
        header = response.Revision.Value;
        switch (response.Kind)
        {
            case WatchReplyKind.Events when mustList:
                throw new SimulationFailureException(
                    $"watcher {number} continued after a failover had lost its events"
                );
            case WatchReplyKind.Events:
                foreach (var change in response.Events!)
                    seen.Add((change, header));
                next = response.Events[^1].Stored.Id.Main.Value + 1;
                break;
            case WatchReplyKind.Progress:
                next = Math.Max(next, header + 1);
                break;
            case WatchReplyKind.Compacted:
                if (response.CompactRevision.Value > HighestPoint && !connection!.WasRolledBack)
                    throw new SimulationFailureException(
                        $"watcher {number} was canceled at revision {response.CompactRevision}, although its keys are"
                            + $" compacted only up to revision {HighestPoint}"
                    );
                unlisted.Clear();
                (listedAt, mustList) = (response.CompactRevision.Value, false);
                gaps.Add((next, response.CompactRevision.Value));
                next = response.CompactRevision.Value;
                break;
        }
    }

    /// <summary>
    /// The highest compaction point that may cancel this watch. A standby's copy raises the points of all tenants to
    /// the highest one.
    /// </summary>
    long HighestPoint =>
        world.HasPeer && world.Options.Tenants ? long.MaxValue
        : keys is { } span ? model.Tenants.PointOf(span.From)
        : model.Tenants.Regions.Max(region => region.Point);

    public void Check()
    {
        var expected = model
            .Events.Where(change =>
                range.Contains(change.KeyValue.Key.Span)
                && change.Revision < next
                && !(change.IsDelete && filter == WatchFilter.NoDelete)
                && !gaps.Exists(gap => change.Revision >= gap.From && change.Revision < gap.To)
            )
            .ToList();
        if (seen.Count != expected.Count)
            throw new SimulationFailureException(
                $"watcher {number} received {seen.Count} events before revision {next}, but the model has"
                    + $" {expected.Count}{FirstDifference(expected)}"
            );
        for (var i = 0; i < seen.Count; i++)
        {
            var (change, _) = seen[i];
            var modelEvent = expected[i];
            if (!Matches(change, modelEvent))
                throw new SimulationFailureException(
                    $"watcher {number} received {Format(change)}; expected {modelEvent}"
                );
        }
    }

    string FirstDifference(List<ModelEvent> expected)
    {
        for (var i = 0; i < Math.Min(seen.Count, expected.Count); i++)
        {
            if (!Matches(seen[i].Event, expected[i]))
                return $"; received {Format(seen[i].Event)} instead of {expected[i]}; gaps: {string.Join(' ', gaps)}";
        }
        return expected.Count > seen.Count ? $"; the first missing event is {expected[seen.Count]}" : "";
    }

    static string Format(WatchEvent change) =>
        $"{change.Stored.Id.Main}.{change.Stored.Id.Sub}"
        + $" {(change.Stored.IsDelete ? "delete" : change.Stored.IsCreate ? "create" : "put")}"
        + $" {KeyValue.Parser.ParseFrom(change.Stored.KeyValue.Span)} before"
        + $" {(change.Previous is { } previous ? KeyValue.Parser.ParseFrom(previous.Span) : null)}";

    static bool Matches(WatchEvent change, ModelEvent modelEvent)
    {
        if (
            change.Stored.IsDelete != modelEvent.IsDelete
            || !KeyValue.Parser.ParseFrom(change.Stored.KeyValue.Span).Equals(modelEvent.KeyValue)
        )
            return false;
        if (change.Stored.IsCreate != (modelEvent.KeyValue.CreateRevision == modelEvent.Revision))
            return false;
        // The previous value is omitted if it has been compacted.
        return change.Previous is not { } previous
            || KeyValue.Parser.ParseFrom(previous.Span).Equals(modelEvent.Previous);
    }
}

/// <summary>
/// Implements <see cref="Bug.WatchIgnoresTenantCompaction"/> and <see cref="Bug.WatchIgnoresSlices"/> by hiding the
/// tenants' compaction points and the incomplete revision.
/// </summary>
sealed class PlainHistory(IEventHistory events) : IEventHistory
{
    public Revision Compacted => events.Compacted;

    public IEnumerable<RevisionEvents>? Read(Revision from, Revision to) => events.Read(from, to);

    public bool InMemory(Revision from) => events.InMemory(from);

    public ReadOnlyMemory<byte>? Previous(StoredEvent storedEvent) => events.Previous(storedEvent);
}
