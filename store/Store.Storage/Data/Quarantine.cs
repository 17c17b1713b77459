using Store.Protocol;
using Store.Raft;
using Store.Raft.Log;
using Store.State.Engine;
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

/// <summary>
/// Moves corrupt files to a quarantine directory, which is deleted only after the member has been rebuilt. Only the
/// first set of corrupt files is kept. Files that become corrupt during the rebuild are deleted immediately, because
/// they contain only copies of other members' data.
/// </summary>
public sealed class Quarantine
{
    internal const string DirectoryName = "quarantine";

    readonly MemberPaths paths;
    readonly DataOwner? owner;
    readonly DiskReserve walReserve;

    internal Quarantine(MemberPaths paths, DataOwner? owner, DiskReserve walReserve)
    {
        this.paths = paths;
        this.owner = owner;
        this.walReserve = walReserve;
    }

    public bool Exists => Directory.Exists(QuarantinedState) || Directory.Exists(QuarantinedLog);

    string QuarantinedState => Path.Combine(paths.Member, DirectoryName);

    /// <summary>
    /// The quarantine directory for a corrupt WAL. It is inside the WAL directory, because the WAL may be on a separate
    /// file system.
    /// </summary>
    string QuarantinedLog => Path.Combine(paths.Wal, DirectoryName);

    WalIdentity LogIdentity => owner!.Value.ToWalIdentity();

    /// <summary>
    /// Determines which part to replace after startup has failed with <see cref="ExitCode.DataCorrupt"/>. Does not
    /// modify any files.
    /// </summary>
    public CorruptPart FindCorruptPart(Func<IKeyValueEngine, SnapshotMetadata> readMetadata)
    {
        if (
            !MemberPaths.ContainsLog(paths.Wal)
            || Disk.ReadOrDefaultIfCorrupt(() => WalRecovery.Read(paths.Wal, LogIdentity)?.Content) is not { } log
        )
            return CorruptPart.Log;
        if (StoredState.TryRead(paths.State, readMetadata) is not var (state, installed))
            return CorruptPart.State;
        if (state.Index < log.Start.Index)
            return CorruptPart.State;
        // If the log and the state contradict each other, trust the state, because it contains only committed entries.
        var decision = Disk.ReadOrDefaultIfCorrupt(() =>
            BootRule.Decide(log, state.Index, state.Term, state.Config, installed)
        );
        return decision is null ? CorruptPart.Log : CorruptPart.State;
    }

    /// <summary>
    /// Moves the state to the quarantine. The next call to <see cref="DataDirectory.OpenStorage"/> creates an empty
    /// state.
    /// </summary>
    public void MoveState()
    {
        if (!Disk.Exists(paths.State))
            return;
        Disk.Try(paths.State, "cannot be moved", () =>
        {
            if (!Directory.Exists(QuarantinedState))
                Directory.Move(paths.State, QuarantinedState);
            else
                Directory.Delete(paths.State, recursive: true);
        });
        Disk.SyncDirectory(paths.Member);
    }

    /// <summary>
    /// Quarantines the WAL and creates an empty WAL that starts at the state's applied index and is marked as
    /// <see cref="HardState.Recovering"/>. Segments are moved oldest first. A crash therefore leaves a WAL that is
    /// still corrupt, no WAL at all, or the intact newest segments, which include the member's vote.
    /// </summary>
    public void MoveLog(Func<IKeyValueEngine, SnapshotMetadata> readMetadata, WalOptions options)
    {
        var start = StoredState.TryRead(paths.State, readMetadata)?.Point;
        if (start is null)
            MoveState();
        start ??= StoredState.EmptyPoint;
        Disk.CreateDirectory(QuarantinedLog);
        var newestKept = Segment.List(QuarantinedLog).Select(segment => segment.Number).LastOrDefault();
        foreach (var (number, path) in Segment.List(paths.Wal))
        {
            if (number > newestKept)
                Disk.Rename(path, Segment.PathOf(QuarantinedLog, number));
            else
                Disk.Try(path, "cannot be deleted", () => File.Delete(path));
            Disk.SyncDirectory(paths.Wal);
        }
        var hardState = new HardState(start.Term, NodeId.None, start.Index, Recovering: true);
        WriteAheadLog.Create(
            paths.Wal,
            options with
            {
                Identity = LogIdentity,
                Reserve = walReserve,
            },
            start,
            hardState
        );
    }

    public void Delete()
    {
        foreach (var directory in new[] { QuarantinedState, QuarantinedLog }.Where(Directory.Exists))
            StateDirectories.Remove(directory);
    }
}
