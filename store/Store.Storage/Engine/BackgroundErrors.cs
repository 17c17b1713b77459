using System.Runtime.InteropServices;
using static Store.Storage.RocksApi;

namespace Store.Storage;

/// <summary>
/// Reports corruption that RocksDB's background jobs find. RocksDB rejects all writes after a failed compaction. That
/// is suppressed if the cause is a corrupt input: the compaction has changed nothing, and new writes are as safe as
/// before.
/// </summary>
static unsafe class BackgroundErrors
{
    const uint ReasonCompaction = 1;

    /// <summary>The options, and the database that is opened with them, own the listener.</summary>
    internal static void Listen(nint options, EngineCorruption corruption)
    {
        // RocksDB calls every callback without checking for null.
        delegate* unmanaged<nint, void> ignore = &Ignore;
        var listener = rocksdb_eventlistener_create(
            GCHandle.ToIntPtr(GCHandle.Alloc(corruption, GCHandleType.Weak)),
            &Release,
            ignore,
            ignore,
            ignore,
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

    [UnmanagedCallersOnly]
    static void OnError(nint state, uint reason, nint status)
    {
        nint error = 0;
        rocksdb_status_ptr_get_error(status, ref error);
        var text = Marshal.PtrToStringUTF8(error);
        rocksdb_free(error);
        if (text is null || !StorageFaults.IsUnreadable(text))
            return;
        (GCHandle.FromIntPtr(state).Target as EngineCorruption)?.Report($"a background job failed: {text.TrimEnd()}");
        if (reason == ReasonCompaction)
            rocksdb_reset_status(status);
    }

    [UnmanagedCallersOnly]
    static void Release(nint state) => GCHandle.FromIntPtr(state).Free();

    [UnmanagedCallersOnly]
    static void Ignore(nint state) { }
}
