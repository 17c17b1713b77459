using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Store.Storage;

/// <summary>
/// Disk space and inodes that a member holds in advance, so that it can start, delete and compact on a full disk. The
/// reserve is released only on demand: free space would go to whatever is filling the disk. Safe for concurrent use.
/// </summary>
/// <remarks>
/// It consists of empty files with blocks allocated beyond their end. Allocating them writes no data, and copying a
/// data directory does not copy them.
/// </remarks>
public sealed class DiskReserve
{
    internal const string Name = "reserve";

    /// <summary>What opening the storage writes: RocksDB's MANIFEST, OPTIONS and LOG, and some small files.</summary>
    internal const long StartupBytes = 2 << 20;

    const int Pieces = 32;

    /// <summary>Enough for opening RocksDB, or for one compaction.</summary>
    const int WorkingInodes = 16;

    /// <summary>Space that was released stays free for this long, until its user has shown up as busy.</summary>
    static readonly TimeSpan ReleaseGrace = TimeSpan.FromSeconds(1);

    readonly string directory;
    readonly Lock gate = new();
    int held;

    /// <summary>Pieces that this process has allocated. Those of a copied directory have no blocks.</summary>
    int allocated;
    long neededAt;

    /// <param name="parent">The reserve is a subdirectory of it.</param>
    internal DiskReserve(string parent)
    {
        directory = Path.Combine(parent, Name);
        Layout = DiskLayout.Of(parent);
        while (held < Pieces && File.Exists(PathOf(held)))
            held++;
    }

    public DiskLayout Layout { get; }

    public long HeldBytes => Volatile.Read(ref held) * PieceBytes;

    long PieceBytes => Layout.ReserveBytes / Pieces;

    /// <summary>The free space that would remain if the reserve were complete. Negative while it cannot be.</summary>
    /// <exception cref="StorageException">The file system cannot be examined.</exception>
    public DiskHeadroom Measure()
    {
        lock (gate)
        {
            var (volume, missing) = (Volume.Of(directory), Pieces - held);
            return new(volume.FreeBytes - missing * PieceBytes, volume.FreeInodes - missing, Layout.ReserveBytes);
        }
    }

    /// <summary>Takes back as much of the reserve as fits, except for a little working space.</summary>
    /// <param name="isBusy">Whether a flush or compaction is running, which may rely on the free space.</param>
    /// <exception cref="StorageException">The file system cannot be examined.</exception>
    public void Refill(Func<bool> isBusy)
    {
        while (TryAllocateNext(isBusy)) { }
    }

    /// <summary>Releases pieces until so many bytes, and some inodes, are free. Never throws: if too little is left,
    /// the write that follows reports it.</summary>
    internal void MakeRoom(long bytes)
    {
        lock (gate)
        {
            try
            {
                neededAt = Stopwatch.GetTimestamp();
                var volume = Volume.Of(directory);
                var (free, inodes) = (volume.FreeBytes, (long)volume.FreeInodes);
                for (
                    ;
                    held > 0 && (free < bytes || inodes < WorkingInodes);
                    (free, inodes) = (free + PieceBytes, inodes + 1)
                )
                {
                    File.Delete(PathOf(held - 1));
                    allocated = Math.Min(allocated, --held);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or StorageException) { }
        }
    }

    bool TryAllocateNext(Func<bool> isBusy)
    {
        lock (gate)
        {
            if (allocated == Pieces || (allocated == held && !HasRoomForPiece(isBusy)))
                return false;
            if (!TryAllocate(PathOf(allocated)))
            {
                // Whatever could not be allocated must not count as held.
                for (var piece = allocated; piece <= held && Directory.Exists(directory); piece++)
                    Disk.Try(directory, "cannot be changed", () => File.Delete(PathOf(piece)));
                held = allocated;
                return false;
            }
            held = Math.Max(held, ++allocated);
            return true;
        }
    }

    bool HasRoomForPiece(Func<bool> isBusy)
    {
        var volume = Volume.Of(directory);
        if (volume.FreeInodes <= WorkingInodes || volume.FreeBytes < 3 * PieceBytes)
            return false;
        return volume.FreeBytes > 2 * Layout.ReserveBytes
            || (Stopwatch.GetElapsedTime(neededAt) > ReleaseGrace && !isBusy());
    }

    bool TryAllocate(string path)
    {
        try
        {
            Directory.CreateDirectory(directory, Disk.OwnerOnly);
            using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            // Without fallocate the file still holds an inode.
            return LibC.Allocate(file, LibC.KeepSize, 0, PieceBytes) == 0
                || Marshal.GetLastPInvokeError() == LibC.NotSupported;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    string PathOf(int piece) => Path.Combine(directory, piece.ToString("d2", CultureInfo.InvariantCulture));
}

/// <summary>Free space beyond the complete reserve. Two thresholds keep the alarm from flapping.</summary>
public readonly record struct DiskHeadroom(long Bytes, long Inodes, long ReserveBytes)
{
    public bool IsLow => Bytes < ReserveBytes / 4 || Inodes < 24;

    public bool IsAmple => Bytes >= ReserveBytes / 2 && Inodes >= 32;
}
