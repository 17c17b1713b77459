using System.Runtime.InteropServices;
using Store.Storage.Files;
using static Store.Storage.Engine.RocksApi;

namespace Store.Storage.Engine;

/// <summary>Receives events from RocksDB's background jobs on their threads.</summary>
/// <param name="corruption">
/// The corruption tracker. The reference is weak because the tracker references the database, whose finalizer frees
/// this listener.
/// </param>
sealed unsafe class RocksEventListener(DiskReserve? reserve, WeakReference<EngineCorruption> corruption)
{
    const uint ReasonCompaction = 1;

    /// <summary>
    /// Adds the listener to the RocksDB options. The options and any database opened with them take ownership of the
    /// listener.
    /// </summary>
    internal void AddTo(nint options)
    {
        // RocksDB calls every callback without checking for null.
        delegate* unmanaged<nint, void> ignore = &Ignore;
        var listener = rocksdb_eventlistener_create(
            GCHandle.ToIntPtr(GCHandle.Alloc(this)),
            &Release,
            &OnFlush,
            ignore,
            &OnCompaction,
            ignore,
            ignore,
            ignore,
            ignore,
            &OnError,
            ignore,
            ignore
        );
        rocksdb_options_add_eventlistener(options, listener);
    }

    /// <summary>
    /// Releases part of the disk reserve in advance, because RocksDB rejects all writes after a failed flush.
    /// </summary>
    void ReleaseReserve(int eighths) => reserve?.EnsureFreeSpace(reserve.Layout.ReserveBytes / 8 * eighths);

    void Report(string problem)
    {
        if (corruption.TryGetTarget(out var target))
            target.Report($"a background job failed: {problem.TrimEnd()}");
    }

    static RocksEventListener FromHandle(nint state) => (RocksEventListener)GCHandle.FromIntPtr(state).Target!;

    [UnmanagedCallersOnly]
    static void OnFlush(nint state) => FromHandle(state).ReleaseReserve(eighths: 3);

    [UnmanagedCallersOnly]
    static void OnCompaction(nint state) => FromHandle(state).ReleaseReserve(eighths: 6);

    /// <summary>
    /// Handles a RocksDB background error. RocksDB normally rejects all writes after a failed compaction. This handler
    /// suppresses the error if an input file was corrupt, because the compaction changed nothing and new writes are
    /// still safe.
    /// </summary>
    [UnmanagedCallersOnly]
    static void OnError(nint state, uint reason, nint status)
    {
        nint error = 0;
        rocksdb_status_ptr_get_error(status, ref error);
        var text = Marshal.PtrToStringUTF8(error);
        rocksdb_free(error);
        if (text is null || !StorageFaults.IsUnreadable(text))
            return;
        FromHandle(state).Report(text);
        if (reason == ReasonCompaction)
            rocksdb_reset_status(status);
    }

    [UnmanagedCallersOnly]
    static void Release(nint state) => GCHandle.FromIntPtr(state).Free();

    [UnmanagedCallersOnly]
    static void Ignore(nint state) { }
}
