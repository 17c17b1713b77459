using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.StateMachines;
using Store.Storage.Data;
using Store.Storage.Engine;

namespace Store.Storage.Import;

/// <summary>
/// Represents the data directory of a new member while a restore is in progress. The directory has no identity until
/// <see cref="Finish"/> is called, and <see cref="SnapshotRestore.IsRestored"/> removes an unfinished directory.
/// </summary>
public sealed class StagedDataDirectory : IDisposable
{
    const long BatchBytes = 4 << 20;

    readonly DataDirectory data;
    readonly OpenedStorage storage;
    readonly DataOwner identity;
    readonly PersistRequest first;

    StagedDataDirectory(
        DataDirectory data,
        OpenedStorage storage,
        DataOwner identity,
        PersistRequest first,
        RestoredState restored
    )
    {
        this.data = data;
        this.storage = storage;
        this.identity = identity;
        this.first = first;
        Restored = restored;
        State = StateMachine.Open(storage.Engine, new() { NewClusterLevel = Protocol.FeatureLevels.Newest });
        // Each call stops after a slice.
        while (State.Apply(first.Entries, static _ => false).Count > 0) { }
    }

    public RestoredState Restored { get; }

    /// <summary>
    /// The restored state machine. Entries applied before <see cref="Finish"/> become part of the member's initial
    /// state.
    /// </summary>
    public StateMachine State { get; }

    /// <inheritdoc cref="SnapshotRestore.Run"/>
    public static StagedDataDirectory Create(
        Func<string, IEnumerable<BackendPair>> read,
        string dataDirectory,
        string? walDirectory,
        DataOwner identity,
        PersistRequest first,
        RestoreOptions options
    ) => Create(dataDirectory, walDirectory, identity, first, engine => StateRestore.Run(read, options, engine));

    /// <summary>Creates a directory with the identity, state and history of another, which it only reads.</summary>
    /// <param name="original">The data directory of a stopped member that is the only one in its cluster.</param>
    /// <exception cref="StorageException">The original is in use, incomplete or corrupt.</exception>
    public static StagedDataDirectory Clone(string original, string dataDirectory)
    {
        using var source = InspectedDirectory.Read(original);
        if (source is not { InUse: false, Problems: [], Identity: { } identity, Log: { } log, State: { } rows })
            throw new StorageException(
                source.Problems is [var problem, ..] ? problem : $"{original}: the directory is in use or has no data"
            );
        var first = new PersistRequest(0, new(log.HardState.Term, identity.Member, default), log.Entries, null);
        var clone = Create(dataDirectory, walDirectory: null, identity, first, engine => CopyRows(rows, engine));
        clone.State.FinishSlices();
        return clone;
    }

    static RestoredState CopyRows(RocksEngine from, IKeyValueEngine to)
    {
        var batch = new EngineBatch();
        foreach (var table in Enum.GetValues<Table>())
        foreach (var (key, value) in from.Scan(table, default, to: null))
        {
            batch.Put(table, key, value);
            if (batch.SizeBytes < BatchBytes)
                continue;
            to.Write(batch);
            batch.Clear();
        }
        to.Write(batch);
        return default;
    }

    static StagedDataDirectory Create(
        string dataDirectory,
        string? walDirectory,
        DataOwner identity,
        PersistRequest first,
        Func<IKeyValueEngine, RestoredState> fill
    )
    {
        var data = DataDirectory.Open(dataDirectory, walDirectory);
        OpenedStorage? storage = null;
        try
        {
            storage = data.OpenStorage(identity, new(), new());
            data.BeginRestore();
            return new(data, storage, identity, first, fill(storage.Engine));
        }
        catch
        {
            storage?.Engine.Dispose();
            storage?.Log.Dispose();
            data.Dispose();
            throw;
        }
    }

    /// <summary>Makes the restored state durable and assigns the directory to the member.</summary>
    public void Finish()
    {
        storage.Engine.Flush();
        var hardState = first.HardState!.Value with { Commit = State.Applied };
        storage.Log.Persist([
            new(0, hardState, [], new SnapshotMetadata(State.Applied, State.AppliedTerm, State.Config)),
        ]);
        data.EndRestore();
        // Write the identity last, so that an incomplete directory is never mistaken for a member's data.
        data.Initialize(identity);
    }

    public void Dispose()
    {
        storage.Engine.Dispose();
        storage.Log.Dispose();
        data.Dispose();
    }
}
