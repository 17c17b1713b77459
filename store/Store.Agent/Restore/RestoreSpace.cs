using Store.Agent.Scratch;
using Store.Storage;

namespace Store.Agent.Restore;

/// <summary>Checks free space before a restore begins, so that it does not fail halfway on a full disk.</summary>
public static class RestoreSpace
{
    /// <param name="dataDirectory">Takes the restored state.</param>
    /// <param name="scratch">Takes what is brought or unpacked first; null where nothing is.</param>
    /// <param name="bytes">Of the snapshot, or of all backups that make the state.</param>
    /// <exception cref="BackupException">Full: it does not fit.</exception>
    public static void Require(string dataDirectory, string? scratch, long bytes)
    {
        var (state, disk) = (StateBytes(bytes), Volume.Of(dataDirectory));
        if (scratch is null)
            Require(disk, state, bytes);
        else if (Volume.Of(scratch) is var other && other.IsSameAs(disk))
            Require(disk, bytes + state, bytes);
        else
        {
            Require(disk, state, bytes);
            Require(other, bytes, bytes);
        }
    }

    /// <summary>At least, with the first file of the log: a snapshot has free pages, and the state is packed more
    /// tightly. What cannot be known is left to the disk.</summary>
    static long StateBytes(long snapshotBytes) => snapshotBytes / 2 + (64 << 20);

    static void Require(Volume disk, long needed, long snapshot)
    {
        if (disk.FreeBytes is var free && free < needed)
            throw new BackupException(
                BackupFailure.Full,
                $"{disk.Directory}: a restore of {ScratchSpace.MiB(snapshot)} needs {ScratchSpace.MiB(needed)} here,"
                    + $" and {ScratchSpace.MiB(free)} are free; use a volume that is"
                    + $" {ScratchSpace.MiB(needed - free)} larger at least"
            );
    }
}
