namespace Store.Storage.Files;

/// <summary>
/// Creates files and directories that only their owner can access, regardless of the umask, because they contain
/// unencrypted store data.
/// </summary>
public static class PrivateFile
{
    const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates a file, replacing any existing file.</summary>
    public static FileStream Create(string path, int bufferSize)
    {
        // Delete any existing file first. Otherwise, the file would keep its permissions, and a symbolic link at that
        // path would be followed. The path of an in-memory file cannot be deleted.
        var inMemory = path.StartsWith("/proc/", StringComparison.Ordinal);
        if (!inMemory)
            File.Delete(path);
        return new FileStream(
            path,
            new FileStreamOptions
            {
                Mode = inMemory ? FileMode.Create : FileMode.CreateNew,
                Access = FileAccess.Write,
                Share = FileShare.None,
                BufferSize = bufferSize,
                UnixCreateMode = inMemory ? null : OwnerOnly,
            }
        );
    }

    /// <summary>
    /// Creates a directory and any missing parents. An existing directory is restricted to its owner if this process
    /// owns it.
    /// </summary>
    public static void CreateDirectory(string path)
    {
        Directory.CreateDirectory(path, Disk.OwnerOnly);
        TrySetMode(path, Disk.OwnerOnly);
    }

    /// <summary>Restricts access to a file that other code created, so that only its owner can access it.</summary>
    internal static void RestrictToOwner(string path) => TrySetMode(path, OwnerOnly);

    static void TrySetMode(string path, UnixFileMode mode)
    {
        try
        {
            File.SetUnixFileMode(path, mode);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The root directory of a volume may belong to another user, and some file systems do not support modes.
        }
    }
}
