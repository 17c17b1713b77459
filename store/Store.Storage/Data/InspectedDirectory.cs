using Store.Raft.Log;
using Store.State.Views;
using Store.Storage.Engine;
using Store.Storage.Snapshots;
using Store.Storage.Wal;

namespace Store.Storage.Data;

/// <summary>
/// A read-only view of a data directory, which may be in use by a running member. Read failures are collected instead
/// of thrown, and have the same messages as the corresponding startup errors.
/// </summary>
/// <param name="Identity">The owner, or <c>null</c> if no member has been initialized in the directory.</param>
/// <param name="InUse">Whether a running member is using the directory.</param>
/// <param name="LastWrite">The time of the last write to the WAL, or <c>null</c> if the WAL does not exist.</param>
/// <param name="State">The flushed state. Later changes are only in the WAL.</param>
public sealed record InspectedDirectory(
    string Path,
    DataOwner? Identity,
    bool InUse,
    WalContent? Log,
    DateTime? LastWrite,
    RocksEngine? State,
    InstalledSnapshot? Installed,
    IReadOnlyList<string> Problems
) : IDisposable
{
    /// <summary>
    /// The number of read attempts. Retries are needed because a running member rotates WAL segments and replaces
    /// files.
    /// </summary>
    const int MaxAttempts = 5;

    /// <summary>Whether the member has peers from which it can be rebuilt.</summary>
    public bool HasPeers => PeersFile.TryRead(System.IO.Path.Combine(Path, "member")) is { Peers.Count: > 0 };

    public required string WalDirectory { get; init; }

    /// <summary>
    /// The error that prevented <see cref="Log"/> from being read, or <c>null</c> if the log was read or does not
    /// exist.
    /// </summary>
    public StorageException? LogError { get; init; }

    /// <summary>
    /// The error that prevented <see cref="State"/> from being read, or <c>null</c> if the state was read or does not
    /// exist.
    /// </summary>
    public StorageException? StateError { get; init; }

    /// <summary>The directory to which an unfinished rebuild has moved the log, or <c>null</c>.</summary>
    public string? QuarantinedLog => QuarantineIn(WalDirectory);

    /// <summary>The directory to which an unfinished rebuild has moved the state, or <c>null</c>.</summary>
    public string? QuarantinedState => QuarantineIn(System.IO.Path.Combine(Path, "member"));

    /// <summary>Whether the member has lost log entries that it acknowledged and has not recovered them yet.</summary>
    public bool IsRecovering => Log is { HardState.Recovering: true };

    /// <summary>
    /// Returns whether the member has peers but has not received any data from the cluster. Its log then contains at
    /// most the initial membership entries, which are in term 1, before the first leader election. A member that was
    /// restored from a snapshot has the same log, but its state is not empty.
    /// </summary>
    /// <param name="state">The view of <see cref="State"/>.</param>
    public bool HasNoClusterData(StateView state) =>
        HasPeers
        && Log is { Start.Index.Value: 0, HardState.Recovering: false } log
        && log.Entries.All(entry => entry is { Term.Value: 1, Kind: EntryKind.ConfigChange })
        && state is { Revision.Value: <= 1, Auth.Users.Count: 0, Auth.Roles.Count: 0 };

    static string? QuarantineIn(string parent) =>
        System.IO.Path.Combine(parent, Quarantine.DirectoryName) is var path && Directory.Exists(path) ? path : null;

    /// <summary>Reads a data directory without modifying it.</summary>
    /// <exception cref="StorageException">The directory does not exist or is not a member's data directory.</exception>
    public static InspectedDirectory Read(string path, string? walDirectory = null)
    {
        path = System.IO.Path.GetFullPath(path);
        var member = System.IO.Path.Combine(path, "member");
        if (!Directory.Exists(path))
            throw new StorageException($"{path}: no such directory; specify the member's --data-dir");
        DataDirectory.RequireStoreLayout(path);
        var (identity, identityError) = Try(() => DataDirectory.ReadIdentity(path, walDirectory));
        walDirectory ??= System.IO.Path.Combine(member, "wal");
        var (log, logError) = Try(() => ReadLog(walDirectory), MaxAttempts);
        var (directories, directoriesError) = Try(() => StateDirectories.Read(System.IO.Path.Combine(member, "state")));
        string? directory = null;
        InstalledSnapshot? installed = null;
        if (directories is not null)
            (directory, installed) = EngineAtNextStartup(directories, log);
        var (state, stateError) = Try(
            () => directory is null ? null : RocksEngine.OpenReadOnly(directory, new()),
            MaxAttempts
        );
        var lastWrite = WriteAheadLog.LastWriteIn(walDirectory);
        StorageException?[] errors = [identityError, logError, directoriesError, stateError];
        List<string> problems = [.. errors.OfType<StorageException>().Select(error => error.Message)];
        return new(path, identity, DataDirectory.IsLocked(path), log, lastWrite, state, installed, problems)
        {
            WalDirectory = walDirectory,
            LogError = logError,
            StateError = directoriesError ?? stateError,
        };
    }

    static WalContent? ReadLog(string directory) =>
        Directory.Exists(directory) ? WalRecovery.Read(directory, default)?.Content : null;

    /// <summary>
    /// Returns the engine directory that the next startup would use. This is a fully received snapshot if startup would
    /// activate one, and otherwise the current directory.
    /// </summary>
    static (string DirectoryPath, InstalledSnapshot? Installed) EngineAtNextStartup(
        StateDirectories directories,
        WalContent? log
    ) =>
        log is not null && directories.FindComplete(log.Start.Index, log.Start.Term) is { } received
            ? (received, new(log.Start.Index, log.Start.Term))
            : (directories.Current, directories.Installed);

    static (T? Value, StorageException? Error) Try<T>(Func<T?> read, int attempts = 1)
    {
        try
        {
            return (read(), null);
        }
        catch (StorageException exception)
        {
            return attempts > 1 ? Try(read, attempts - 1) : (default, exception);
        }
    }

    public void Dispose() => State?.Dispose();
}
