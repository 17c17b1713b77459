using Store.Storage;

namespace Store.Agent.Scratch;

/// <summary>Files and folders that hold what the store holds, in clear: nobody else on the machine reads them, whatever
/// the process's umask says.</summary>
public static class PrivateFile
{
    const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>In place of what is there.</summary>
    public static FileStream Create(string path, int bufferSize)
    {
        // A file that is there would keep its mode, and a link would lead elsewhere. What lies in memory has a name
        // that cannot be removed.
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

    /// <summary>With those above it that are missing. One that is there is closed to others where it is ours.</summary>
    public static void CreateFolder(string path)
    {
        Directory.CreateDirectory(path, Disk.OwnerOnly);
        TrySetMode(path, Disk.OwnerOnly);
    }

    /// <summary>What was written by others' means.</summary>
    internal static void Close(string path) => TrySetMode(path, OwnerOnly);

    static void TrySetMode(string path, UnixFileMode mode)
    {
        try
        {
            File.SetUnixFileMode(path, mode);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A volume's own root belongs to somebody else, and some file systems know no modes.
        }
    }
}
