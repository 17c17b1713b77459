using System.Runtime.InteropServices;

namespace Store.Storage.Files;

/// <summary>
/// The capacity of a file system at one point in time. The values come from statfs(2), which needs neither /proc nor a
/// mount table and therefore works in a chroot.
/// </summary>
/// <param name="Directory">The existing directory that was queried.</param>
/// <param name="Id">
/// The file system ID, which is equal for paths on the same file system. Some file systems always report zero.
/// </param>
/// <param name="FreeBytes">The number of bytes available to this process.</param>
/// <param name="FreeInodes">
/// The number of free inodes, or <see cref="int.MaxValue"/> if the file system has no inode limit.
/// </param>
/// <param name="IsMemory">
/// Whether the file system is a tmpfs, whose files count toward the container's memory limit.
/// </param>
public readonly record struct Volume(
    string Directory,
    long Id,
    long TotalBytes,
    long FreeBytes,
    int FreeInodes,
    bool IsMemory
)
{
    const long TmpfsMagic = 0x01021994;

    /// <summary>
    /// Returns the file system that contains <paramref name="path"/>, or that would contain it if it were created.
    /// </summary>
    /// <exception cref="StorageException">The file system cannot be queried.</exception>
    public static Volume ForPath(string path)
    {
        var directory = Path.GetFullPath(path);
        while (!System.IO.Directory.Exists(directory) && Path.GetDirectoryName(directory) is { } parent)
            directory = parent;
        if (LibC.StatFileSystem(directory, out var status) != 0)
        {
            var errno = Marshal.GetLastPInvokeError();
            throw new StorageException(
                StorageFaults.FromErrno(errno),
                $"{directory}: cannot determine the free disk space: {Marshal.GetPInvokeErrorMessage(errno)}"
            );
        }
        // A tmpfs without a size limit and some FUSE file systems report no blocks at all.
        long Bytes(ulong blocks) =>
            status.Blocks == 0
                ? long.MaxValue / 2
                : (long)UInt128.Min((UInt128)blocks * (ulong)status.FragmentBytes, long.MaxValue / 2);
        // ext4 reserves some blocks for root, and a further 2% (at most 16 MiB) for internal use.
        var forRoot = Bytes(status.FreeBlocks) - Math.Min(Bytes(status.Blocks) / 50, 16 << 20);
        return new(
            directory,
            status.Id,
            Bytes(status.Blocks),
            Math.Max(Bytes(status.AvailableBlocks), Environment.IsPrivilegedProcess ? forRoot : 0),
            status.Inodes == 0 ? int.MaxValue : (int)Math.Min(status.FreeInodes, int.MaxValue),
            status.Type == TmpfsMagic
        );
    }

    public bool IsSameAs(Volume other) => (Id, TotalBytes) == (other.Id, other.TotalBytes);
}
