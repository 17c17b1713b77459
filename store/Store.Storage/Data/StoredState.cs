using Store.Protocol;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Engine;
using Store.Storage.Engine;
using Store.Storage.Files;
using Store.Storage.Snapshots;

namespace Store.Storage.Data;

/// <summary>Describes the state on disk. Reading the description does not modify any file.</summary>
/// <param name="Point">The last applied entry and the configuration at that entry.</param>
/// <param name="Installed">The snapshot that the state came from, if any.</param>
sealed record StoredState(SnapshotMetadata Point, InstalledSnapshot? Installed)
{
    /// <summary>The point of a state that has not applied any entry.</summary>
    public static readonly SnapshotMetadata EmptyPoint = new(LogIndex.Zero, Term.Zero, MembershipConfig.Empty);

    /// <summary>Returns <c>null</c> if the state is missing or corrupt.</summary>
    public static StoredState? TryRead(string stateDirectory, Func<IKeyValueEngine, SnapshotMetadata> readMetadata) =>
        Disk.ReadOrDefaultIfCorrupt(() =>
            StateDirectories.Read(stateDirectory) is { } state
                ? new StoredState(ReadPoint(state.Current, readMetadata), state.Installed)
                : null
        );

    /// <summary>
    /// Reads the state's snapshot metadata in read-only mode. Opening the database for writing could destroy data. If
    /// CURRENT is missing or the MANIFEST is truncated, RocksDB deletes the SST files that are no longer referenced.
    /// </summary>
    public static SnapshotMetadata ReadPoint(string engine, Func<IKeyValueEngine, SnapshotMetadata> readMetadata)
    {
        if (!Disk.Exists(engine) || Disk.Try(engine, "cannot be read", () => Directory.GetFiles(engine, "*.sst")) is [])
            return EmptyPoint;
        try
        {
            using var state = RocksEngine.OpenReadOnly(engine, SnapshotStore.InspectionOptions);
            return readMetadata(state);
        }
        catch (StorageException e) when (e is { ExitCode: ExitCode.Failure, InnerException: RocksException rocks })
        {
            // RocksDB reports some corrupt metadata as "not found", "not supported" or "invalid argument".
            throw new StorageException(ExitCode.DataCorrupt, $"{engine}: the database is corrupt: {rocks.Message}", e);
        }
    }
}
