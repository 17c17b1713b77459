using System.Runtime.InteropServices;

namespace Testing.Load;

/// <summary>
/// Calls poll(2) on all connections. A single thread serves all connections, so that the load generator has no threads
/// that compete for CPU cores.
/// </summary>
public sealed partial class Poller(IReadOnlyList<Http2Connection> connections)
{
    const short PollIn = 1;
    const short PollOut = 4;

    readonly PollEntry[] entries = [.. connections.Select(c => new PollEntry { Handle = c.Handle })];

    /// <summary>
    /// Waits up to the timeout, then reads from every readable connection and flushes pending writes.
    /// </summary>
    /// <param name="lost">Receives each connection that has failed. Without it, a failure is an exception.</param>
    /// <exception cref="IOException">A connection has failed.</exception>
    public void Poll(int timeoutMilliseconds, Action<Http2Connection>? lost = null)
    {
        for (var i = 0; i < entries.Length; i++)
            entries[i].Events = connections[i].HasPendingWrites ? (short)(PollIn | PollOut) : PollIn;
        if (poll(ref MemoryMarshal.GetArrayDataReference(entries), (nuint)entries.Length, timeoutMilliseconds) <= 0)
            return;
        for (var i = 0; i < entries.Length; i++)
        {
            try
            {
                if ((entries[i].ReturnedEvents & ~PollOut) != 0)
                    connections[i].ReadAvailable();
                if (connections[i].HasPendingWrites)
                    connections[i].Flush();
            }
            catch (IOException) when (lost is not null)
            {
                lost(connections[i]);
            }
        }
    }

    [StructLayout(LayoutKind.Sequential)]
    struct PollEntry
    {
        public int Handle;
        public short Events;
        public short ReturnedEvents;
    }

    [LibraryImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int poll(ref PollEntry entries, nuint count, int timeout);
}
