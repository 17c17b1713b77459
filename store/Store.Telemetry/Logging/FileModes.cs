using System.Runtime.InteropServices;

namespace Store.Telemetry.Logging;

/// <summary>
/// Restricts file permissions. The store's files contain user data or secrets, so files use mode 0600 and directories
/// use 0700. This is enforced with the process umask, because RocksDB and other libraries create their own files. Log
/// files are exempt.
/// </summary>
public static partial class FileModes
{
    const UnixFileMode AllPermissions = (UnixFileMode)0x1FF;

    /// <summary>The mask S_IRWXG | S_IRWXO.</summary>
    const int GroupAndOthers = 0x3F;

    /// <summary>
    /// The permissions that the original umask allows. They are used for log files and client sockets.
    /// </summary>
    public static UnixFileMode Shared { get; private set; } =
        AllPermissions & ~UnixFileMode.GroupWrite & ~UnixFileMode.OtherWrite;

    /// <summary>
    /// Sets the umask to deny access to the group and others. Must be called before any file is created.
    /// </summary>
    public static void RestrictToOwner() => Shared = AllPermissions & ~(UnixFileMode)SetUmask(GroupAndOthers);

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial int SetUmask(int mask);
}
