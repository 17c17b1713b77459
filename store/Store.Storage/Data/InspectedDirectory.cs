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

    /// <exception cref="StorageException">There is no such directory, or it is none of a member.</exception>
    public static InspectedDirectory Read(string path, string? walFolder = null)
    {
        path = System.IO.Path.GetFullPath(path);
        var member = System.IO.Path.Combine(path, "member");
        if (!Directory.Exists(path))
            throw new StorageException($"{path}: there is no such directory; give the --data-dir of the member");
        DataDirectory.RequireOurs(path);
        var problems = new List<string>();
        var identity = Try(problems, () => DataDirectory.ReadIdentity(path, walFolder));
        walFolder ??= System.IO.Path.Combine(member, "wal");
        var log = Retried(problems, () => ReadLog(walFolder));
        var folders = Try(problems, () => StateFolders.Read(System.IO.Path.Combine(member, "state")));
        (string? folder, InstalledSnapshot? installed) = (null, null);
        if (folders is not null)
            (folder, installed) = InUseAfterStart(folders, log);
        var state = folder is null ? null : Retried(problems, () => RocksEngine.OpenReadOnly(folder, new()));
        var lastWrite = WriteAheadLog.LastWriteIn(walFolder);
        return new(path, identity, DataDirectory.IsLocked(path), log, lastWrite, state, installed, problems);
    }

    static WalContent? ReadLog(string folder) =>
        Directory.Exists(folder) ? WalRecovery.Read(folder, default)?.Content : null;

    /// <summary>A snapshot that has come as a whole is put in use by the next start.</summary>
    static (string Folder, InstalledSnapshot? Installed) InUseAfterStart(StateFolders folders, WalContent? log) =>
        log is not null && folders.FindComplete(log.Start.Index, log.Start.Term) is { } received
            ? (received, new(log.Start.Index, log.Start.Term))
            : (folders.Current, folders.Installed);

    static T? Try<T>(List<string> problems, Func<T?> read)
    {
        try
        {
            return read();
        }
        catch (StorageException exception)
        {
            problems.Add(exception.Message);
            return default;
        }
    }

    static T? Retried<T>(List<string> problems, Func<T?> read)
        where T : class
    {
        for (var tried = 1; ; tried++)
        {
            try
            {
                return read();
            }
            catch (StorageException exception)
            {
                if (tried < Tries)
                    continue;
                problems.Add(exception.Message);
                return null;
            }
        }
    }

    public void Dispose() => State?.Dispose();
}
