using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.State.EtcdFormat;
using Store.State.StateMachines;
using Store.Storage.Data;

namespace Store.Storage.Restore;

/// <summary>
/// Represents the data directory of a new member while a restore is in progress. The directory has no identity until
/// <see cref="Finish"/> is called, and <see cref="SnapshotRestore.IsRestored"/> removes an unfinished directory.
/// </summary>
public sealed class StagedDataDirectory : IDisposable
{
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
        State = StateMachine.Open(storage.Engine, new());
        State.Apply(first.Entries);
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
    )
    {
        var data = DataDirectory.Open(dataDirectory, walDirectory);
        OpenedStorage? storage = null;
        try
        {
            storage = data.OpenStorage(identity, new(), new());
            data.BeginRestore();
            return new(data, storage, identity, first, StateRestore.Run(read, options, storage.Engine));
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
