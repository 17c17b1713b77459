using Store.Raft.Hosting;
using Store.State.EtcdFormat;
using Store.Storage.Data;
using Store.Storage.Files;
using Store.Storage.Snapshots;
using Store.Storage.Wal;

namespace Store.Storage.Import;

/// <summary>
/// Creates the data directory for one member of a new cluster from a snapshot, like <c>etcdutl snapshot restore</c>.
/// Every member must be restored from the same file with the same member list. The members then have identical state,
/// and their logs start after the initial membership entries.
/// </summary>
public static class SnapshotRestore
{
    /// <summary>
    /// Restores a snapshot into a new data directory. If the restore fails, the partially written data is removed.
    /// </summary>
    /// <param name="read">
    /// Returns the key-value pairs of a snapshot bucket in order, or an empty sequence if the bucket does not exist.
    /// </param>
    /// <param name="dataDirectory">The target directory, which must be empty or not exist.</param>
    /// <param name="first">
    /// The initial membership entries, which are already committed, as in a newly bootstrapped cluster.
    /// </param>
    /// <exception cref="StorageException">The restore failed. The message is a single line.</exception>
    public static RestoredState Run(
        Func<string, IEnumerable<BackendPair>> read,
        string dataDirectory,
        string? walDirectory,
        DataOwner identity,
        PersistRequest first,
        RestoreOptions options
    )
    {
        var dataDirectoryExisted = RequireEmpty(dataDirectory, "data-dir");
        var walDirectoryExisted = walDirectory is not null && RequireEmpty(walDirectory, "wal-dir");
        try
        {
            using var staged = StagedDataDirectory.Create(read, dataDirectory, walDirectory, identity, first, options);
            staged.Finish();
            return staged.Restored;
        }
        catch (Exception e)
        {
            Remove(dataDirectory, keepDirectory: dataDirectoryExisted);
            if (walDirectoryExisted)
                WalFiles.Clear(walDirectory!);
            else if (walDirectory is not null && Directory.Exists(walDirectory))
                StateDirectories.Remove(walDirectory);
            if (e is not BackendFormatException format)
                throw;
            throw new StorageException($"the snapshot cannot be restored: {format.Message}", format);
        }
    }

    /// <summary>
    /// Returns whether the directory already contains this member's data. Data left by an interrupted restore is
    /// removed, which is safe because it was never served to clients.
    /// </summary>
    /// <exception cref="StorageException">The directory contains another member's data.</exception>
    public static bool IsRestored(string dataDirectory, string? walDirectory, DataOwner identity)
    {
        DataOwner? held = null;
        if (Directory.Exists(dataDirectory))
        {
            using var data = DataDirectory.Open(dataDirectory);
            held = data.Identity;
        }
        if (held is null)
        {
            Remove(dataDirectory, keepDirectory: true);
            if (walDirectory is not null)
                WalFiles.ClearUnfinished(walDirectory, new WalIdentity(identity.ClusterId, identity.Member.Value));
            return false;
        }
        if (held != identity)
            throw new StorageException(
                $"{dataDirectory}: the directory contains the data of {held}, but the restore is for {identity};"
                    + $" specify a different --data-dir"
            );
        return true;
    }

    /// <summary>
    /// Verifies that the directory is empty or does not exist, and returns whether it exists. etcd's WAL files are
    /// ignored.
    /// </summary>
    /// <exception cref="StorageException">The directory is not empty.</exception>
    public static bool RequireEmpty(string directory, string flag)
    {
        if (File.Exists(directory))
            throw new StorageException(
                $"{directory}: the path is a file; set --{flag} to a directory that does not exist yet"
            );
        if (!Directory.Exists(directory))
            return false;
        // Ignore lost+found, because the data directory may be the root of a mounted file system.
        var found = Disk.Try(directory, "cannot be read", () =>
            Directory
                .EnumerateFileSystemEntries(directory)
                .FirstOrDefault(entry => Path.GetFileName(entry) != "lost+found" && !WalFiles.IsEtcdFile(entry))
        );
        return found is null
            ? true
            : throw new StorageException(
                $"{directory}: the --{flag} directory is not empty (it contains {Path.GetFileName(found)}); specify a"
                    + $" directory that does not exist yet"
            );
    }

    internal static void Remove(string directory, bool keepDirectory)
    {
        var member = Path.Combine(directory, "member");
        if (Directory.Exists(member))
            StateDirectories.Remove(member);
        if (!keepDirectory && Directory.Exists(directory))
            StateDirectories.Remove(directory);
    }
}
