using Store.Protocol;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Engine;
using Store.Storage.Engine;
using Store.Storage.Files;
using Store.Storage.Snapshots;
using Store.Storage.Wal;

namespace Store.Storage.Data;

/// <summary>Identifies the corrupt part of a data directory that prevents the member from starting.</summary>
public enum CorruptPart
{
    /// <summary>The WAL, which includes the vote, is corrupt. The state may be corrupt as well.</summary>
    Log,
    State,
}

/// <content>
/// Moves corrupt files to a quarantine directory, which is deleted only after the member has been rebuilt. Only the
/// first set of corrupt files is kept. Files that become corrupt during the rebuild are deleted immediately, because
/// they contain only copies of other members' data.
/// </content>
public sealed partial class DataDirectory
{
    internal const string QuarantineName = "quarantine";

    static readonly SnapshotMetadata EmptySnapshot = new(LogIndex.Zero, Term.Zero, MembershipConfig.Empty);

    public bool HasQuarantine => Directory.Exists(QuarantinedState) || Directory.Exists(QuarantinedLog);

    string QuarantinedState => System.IO.Path.Combine(Member, QuarantineName);

    /// <summary>
    /// The quarantine directory for a corrupt WAL. It is inside the WAL directory, because the WAL may be on a separate
    /// file system.
    /// </summary>
    string QuarantinedLog => System.IO.Path.Combine(WalDirectory, QuarantineName);

    WalIdentity LogIdentity => new(Identity!.Value.ClusterId, Identity.Value.Member.Value);

    /// <summary>
    /// Determines which part to replace after startup has failed with <see cref="ExitCode.DataCorrupt"/>. Does not
    /// modify any files.
    /// </summary>
    public CorruptPart FindCorruptPart(Func<IKeyValueEngine, SnapshotMetadata> readMetadata)
    {
        if (
            !ContainsLog(WalDirectory)
            || Disk.ReadOrDefaultIfCorrupt(() => WalRecovery.Read(WalDirectory, LogIdentity)?.Content) is not { } log
        )
            return CorruptPart.Log;
        if (ReadState(readMetadata) is not var (state, installed) || state.Index < log.Start.Index)
            return CorruptPart.State;
        // If the log and the state contradict each other, trust the state, because it contains only committed entries.
        return
            Disk.ReadOrDefaultIfCorrupt(() => BootRule.Decide(log, state.Index, state.Term, state.Config, installed))
                is null
            ? CorruptPart.Log
            : CorruptPart.State;
    }

    /// <summary>
    /// Moves the state to the quarantine. The next call to <see cref="OpenStorage"/> creates an empty state.
    /// </summary>
    public void QuarantineState()
    {
        if (!Disk.Exists(StateDirectory))
            return;
        Disk.Try(StateDirectory, "cannot be moved", () =>
        {
            if (!Directory.Exists(QuarantinedState))
                Directory.Move(StateDirectory, QuarantinedState);
            else
                Directory.Delete(StateDirectory, recursive: true);
        });
        Disk.SyncDirectory(Member);
    }

    /// <summary>
    /// Quarantines the WAL and creates an empty WAL that starts at the state's applied index and is marked as
    /// <see cref="HardState.Recovering"/>. Segments are moved oldest first. A crash therefore leaves a WAL that is
    /// still corrupt, no WAL at all, or the intact newest segments, which include the member's vote.
    /// </summary>
    public void QuarantineLog(Func<IKeyValueEngine, SnapshotMetadata> readMetadata, WalOptions options)
    {
        var start = ReadState(readMetadata)?.Point;
        if (start is null)
            QuarantineState();
        start ??= EmptySnapshot;
        Disk.CreateDirectory(QuarantinedLog);
        var newestKept = Segment.List(QuarantinedLog).Select(segment => segment.Number).LastOrDefault();
        foreach (var (number, path) in Segment.List(WalDirectory))
        {
            if (number > newestKept)
                Disk.Rename(path, Segment.PathOf(QuarantinedLog, number));
            else
                Disk.Try(path, "cannot be deleted", () => File.Delete(path));
            Disk.SyncDirectory(WalDirectory);
        }
        var hardState = new HardState(start.Term, NodeId.None, start.Index, Recovering: true);
        WriteAheadLog.Create(WalDirectory, ForThisDirectory(options, Identity!.Value), start, hardState);
    }

    public void DeleteQuarantine()
    {
        foreach (var directory in new[] { QuarantinedState, QuarantinedLog }.Where(Directory.Exists))
            StateDirectories.Remove(directory);
    }

    /// <summary>
    /// Reads the metadata of the stored state, or returns <c>null</c> if the state is missing or corrupt.
    /// </summary>
    StoredState? ReadState(Func<IKeyValueEngine, SnapshotMetadata> readMetadata) =>
        Disk.ReadOrDefaultIfCorrupt(() =>
            StateDirectories.Read(StateDirectory) is { } state
                ? new StoredState(ReadMetadata(state.Current, readMetadata), state.Installed)
                : null
        );

    /// <summary>
    /// Reads the state's snapshot metadata in read-only mode. Opening the database for writing could destroy data. If
    /// CURRENT is missing or the MANIFEST is truncated, RocksDB deletes the SST files that are no longer referenced.
    /// </summary>
    static SnapshotMetadata ReadMetadata(string engine, Func<IKeyValueEngine, SnapshotMetadata> readMetadata)
    {
        if (!Disk.Exists(engine) || Disk.Try(engine, "cannot be read", () => Directory.GetFiles(engine, "*.sst")) is [])
            return EmptySnapshot;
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

    sealed record StoredState(SnapshotMetadata Point, InstalledSnapshot? Installed);
}
