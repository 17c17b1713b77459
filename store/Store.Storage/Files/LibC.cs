using System.Runtime.InteropServices;

namespace Store.Storage;

/// <summary>The few calls of the C library that .NET does not offer.</summary>
static partial class LibC
{
    /// <summary>O_RDONLY with O_CLOEXEC, which has this value on x86-64 and arm64 alike.</summary>
    internal const int OpenForReading = 0x80000;

    /// <summary>O_DIRECT.</summary>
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

    /// <summary>struct statfs, which has this layout on x86-64 and arm64.</summary>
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
        long NameBytesMax,
        long FragmentBytes
    );

    [LibraryImport("libc", EntryPoint = "statfs", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int StatFileSystem(string path, out FileSystemStatus status);

    /// <summary>FALLOC_FL_KEEP_SIZE and EOPNOTSUPP.</summary>
    internal const int KeepSize = 1,
        NotSupported = 95;

    [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    internal static partial int Allocate(SafeHandle file, int mode, long offset, long length);

    /// <summary>_SC_PHYS_PAGES.</summary>
    internal const int PhysicalPages = 85;

    [LibraryImport("libc", EntryPoint = "sysconf")]
    internal static partial long SystemValue(int name);

    internal const int AlreadyExists = 17;

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int Link(string path, string other);

    /// <summary>PATH_MAX.</summary>
    internal const int PathBytesMax = 4096;

    /// <summary>Returns zero on failure. The buffer must have <see cref="PathBytesMax"/> bytes.</summary>
    [LibraryImport("libc", EntryPoint = "realpath", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial nint RealPath(string path, [Out] byte[] resolved);

    /// <summary>MFD_CLOEXEC.</summary>
    internal const uint CloseOnExecute = 1;

    /// <summary>A file without a name, in memory.</summary>
    [LibraryImport(
        "libc",
        EntryPoint = "memfd_create",
        SetLastError = true,
        StringMarshalling = StringMarshalling.Utf8
    )]
    internal static partial int CreateInMemory(string name, uint flags);

    /// <summary>PRIO_PROCESS, which is one thread on Linux.</summary>
    internal const int PriorityOfThread = 0;

    [LibraryImport("libc", EntryPoint = "setpriority", SetLastError = true)]
    internal static partial int SetPriority(int which, int thread, int niceness);

    /// <summary>SCHED_OTHER and SCHED_IDLE.</summary>
    internal const int OrdinaryPolicy = 0,
        IdlePolicy = 5;

    /// <param name="priority">0 for both policies.</param>
    [LibraryImport("libc", EntryPoint = "sched_setscheduler", SetLastError = true)]
    internal static partial int SetPolicy(int thread, int policy, in int priority);
}
