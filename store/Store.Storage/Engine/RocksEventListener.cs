using System.Runtime.InteropServices;
using static Store.Storage.RocksApi;

namespace Store.Storage;

/// <summary>Receives the events of RocksDB's background jobs, on their threads.</summary>
/// <param name="corruption">Weak, because it references the database, whose finalizer frees this listener.</param>
sealed unsafe class RocksEventListener(DiskReserve? reserve, WeakReference<EngineCorruption> corruption)
{
    const uint ReasonCompaction = 1;

    /// <summary>The options, and the database that is opened with them, own the listener.</summary>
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

    /// <summary>Releases disk reserve in advance: after a failed flush, RocksDB rejects all writes.</summary>
    void MakeRoom(int eighths) => reserve?.MakeRoom(reserve.Layout.ReserveBytes / 8 * eighths);

    void Report(string problem)
    {
        if (corruption.TryGetTarget(out var target))
            target.Report($"a background job failed: {problem.TrimEnd()}");
    }

    static RocksEventListener Of(nint state) => (RocksEventListener)GCHandle.FromIntPtr(state).Target!;

    [UnmanagedCallersOnly]
    static void OnFlush(nint state) => Of(state).MakeRoom(eighths: 3);

    [UnmanagedCallersOnly]
    static void OnCompaction(nint state) => Of(state).MakeRoom(eighths: 6);

    /// <summary>RocksDB rejects all writes after a failed compaction. That is suppressed if the cause is a corrupt
    /// input: the compaction has changed nothing, and new writes are as safe as before.</summary>
    [UnmanagedCallersOnly]
    static void OnError(nint state, uint reason, nint status)
    {
        nint error = 0;
        rocksdb_status_ptr_get_error(status, ref error);
        var text = Marshal.PtrToStringUTF8(error);
        rocksdb_free(error);
        if (text is null || !StorageFaults.IsUnreadable(text))
            return;
        Of(state).Report(text);
        if (reason == ReasonCompaction)
            rocksdb_reset_status(status);
    }

    [UnmanagedCallersOnly]
    static void Release(nint state) => GCHandle.FromIntPtr(state).Free();

    [UnmanagedCallersOnly]
    static void Ignore(nint state) { }
}
