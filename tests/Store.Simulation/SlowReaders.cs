using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.State;

namespace Store.Simulation;

/// <summary>
/// Reads and watchers' turns that take a view while a snapshot is installed, and use it later: during the
/// installation, after it, or after the replaced engine was closed. Each must get what the model says.
/// </summary>
sealed class SlowReaders(World world)
{
    const int PerInstallation = 6;
    const int DelayMicrosecondsMax = 80_000;

    /// <summary>Not the world's: readers change nothing, so they should not change a seed's story.</summary>
    readonly Random random = new(world.Options.Seed);

    /// <summary>Reads that a later view has answered.</summary>
    public int Overtaken { get; private set; }

    /// <summary>How long the shell leaves a replaced engine open. Many readers take longer.</summary>
    public int GraceMicroseconds() => random.Next(DelayMicrosecondsMax / 4);

    public void Begin(SimMember member)
    {
        var view = member.Replica.State.View;
        for (var i = 0; i < PerInstallation; i++)
        {
            member.Later(random.Next(DelayMicrosecondsMax), () =>
            {
                var revision = new Revision(
                    random.NextInt64(Math.Max(1, view.Compacted.Value), view.Revision.Next.Value)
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
            Overtaken++;
        if (read.Error == StoreError.Compacted && revision < view.Events.Compacted)
            return;
        var expected = world.Committed.Model.At(revision.Value).Values.ToHashSet();
        if (read.Error != StoreError.None || !expected.SetEquals(read.KeyValues.Select(Parse)))
            throw new SimulationFailureException($"a slow read at revision {revision} is wrong: {read}");
    }

    void ReadEvents(StateView view, Revision from)
    {
        var changes = view.Events.Read(from, view.Revision)?.SelectMany(revision => revision.Events).ToList();
        if (changes is null && from < view.Events.Compacted)
            return;
        var expected = world
            .Committed.Model.Events.Where(change =>
                change.Revision >= from.Value && change.Revision <= view.Revision.Value
            )
            .ToList();
        if (
            changes?.Count != expected.Count
            || !changes.Zip(expected).All(pair => Matches(view, pair.First, pair.Second))
        )
            throw new SimulationFailureException($"a slow watcher from revision {from} has not seen what happened");
    }

    /// <summary>A previous value may be missing only if it was compacted.</summary>
    static bool Matches(StateView view, StoredEvent change, ModelEvent happened) =>
        Parse(change.KeyValue).Equals(happened.KeyValue)
        && (
            view.Events.Previous(change) is { } previous
                ? Parse(previous).Equals(happened.Previous)
                : happened.Previous is null || change.Id.Main <= view.Events.Compacted
        );

    static KeyValue Parse(ReadOnlyMemory<byte> keyValue) => KeyValue.Parser.ParseFrom(keyValue.Span);
}
