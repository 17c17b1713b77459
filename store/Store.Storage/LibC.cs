using System.Runtime.InteropServices;

namespace Store.Storage;

/// <summary>Declares the libc functions that .NET does not expose.</summary>
public static partial class LibC
{
    /// <summary>The flags O_RDONLY | O_CLOEXEC, which have the same value on x86-64 and arm64.</summary>
    internal const int OpenForReading = 0x80000;

    /// <summary>The flags O_RDWR | O_CLOEXEC.</summary>
    internal const int OpenForUpdating = OpenForReading | 2;

    /// <summary>The O_DIRECT flag.</summary>
    internal static readonly int OpenUncached =
        RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 0x10000 : 0x4000;

    internal const int NoSuchFile = 2;

    internal const int InputOutputError = 5;

    internal const int Interrupted = 4;

    internal const int WouldBlock = 11;

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    internal static partial int DataSync(SafeHandle file);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    internal static partial int Sync(int file);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "close", SetLastError = true)]
    internal static partial int Close(int file);

    /// <summary>The statfs structure, which has the same layout on x86-64 and arm64.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 120)]
    internal readonly record struct FileSystemStatus(
        long Type,
        long BlockBytes,
        ulong Blocks,
        ulong FreeBlocks,
        ulong AvailableBlocks,
        ulong Inodes,
        ulong FreeInodes,
        long Id,
        long MaxNameBytes,
        long FragmentBytes
    );

    [LibraryImport("libc", EntryPoint = "statfs", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int StatFileSystem(string path, out FileSystemStatus status);

    /// <summary>The AT_EMPTY_PATH flag, and the mask STATX_NLINK | STATX_SIZE.</summary>
    internal const int EmptyPath = 0x1000,
        LinksAndSize = 0x204;

    /// <summary>The statx structure, which has the same layout on all architectures.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    internal readonly record struct FileStatus(
        [field: FieldOffset(0)] int Mask,
        [field: FieldOffset(16)] uint Links,
        [field: FieldOffset(40)] long Size
    );

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int StatFile(SafeHandle directory, string path, int flags, int mask, out FileStatus status);

    [LibraryImport("libc", EntryPoint = "ftruncate")]
    internal static partial int Truncate(SafeHandle file, long length);

    /// <summary>The commands F_SETSIG and F_SETLEASE, and their arguments SIGURG, F_WRLCK and F_UNLCK.</summary>
    internal const int SetSignal = 10,
        SetLease = 1024,
        UrgentSignal = 23,
        WriteLease = 1,
        NoLease = 2;

    [LibraryImport("libc", EntryPoint = "fcntl")]
    internal static partial int Control(SafeHandle file, int command, nint argument);

    /// <summary>The FALLOC_FL_KEEP_SIZE flag and the EOPNOTSUPP error code.</summary>
    internal const int KeepSize = 1,
        NotSupported = 95;

    [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    internal static partial int Allocate(SafeHandle file, int mode, long offset, long length);

    /// <summary>The POSIX_FADV_DONTNEED advice, which evicts a file's clean pages from the page cache.</summary>
    internal const int DontNeed = 4;

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    internal static partial int Advise(SafeHandle file, long offset, long length, int advice);

    /// <summary>The _SC_PHYS_PAGES parameter of sysconf.</summary>
    internal const int PhysicalPages = 85;

    [LibraryImport("libc", EntryPoint = "sysconf")]
    internal static partial long Sysconf(int name);

    internal const int AlreadyExists = 17;

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int Link(string path, string other);

    /// <summary>The PATH_MAX limit.</summary>
    internal const int MaxPathBytes = 4096;

    /// <summary>
    /// Resolves a path into a buffer of at least <see cref="MaxPathBytes"/> bytes. Returns zero on failure.
    /// </summary>
    [LibraryImport("libc", EntryPoint = "realpath", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint RealPath(string path, [Out] byte[] resolved);

    /// <summary>The MFD_CLOEXEC flag.</summary>
    internal const uint CloseOnExecute = 1;

    /// <summary>Creates an anonymous in-memory file.</summary>
    [LibraryImport(
        "libc",
        EntryPoint = "memfd_create",
        SetLastError = true,
        StringMarshalling = StringMarshalling.Utf8
    )]
    internal static partial int CreateInMemory(string name, uint flags);

    /// <summary>The PRIO_PROCESS target, which selects a single thread on Linux.</summary>
    internal const int PrioProcess = 0;

    [LibraryImport("libc", EntryPoint = "setpriority", SetLastError = true)]
    internal static partial int SetPriority(int which, int thread, int niceness);

    /// <summary>The SCHED_OTHER and SCHED_IDLE scheduling policies.</summary>
    internal const int SchedOther = 0,
        SchedIdle = 5;

    /// <summary>Sets the scheduling policy of a thread.</summary>
    /// <param name="priority">The static priority, which must be 0 for both policies.</param>
    [LibraryImport("libc", EntryPoint = "sched_setscheduler", SetLastError = true)]
    internal static partial int SetPolicy(int thread, int policy, in int priority);
}
