using Store.Protocol;
using Store.Raft;
using Store.State;

namespace Store.Storage;

/// <summary>The part of a member's data that prevents it from starting.</summary>
public enum CorruptPart
{
    /// <summary>The log and the vote. The state may be corrupt as well.</summary>
    Log,
    State,
}

/// <content>
/// Corrupt files are moved aside, and deleted only when the member has been rebuilt. The quarantine holds one
/// generation: what becomes corrupt during a rebuild holds only copies of other members' data, and is deleted.
/// </content>
public sealed partial class DataDirectory
{
    internal const string QuarantineName = "quarantine";

    static readonly SnapshotMetadata Beginning = new(LogIndex.Zero, Term.Zero, MembershipConfig.Empty);

    public bool HasQuarantine => Directory.Exists(QuarantinedState) || Directory.Exists(QuarantinedLog);

    string QuarantinedState => System.IO.Path.Combine(Member, QuarantineName);

    /// <summary>Inside the log's directory, which may be a file system of its own.</summary>
    string QuarantinedLog => System.IO.Path.Combine(WalFolder, QuarantineName);

    WalIdentity LogIdentity => new(Identity!.Value.ClusterId, Identity.Value.Member.Value);

    /// <summary>Finds out what to replace after a start has failed with <see cref="ExitCode.DataCorrupt"/>. Changes
    /// nothing.</summary>
    public CorruptPart Locate(Func<IKeyValueEngine, SnapshotMetadata> describe)
    {
        if (
            !HoldsLog(WalFolder)
            || Disk.UnlessCorrupt(() => WalRecovery.Read(WalFolder, LogIdentity)?.Content) is not { } log
        )
            return CorruptPart.Log;
        if (ReadState(describe) is not var (state, installed) || state.Index < log.Start.Index)
            return CorruptPart.State;
        // The state holds only committed entries, so it prevails over a log that contradicts it.
        return Disk.UnlessCorrupt(() => BootRule.Decide(log, state.Index, state.Term, state.Config, installed)) is null
            ? CorruptPart.Log
            : CorruptPart.State;
    }

    /// <summary>Moves the state aside. The next <see cref="OpenStorage"/> creates an empty one.</summary>
    public void QuarantineState()
    {
        if (!Disk.Exists(StateFolder))
            return;
        Disk.Try(StateFolder, "cannot be moved", () =>
        {
            if (!Directory.Exists(QuarantinedState))
                Directory.Move(StateFolder, QuarantinedState);
            else
                Directory.Delete(StateFolder, recursive: true);
        });
        Disk.SyncFolder(Member);
    }

    /// <summary>
    /// Replaces the log by an empty one that continues the state and is marked as
    /// <see cref="HardState.Recovering"/>. Segments are moved oldest first, so a crash leaves a log that is still
    /// corrupt or missing, or an intact end of the log with its vote.
    /// </summary>
    public void QuarantineLog(Func<IKeyValueEngine, SnapshotMetadata> describe, WalOptions options)
    {
        var start = ReadState(describe)?.Point;
        if (start is null)
            QuarantineState();
        start ??= Beginning;
        Disk.CreateFolder(QuarantinedLog);
        var newestKept = Segment.List(QuarantinedLog).Select(segment => segment.Number).LastOrDefault();
        foreach (var (number, path) in Segment.List(WalFolder))
        {
            if (number > newestKept)
                Disk.Rename(path, Segment.PathOf(QuarantinedLog, number));
            else
                Disk.Try(path, "cannot be deleted", () => File.Delete(path));
            Disk.SyncFolder(WalFolder);
        }
        var hardState = new HardState(start.Term, NodeId.None, start.Index, Recovering: true);
        WriteAheadLog.Create(WalFolder, options with { Identity = LogIdentity }, start, hardState);
    }

    public void DeleteQuarantine()
    {
        foreach (var directory in new[] { QuarantinedState, QuarantinedLog }.Where(Directory.Exists))
            StateDirectories.Remove(directory);
    }

    /// <summary>Null when the state is missing or corrupt.</summary>
    StoredState? ReadState(Func<IKeyValueEngine, SnapshotMetadata> describe) =>
        Disk.UnlessCorrupt(() =>
            StateDirectories.Read(StateFolder) is { } state
                ? new StoredState(ReadPoint(state.Current, describe), state.Installed)
                : null
        );

    /// <summary>
    /// Reads what the state stands for without changing it. When RocksDB opens a database for writing, it deletes the
    /// tables that a missing CURRENT or a truncated MANIFEST no longer names.
    /// </summary>
    static SnapshotMetadata ReadPoint(string engine, Func<IKeyValueEngine, SnapshotMetadata> describe)
    {
        if (!Disk.Exists(engine) || Disk.Try(engine, "cannot be read", () => Directory.GetFiles(engine, "*.sst")) is [])
            return Beginning;
        try
        {
            using var state = RocksEngine.OpenReadOnly(engine, SnapshotStore.ForALook);
            return describe(state);
        }
        catch (StorageException e) when (e is { ExitCode: ExitCode.Failure, InnerException: RocksException rocks })
        {
            // RocksDB reports some corrupt metadata as "not found", "not supported" or "invalid argument".
            throw new StorageException(ExitCode.DataCorrupt, $"{engine}: the state is corrupt: {rocks.Message}", e);
        }
    }

    sealed record StoredState(SnapshotMetadata Point, InstalledSnapshot? Installed);
}
