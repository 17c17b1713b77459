using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.State;
using Store.State.Engine;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.Simulation;

/// <summary>
/// Simulates reads and watches that acquire a state view during a snapshot installation and use the view later. The
/// view may be used during the installation, after the installation, or after the old engine is closed. Every result
/// must match the model.
/// </summary>
sealed class SlowReaders(World world)
{
    const int ReadsPerInstall = 6;
    const int MaxDelayMicroseconds = 80_000;

    /// <summary>
    /// A separate random number generator. Readers do not change any state, so they must not affect the random choices
    /// in the rest of the run.
    /// </summary>
    readonly Random random = new(world.Options.Seed);

    /// <summary>The number of reads that were served from a newer view.</summary>
    public int OvertakenReads { get; private set; }

    /// <summary>Returns how long the server keeps a replaced engine open. Many readers take longer than this.</summary>
    public int GraceMicroseconds() => random.Next(MaxDelayMicroseconds / 4);

    public void Begin(SimMember member)
    {
        // The snapshot of a standby may be of an incomplete copy or of another history, which the server rejects.
        if (world.HasPeer)
            return;
        var view = member.Replica.State.View;
        // One tenant can compact beyond the incomplete revision of another, and no revision is readable for all keys.
        if (view.CompactionPoints.Highest > view.CompleteRevision.Value)
            return;
        for (var i = 0; i < ReadsPerInstall; i++)
        {
            member.RunAfter(random.Next(MaxDelayMicroseconds), () =>
            {
                var revision = new Revision(
                    random.NextInt64(Math.Max(1, view.CompactionPoints.Highest), view.CompleteRevision.Next.Value)
                );
                try
                {
                    ReadKeys(view, revision);
                    ReadEvents(view, revision);
                }
                catch (EngineException)
                {
                    // The state that is being replaced is corrupt.
                }
            });
        }
    }

    void ReadKeys(StateView view, Revision revision)
    {
        var read = view.Range(
            new RangeRequest
            {
                Key = ByteString.CopyFrom(0),
                RangeEnd = ByteString.CopyFrom(0),
                Revision = revision.Value,
            }
        );
        if (read.Revision > view.Revision)
            OvertakenReads++;
        if (read.Error == StoreError.Compacted && revision < HighestPoint(view))
            return;
        var expected = world.Committed.Model.At(revision.Value).Values.ToHashSet();
        if (read.Error != StoreError.None || !expected.SetEquals(read.KeyValues.Select(Parse)))
            throw new SimulationFailureException(
                $"a slow read at revision {revision} does not match the model: {read}"
            );
    }

    void ReadEvents(StateView view, Revision from)
    {
        var to = view.CompleteRevision;
        var changes = view.Events.Read(from, to)?.SelectMany(revision => revision.Events).ToList();
        // The events of a tenant may be omitted below its compaction point.
        if ((changes is null || world.Options.Tenants) && from < HighestPoint(view))
            return;
        var expected = world
            .Committed.Model.Events.Where(change => change.Revision >= from.Value && change.Revision <= to.Value)
            .ToList();
        if (
            changes?.Count != expected.Count
            || !changes.Zip(expected).All(pair => Matches(view, pair.First, pair.Second))
        )
            throw new SimulationFailureException(
                $"the events of a slow watcher from revision {from} do not match the model"
            );
    }

    /// <summary>Compares an event with the model. The previous value may be missing only if it was compacted.</summary>
    static bool Matches(StateView view, StoredEvent change, ModelEvent modelEvent) =>
        Parse(change.KeyValue).Equals(modelEvent.KeyValue)
        && (
            view.Events.Previous(change) is { } previous
                ? Parse(previous).Equals(modelEvent.Previous)
                : modelEvent.Previous is null || change.Id.Main <= HighestPoint(view)
        );

    static Revision HighestPoint(StateView view) => view.Events.CompactedIn([0], [0]);

    static KeyValue Parse(ReadOnlyMemory<byte> keyValue) => KeyValue.Parser.ParseFrom(keyValue.Span);
}
