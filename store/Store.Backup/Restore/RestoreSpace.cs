using Store.Backup.Scratch;
using Store.Storage.Files;

namespace Store.Backup.Restore;

/// <summary>
/// Checks free disk space before a restore starts, so that the restore does not fail halfway because the disk is full.
/// </summary>
public static class RestoreSpace
{
    /// <summary>Throws if the disks are too small for a restore.</summary>
    /// <param name="dataDirectory">The directory that receives the restored state.</param>
    /// <param name="scratch">The directory for downloaded or unpacked files, or <c>null</c> if none is needed.</param>
    /// <param name="bytes">The size of the snapshot, or the total size of the backups to restore.</param>
    /// <exception cref="BackupException">There is not enough free space.</exception>
    /// <param name="scratchBytes">The size of those files, if it differs.</param>
    public static void Require(string dataDirectory, string? scratch, long bytes, long? scratchBytes = null)
    {
        var state = StateBytes(bytes);
        var disk = Volume.ForPath(dataDirectory);
        if (scratch is null)
            Require(disk, state, bytes);
        else if (Volume.ForPath(scratch) is var other && other.IsSameAs(disk))
            Require(disk, (scratchBytes ?? bytes) + state, bytes);
        else
        {
            Require(disk, state, bytes);
            Require(other, scratchBytes ?? bytes, bytes);
        }
    }

    /// <summary>
    /// Returns a lower bound for the size of the restored state, including the first WAL file. The exact size cannot be
    /// known in advance, because a snapshot contains free pages and the storage engine stores the same data more
    /// compactly.
    /// </summary>
    static long StateBytes(long snapshotBytes) => snapshotBytes / 2 + (64 << 20);

    static void Require(Volume disk, long needed, long snapshot)
    {
        if (disk.FreeBytes is var free && free < needed)
            throw new BackupException(
                BackupFailure.Full,
                $"{disk.Directory}: restoring {ScratchSpace.MiB(snapshot)} requires {ScratchSpace.MiB(needed)} of disk"
                    + $" space, but only {ScratchSpace.MiB(free)} is free; use a volume that is at least"
                    + $" {ScratchSpace.MiB(needed - free)} larger"
            );
    }
}
