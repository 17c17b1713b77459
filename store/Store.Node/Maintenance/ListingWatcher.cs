using Microsoft.Extensions.Logging;
using Store.Storage.Data;
using Store.Storage.Engine;
using Store.Storage.Files;
using Store.Storage.Wal;

namespace Store.Node.Maintenance;

/// <summary>
/// Holds deletions after another process has listed the "member" directory, so that the <c>cp -r</c> of
/// <c>kubeadm upgrade</c> succeeds. A copy lists that directory before those with the WAL and the database, and a
/// running member never lists it. <see cref="HoldUsage"/> bounds the hold.
/// </summary>
sealed class ListingWatcher(
    DataDirectory data,
    WriteAheadLog log,
    Func<RocksEngine> engine,
    TimeProvider time,
    ILogger logger
) : IDisposable
{
    readonly Lock gate = new();

    /// <summary>The kernel reports the listing of a directory to its parent as an access.</summary>
    readonly FileSystemWatcher watcher = new() { Filter = "member", NotifyFilter = NotifyFilters.LastAccess };
    bool canBegin = true;
    long begunAt;
    long listedAt;

    public bool IsHolding
    {
        get
        {
            lock (gate)
                return data.Hold.IsActive;
        }
    }

    public void Start()
    {
        watcher.Path = data.Path;
        watcher.Changed += (_, _) => OnListed();
        try
        {
            watcher.EnableRaisingEvents = true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            MaintenanceLog.ListingsNotWatched(logger, e.Message);
        }
    }

    /// <summary>Releases the hold if it has reached a limit. Called after each measurement of the disks.</summary>
    /// <returns>The size of the files that are still held.</returns>
    public long Review(IReadOnlyList<DiskHeadroom> disks)
    {
        lock (gate)
        {
            canBegin = default(HoldUsage).AllowsHold(disks);
            if (data.Hold.IsActive && Measure() is { } usage && usage.AllowsHold(disks))
                return usage.HeldBytes;
            if (data.Hold.IsActive)
                data.Hold.Release();
            return 0;
        }
    }

    /// <summary>Ends the hold, and blocks until the obsolete database files have been deleted.</summary>
    public void Release()
    {
        lock (gate)
            data.Hold.Release();
    }

    void OnListed()
    {
        lock (gate)
        {
            listedAt = time.GetTimestamp();
            if (!canBegin || data.Hold.IsActive)
                return;
            begunAt = listedAt;
            data.Hold.Begin();
            engine().HoldDeletions();
        }
    }

    HoldUsage? Measure()
    {
        try
        {
            var (age, sinceListing) = (time.GetElapsedTime(begunAt), time.GetElapsedTime(listedAt));
            return new HoldUsage(
                age,
                sinceListing,
                engine().AllocatedBytes,
                engine().ObsoleteBytes + log.ObsoleteBytes
            );
        }
        catch (ObjectDisposedException)
        {
            // A snapshot has replaced the engine.
            return null;
        }
    }

    /// <summary>Must be called after the last <see cref="Review"/>, and before the WAL is closed.</summary>
    public void Dispose()
    {
        watcher.Dispose();
        lock (gate)
        {
            canBegin = false;
            data.Hold.Release();
        }
    }
}
