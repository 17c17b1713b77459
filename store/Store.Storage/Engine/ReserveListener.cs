using System.Runtime.InteropServices;
using static Store.Storage.RocksApi;

namespace Store.Storage;

/// <summary>
/// Releases disk reserve just before RocksDB flushes or compacts. Reacting to the failure would be too late: after a
/// failed flush, RocksDB rejects all writes.
/// </summary>
static unsafe class ReserveListener
{
    /// <summary>The options, and the database that is opened with them, own the listener.</summary>
    internal static void Listen(nint options, DiskReserve reserve)
    {
        // RocksDB calls every callback without checking for null.
        delegate* unmanaged<nint, void> ignore = &Ignore;
        var listener = rocksdb_eventlistener_create(
            GCHandle.ToIntPtr(GCHandle.Alloc(reserve)),
            &Release,
            &OnFlush,
            ignore,
            &OnCompaction,
            ignore,
            ignore,
            ignore,
            ignore,
            &IgnoreError,
            ignore,
            ignore
        );
        rocksdb_options_add_eventlistener(options, listener);
    }

    [UnmanagedCallersOnly]
    static void OnFlush(nint state) => MakeRoom(state, eighths: 3);

    [UnmanagedCallersOnly]
    static void OnCompaction(nint state) => MakeRoom(state, eighths: 6);

    static void MakeRoom(nint state, int eighths)
    {
        var reserve = (DiskReserve)GCHandle.FromIntPtr(state).Target!;
        reserve.MakeRoom(reserve.Layout.ReserveBytes / 8 * eighths);
    }

    [UnmanagedCallersOnly]
    static void Release(nint state) => GCHandle.FromIntPtr(state).Free();

    [UnmanagedCallersOnly]
    static void Ignore(nint state) { }

    [UnmanagedCallersOnly]
    static void IgnoreError(nint state, uint reason, nint status) { }
}
