using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Store.Protocol;

namespace Store.Storage;

/// <summary>Durable file operations; every failure becomes a <see cref="StorageException"/> that names the file and the
/// cause.</summary>
static class Disk
{
    /// <summary>
    /// Many bytes are written and read in calls of this length: some kernels let nobody else have the processor during
    /// one, and copying 16 MiB takes 5 ms, in which a member beside it answers nobody.
    /// </summary>
    internal const int CallBytesMax = 128 << 10;

    /// <summary>Called before each file operation of the current flow, so that tests can simulate a crash
    /// there.</summary>
    internal static readonly AsyncLocal<Action?> BeforeOperation = new();

    /// <summary>Makes what was written to the file durable. A failure is final: the kernel may have dropped the pages,
    /// so trying again proves nothing.</summary>
    internal static void DataSync(SafeFileHandle file, string path)
    {
        BeforeOperation.Value?.Invoke();
        while (LibC.DataSync(file) != 0)
            if (Marshal.GetLastPInvokeError() != LibC.Interrupted)
                throw Failed(path, "cannot be made durable (fdatasync)");
    }

    /// <summary>Makes the names in a folder durable: after a create, a rename or a delete.</summary>
    internal static void SyncFolder(string folder)
    {
        BeforeOperation.Value?.Invoke();
        var descriptor = LibC.Open(folder, LibC.OpenForReading);
        if (descriptor < 0)
            throw Failed(folder, "cannot be opened");
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        while (LibC.Sync(descriptor) != 0)
            if (Marshal.GetLastPInvokeError() != LibC.Interrupted)
                throw Failed(folder, "its list of files cannot be made durable (fsync)");
    }

    /// <summary>Runs an operation on the path, with .NET's exceptions turned into ours.</summary>
    internal static T Try<T>(string path, string what, Func<T> operation)
    {
        BeforeOperation.Value?.Invoke();
        try
        {
            return operation();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StorageException($"{path}: {what}: {e.Message}", e);
        }
    }

    internal static void Try(string path, string what, Action operation) => Try(path, what, () =>
        {
            operation();
            return 0;
        });

    /// <summary>Reads a file of a member. EIO means a bad sector, and counts as corruption.</summary>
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

    /// <summary>Returns the default value if the data is corrupt. Other failures are thrown.</summary>
    internal static T? UnlessCorrupt<T>(Func<T> read)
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

    /// <summary>Puts the file in place as a whole: a crash leaves the old content or the new one.</summary>
    internal static void WriteAtomically(string path, ReadOnlyMemory<byte> content)
    {
        var draft = path + ".tmp";
        Try(path, "cannot be written", () =>
        {
            using var file = File.OpenHandle(draft, FileMode.Create, FileAccess.Write);
            for (var at = 0; at < content.Length; at += CallBytesMax)
                RandomAccess.Write(file, content.Span.Slice(at, Math.Min(CallBytesMax, content.Length - at)), at);
            DataSync(file, draft);
        });
        Rename(draft, path);
    }

    internal static byte[] Read(string path)
    {
        using var file = File.OpenHandle(path);
        var content = new byte[RandomAccess.GetLength(file)];
        for (var at = 0; at < content.Length; )
        {
            var count = RandomAccess.Read(file, content.AsSpan(at, Math.Min(CallBytesMax, content.Length - at)), at);
            if (count == 0)
                throw new EndOfStreamException($"{path} became shorter while it was read");
            at += count;
        }
        return content;
    }

    /// <summary>Renames within one file system, over what is there, and makes the new name durable.</summary>
    internal static void Rename(string from, string to)
    {
        Try(to, "cannot be put in place", () => File.Move(from, to, overwrite: true));
        SyncFolder(Path.GetDirectoryName(to)!);
    }

    /// <summary>Gives a file another name within its folder, durably, unless something has that name: of many who do so
    /// at the same moment one succeeds.</summary>
    /// <remarks>.NET's own move looks first and renames then, and what comes in between is overwritten. File systems
    /// without hard links (FAT, some of networks) get that move.</remarks>
    internal static bool TryRenameNew(string from, string to)
    {
        if (LibC.Link(from, to) != 0)
        {
            if (Marshal.GetLastPInvokeError() == LibC.AlreadyExists || File.Exists(to))
                return false;
            Try(to, "cannot be put in place", () => File.Move(from, to, overwrite: false));
        }
        File.Delete(from);
        SyncFolder(Path.GetDirectoryName(to)!);
        return true;
    }

    /// <summary>Unlike <see cref="Path.Exists"/>, this throws when the path cannot be examined: a denied or failed
    /// lookup must not be mistaken for lost data.</summary>
    internal static bool Exists(string path) => Try(path, "cannot be examined", () =>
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

    /// <summary>Creates a folder that only its owner may enter, as etcd does.</summary>
    internal static void CreateFolder(string folder)
    {
        if (Directory.Exists(folder))
            return;
        Try(folder, "cannot be created", () => Directory.CreateDirectory(folder, OwnerOnly));
        if (Path.GetDirectoryName(Path.GetFullPath(folder)) is { } parent)
            SyncFolder(parent);
    }

    internal const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    static StorageException Failed(string path, string what)
    {
        var errno = Marshal.GetLastPInvokeError();
        return new(StorageFaults.OfErrno(errno), $"{path}: {what}: {Marshal.GetPInvokeErrorMessage(errno)}");
    }
}
