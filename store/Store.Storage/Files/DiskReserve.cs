using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Store.Storage.Files;

/// <summary>
/// Preallocates disk space and inodes so that a member can still start, delete keys and compact when the disk is full.
/// The reserve is released only on demand, because the process that is filling the disk would consume any space
/// released earlier. This class is thread-safe.
/// </summary>
/// <remarks>
/// The reserve consists of empty files with blocks allocated beyond the end of the file. Allocating these blocks writes
/// no data, and copying a data directory does not copy them.
/// </remarks>
public sealed class DiskReserve
{
    internal const string Name = "reserve";

    /// <summary>
    /// The bytes needed to open the storage: RocksDB's MANIFEST, OPTIONS and LOG files, and a few other small files.
    /// </summary>
    internal const long StartupBytes = 2 << 20;

    const int Pieces = 32;

    /// <summary>The number of free inodes needed to open RocksDB or to run one compaction.</summary>
    const int WorkingInodes = 16;

    /// <summary>
    /// The minimum delay before released space is reserved again. The delay gives the operation that needs the space
    /// time to start and report itself as busy.
    /// </summary>
    static readonly TimeSpan ReleaseGrace = TimeSpan.FromSeconds(1);

    readonly string directory;
    readonly Lock gate = new();
    int reservedPieces;

    /// <summary>
    /// The number of reserve files that this process has allocated. Existing files must be allocated again, because
    /// they have no blocks if the directory was copied.
    /// </summary>
    int allocated;
    long neededAt;

    /// <summary>Opens the reserve.</summary>
    /// <param name="parent">The directory that contains the reserve subdirectory.</param>
    internal DiskReserve(string parent)
    {
        directory = Path.Combine(parent, Name);
        Layout = DiskLayout.ForPath(parent);
        while (reservedPieces < Pieces && File.Exists(PathOf(reservedPieces)))
            reservedPieces++;
    }

    public DiskLayout Layout { get; }

    public long ReservedBytes => Volatile.Read(ref reservedPieces) * PieceBytes;

    long PieceBytes => Layout.ReserveBytes / Pieces;

    /// <summary>
    /// Returns the free space that would remain if the reserve were fully allocated. The result is negative if the full
    /// reserve does not fit.
    /// </summary>
    /// <exception cref="StorageException">The file system cannot be queried.</exception>
    public DiskHeadroom Measure()
    {
        lock (gate)
        {
            var volume = Volume.ForPath(directory);
            var missing = Pieces - reservedPieces;
            return new(volume.FreeBytes - missing * PieceBytes, volume.FreeInodes - missing, Layout.ReserveBytes);
        }
    }

    /// <summary>Reallocates as much of the reserve as fits, leaving a small amount of working space.</summary>
    /// <param name="isBusy">Returns whether a flush or compaction is running and may still need the free space.</param>
    /// <exception cref="StorageException">The file system cannot be queried.</exception>
    public void Refill(Func<bool> isBusy)
    {
        while (TryAllocateNext(isBusy)) { }
    }

    /// <summary>
    /// Deletes reserve files until the given number of bytes and enough inodes are free. This method never throws; if
    /// there is still too little space, the subsequent write reports the error.
    /// </summary>
    internal void EnsureFreeSpace(long bytes)
    {
        lock (gate)
        {
            try
            {
                neededAt = Stopwatch.GetTimestamp();
                var volume = Volume.ForPath(directory);
                var free = volume.FreeBytes;
                var inodes = (long)volume.FreeInodes;
                for (
                    ;
                    reservedPieces > 0 && (free < bytes || inodes < WorkingInodes);
                    (free, inodes) = (free + PieceBytes, inodes + 1)
                )
                {
                    File.Delete(PathOf(reservedPieces - 1));
                    allocated = Math.Min(allocated, --reservedPieces);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or StorageException) { }
        }
    }

    bool TryAllocateNext(Func<bool> isBusy)
    {
        lock (gate)
        {
            if (allocated == Pieces || (allocated == reservedPieces && !HasSpaceForPiece(isBusy)))
                return false;
            if (!TryAllocate(PathOf(allocated)))
            {
                // Delete the files that could not be allocated, so that they are not counted as reserved space.
                for (var piece = allocated; piece <= reservedPieces && Directory.Exists(directory); piece++)
                    Disk.Try(directory, "cannot be modified", () => File.Delete(PathOf(piece)));
                reservedPieces = allocated;
                return false;
            }
            reservedPieces = Math.Max(reservedPieces, ++allocated);
            return true;
        }
    }

    bool HasSpaceForPiece(Func<bool> isBusy)
    {
        var volume = Volume.ForPath(directory);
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
            // If fallocate is not supported, the file still reserves an inode.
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

/// <summary>
/// The free space that remains when the reserve is fully allocated. The thresholds for low and sufficient space differ,
/// which keeps the alarm from flapping.
/// </summary>
public readonly record struct DiskHeadroom(long Bytes, long Inodes, long ReserveBytes)
{
    /// <summary>An upper bound for the rate at which clients make a member use up space.</summary>
    const double FillBytesPerSecond = 256 << 20;

    public bool IsLow => Bytes < ReserveBytes / 4 || Inodes < 24;

    /// <summary>The shortest time after which the member's own writes can begin to use up the reserve.</summary>
    public TimeSpan TimeUntilReserve => TimeSpan.FromSeconds(Math.Clamp(Bytes / FillBytesPerSecond, 0, 3600));

    public bool IsSufficient => Bytes >= ReserveBytes / 2 && Inodes >= 32;
}
