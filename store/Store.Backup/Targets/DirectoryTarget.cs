using System.IO.Enumeration;
using Store.Storage;
using Store.Storage.Files;

namespace Store.Backup.Targets;

/// <summary>
/// A backup target in a directory on a dedicated volume or a network file system. Each object is a file that is
/// published with an atomic rename.
/// </summary>
public sealed class DirectoryTarget(string root) : IBackupTarget
{
    /// <summary>
    /// The suffix of temporary files. Temporary files that are left by a crash are removed as orphaned objects.
    /// </summary>
    const string TempSuffix = ".tmp";
    const int ErrorFull = 28,
        ErrorQuota = 122;

    public string Location => root;

    public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        Run(() =>
        {
            var path = CreateParentDirectories(name);
            try
            {
                // Anyone with write access could have created a named pipe at this path, and opening it could block
                // forever.
                File.Delete(path + TempSuffix);
                Disk.WriteAtomically(path, content);
                PrivateFile.RestrictToOwner(path);
                return true;
            }
            catch
            {
                // On a full disk, the partial file would keep using the remaining space.
                File.Delete(path + TempSuffix);
                throw;
            }
        });

    public Task<bool> PutNewAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        Run(() =>
        {
            var path = CreateParentDirectories(name);
            if (File.Exists(path))
                return false;
            var tempPath = $"{path}.{Guid.NewGuid():N}{TempSuffix}";
            try
            {
                Disk.WriteAtomically(tempPath, content);
                PrivateFile.RestrictToOwner(tempPath);
                return Disk.TryRenameNew(tempPath, path);
            }
            finally
            {
                File.Delete(tempPath);
                File.Delete(tempPath + TempSuffix);
            }
        });

    public Task<byte[]?> GetAsync(string name, int maxBytes, CancellationToken cancellationToken) =>
        Run<byte[]?>(() =>
        {
            try
            {
                var file = new FileInfo(PathOf(name));
                if (file.Exists && file.Length > maxBytes)
                    throw IBackupTarget.TooLarge(root, name, maxBytes);
                // Pipes and devices have a length of zero, and opening them could block forever.
                return file.Exists && file.Length == 0 ? [] : Disk.Read(file.FullName);
            }
            catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                return null;
            }
        });

    public Task<byte[]?> GetAsync(string name, long from, int bytes, CancellationToken cancellationToken) =>
        Run<byte[]?>(() =>
        {
            try
            {
                var file = new FileInfo(PathOf(name));
                // This also avoids opening pipes and devices, which have a length of zero.
                if (file.Length <= from)
                    return [];
                using var stream = new FileStream(
                    file.FullName,
                    FileMode.Open,
                    FileAccess.Read,
                    FileShare.ReadWrite,
                    bufferSize: 0
                );
                var content = GC.AllocateUninitializedArray<byte>((int)Math.Clamp(stream.Length - from, 0, bytes));
                stream.Position = from;
                stream.ReadExactly(content);
                return content;
            }
            catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                return null;
            }
        });

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellationToken) =>
        ListAsync(prefix, after: "", cancellationToken);

    public Task<IReadOnlyList<StoredObject>> ListAsync(
        string prefix,
        string after,
        CancellationToken cancellationToken
    ) =>
        Run<IReadOnlyList<StoredObject>>(() =>
        {
            RequireRoot();
            return
            [
                .. FilesBelow(prefix[..(prefix.LastIndexOf('/') + 1)], prefix, after)
                    .Select(name => (Name: name, File: new FileInfo(Path.Combine(root, name))))
                    // Temporary files can be renamed during the enumeration.
                    .Where(found => found.File.Exists)
                    .Select(found => new StoredObject(found.Name, found.File.Length, new(found.File.LastWriteTimeUtc))),
            ];
        });

    public Task<IReadOnlyList<string>> ListDirectoriesAsync(string prefix, CancellationToken cancellationToken) =>
        Run<IReadOnlyList<string>>(() =>
        {
            RequireRoot();
            // As in a bucket, a directory exists only while it contains an object.
            return
            [
                .. EntriesOf(prefix)
                    .Where(name => name.EndsWith('/') && FilesBelow(name, name, after: "").Any())
                    .Select(name => name[prefix.Length..^1]),
            ];
        });

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        Run(() =>
        {
            var path = PathOf(name);
            try
            {
                if (!File.Exists(path))
                    return false;
                File.Delete(path);
                var directory = Path.GetDirectoryName(path)!;
                if (!Directory.EnumerateFileSystemEntries(directory).Any())
                    TryRemove(directory);
                return true;
            }
            catch (DirectoryNotFoundException)
            {
                // A concurrent deletion has removed the directory with its last object.
                return false;
            }
        });

    public void Dispose() { }

    /// <summary>Returns the names of the matching files, without entering directories that cannot have any.</summary>
    IEnumerable<string> FilesBelow(string directory, string prefix, string after) =>
        EntriesOf(directory)
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal))
            .Where(name =>
                string.CompareOrdinal(name, after) > 0
                || (name.EndsWith('/') && after.StartsWith(name, StringComparison.Ordinal))
            )
            .SelectMany(name => name.EndsWith('/') ? FilesBelow(name, prefix, after) : [name]);

    /// <summary>
    /// Returns the names in a directory, with a final slash for subdirectories. Skips lost+found, which only root can
    /// read in the top directory of an ext4 volume.
    /// </summary>
    /// <param name="directory">An empty string, or a name that ends with a slash.</param>
    List<string> EntriesOf(string directory)
    {
        try
        {
            return
            [
                .. new FileSystemEnumerable<string>(
                    Path.Combine(root, directory),
                    (ref entry) => string.Concat(directory, entry.FileName, entry.IsDirectory ? "/" : ""),
                    WithoutLinks
                )
                {
                    ShouldIncludePredicate = (ref entry) => entry.FileName is not "lost+found",
                },
            ];
        }
        catch (DirectoryNotFoundException)
        {
            // A directory is removed together with its last object.
            return [];
        }
    }

    /// <summary>
    /// The options for an enumeration that skips symbolic links. If links were followed, anyone with write access to
    /// the volume could cause files outside the directory to be listed and then removed as garbage.
    /// </summary>
    static readonly EnumerationOptions WithoutLinks = new()
    {
        AttributesToSkip = FileAttributes.ReparsePoint,
        IgnoreInaccessible = false,
    };

    /// <summary>
    /// Returns the path of an object, and rejects names that escape the root directory or traverse a symbolic link.
    /// </summary>
    string PathOf(string name)
    {
        var directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(root));
        var path = Path.GetFullPath(Path.Combine(directory, name));
        return
            path.StartsWith(directory == "/" ? directory : directory + "/", StringComparison.Ordinal)
            && !ContainsLink(path, directory)
            ? path
            : throw new BackupException(
                BackupFailure.Damaged,
                $"{root}: {name} is outside the backup directory and cannot be accessed"
            );
    }

    static bool ContainsLink(string path, string root)
    {
        for (var at = path; at.Length > root.Length; at = Path.GetDirectoryName(at)!)
        {
            if (new FileInfo(at).LinkTarget is not null)
                return true;
        }
        return false;
    }

    /// <summary>
    /// Throws if the root directory is missing. A missing root directory indicates that the volume is not mounted, so
    /// nothing may be written under that path.
    /// </summary>
    void RequireRoot()
    {
        if (!Directory.Exists(root))
            throw new BackupException(
                BackupFailure.Unreachable,
                $"{root}: the backup directory does not exist; create it or mount its volume"
            );
    }

    string CreateParentDirectories(string name)
    {
        RequireRoot();
        var path = PathOf(name);
        var missing = new Stack<string>();
        for (
            var directory = Path.GetDirectoryName(path)!;
            !Directory.Exists(directory);
            directory = Path.GetDirectoryName(directory)!
        )
            missing.Push(directory);
        foreach (var directory in missing)
            Disk.CreateDirectory(directory);
        return path;
    }

    /// <summary>Removes a directory if it is still empty. Another writer may have just added a file.</summary>
    static void TryRemove(string directory)
    {
        try
        {
            Directory.Delete(directory);
        }
        catch (IOException)
        {
            // The directory is no longer empty.
        }
    }

    Task<T> Run<T>(Func<T> operation) =>
        Task.Run(() =>
        {
            try
            {
                return operation();
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or StorageException)
            {
                throw new BackupException(
                    FailureOf(e is StorageException { InnerException: { } inner } ? inner : e),
                    $"{root}: {e.Message}",
                    e
                );
            }
        });

    static BackupFailure FailureOf(Exception e) =>
        e switch
        {
            UnauthorizedAccessException => BackupFailure.Denied,
            _ when (e.HResult & 0xffff) is ErrorFull or ErrorQuota => BackupFailure.Full,
            _ => BackupFailure.Unreachable,
        };
}
