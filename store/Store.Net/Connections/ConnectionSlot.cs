using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Store.Net.Connections;

/// <summary>
/// Holds the state of one connection in a <see cref="ConnectionLimit"/>. The slot is available as a connection feature.
/// </summary>
public sealed class ConnectionSlot(ConnectionLimit limit, ConnectionContext connection)
{
    const int IPv6NetworkBytes = 8;

    bool isCloseLogged;

    /// <summary>
    /// The remote address. For IPv6, this is the /64 network, because a single client controls the whole prefix.
    /// </summary>
    public IPAddress Source { get; } = SourceOf(connection.RemoteEndPoint);

    public ConnectionActivity Activity { get; } = new();

    /// <summary>
    /// The number of connections that existed when this connection was accepted, plus all connections accepted since.
    /// </summary>
    public long OtherConnections => limit.Accepted - ClosedCountAtAccept - 1;

    // The following properties are guarded by the lock of the ConnectionLimit.
    internal TaskCompletionSource<bool> Admitted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal long ClosedCountAtAccept { get; set; }

    internal object Owner
    {
        get => field ?? Source;
        set;
    }
    internal int Bytes { get; set; }

    internal bool HasHandshakePermit { get; set; }

    internal LinkedListNode<ConnectionSlot>? Pending { get; set; }

    internal LinkedListNode<ConnectionSlot>? Waiting { get; set; }

    internal LinkedListNode<ConnectionSlot>? Open { get; set; }

    internal LinkedListNode<ConnectionSlot>? SweepNode { get; set; }

    /// <summary>
    /// Waits until memory and a handshake permit are available for the connection. Call
    /// <see cref="ReleaseHandshakePermit"/> when the CPU-bound part of the connection setup is complete.
    /// </summary>
    /// <param name="bytes">The memory that the connection uses once it is open.</param>
    /// <returns><c>false</c> if the connection was closed before it was admitted.</returns>
    public async Task<bool> AdmitAsync(int bytes)
    {
        limit.Enqueue(this, bytes);
        if (Admitted.Task.IsCompleted)
            return await Admitted.Task;
        var isAdmitted = await Admitted.Task;
        // Yield to the thread pool's global queue. Running handshakes back to back from a thread's local queue would
        // starve the connections that are already open.
        await Task.Yield();
        return isAdmitted;
    }

    /// <summary>Releases the handshake permit. This method is idempotent.</summary>
    public void ReleaseHandshakePermit() => limit.ReleaseHandshakePermit(this);

    /// <summary>
    /// Counts the open connection toward a tenant instead of its address. A tenant can have many addresses, and can
    /// share one with other tenants.
    /// </summary>
    public void AssignTo(object tenant) => limit.Assign(this, tenant);

    /// <summary>
    /// Logs why the member closes the connection. Only the first reason is logged, because later ones result from it.
    /// </summary>
    public void LogClose(string reason)
    {
        if (!Interlocked.Exchange(ref isCloseLogged, true))
            limit.LogClose(connection, reason);
    }

    /// <summary>Logs the reason and closes the connection immediately.</summary>
    public void Abort(string reason)
    {
        LogClose(reason);
        connection.Abort(new ConnectionAbortedException(reason));
    }

    /// <summary>Records that the caller logs the reason for closing in a message of its own.</summary>
    internal void MarkCloseLogged() => Volatile.Write(ref isCloseLogged, true);

    /// <summary>Raises the memory of an open connection. Returns <c>false</c> if there is no room.</summary>
    internal bool TryGrowTo(int bytes) => bytes <= Bytes || limit.TryGrow(this, bytes - Bytes);

    internal void Release() => limit.Release(this);

    static IPAddress SourceOf(EndPoint? remote)
    {
        if (remote is not IPEndPoint { Address: var address })
            return IPAddress.None;
        if (address.IsIPv4MappedToIPv6)
            return address.MapToIPv4();
        var bytes = address.GetAddressBytes();
        bytes.AsSpan(Math.Min(IPv6NetworkBytes, bytes.Length)).Clear();
        return new(bytes);
    }
}
