using System.Runtime.InteropServices;

namespace Store.Storage;

/// <summary>
/// The capacity of a file system at one point in time. It comes from statfs(2), which needs neither /proc nor a mount
/// table, so it works in a chroot.
/// </summary>
/// <param name="Directory">The existing directory that was examined.</param>
/// <param name="Id">Equal for paths on the same file system. Some file systems always report zero.</param>
/// <param name="FreeBytes">Available to this process.</param>
/// <param name="FreeInodes"><see cref="int.MaxValue"/> where the file system has no inode limit.</param>
/// <param name="IsMemory">A tmpfs: its files count toward the memory limit of the container.</param>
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

    /// <summary>The file system that contains <paramref name="path"/>, or that would contain it once created.</summary>
    /// <exception cref="StorageException">The file system cannot be examined.</exception>
    public static Volume Of(string path)
    {
        var directory = Path.GetFullPath(path);
        while (!System.IO.Directory.Exists(directory) && Path.GetDirectoryName(directory) is { } parent)
            directory = parent;
        if (LibC.StatFileSystem(directory, out var status) != 0)
        {
            var errno = Marshal.GetLastPInvokeError();
            throw new StorageException(
                StorageFaults.OfErrno(errno),
                $"{directory}: free space cannot be determined: {Marshal.GetPInvokeErrorMessage(errno)}"
            );
        }
        // A tmpfs without a size limit and some FUSE file systems report no blocks at all.
        long Bytes(ulong blocks) =>
            status.Blocks == 0
                ? long.MaxValue / 2
                : (long)UInt128.Min((UInt128)blocks * (ulong)status.FragmentBytes, long.MaxValue / 2);
        // ext4 keeps some blocks for root, and 2 %, at most 16 MiB, for itself.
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
