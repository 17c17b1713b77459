using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Store.Protocol;

namespace Store.Storage.Files;

/// <summary>
/// Provides durable file operations. Every failure is thrown as a <see cref="StorageException"/> that identifies the
/// file and the cause.
/// </summary>
public static class Disk
{
    /// <summary>
    /// The maximum number of bytes per read or write system call. Some kernels do not preempt these calls. Copying 16
    /// MiB in one call takes 5 ms and would block any other member on the same CPU for that time.
    /// </summary>
    internal const int MaxCallBytes = 128 << 10;

    /// <summary>
    /// A hook that runs before each file operation in the current async flow, so that tests can simulate a crash at
    /// that point.
    /// </summary>
    internal static readonly AsyncLocal<Action?> BeforeOperation = new();

    /// <summary>
    /// Flushes the file's data to stable storage. A failure must not be retried: the kernel may have dropped the dirty
    /// pages, so a later success would not prove durability.
    /// </summary>
    internal static void DataSync(SafeFileHandle file, string path)
    {
        BeforeOperation.Value?.Invoke();
        while (LibC.DataSync(file) != 0)
            if (Marshal.GetLastPInvokeError() != LibC.Interrupted)
                throw CreateErrnoException(path, "fdatasync failed");
    }

    /// <summary>
    /// Flushes a directory's entries to stable storage. Required after creating, renaming or deleting a file.
    /// </summary>
    public static void SyncDirectory(string directory)
    {
        BeforeOperation.Value?.Invoke();
        var descriptor = LibC.Open(directory, LibC.OpenForReading);
        if (descriptor < 0)
            throw CreateErrnoException(directory, "cannot be opened");
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        while (LibC.Sync(descriptor) != 0)
            if (Marshal.GetLastPInvokeError() != LibC.Interrupted)
                throw CreateErrnoException(directory, "fsync of the directory failed");
    }

    /// <summary>
    /// Runs a file operation and converts I/O and permission exceptions to <see cref="StorageException"/>.
    /// </summary>
    internal static T Try<T>(string path, string failure, Func<T> operation)
    {
        BeforeOperation.Value?.Invoke();
        try
        {
            return operation();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StorageException($"{path}: {failure}: {e.Message}", e);
        }
    }

    internal static void Try(string path, string failure, Action operation) => Try(path, failure, () =>
        {
            operation();
            return 0;
        });

    /// <summary>Reads one of a member's files. EIO indicates a bad sector and is treated as corruption.</summary>
    internal static T TryRead<T>(string path, Func<T> read)
    {
        try
        {
            return Try(path, "cannot be read", read);
        }
        catch (StorageException e) when (e.InnerException is IOException { HResult: LibC.InputOutputError } cause)
        {
            throw new StorageException(ExitCode.DataCorrupt, e.Message, cause) { IsCorruption = true };
        }
    }

    /// <summary>
    /// Runs the read and returns the default value if the data is corrupt. Other failures are propagated.
    /// </summary>
    internal static T? ReadOrDefaultIfCorrupt<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (StorageException e) when (e.ExitCode == ExitCode.DataCorrupt)
        {
            return default;
        }
    }

    /// <summary>Writes a file atomically, so that a crash leaves either the old or the new content.</summary>
    public static void WriteAtomically(string path, ReadOnlyMemory<byte> content)
    {
        var temporaryPath = path + ".tmp";
        Try(path, "cannot be written", () =>
        {
            using var file = File.OpenHandle(temporaryPath, FileMode.Create, FileAccess.Write);
            for (var at = 0; at < content.Length; at += MaxCallBytes)
                RandomAccess.Write(file, content.Span.Slice(at, Math.Min(MaxCallBytes, content.Length - at)), at);
            DataSync(file, temporaryPath);
        });
        Rename(temporaryPath, path);
    }

    internal static byte[] Read(string path)
    {
        using var file = File.OpenHandle(path);
        var content = new byte[RandomAccess.GetLength(file)];
        for (var at = 0; at < content.Length; )
        {
            var count = RandomAccess.Read(file, content.AsSpan(at, Math.Min(MaxCallBytes, content.Length - at)), at);
            if (count == 0)
                throw new EndOfStreamException($"{path} was truncated while it was being read");
            at += count;
        }
        return content;
    }

    /// <summary>
    /// Renames a file within one file system, replacing any existing destination, and makes the rename durable.
    /// </summary>
    /// <param name="hold">The hold under which the old name remains as an empty file.</param>
    public static void Rename(string from, string to, DeletionHold? hold = null)
    {
        Try(to, "cannot rename the file to this path", () => File.Move(from, to, overwrite: true));
        hold?.KeepName(from);
        SyncDirectory(Path.GetDirectoryName(to)!);
    }

    /// <summary>Durably moves a directory within one file system. The destination must not exist.</summary>
    internal static void MoveDirectory(string from, string to)
    {
        Try(from, $"cannot be moved to {to}", () => Directory.Move(from, to));
        SyncDirectory(Path.GetDirectoryName(to)!);
        SyncDirectory(Path.GetDirectoryName(from)!);
    }

    /// <summary>
    /// Durably renames a file within its directory unless the destination exists. If several callers race for the same
    /// name, exactly one succeeds.
    /// </summary>
    /// <remarks>
    /// <c>File.Move</c> checks for the destination and then renames, so it can overwrite a file that is created in
    /// between. It is used only as a fallback on file systems without hard links, such as FAT and some network file
    /// systems.
    /// </remarks>
    internal static bool TryRenameNew(string from, string to)
    {
        if (LibC.Link(from, to) != 0)
        {
            if (Marshal.GetLastPInvokeError() == LibC.AlreadyExists || File.Exists(to))
                return false;
            Try(to, "cannot rename the file to this path", () => File.Move(from, to, overwrite: false));
        }
        File.Delete(from);
        SyncDirectory(Path.GetDirectoryName(to)!);
        return true;
    }

    /// <summary>
    /// Returns whether the path exists. Unlike <see cref="Path.Exists"/>, this method throws if the lookup fails or is
    /// denied, because such a failure must not be mistaken for lost data.
    /// </summary>
    internal static bool Exists(string path) => Try(path, "cannot be accessed", () =>
        {
            try
            {
                _ = File.GetAttributes(path);
                return true;
            }
            catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                return false;
            }
        });

    /// <summary>Creates a directory that only its owner can access, as etcd does.</summary>
    public static void CreateDirectory(string directory)
    {
        if (Directory.Exists(directory))
            return;
        Try(directory, "cannot be created", () => Directory.CreateDirectory(directory, OwnerOnly));
        if (Path.GetDirectoryName(Path.GetFullPath(directory)) is { } parent)
            SyncDirectory(parent);
    }

    internal const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    static StorageException CreateErrnoException(string path, string failure)
    {
        var errno = Marshal.GetLastPInvokeError();
        return new(StorageFaults.FromErrno(errno), $"{path}: {failure}: {Marshal.GetPInvokeErrorMessage(errno)}");
    }
}
