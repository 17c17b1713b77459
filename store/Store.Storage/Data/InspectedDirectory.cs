using Store.Raft;
using Store.State;

namespace Store.Storage;

/// <summary>
/// A data directory as it lies on the disk, read without changing a byte; a member may run on it meanwhile. What cannot
/// be read is a problem in words, the same that would keep
/// a member from starting.
/// </summary>
/// <param name="Identity">Null: no member has begun here.</param>
/// <param name="InUse">A member runs here.</param>
/// <param name="LastWrite">When something was last written to the log; null where there is none.</param>
/// <param name="State">What the engine has made durable; the log brings the rest.</param>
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
    /// <summary>A running member rolls its log and replaces files while they are read.</summary>
    const int Tries = 5;

    /// <summary>Whether the member knows other members, from which it can be rebuilt.</summary>
    public bool HasPeers => PeersFile.TryRead(System.IO.Path.Combine(Path, "member")) is { Peers.Count: > 0 };

    public required string WalDirectory { get; init; }

    /// <summary>Why <see cref="Log"/> is null, unless there is no log.</summary>
    public StorageException? LogError { get; init; }

    /// <summary>Why <see cref="State"/> is null, unless there is no state.</summary>
    public StorageException? StateError { get; init; }

    /// <summary>The directory to which an unfinished rebuild has moved the log, or null.</summary>
    public string? QuarantinedLog => QuarantineIn(WalDirectory);

    /// <summary>The directory to which an unfinished rebuild has moved the state, or null.</summary>
    public string? QuarantinedState => QuarantineIn(System.IO.Path.Combine(Path, "member"));

    /// <summary>The member has lost log entries that it acknowledged, and has not got them back yet.</summary>
    public bool IsRecovering => Log is { HardState.Recovering: true };

    /// <summary>
    /// Whether the member has peers, but holds at most the initial membership. Those entries are in term 1, which has
    /// no leader. A restored member has the same log, but its state is not empty.
    /// </summary>
    /// <param name="state">The view of <see cref="State"/>.</param>
    public bool HasNoClusterData(StateView state) =>
        HasPeers
        && Log is { Start.Index.Value: 0, HardState.Recovering: false } log
        && log.Entries.All(entry => entry is { Term.Value: 1, Kind: EntryKind.ConfigChange })
        && state is { Revision.Value: <= 1, Auth.Users.Count: 0, Auth.Roles.Count: 0 };

    static string? QuarantineIn(string parent) =>
        System.IO.Path.Combine(parent, DataDirectory.QuarantineName) is var path && Directory.Exists(path)
            ? path
            : null;

    /// <exception cref="StorageException">There is no such directory, or it is none of a member.</exception>
    public static InspectedDirectory Read(string path, string? walFolder = null)
    {
        path = System.IO.Path.GetFullPath(path);
        var member = System.IO.Path.Combine(path, "member");
        if (!Directory.Exists(path))
            throw new StorageException($"{path}: there is no such directory; give the --data-dir of the member");
        DataDirectory.RequireOurs(path);
        var (identity, identityError) = Try(() => DataDirectory.ReadIdentity(path, walFolder));
        walFolder ??= System.IO.Path.Combine(member, "wal");
        var (log, logError) = Try(() => ReadLog(walFolder), Tries);
        var (folders, foldersError) = Try(() => StateDirectories.Read(System.IO.Path.Combine(member, "state")));
        (string? folder, InstalledSnapshot? installed) = (null, null);
        if (folders is not null)
            (folder, installed) = InUseAfterStart(folders, log);
        var (state, stateError) = Try(() => folder is null ? null : RocksEngine.OpenReadOnly(folder, new()), Tries);
        var lastWrite = WriteAheadLog.LastWriteIn(walFolder);
        StorageException?[] errors = [identityError, logError, foldersError, stateError];
        List<string> problems = [.. errors.OfType<StorageException>().Select(error => error.Message)];
        return new(path, identity, DataDirectory.IsLocked(path), log, lastWrite, state, installed, problems)
        {
            WalDirectory = walFolder,
            LogError = logError,
            StateError = foldersError ?? stateError,
        };
    }

    static WalContent? ReadLog(string folder) =>
        Directory.Exists(folder) ? WalRecovery.Read(folder, default)?.Content : null;

    /// <summary>A snapshot that has come as a whole is put in use by the next start.</summary>
    static (string Folder, InstalledSnapshot? Installed) InUseAfterStart(StateDirectories folders, WalContent? log) =>
        log is not null && folders.FindComplete(log.Start.Index, log.Start.Term) is { } received
            ? (received, new(log.Start.Index, log.Start.Term))
            : (folders.Current, folders.Installed);

    static (T? Value, StorageException? Error) Try<T>(Func<T?> read, int tries = 1)
    {
        try
        {
            return (read(), null);
        }
        catch (StorageException exception)
        {
            return tries > 1 ? Try(read, tries - 1) : (default, exception);
        }
    }

    public void Dispose() => State?.Dispose();
}
