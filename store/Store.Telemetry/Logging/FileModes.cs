using System.Runtime.InteropServices;

namespace Store.Telemetry.Logging;

/// <summary>
/// The store's files contain user data or secrets, so they get the mode 0600 and directories 0700. The umask enforces
/// that for the whole process, because RocksDB and other libraries create their own files. Logs are the exception.
/// </summary>
public static partial class FileModes
{
    const UnixFileMode Everything = (UnixFileMode)0x1FF;

    /// <summary>S_IRWXG | S_IRWXO.</summary>
    const int GroupAndOthers = 0x3F;

    /// <summary>The permissions that the original umask allows, for log files and client sockets.</summary>
    public static UnixFileMode Shared { get; private set; } =
        Everything & ~UnixFileMode.GroupWrite & ~UnixFileMode.OtherWrite;

    /// <summary>Must be called before any file is created.</summary>
    public static void RestrictToOwner() => Shared = Everything & ~(UnixFileMode)SetUmask(GroupAndOthers);

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial int SetUmask(int mask);
}
