using Store.Raft;
using Store.State;

namespace Store.Storage;

/// <summary>
/// The data directory of a new member while a restore fills it. It has no identity until <see cref="Finish"/>, and <see
/// cref="SnapshotRestore.IsDone"/> removes an unfinished one.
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
        (this.data, this.storage, this.identity, this.first) = (data, storage, identity, first);
        Restored = restored;
        State = StateMachine.Open(storage.Engine, new());
        State.Apply(first.Entries);
    }

    public RestoredState Restored { get; }

    /// <summary>What is applied to it until the end is part of what the member begins with.</summary>
    public StateMachine State { get; }

    /// <inheritdoc cref="SnapshotRestore.Run"/>
    public static StagedDataDirectory Make(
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

    /// <summary>From here on it is the member's.</summary>
    public void Finish()
    {
        storage.Engine.Flush();
        var hardState = first.HardState!.Value with { Commit = State.Applied };
        storage.Log.Persist([
            new(0, hardState, [], new SnapshotMetadata(State.Applied, State.AppliedTerm, State.Config)),
        ]);
        // Last: a directory without it has no owner, and is not taken for a member's.
        data.Begin(identity);
    }

    public void Dispose()
    {
        storage.Engine.Dispose();
        storage.Log.Dispose();
        data.Dispose();
    }
}
